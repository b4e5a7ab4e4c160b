package io.blockring.store.eviction;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.store.eviction.Eviction.Share;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which share gives an entry. Each entry has 10 bytes. */
class VictimTest {
  private final Eviction eviction =
      new Eviction(
          1000,
          10,
          List.of(
              Share.UNLIMITED,
              Share.UNLIMITED,
              new Share(20, 40, 0, true),
              new Share(0, 40, 2, false)),
          0.5,
          entry -> (entry + 1) * 0x9E3779B97F4A7C15L);

  VictimTest() {
    eviction.growTo(1000);
  }

  private void add(int share, boolean isCopy, int... entries) {
    for (int entry : entries) {
      eviction.add(entry, share, isCopy, 10);
    }
  }

  private List<Integer> drain() {
    List<Integer> victims = new ArrayList<>();
    for (int next; (next = eviction.anyVictim(_ -> true)) != Eviction.NONE; ) {
      victims.add(next);
      eviction.remove(next, 10);
    }
    return victims;
  }

  @Test
  void a_shrinking_store_gives_copies_first_floors_last_and_pins_never() {
    add(3, false, 0);
    add(2, false, 1, 2, 3);
    add(0, false, 4);
    add(2, true, 5);
    eviction.use(4);
    assertThat(eviction.copyBytes()).isEqualTo(10);
    assertThat(drain()).containsExactly(5, 1, 4, 2, 3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void among_equals_the_larger_share_gives(boolean isCopy) {
    add(0, isCopy, 0);
    add(1, isCopy, 1, 2);
    assertThat(drain()).containsExactly(1, 0, 2);
  }

  @Test
  void copies_age_by_new_bytes_and_go_before_owned_entries_after_two_periods() {
    add(0, false, 0, 1, 2, 3, 4);
    add(0, true, 5, 6);
    add(1, true, 7);
    eviction.admitted(21);
    eviction.use(6);
    eviction.use(5);
    assertThat(eviction.anyVictim(_ -> true)).isEqualTo(7);
    eviction.admitted(20);
    assertThat(eviction.victim(0, true, 10, _ -> true)).isZero();
    assertThat(eviction.victim(0, true, 11, _ -> true)).as("above their part").isEqualTo(7);
    eviction.admitted(1);
    assertThat(eviction.victim(0, false, 10, _ -> true)).isEqualTo(7);
    eviction.setUnused(5);
    assertThat(drain()).startsWith(5, 7, 6);
  }

  @Test
  void a_share_at_its_floor_replaces_its_own_entries_but_not_by_copies() {
    add(2, false, 0, 1);
    assertThat(eviction.victim(2, false, 10, _ -> true)).isZero();
    assertThat(eviction.victim(2, true, 10, _ -> true)).isEqualTo(Eviction.NONE);
    assertThat(eviction.victim(0, false, 10, _ -> true)).isEqualTo(Eviction.NONE);
  }

  @Test
  void the_counts_start_anew_only_when_the_entries_outgrow_them_by_half() {
    add(0, false, 0);
    eviction.use(0);
    eviction.growTo(1500);
    assertThat(eviction.uses(0)).isOne();
    eviction.growTo(1501);
    assertThat(eviction.uses(0)).isZero();
  }
}
