package io.blockring.node.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.wire.v1.MemberRecord;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalRecordTest {
  private static final MemberAddress HERE = new MemberAddress("10.0.0.1", 1, 2, 3, 4, 0);

  @TempDir Path directory;
  private ClusterState clusterState;
  private MemberRecords records;
  private LocalRecord own;

  @BeforeEach
  void open() {
    clusterState = ClusterState.open(directory.resolve("cluster-state"), "a");
    records = new MemberRecords(clusterState);
    own = started();
    own.assertIt(0);
  }

  @Test
  void a_new_weight_is_written_although_the_record_was_found_true() {
    int[] weight = {7};
    own = new LocalRecord(clusterState, () -> weight[0], "zone", HERE);
    own.assertIt(0);
    weight[0] = 3;
    own.assertIt(0);
    assertThat(record().getWeight()).isEqualTo(3);
  }

  private LocalRecord started() {
    return new LocalRecord(clusterState, () -> 7, "zone", HERE);
  }

  @Test
  void a_member_that_is_taken_for_gone_out_versions_its_removal() {
    records.edit(List.of("a"), member -> member.setWeight(40).setWeightIsPinned(true));
    long version = standing().version();
    records.remove("a", MemberRecords.GONE);
    own.assertIt(0);
    assertThat(standing().isTombstone()).isFalse();
    assertThat(standing().version()).isEqualTo(version + 2);
    assertThat(record().getWeight()).as("pinned").isEqualTo(40);
    assertThat(record().getRemovedBecause()).isEmpty();
  }

  @Test
  void one_that_learns_of_its_removal_after_its_start_is_a_new_member_at_once() {
    MemberRecord fresh = record();
    records.edit(
        List.of("a"),
        member -> member.setDraining(true).setIsolated(true).setWeight(0).setWeightIsPinned(true));
    records.remove("a", MemberRecords.OPERATOR);
    own.assertIt(0);
    assertThat(standing().isTombstone()).isFalse();
    assertThat(record()).isEqualTo(fresh);
  }

  @Test
  void what_operators_decided_survives_a_restart_and_that_it_was_given_up_does_not() {
    records.edit(
        List.of("a"),
        member ->
            member
                .setDraining(true)
                .setIsolated(true)
                .setIsolatedBecause("slow")
                .setMaintenanceUntilEpochMillis(1L << 50)
                .setNotAwaited(true));
    MemberRecord before = record();
    started().assertIt(0);
    assertThat(record()).isEqualTo(before.toBuilder().clearNotAwaited().build());
  }

  private StateRecord standing() {
    return Objects.requireNonNull(clusterState.get(MemberRecords.key("a")));
  }

  private MemberRecord record() {
    return MemberRecords.parse(standing());
  }
}
