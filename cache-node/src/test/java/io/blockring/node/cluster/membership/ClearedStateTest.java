package io.blockring.node.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.wire.v1.RecordStamp;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tombstones do not fill the cluster state for ever, and nothing that was removed comes back with a
 * member that was away when they went.
 */
class ClearedStateTest {
  private static final Duration CONVERGED = Duration.ofSeconds(5);
  private static final Duration CLEARED = Tombstones.MARKED_FOR.plus(CONVERGED.multipliedBy(2));

  @TempDir Path directory;
  private final long seed = Long.getLong("blockring.seed", 1);
  private SimulatedCluster cluster;
  private SimulatedCluster.Node lost;

  @BeforeEach
  void start() {
    cluster = new SimulatedCluster(directory, seed);
    for (String id : List.of("a", "b", "c", "d", "e")) {
      cluster.add(id, 100);
    }
    lost = cluster.add("z", 1);
    cluster.pass(CONVERGED);
  }

  private void put(String volume, String body) {
    cluster.any().clusterState.put(new RecordKey("note", volume), ByteString.copyFromUtf8(body));
    cluster.pass(CONVERGED);
  }

  private void remove(String volume) {
    ClusterState.Content none = new ClusterState.Content(true, ByteString.EMPTY);
    cluster.any().clusterState.edit(new RecordKey("note", volume), _ -> none);
  }

  private void removeMany() {
    removeMany(Tombstones.MANY);
  }

  private void removeMany(int count) {
    List<StateRecord> many = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      RecordKey key = new RecordKey("member", "gone-" + i);
      many.add(new StateRecord(key, 2, "a~1", true, ByteString.EMPTY));
    }
    ClusterState state = cluster.any().clusterState;
    RecordStamp cleared = RecordStamp.newBuilder().setVersion(state.clearedEpochMillis()).build();
    state.merge(Map.of(new RecordKey("cluster-state", "cleared"), cleared), many);
  }

  private static TreeMap<String, String> volumes(SimulatedCluster.Node node) {
    TreeMap<String, String> volumes = new TreeMap<>();
    for (StateRecord record : node.clusterState.living("note")) {
      volumes.put(record.key().id(), record.body().toStringUtf8());
    }
    return volumes;
  }

  @Test
  void who_was_away_brings_back_nothing_that_was_removed() {
    put("removed", "old");
    put("anew", "old");
    put("anew", "older than what replaces it, and of a higher version");
    lost.kill();
    cluster.pass(SimulatedCluster.GRACE.plus(CONVERGED));
    remove("removed");
    remove("anew");
    removeMany();
    cluster.pass(CLEARED);
    assertThat(cluster.running())
        .as("seed %d", seed)
        .allSatisfy(node -> assertThat(node.clusterState.size()).isLessThan(20));
    put("anew", "new");

    lost.restart();
    cluster.pass(CONVERGED);

    assertThat(cluster.running())
        .as("seed %d", seed)
        .hasSize(6)
        .allSatisfy(node -> assertThat(volumes(node)).hasToString("{anew=new}"))
        .allSatisfy(node -> assertThat(node.members()).contains("z"));
    assertThat(cluster.agrees()).as("seed %d", seed).isTrue();
  }

  @Test
  @Tag("long")
  void they_stay_while_a_member_is_away() {
    lost.kill();
    cluster.pass(CONVERGED.multipliedBy(2));
    removeMany();
    cluster.pass(CLEARED);
    assertThat(cluster.any().clusterState.tombstones()).isEqualTo(Tombstones.MANY);

    lost.restart();
    cluster.pass(CLEARED);
    assertThat(cluster.any().clusterState.tombstones()).isZero();
  }

  @Test
  @Tag("long")
  void twice_as_many_go_although_a_member_is_away_and_its_last_write_does_not_return() {
    lost.clusterState.put(new RecordKey("note", "removed"), ByteString.EMPTY);
    cluster.pass(CONVERGED);
    lost.kill();
    remove("removed");
    cluster.pass(CONVERGED);
    removeMany(2 * Tombstones.MANY);
    cluster.pass(CLEARED.plus(CONVERGED));
    assertThat(cluster.any().clusterState.tombstones()).isZero();

    lost.wake();
    cluster.pass(CONVERGED);
    assertThat(cluster.running())
        .hasSize(6)
        .allSatisfy(node -> assertThat(volumes(node)).isEmpty());
  }

  @Test
  @Tag("long")
  void a_minority_deletes_none() {
    removeMany(2 * Tombstones.MANY);
    cluster.pass(CONVERGED);
    cluster.split(3);
    cluster.pass(CLEARED.plus(CONVERGED));

    assertThat(cluster.running())
        .allSatisfy(node -> assertThat(node.clusterState.clearedEpochMillis()).isZero());
  }

  @Test
  @Tag("long")
  void what_is_written_at_that_moment_is_kept() {
    removeMany();
    int written = 0;
    while (cluster.running().stream()
        .anyMatch(node -> node.clusterState.clearedEpochMillis() == 0)) {
      if (cluster.random.nextInt(12) == 0) { // Now and then they agree.
        cluster.any().clusterState.put(new RecordKey("note", "m" + written++), ByteString.EMPTY);
      }
      cluster.pass(SimulatedCluster.STEP);
    }
    cluster.pass(CONVERGED);
    int all = written;
    assertThat(cluster.running())
        .as("seed %d", seed)
        .allSatisfy(node -> assertThat(volumes(node)).hasSize(all));
  }
}
