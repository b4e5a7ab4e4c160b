package io.blockring.node.admin.stats;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.peer.PeerAddress;
import io.blockring.client.peer.PeerHealth;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.membership.Problems;
import io.blockring.node.read.ReadCounters;
import io.blockring.store.BlockStore;
import io.blockring.store.SsdBlockStore;
import io.blockring.store.StoreSettings;
import io.blockring.wire.v1.Problem;
import io.blockring.wire.v1.Problem.Health;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalProblemsTest {
  @TempDir Path directory;
  private long now;
  private boolean hasOutageEnded;
  private final ReadCounters reads = new ReadCounters(tier -> took -> {});
  private final PeerHealth peers =
      new PeerHealth(1, Duration.ofMillis(100), Duration.ofMillis(100), () -> now);
  private List<String> spent = List.of();

  private BlockStore store(long freeFloorBytes) throws IOException {
    return SsdBlockStore.open(
        StoreSettings.of(
            List.of(new StoreSettings.DiskSettings(directory, _ -> 64 << 20, freeFloorBytes)),
            4,
            2,
            0.25,
            512L << 20));
  }

  private void see(LocalProblems problems, Member.Liveness liveness) {
    MemberAddress address = new MemberAddress("10.0.0.2", 7071, 7072, 7070, 7073, 0);
    problems.follow(
        List.of(
            new Member(
                "gpu-02", 1, false, false, 0, false, "", "", address, 0, liveness, false, false)),
        now);
  }

  /** What the node reports each second while its peer fails, or is not asked. */
  private List<Problem> during(int seconds, boolean isFailing, LocalProblems problems) {
    List<Problem> all = new ArrayList<>();
    for (int second = 0; second < seconds; second++) {
      if (isFailing) {
        peers.failed(new PeerAddress("10.0.0.2", 7071), "connection refused");
      }
      now += 1_000_000_000L;
      all.addAll(problems.at(now));
    }
    return all;
  }

  @Test
  void a_live_peer_that_goes_on_failing_is_the_subject_until_it_stops() throws Exception {
    try (BlockStore store = store(0)) {
      LocalProblems problems = of(store);
      see(problems, Member.Liveness.ALIVE);
      assertThat(during(10, true, problems))
          .containsExactly(
              Problems.degraded("node_slow", "gpu-02", "connection refused; asked last for 10 s"));
      during(10, false, problems);
      assertThat(problems.at(now)).isEmpty();
    }
  }

  @Test
  void no_complaint_is_made_of_a_peer_that_restarts() throws Exception {
    try (BlockStore store = store(0)) {
      LocalProblems problems = of(store);
      see(problems, Member.Liveness.ALIVE);
      assertThat(during(6, true, problems)).isEmpty();
      see(problems, Member.Liveness.AWAY);
      assertThat(during(30, true, problems)).isEmpty();
      see(problems, Member.Liveness.ALIVE);
      assertThat(during(60, false, problems)).isEmpty();
    }
  }

  @Test
  void only_an_error_that_reaches_a_reader_affects_readers_and_only_for_10_s() throws Exception {
    ReadException late = new ReadException(ReadException.Kind.UNAVAILABLE, "deadline passed");
    long past = System.nanoTime() - 1_000_000_000L;
    try (BlockStore store = store(0)) {
      reads.onFailure(late, new ReadScope("slow-reader", TrafficClass.READ, past), 4096);
      reads.onFailure(late, new ReadScope("warm-up", TrafficClass.WARM_UP, past), 0);
      assertThat(reads.lastFailure()).isNull();
      assertThat(reads.failures(late.kind())).isZero();

      reads.onFailure(late, new ReadScope("no-byte", TrafficClass.READ, past), 0);
      now = Objects.requireNonNull(reads.lastFailure()).atNanos();
      hasOutageEnded = true;
      assertThat(of(store).at(now)).as("the bucket was the cause").isEmpty();
      hasOutageEnded = false;
      assertThat(during(60, false, of(store)))
          .hasSize(9)
          .extracting(Problem::getMessage)
          .endsWith("a read failed 9 s ago: deadline passed");
    }
  }

  private LocalProblems of(BlockStore store) {
    return new LocalProblems(
        "gpu-01", store, reads, _ -> hasOutageEnded, () -> spent, peers, List::of);
  }

  @Test
  void a_disk_below_its_floor_is_named_with_both_numbers() throws Exception {
    long floor = 1L << 60;
    try (BlockStore store = store(floor)) {
      assertThat(of(store).at(now))
          .singleElement()
          .satisfies(problem -> {
            assertThat(problem.getCode()).isEqualTo("disk_full");
            assertThat(problem.getSeverity()).isEqualTo(Health.DEGRADED);
            assertThat(problem.getSubject()).isEqualTo("gpu-01");
            assertThat(problem.getMessage())
                .contains(directory + " is full", "iB free", "freeSpaceFloor is 1.0 EiB");
          });
    }
  }

  @Test
  void a_spent_budget_is_a_problem() throws Exception {
    spent = List.of("/models: budget.bytesPerDay is 7, this node's share 7, and 7 bytes came");
    try (BlockStore store = store(0)) {
      assertThat(of(store).at(now))
          .singleElement()
          .satisfies(problem -> {
            assertThat(problem.getCode()).isEqualTo("budget_spent");
            assertThat(problem.getSeverity()).isEqualTo(Health.READERS_AFFECTED);
            assertThat(problem.getMessage()).isEqualTo(spent.getFirst());
          });
    }
  }

  @Test
  void nothing_is_wrong_with_a_disk_that_has_its_floor_free() throws Exception {
    try (BlockStore store = store(0)) {
      assertThat(of(store).at(now)).isEmpty();
    }
  }
}
