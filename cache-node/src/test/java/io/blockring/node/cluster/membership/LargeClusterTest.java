package io.blockring.node.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.node.config.ClusterSettings;
import io.blockring.wire.v1.MemberRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One real {@link Cluster} among 999 stand-ins, all of which are its seeds and reported alive. */
class LargeClusterTest {
  private static final int OTHERS = 999;

  @TempDir Path directory;
  private final Set<String> present = new HashSet<>();
  private final List<ControlAddress> seeds = new ArrayList<>();
  private final List<ControlAddress> called = new CopyOnWriteArrayList<>();
  private long nanos;
  private Cluster cluster;

  private final class AllPresent implements Membership {
    @Override
    public void start(
        String nodeId, Supplier<Map<String, MemberAddress>> members, Runnable onChange) {}

    @Override
    public Set<String> present() {
      return present;
    }

    @Override
    public boolean admit(String challenge) {
      return false;
    }

    @Override
    public void close() {}
  }

  @BeforeEach
  void join() {
    List<StateRecord> records = new ArrayList<>();
    for (int i = 0; i < OTHERS; i++) {
      present.add("n" + i);
      seeds.add(new ControlAddress("10.0.0.1", 1 + i)); // Members know themselves by name.
      MemberRecord member =
          MemberRecord.newBuilder()
              .setHost("n" + i)
              .setBlockPort(1)
              .setControlPort(2)
              .setWeight(1)
              .build();
      records.add(
          new StateRecord(MemberRecords.key("n" + i), 1, "n~1", false, member.toByteString()));
    }
    ClusterState state = new ClusterState(directory.resolve("state"), "self", () -> nanos);
    state.merge(Map.of(), records);
    cluster =
        new Cluster(
            new ClusterSettings("test", List.of(), 0, Duration.ofMinutes(10), 14),
            state,
            new AllPresent(),
            (peer, question, _) -> {
              called.add(peer);
              return question.toBuilder().setFromMember(peer.host()).build(); // Its state is equal.
            },
            () -> seeds,
            Duration.ofSeconds(1),
            () -> false,
            () -> nanos,
            () -> 0);
    cluster.join(() -> 1, "", new MemberAddress("self", 1, 2, 3, 4, 0));
  }

  private void pass(int steps) {
    for (int step = 0; step < steps; step++) {
      nanos += Duration.ofMillis(250).toNanos();
      SimulatedCluster.tick(cluster, true);
    }
  }

  @Test
  void ten_seconds_of_changes_call_a_few_members_and_blame_no_seed() {
    pass(40);

    assertThat(called).hasSizeBetween(40, 100);
    assertThat(Set.copyOf(called)).hasSizeLessThan(10);
    assertThat(cluster.silentSeeds()).isEmpty();
    assertThat(cluster.view().members()).hasSize(OTHERS + 1).allMatch(Member::isAlive);
  }

  @Test
  void a_drain_asks_nobody() {
    pass(4);
    called.clear();
    Member before = cluster.view().member("n7").orElseThrow();
    cluster.edit("n7", its -> its.setDraining(true));

    assertThat(cluster.undoIfNoOwnerIsLeft(before)).isFalse();
    assertThat(called).isEmpty();
  }
}
