package io.blockring.node.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The cost and the speed of gossip in a {@link SimulatedFleet}. All times are simulated. {@code
 * benchmarks/gossip.sh} runs this with 1,000 members.
 */
@Timeout(1_800)
class GossipTest {
  private static final int MEMBERS = Integer.getInteger("blockring.members", 150);
  private static final int CHANGES = Integer.getInteger("blockring.changes", 10);
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration MAX_SPREAD = Duration.ofSeconds(10);

  @TempDir Path directory;
  private final long seed = Long.getLong("blockring.seed", 1);
  private final Random random = new Random(seed);

  private record Change(RecordKey key, long version, Duration at) {
    boolean isKnownTo(SimulatedFleet.Node node) {
      StateRecord record = node.state.get(key);
      return record != null && record.version() >= version;
    }
  }

  @Test
  void one_change_a_second_reaches_all_within_the_budget() throws Exception {
    try (SimulatedFleet fleet = new SimulatedFleet(MEMBERS, directory)) {
      expectGoals("all answer", fleet, spread(fleet, CHANGES));
    }
  }

  @Test
  void so_it_does_while_a_third_hangs_and_is_reported_only_after_six_seconds() throws Exception {
    try (SimulatedFleet fleet = new SimulatedFleet(MEMBERS, directory)) {
      fleet.nodes.subList(0, MEMBERS / 3).forEach(node -> node.isHanging = true);
      expectGoals("a third hangs", fleet, spread(fleet, CHANGES));
    }
  }

  @Test
  void a_small_cluster_has_a_change_after_one_talk() throws Exception {
    try (SimulatedFleet fleet = new SimulatedFleet(GossipRounds.FEW_MEMBERS + 1, directory)) {
      // A talk has three legs of up to 60 ms before the records arrive, and may follow another.
      assertThat(spread(fleet, CHANGES)).isLessThanOrEqualTo(Duration.ofMillis(320));
    }
  }

  @Test
  void in_a_small_cluster_only_the_author_spreads_a_change_unless_it_hangs() throws Exception {
    try (SimulatedFleet fleet = new SimulatedFleet(5, directory)) {
      runFor(fleet, SECOND);
      long before = fleet.callsPerSecond().getSum();
      SimulatedFleet.Node author = fleet.nodes.getFirst();
      SimulatedFleet.Node missed = fleet.nodes.getLast();
      RecordKey key = new RecordKey("note", "one");

      missed.isHanging = true;
      author.state.put(key, ByteString.EMPTY);
      runFor(fleet, SECOND.dividedBy(2));
      assertThat(fleet.nodes).filteredOn(node -> node.state.get(key) == null).containsOnly(missed);
      assertThat(fleet.callsPerSecond().getSum() - before).isEqualTo(4);

      author.isHanging = true;
      missed.isHanging = false;
      runFor(fleet, GossipRounds.INTERVAL);
      assertThat(missed.state.get(key)).isNotNull();
    }
  }

  @Test
  void quiet_rounds_call_half_of_the_members_and_stay_in_touch() throws Exception {
    try (SimulatedFleet fleet = new SimulatedFleet(5, directory)) {
      runFor(fleet, SECOND);
      long before = fleet.callsPerSecond().getSum();
      runFor(fleet, SECOND.multipliedBy(20));
      assertThat(fleet.callsPerSecond().getSum() - before).isEqualTo(5 * 10 * 2);

      for (int second = 0; second < 12; second++) {
        boolean isRoundLost = second < 2;
        fleet.nodes.stream().skip(1).forEach(node -> node.isHanging = isRoundLost);
        runFor(fleet, SECOND);
        assertThat(fleet.nodes.getFirst().exchanger.isInTouch()).isTrue();
      }
    }
  }

  private static void runFor(SimulatedFleet fleet, Duration time) throws InterruptedException {
    for (long tick = 0; tick < time.dividedBy(SimulatedFleet.TICK); tick++) {
      fleet.step();
    }
  }

  @Test
  void a_change_at_every_member_at_once_takes_no_more_calls() throws Exception {
    try (SimulatedFleet fleet = new SimulatedFleet(MEMBERS, directory)) {
      fleet.nodes.forEach(node -> change(fleet, node));
      while (fleet.nodes.stream().map(node -> node.state.fingerprint()).distinct().count() > 1) {
        assertThat(fleet.now()).isLessThan(MAX_SPREAD);
        fleet.step();
      }
      report("all change at once", fleet, fleet.now());
      assertThat(fleet.callsPerSecond().getMax()).isLessThanOrEqualTo(20);
    }
  }

  /** Lets one member a second change its record. Returns the longest time until all had one. */
  private Duration spread(SimulatedFleet fleet, int changes) throws InterruptedException {
    List<SimulatedFleet.Node> healthy =
        fleet.nodes.stream().filter(node -> !node.isHanging).toList();
    List<Change> underWay = new ArrayList<>();
    Duration longest = Duration.ZERO;
    for (int made = 0; made < changes || !underWay.isEmpty(); ) {
      fleet.step();
      Duration now = fleet.now();
      if (now.equals(Duration.ofSeconds(6))) {
        fleet.reportLiveness();
      }
      if (made < changes && now.equals(SECOND.multipliedBy(made + 1L))) {
        underWay.add(change(fleet, healthy.get(random.nextInt(healthy.size()))));
        made++;
      }
      if (!underWay.isEmpty() && now.minus(underWay.getFirst().at()).compareTo(longest) > 0) {
        longest = now.minus(underWay.getFirst().at());
        assertThat(longest).as("seed %d", seed).isLessThanOrEqualTo(MAX_SPREAD);
      }
      underWay.removeIf(change -> healthy.stream().allMatch(change::isKnownTo));
    }
    return longest;
  }

  private Change change(SimulatedFleet fleet, SimulatedFleet.Node node) {
    RecordKey key = new RecordKey("member", node.state.nodeId());
    node.state.put(key, SimulatedFleet.member(random.nextInt(10_000)));
    return new Change(key, Objects.requireNonNull(node.state.get(key)).version(), fleet.now());
  }

  private void expectGoals(String name, SimulatedFleet fleet, Duration longest) {
    report(name, fleet, longest);
    assertThat(fleet.callsPerSecond().getMax()).as("seed %d", seed).isLessThanOrEqualTo(20);
    assertThat(fleet.bytesPerSecond().getMax()).as("seed %d", seed).isLessThanOrEqualTo(100_000);
  }

  private static void report(String name, SimulatedFleet fleet, Duration longest) {
    LongSummaryStatistics calls = fleet.callsPerSecond();
    LongSummaryStatistics bytes = fleet.bytesPerSecond();
    System.out.printf(
        Locale.ROOT,
        "gossip: %d members, %s: a node sends %.1f calls and %.1f kB a second, and at most %d and %.1f; a change reaches all in %.2f s%n",
        fleet.nodes.size(),
        name,
        calls.getAverage(),
        bytes.getAverage() / 1e3,
        calls.getMax(),
        bytes.getMax() / 1e3,
        longest.toMillis() / 1e3);
  }
}
