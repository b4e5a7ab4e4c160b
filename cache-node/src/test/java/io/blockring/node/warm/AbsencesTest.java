package io.blockring.node.warm;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Views;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AbsencesTest {
  private static long blockOf(ClusterView view, String owner) {
    return (long) view.ring().slotsOf(owner).first() << (64 - view.ring().parameters().slotBits());
  }

  @ParameterizedTest
  @CsvSource({"2, 1, true", "4, 2, false", "1000, 100, true", "1000, 101, false"})
  void the_origin_stands_in_for_one_member_or_a_tenth(int members, int away, boolean isExcused) {
    ClusterView view = Views.of(members, away);

    assertThat(new Absences(view).required(blockOf(view, "n" + (members - 1)), 1))
        .isEqualTo(isExcused ? List.of() : null);
  }

  @Test
  void the_other_owners_must_have_their_blocks() {
    ClusterView view = Views.of(3, 1);
    Absences absences = new Absences(view);

    assertThat(absences.required(blockOf(view, "n1"), 1)).containsExactly("n1");
    assertThat(absences.required(blockOf(view, "n2"), 2)).hasSize(1).doesNotContain("n2");
    assertThat(absences.excused()).isEmpty();
  }

  @Test
  void in_an_outage_only_a_replica_stands_in() {
    ClusterView view = Views.of(3, 1);
    Absences absences = new Absences(view);
    absences.originIsAway();

    assertThat(absences.required(blockOf(view, "n2"), 1)).isNull();
    assertThat(absences.required(blockOf(view, "n2"), 2)).hasSize(1).doesNotContain("n2");
  }

  @Test
  void a_silent_member_counts_as_away_but_this_node_never_does() {
    ClusterView view = Views.of(3, 0);
    Absences absences = new Absences(view);

    assertThat(absences.excuse("n0")).isFalse();
    assertThat(absences.excuse("n1")).isTrue();
    assertThat(absences.required(blockOf(view, "n1"), 1)).isEmpty();
    assertThat(absences.excused()).containsExactly("n1");
    assertThat(absences.excuse("n2")).isFalse();
  }

  /** The member that stands in for it a moment later has none of its blocks. */
  @Test
  void an_owner_that_dies_during_a_check_is_asked_and_then_excused() {
    ClusterView view = Views.of(3, 0);
    Absences absences = new Absences(view);

    assertThat(absences.required(blockOf(view, "n1"), 1)).containsExactly("n1");
    assertThat(absences.excuse("n1")).isTrue();
    assertThat(absences.required(blockOf(view, "n1"), 1)).isEmpty();
  }
}
