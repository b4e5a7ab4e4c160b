package io.blockring.node.operate;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.peer.PeerAddress;
import io.blockring.client.peer.PeerHealth;
import io.blockring.node.read.ReadCounters;
import io.blockring.node.store.BlockStore;
import io.blockring.node.store.SsdBlockStore;
import io.blockring.node.store.StoreSettings;
import io.blockring.wire.v1.Problem.Health;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnProblemsTest {
  @TempDir Path directory;
  private final PeerHealth peers =
      new PeerHealth(1, Duration.ofSeconds(10), Duration.ofSeconds(10), System::nanoTime);
  private List<String> spent = List.of();

  private BlockStore store(long freeFloorBytes) throws IOException {
    return SsdBlockStore.open(
        StoreSettings.of(
            List.of(
                new StoreSettings.DiskSettings(
                    directory, new StoreSettings.Budget.Bytes(64 << 20), freeFloorBytes))));
  }

  @Test
  void a_peer_that_does_not_answer_is_named_with_the_reason() throws Exception {
    peers.failed(new PeerAddress("gpu-02", 7071), "connection refused");
    try (BlockStore store = store(0)) {
      assertThat(of(store).now())
          .singleElement()
          .satisfies(
              problem -> {
                assertThat(problem.getCode()).isEqualTo("peer_asked_last");
                assertThat(problem.getSubject()).isEqualTo("gpu-01 gpu-02:7071");
                assertThat(problem.getMessage()).contains("connection refused");
              });
    }
  }

  private OwnProblems of(BlockStore store) {
    return new OwnProblems(
        "gpu-01", store, new ReadCounters(tier -> took -> {}), () -> spent, peers, List::of);
  }

  @Test
  void a_disk_below_its_floor_is_named_with_both_numbers() throws Exception {
    long floor = 1L << 60;
    try (BlockStore store = store(floor)) {
      assertThat(of(store).now())
          .singleElement()
          .satisfies(
              problem -> {
                assertThat(problem.getCode()).isEqualTo("disk_low");
                assertThat(problem.getSeverity()).isEqualTo(Health.DEGRADED);
                assertThat(problem.getSubject())
                    .startsWith("gpu-01 ")
                    .contains(directory.toString());
                assertThat(problem.getMessage())
                    .contains(
                        store.statistics().disks().getFirst().freeBytes() + " bytes are free",
                        floor + " should be");
              });
    }
  }

  @Test
  void a_spent_budget_is_told() throws Exception {
    spent = List.of("/models: budget.bytesPerDay is 7, this node's share 7, and 7 bytes came");
    try (BlockStore store = store(0)) {
      assertThat(of(store).now())
          .singleElement()
          .satisfies(
              problem -> {
                assertThat(problem.getCode()).isEqualTo("budget_spent");
                assertThat(problem.getSeverity()).isEqualTo(Health.READERS_AFFECTED);
                assertThat(problem.getMessage()).isEqualTo(spent.getFirst());
              });
    }
  }

  @Test
  void nothing_is_wrong_with_a_disk_that_has_its_floor_free() throws Exception {
    try (BlockStore store = store(0)) {
      assertThat(of(store).now()).isEmpty();
    }
  }
}
