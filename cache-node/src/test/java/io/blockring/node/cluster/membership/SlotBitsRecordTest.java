package io.blockring.node.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.ring.Ring;
import io.blockring.ring.RingParameters;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.roaringbitmap.RoaringBitmap;

class SlotBitsRecordTest {
  private static final Duration CONVERGED = Duration.ofSeconds(5);

  @TempDir Path directory;

  private static ClusterSettings settings(int slotBits) {
    return new ClusterSettings("test", List.of(), 0, Duration.ofMinutes(1), slotBits);
  }

  private ClusterState state() {
    return ClusterState.open(directory.resolve("state"), "a");
  }

  private static void join(ClusterState state) {
    new LocalRecord(state, () -> 1, "", new MemberAddress("node", 1, 2, 3, 4, 0)).assertIt(0);
  }

  @Test
  void a_new_cluster_has_2048_slots_for_each_of_1000_nodes_also_after_a_restart() {
    ClusterState state = state();
    RingParameters first = new SlotBitsRecord(state, settings(0)).parameters();
    join(state);

    assertThat(first.slotCount() / 1_000).isGreaterThanOrEqualTo(2_048);
    assertThat(new SlotBitsRecord(state(), settings(0)).parameters()).isEqualTo(first);
  }

  @ParameterizedTest
  @CsvSource({"0, 18", "22, 22"})
  void a_cluster_from_before_the_record_keeps_its_value(int setting, int kept) {
    join(state());

    assertThat(new SlotBitsRecord(state(), settings(setting)).parameters().slotBits())
        .isEqualTo(kept);
    assertThat(new SlotBitsRecord(state(), settings(12)).parameters().slotBits()).isEqualTo(kept);
  }

  @Test
  void new_nodes_adopt_the_value_although_they_are_more_and_have_blocks() {
    SimulatedCluster cluster = new SimulatedCluster(directory, 1);
    SimulatedCluster.Node old = cluster.add("a", 100);
    cluster.pass(CONVERGED);
    cluster.slotBits = 12;
    cluster.add("b", 100);
    SimulatedCluster.Node late = cluster.add("c", 100);
    cluster.split(1);
    cluster.pass(CONVERGED);
    assertThat(late.cluster.view().ring().parameters().slotBits()).isEqualTo(12);

    cluster.healAll();
    cluster.pass(CONVERGED);
    old.restart();
    cluster.pass(CONVERGED);

    assertThat(cluster.agrees()).isTrue();
    Ring ring = late.cluster.view().ring();
    assertThat(ring.parameters().slotBits()).isEqualTo(10);
    assertThat(RoaringBitmap.or(late.cluster.heldSlots(), ring.slotsOf("c")))
        .as("the slots in which it may have blocks")
        .isEqualTo(RoaringBitmap.bitmapOfRange(0, 1 << 10));
  }

  @Test
  void only_a_founder_has_never_been_away() {
    SimulatedCluster cluster = new SimulatedCluster(directory, 1);
    SimulatedCluster.Node founder = cluster.add("a", 100);
    cluster.pass(CONVERGED);
    SimulatedCluster.Node late = cluster.add("b", 100);
    cluster.pass(CONVERGED);
    assertThat(founder.cluster.mayHaveBeenAway()).isFalse();
    assertThat(late.cluster.mayHaveBeenAway()).isTrue();
    founder.restart();
    assertThat(founder.cluster.mayHaveBeenAway()).isTrue();
  }
}
