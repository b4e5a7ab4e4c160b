package io.blockring.benchmarks.elastic;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.Phase;
import io.blockring.benchmarks.SteadyLoad;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.EmbeddedBucket;
import io.blockring.demo.LocalNode;
import io.blockring.demo.SampleFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** What operators do: restart, upgrade, drain, join, several changes at once. */
final class Planned {
  static final String MOVED = "blockring_handoff_taken_bytes_total";

  static final String KEPT = "blockring_store_bytes";
  private static final Duration BEFORE = Duration.ofSeconds(8);
  private static final Duration STOP = Duration.ofSeconds(60);
  private static final Predicate<String> HAZELCAST =
      Pattern.compile("hazelcast-[0-9.]+jar$").asPredicate();

  private Planned() {}

  /** Files of two blocks each. */
  static List<SampleFile> files(int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> SampleFile.ofBytes("shard-" + i + ".bin", 2L * Fleet.BLOCK, i))
        .toList();
  }

  /** Five nodes that have 64 files. */
  static Fleet five(Path folder) throws Exception {
    Fleet fleet = Fleet.open(folder, files(64), Fleet.nodes(5));
    fleet.warmUp();
    return fleet;
  }

  /** A node is stopped for a minute, as for a new kernel. */
  static void restart(Path folder) throws Exception {
    try (Fleet fleet = five(folder);
        SteadyLoad load = SteadyLoad.start(fleet)) {
      load.during("restart: before", BEFORE);
      LocalNode node = fleet.node(5);
      double kept = fleet.metric(node, KEPT);
      node.terminate(STOP);
      Phase away = load.during("restart: 60 s away", Duration.ofSeconds(60));
      node.start();
      fleet.awaitOneRing(5);
      load.endPhase("restart: until it is back");
      Phase after = load.during("restart: back", BEFORE);
      Goal.atMost("restart: errors", Phase.allErrors(away, after), 0);
      Goal.atLeast("restart: blocks kept", fleet.metric(node, KEPT) / kept, 0.999);
      Goal.atLeast("restart: hit rate when back", after.hitRate(), 0.999);
      Goal.atMost("restart: bytes moved", fleet.metric(MOVED), 0);
    }
  }

  /** A node gives everything away, is stopped, and is not missed. */
  static void drain(Path folder) throws Exception {
    try (Fleet fleet = five(folder);
        SteadyLoad load = SteadyLoad.start(fleet)) {
      load.during("drain: before", BEFORE);
      LocalNode node = fleet.node(5);
      double kept = fleet.metric(node, KEPT);
      double before = moved(fleet);
      load.beginPhase();
      Fleet.Said said = fleet.cachectl("node", "drain", node.name(), "--wait", "--timeout", "3m");
      Phase draining = load.endPhase("drain: cachectl node drain --wait");
      said.orFail();
      double moved = moved(fleet) - before;
      double offered = fleet.metric(MOVED);
      System.out.printf(
          Locale.ROOT,
          "%.1f s: %s%nit had %.1f MiB; the others took %.1f MiB of what they were offered, and"
              + " %.1f MiB when readers asked%n",
          said.seconds(),
          said.out().strip(),
          kept / (1 << 20),
          offered / (1 << 20),
          (moved - offered) / (1 << 20));
      node.terminate(STOP);
      Phase after = load.during("drain: node stopped", Duration.ofSeconds(20));
      Goal.atMost("drain: errors", Phase.allErrors(draining, after), 0);
      Goal.atLeast("drain: hit rate, worst phase", Phase.leastHitRate(draining, after), 0.999);
      Goal.atMost(
          "drain: drained bytes read from the bucket again",
          Phase.allOriginBytes(draining, after) / kept,
          0.01);
      Goal.atMost("drain: moved / minimum", moved / kept, 1.1);
    }
  }

  /** Blocks' bytes that went from member to member to stay: handed over, or fetched for readers. */
  private static double moved(Fleet fleet) throws Exception {
    return fleet.metric(MOVED)
        + fleet.metric("blockring_fill_bytes_total{class=\"read\",tier=\"peer\"}");
  }

  /** An empty node comes: what others hold it asks them for. */
  static void join(Path folder) throws Exception {
    List<SampleFile> files = files(64);
    try (Fleet fleet =
        Fleet.open(folder, files, Fleet.nodes(5), Fleet.bucketWith(folder, files), 4)) {
      fleet.warmUp();
      try (SteadyLoad load = SteadyLoad.start(fleet)) {
        load.during("join: before", BEFORE);
        load.beginPhase();
        fleet.join(5);
        Phase joining = load.endPhase("join: until all see it");
        fleet.awaitStill(MOVED);
        Phase filling = load.endPhase("join: handoff");
        Phase after = load.during("join: after", BEFORE);
        double share = files.stream().mapToLong(SampleFile::size).sum() / 5.0;
        Goal.atMost("join: errors", Phase.allErrors(joining, filling, after), 0);
        Goal.atLeast(
            "join: hit rate, worst phase", Phase.leastHitRate(joining, filling, after), 0.999);
        Goal.atMost(
            "join: bytes of the bucket", (double) Phase.allOriginBytes(joining, filling, after), 0);
        Goal.atLeast(
            "join: filled by handoff, of its share",
            fleet.metric(fleet.node(5), KEPT) / share,
            0.75);
      }
    }
  }

  /** Weights change three times within seconds, and a drain begins in between. */
  static void quick(Path folder) throws Exception {
    try (Fleet fleet = five(folder);
        SteadyLoad load = SteadyLoad.start(fleet)) {
      load.during("quick changes: before", BEFORE);
      load.beginPhase();
      fleet.cachectl("node", "weight", "node-2", "20").orFail();
      fleet.cachectl("node", "drain", "node-3").orFail();
      fleet.cachectl("node", "weight", "node-4", "5").orFail();
      fleet.cachectl("node", "weight", "node-2", "10").orFail();
      Phase changing = load.endPhase("quick changes: four in a row");
      fleet.awaitStill(MOVED);
      Phase moving = load.endPhase("quick changes: handoff");
      fleet.cachectl("node", "undrain", "node-3").orFail();
      Phase after = load.during("quick changes: undrained", Duration.ofSeconds(15));
      Goal.atMost("quick changes: errors", Phase.allErrors(changing, moving, after), 0);
      Goal.atMost(
          "quick changes: bytes of the bucket",
          (double) Phase.allOriginBytes(changing, moving, after),
          0);
    }
  }

  /**
   * Nodes change one by one to another minor of Hazelcast, and back. Minors refuse each other, so
   * that there are two groups meanwhile, whose nodes call one another. Writes go to the nodes that
   * are not being changed, and are never repeated.
   */
  static void minors(Path folder) throws Exception {
    String now = System.getProperty("java.class.path");
    String jar = Arrays.stream(now.split(":")).filter(HAZELCAST).findFirst().orElseThrow();
    String other = now.replace(jar, System.getProperty("hazelcast.other"));
    EmbeddedBucket bucket = Fleet.bucketWith(folder, files(32));
    VolumePlan writable =
        VolumePlan.bucket("s3://" + bucket.name(), bucket.endpoint()).with("writable", "true");
    ClusterPlan plan = Fleet.nodes(3).withVolume(Fleet.VOLUME, writable);
    try (Fleet fleet = Fleet.open(folder, files(32), plan, bucket, 3)) {
      fleet.warmUp();
      try (SteadyLoad load = SteadyLoad.start(fleet);
          SteadyWrites writes = new SteadyWrites(fleet.up())) {
        load.during("minors: one group", BEFORE);
        List<Phase> phases = new ArrayList<>();
        for (String classPath : List.of(other, now)) {
          for (LocalNode node : fleet.up()) {
            load.beginPhase();
            writes.avoid(node);
            node.terminate(STOP);
            node.start(classPath);
            fleet.awaitOneRing(3);
            String minor = classPath.equals(now) ? "back" : "to the other";
            phases.add(load.endPhase("minors: " + node.name() + " " + minor));
            // This is longer than a member may be unheard, so only calls keep the other group
            // alive.
            phases.add(load.during("minors: " + node.name() + " is there", BEFORE));
            fleet.awaitOneRing(3);
          }
        }
        Goal.atMost("minors: errors", Phase.allErrors(phases.toArray(Phase[]::new)), 0);
        Goal.atLeast("minors: writes", (double) writes.done(), 100);
        Goal.atMost("minors: failed writes", (double) writes.failed(), 0);
        Goal.atMost("minors: bytes moved", fleet.metric(MOVED), 0);
      }
    }
  }
}
