package io.blockring.benchmarks.elastic;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.Phase;
import io.blockring.benchmarks.SteadyLoad;
import io.blockring.demo.LocalNode;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** Nodes that hang, die, are slow, or vanish together. */
final class Failures {
  private static final Duration BEFORE = Duration.ofSeconds(15);
  private static final long BUDGET = 16 << 20;
  private static final long DISK_BYTES = 1536L << 20;
  private static final int READS_PER_SECOND = 3;
  private static final String DETOURS = "blockring_fill_detours_total";
  private static final long MEGABIT = 1_000_000 / 8;

  private Failures() {}

  /** What befalls a node. */
  private interface Blow {
    void fallOn(LocalNode node) throws Exception;
  }

  static void hang(Path folder) throws Exception {
    try (Fleet fleet = Planned.five(folder)) {
      failing(fleet, "hang", LocalNode::pause);
    }
  }

  static void kill(Path folder) throws Exception {
    try (Fleet fleet = Planned.five(folder)) {
      failing(fleet, "kill -9", LocalNode::kill);
    }
  }

  /** One of five is not there any more; others take its reads. */
  private static void failing(Fleet fleet, String name, Blow blow) throws Exception {
    try (SteadyLoad load = SteadyLoad.start(fleet)) {
      load.during(name + ": warming", BEFORE);
      Phase before = load.during(name + ": before", BEFORE);
      long extra = load.extraRequests();
      blow.fallOn(fleet.node(5));
      Phase first = load.during(name + ": first 2 s", Duration.ofSeconds(2));
      Phase then = load.during(name + ": 2 s to 17 s", Duration.ofSeconds(15));
      extra = load.extraRequests() - extra;
      load.close(); // A read that hangs fails after its phase.
      Goal.atMost(
          name + ": errors", Phase.allErrors(first, then, load.endPhase(name + ": end")), 0);
      Goal.atMost(
          name + ": p99 of reads after 2 s / before", then.p99Millis() / before.p99Millis(), 3);
      Goal.atMost(
          name + ": requests beside the reads / reads",
          (double) extra / (first.reads() + then.reads()),
          0.05);
    } finally {
      if (fleet.node(5).isRunning()) {
        fleet.node(5).resume();
      }
    }
  }

  /** The disk of one of five takes 300 ms and more for each read; nothing of it is in memory. */
  static void slowDisk(Path folder) throws Exception {
    Path blocks = folder.resolve("node-5/blocks");
    try (SlowDisk disk = SlowDisk.make(folder.resolve("image"), blocks, DISK_BYTES);
        Fleet fleet = Planned.five(folder)) {
      Thread forgetting = Thread.ofPlatform().unstarted(() -> forget(disk));
      try {
        failing(
            fleet,
            "slow disk",
            node -> {
              disk.limitReads(node.pid(), READS_PER_SECOND);
              forgetting.start();
            });
        for (LocalNode node : fleet.up()) {
          System.out.printf(
              "%s fetched %.0f blocks past its own disk and %.0f past their owner%n",
              node.name(),
              fleet.metric(node, DETOURS + "{past=\"disk\"}"),
              fleet.metric(node, DETOURS + "{past=\"owner\"}"));
        }
      } finally {
        forgetting.interrupt();
        disk.limit(0);
      }
    }
  }

  private static void forget(SlowDisk disk) {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        disk.forgetPages();
        LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
      }
    } catch (IOException e) {
      return; // Interrupted: the scenario is over.
    }
  }

  /** What one of five sends comes at 1 Mbit/s. */
  static void slowLink(Path folder) throws Exception {
    List<SampleFile> files = Planned.files(64);
    try (Relays relays = new Relays();
        Fleet fleet =
            Fleet.open(
                folder, files, Fleet.nodes(5).proxied(), Fleet.bucketWith(folder, files), 0)) {
      for (int node = 1; node <= 5; node++) {
        relays.open(fleet.node(node));
        fleet.join(node);
      }
      fleet.warmUp();
      failing(fleet, "slow link", node -> relays.narrowBlocks(node, MEGABIT));
    }
  }

  /** With two copies of each block, a node that dies costs the bucket next to nothing. */
  static void replicas(Path folder) throws Exception {
    List<SampleFile> files = Planned.files(40);
    try (Fleet fleet =
        Fleet.open(folder, files, Fleet.nodes(5).withSetting("volumes.models.replicas", "2"))) {
      fleet.warmUp();
      fleet.awaitStill(Planned.KEPT);
      double copies = fleet.metric(Planned.KEPT) / files.stream().mapToLong(SampleFile::size).sum();
      try (SteadyLoad load = SteadyLoad.start(fleet)) {
        load.during("replicas: before", BEFORE);
        double kept = fleet.metric(fleet.node(5), Planned.KEPT);
        fleet.node(5).kill();
        Phase after = load.during("replicas: kill -9", Duration.ofSeconds(30));
        Goal.atLeast("replicas: copies of each block", copies, 1.99);
        Goal.atMost("replicas: errors", Phase.allErrors(after), 0);
        Goal.atMost(
            "replicas: bytes of the bucket / bytes of the killed node",
            after.originBytes() / kept,
            0.01);
      }
    }
  }

  /** Half of the nodes vanish for 90 s; nothing is repaired, and the bucket is spared. */
  static void rack(Path folder) throws Exception {
    try (Fleet fleet =
        Fleet.open(
            folder,
            Planned.files(48),
            Fleet.nodes(6).withSetting("volumes.models.budget.bytesPerSecond", "" + BUDGET))) {
      fleet.warmUp();
      try (SteadyLoad load = SteadyLoad.start(fleet)) {
        load.during("rack: warming", BEFORE);
        Phase before = load.during("rack: before", BEFORE);
        List<LocalNode> rack = List.of(fleet.node(4), fleet.node(5), fleet.node(6));
        for (LocalNode node : rack) {
          node.kill();
        }
        long fastest = 0;
        load.beginPhase();
        long begun = System.nanoTime();
        long bytes = fleet.traffic().objectBytes();
        while (System.nanoTime() - begun < Duration.ofSeconds(90).toNanos()) {
          LockSupport.parkNanos(Duration.ofSeconds(5).toNanos());
          long now = fleet.traffic().objectBytes();
          fastest = Math.max(fastest, (now - bytes) / 5);
          bytes = now;
        }
        Phase away = load.endPhase("rack: 3 of 6 away, 90 s");
        for (LocalNode node : rack) {
          node.start();
        }
        fleet.awaitOneRing(6);
        load.endPhase("rack: until all are back");
        Phase after = load.during("rack: back", BEFORE);
        Goal.atMost("rack: errors", Phase.allErrors(away, after), 0);
        Goal.atMost(
            "rack: origin bytes a second, best 5 s / budget", (double) fastest / BUDGET, 1.05);
        Goal.atMost(
            "rack: p99 of hits away / before", away.hitP99Millis() / before.hitP99Millis(), 1.5);
        Goal.atMost("rack: bytes moved", fleet.metric(Planned.MOVED), 0);
      }
    }
  }
}
