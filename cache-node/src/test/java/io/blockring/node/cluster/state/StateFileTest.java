package io.blockring.node.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateFileTest {
  private static final RecordKey KEY = new RecordKey("note", "gpu-07");

  @TempDir Path directory;
  private Path file;

  @BeforeEach
  void writeSome() {
    file = directory.resolve("cluster-state");
    ClusterState clusterState = ClusterState.open(file, "a");
    clusterState.put(KEY, ByteString.copyFromUtf8("one"));
    clusterState.put(KEY, ByteString.copyFromUtf8("two"));
    clusterState.edit(
        new RecordKey("note", "x"), b -> new ClusterState.Content(true, ByteString.EMPTY));
  }

  @Test
  void survives_a_restart_and_goes_on_counting() {
    ClusterState clusterState = ClusterState.open(file, "a");
    StateRecord record = Objects.requireNonNull(clusterState.get(KEY));
    assertThat(record.version()).isEqualTo(2);
    assertThat(record.body().toStringUtf8()).isEqualTo("two");
    assertThat(clusterState.size()).isEqualTo(2);
    assertThat(clusterState.living("note")).hasSize(1);
    clusterState.put(KEY, ByteString.copyFromUtf8("three"));
    String nextAuthor = Objects.requireNonNull(clusterState.get(KEY)).author();
    assertThat(record.author()).startsWith("a~").isNotEqualTo(nextAuthor);
  }

  @Test
  void any_flipped_bit_is_an_empty_cluster_state_and_never_another_one() throws Exception {
    byte[] good = Files.readAllBytes(file);
    Random random = new Random(7);
    for (int i = 0; i < 64; i++) {
      byte[] bad = good.clone();
      bad[random.nextInt(bad.length)] ^= (byte) (1 << random.nextInt(8));
      Files.write(file, bad);
      assertThat(ClusterState.open(file, "a").size()).as("flip %s of seed 7", i).isZero();
    }
    assertThat(directory.resolve("cluster-state.damaged")).exists();
  }

  @Test
  void a_bad_record_on_disk_is_dropped_and_the_others_stay() throws Exception {
    List<StateRecord> records = new ArrayList<>(new StateFile(file).load());
    records.add(new StateRecord(new RecordKey("member", "x"), 1, "a", false, ByteString.EMPTY));
    new StateFile(file).save(records);
    ClusterState clusterState = ClusterState.open(file, "a");
    assertThat(clusterState.all("member")).isEmpty();
    assertThat(clusterState.size()).isEqualTo(2);
  }

  @Test
  void a_file_beyond_the_bound_is_not_read() throws Exception {
    ByteString large = ByteString.copyFrom(new byte[StateRecord.MAX_BODY]);
    new StateFile(file).save(Collections.nCopies(257, new StateRecord(KEY, 1, "a", false, large)));
    assertThat(ClusterState.open(file, "a").size()).isZero();
  }

  @Test
  void any_torn_file_is_an_empty_cluster_state() throws Exception {
    byte[] good = Files.readAllBytes(file);
    for (int length = 0; length < good.length; length += 3) {
      Files.write(file, Arrays.copyOf(good, length));
      assertThat(ClusterState.open(file, "a").size()).as("%s bytes", length).isZero();
    }
  }

  @Test
  void goes_on_in_memory_when_it_cannot_be_written() throws Exception {
    ClusterState clusterState =
        ClusterState.open(directory.resolve("no/such/directory/cluster-state"), "a");
    clusterState.put(KEY, ByteString.copyFromUtf8("one"));
    assertThat(clusterState.size()).isEqualTo(1);
    assertThat(clusterState.failedSaves.sum()).isEqualTo(1);
  }

  @Test
  void many_changes_from_peers_take_few_writes_and_none_is_lost() {
    AtomicLong nanos = new AtomicLong();
    Path missing = directory.resolve("later/cluster-state"); // So every write is counted.
    ClusterState clusterState = new ClusterState(missing, "a", nanos::get);
    for (int i = 0; i < 1_000; i++) {
      RecordKey key = new RecordKey("note", "n" + i);
      clusterState.merge(Map.of(), List.of(new StateRecord(key, 1, "b", false, ByteString.EMPTY)));
    }
    assertThat(clusterState.failedSaves.sum()).isBetween(1L, 200L);

    assertThat(Objects.requireNonNull(missing.getParent()).toFile().mkdir()).isTrue();
    nanos.addAndGet(1_000_000_000);
    clusterState.flush();
    assertThat(ClusterState.open(missing, "a").size()).isEqualTo(1_000);
  }

  @Test
  void tells_listeners_what_changed_and_only_then() {
    ClusterState clusterState = ClusterState.open(file, "a");
    var told = new ArrayList<Set<RecordKey>>();
    clusterState.onChange(told::add);
    clusterState.put(KEY, ByteString.copyFromUtf8("three"));
    clusterState.edit(KEY, before -> null);
    StateRecord standing = Objects.requireNonNull(clusterState.get(KEY));
    clusterState.merge(Map.of(), List.of(standing));
    assertThat(told).containsExactly(Set.of(KEY));
  }

  @Test
  void a_caller_who_was_interrupted_still_leaves_its_change_on_disk() {
    ClusterState clusterState = ClusterState.open(file, "a");
    Thread.currentThread().interrupt();
    clusterState.put(KEY, ByteString.copyFromUtf8("last"));
    assertThat(Thread.interrupted()).as("the flag stays for the caller").isTrue();

    assertThat(clusterState.failedSaves.sum()).isZero();
    assertThat(Objects.requireNonNull(ClusterState.open(file, "a").get(KEY)).body().toStringUtf8())
        .isEqualTo("last");
  }
}
