package io.blockring.node.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.blockring.wire.v1.StateExchange;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Whatever the order and however often states arrive: equal sets of states are equal cluster
 * states.
 */
class StateMergeTest {
  @TempDir Path directory;
  private int states;

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void merging_commutes_and_repeats_without_effect(long seed) {
    Random random = new Random(seed);
    List<StateRecord> states = randomStates(random, 200);
    ClusterState inOrder = emptyState();
    states.forEach(state -> inOrder.merge(Map.of(), List.of(state)));

    ClusterState shuffled = emptyState();
    List<StateRecord> doubled = new ArrayList<>(states);
    doubled.addAll(states.subList(0, 50));
    Collections.shuffle(doubled, random);
    for (int at = 0; at < doubled.size(); ) {
      int next = Math.min(doubled.size(), at + 1 + random.nextInt(20));
      shuffled.merge(Map.of(), doubled.subList(at, next));
      at = next;
    }

    assertThat(shuffled.fingerprint()).as("seed %s", seed).isEqualTo(inOrder.fingerprint());
    for (StateRecord state : states) {
      assertThat(shuffled.get(state.key())).isEqualTo(inOrder.get(state.key()));
    }
    shuffled.merge(Map.of(), states);
    assertThat(shuffled.fingerprint()).as("a second time").isEqualTo(inOrder.fingerprint());
  }

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {11, 12, 13, 14})
  void highest_version_and_author_stands(long seed) {
    List<StateRecord> states = randomStates(new Random(seed), 100);
    ClusterState clusterState = emptyState();
    clusterState.merge(Map.of(), states);
    for (StateRecord state : states) {
      StateRecord standing = clusterState.get(state.key());
      assertThat(standing).isNotNull();
      assertThat(StateRecord.STANDING.compare(standing, state)).isGreaterThanOrEqualTo(0);
    }
  }

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {21, 22, 23, 24, 25})
  void nodes_that_write_and_talk_at_random_end_equal(long seed) {
    Random random = new Random(seed);
    List<ClusterState> nodes = List.of(emptyState(), emptyState(), emptyState(), emptyState());
    for (int step = 0; step < 150; step++) {
      ClusterState writer = nodes.get(random.nextInt(nodes.size()));
      RecordKey key = new RecordKey("note", "n" + random.nextInt(12));
      ByteString body = ByteString.copyFromUtf8("step " + step);
      boolean isRemoval = random.nextInt(4) == 0;
      writer.edit(key, before -> new ClusterState.Content(isRemoval, body));
      if (random.nextInt(3) == 0) {
        talk(nodes.get(random.nextInt(nodes.size())), nodes.get(random.nextInt(nodes.size())));
      }
    }
    for (int round = 0; round < 3; round++) {
      for (int node = 0; node < nodes.size(); node++) {
        talk(nodes.get(node), nodes.get((node + 1) % nodes.size()));
      }
    }
    assertThat(nodes)
        .as("seed %s", seed)
        .extracting(ClusterState::fingerprint)
        .containsOnly(nodes.getFirst().fingerprint());
    assertThat(nodes)
        .extracting(node -> node.living("note"))
        .containsOnly(nodes.getFirst().living("note"));
  }

  @Test
  void a_question_between_equal_cluster_states_carries_no_digest() {
    ClusterState one = emptyState();
    one.put(new RecordKey("note", "a"), ByteString.copyFromUtf8("x"));
    ClusterState other = emptyState();
    talk(one, other);

    StateExchange answer = answers(other).answer(answers(one).question(List.of()));

    assertThat(answer.getDigestCount()).isZero();
    assertThat(answer.getStateFingerprint()).isEqualTo(one.fingerprint());
  }

  @Test
  void one_change_among_many_records_takes_a_few_stamps() {
    List<StateRecord> many = new ArrayList<>();
    for (int i = 0; i < 2_000; i++) {
      many.add(new StateRecord(new RecordKey("note", "n" + i), 1, "a", false, ByteString.EMPTY));
    }
    ClusterState one = emptyState();
    ClusterState other = emptyState();
    one.merge(Map.of(), many);
    other.merge(Map.of(), many);
    one.put(new RecordKey("note", "n7"), ByteString.copyFromUtf8("x"));

    StateExchange offer =
        answers(one).offer(answers(other).answer(answers(one).question(List.of())));

    assertThat(offer.getRecordsCount()).isOne();
    assertThat(offer.getDigestCount()).isBetween(1, 40);
  }

  @Test
  void a_malformed_record_is_counted_and_the_rest_is_taken() {
    ClusterState one = emptyState();
    one.put(new RecordKey("note", "a"), ByteString.copyFromUtf8("x"));
    StateExchange offer =
        answers(one).offer(answers(emptyState()).answer(answers(one).question(List.of())));
    StateExchange broken =
        offer.toBuilder()
            .addRecords(
                offer.getRecords(0).toBuilder()
                    .setStamp(offer.getRecords(0).getStamp().toBuilder().setVersion(-1)))
            .build();
    ClusterState other = emptyState();

    answers(other).answer(broken);

    assertThat(other.size()).isEqualTo(1);
    assertThat(other.refusedRecords.sum()).isEqualTo(1);
  }

  @Test
  void a_full_cluster_state_says_that_it_took_nothing() {
    ClusterState full = emptyState();
    List<StateRecord> all = new ArrayList<>();
    ByteString large = ByteString.copyFrom(new byte[StateRecord.MAX_BODY]);
    for (int i = 0; i < 300; i++) {
      all.add(new StateRecord(new RecordKey("note", "m" + i), 1, "a", false, large));
    }
    full.merge(Map.of(), all);
    RecordKey more = new RecordKey("note", "more");

    assertThat(full.edit(more, before -> new ClusterState.Content(false, large))).isFalse();
    assertThatThrownBy(() -> full.put(more, large))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll("no room for note/more", "limit 14680064");
    full.remove(new RecordKey("note", "m1"));
    full.remove(new RecordKey("note", "m2"));
    full.put(more, large);
  }

  private void talk(ClusterState asking, ClusterState answering) {
    StateExchange theirs = answers(answering).answer(answers(asking).question(List.of()));
    if (!theirs.getStateFingerprint().equals(asking.fingerprint())) {
      answers(asking).accept(answers(answering).answer(answers(asking).offer(theirs)));
    }
  }

  private static StateMessages answers(ClusterState clusterState) {
    return new StateMessages(clusterState, "test", () -> "ring");
  }

  private ClusterState emptyState() {
    states++;
    return ClusterState.open(directory.resolve("cluster-state" + states), "node" + states);
  }

  private static List<StateRecord> randomStates(Random random, int count) {
    List<StateRecord> states = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      states.add(
          new StateRecord(
              new RecordKey(random.nextBoolean() ? "note" : "bypass", "n" + random.nextInt(10)),
              1 + random.nextInt(5),
              "author" + i,
              random.nextInt(5) == 0,
              ByteString.copyFromUtf8("body " + i)));
    }
    return states;
  }
}
