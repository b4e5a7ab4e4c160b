package io.blockring.node.operate;

import io.blockring.client.peer.PeerHealth;
import io.blockring.node.read.ReadCounters;
import io.blockring.node.store.BlockStore;
import io.blockring.node.store.StoreStatistics;
import io.blockring.wire.v1.Problem;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** What is not as it should be with this node, and which only it can see: its reads, its disks. */
public final class OwnProblems {
  /** A read that failed longer ago than this is history. */
  private static final long RECENT_NANOS = 60_000_000_000L;

  private final String nodeId;
  private final BlockStore store;
  private final ReadCounters reads;
  private final Supplier<List<String>> spentBudgets;
  private final PeerHealth peers;
  private final Supplier<List<Problem>> others;

  /**
   * @param spentBudgets one line for each mount whose bytes of the day this node has spent
   * @param peers whose slow members are told
   * @param others what further parts of this node have to say
   */
  public OwnProblems(
      String nodeId,
      BlockStore store,
      ReadCounters reads,
      Supplier<List<String>> spentBudgets,
      PeerHealth peers,
      Supplier<List<Problem>> others) {
    this.peers = peers;
    this.others = others;
    this.nodeId = nodeId;
    this.store = store;
    this.reads = reads;
    this.spentBudgets = spentBudgets;
  }

  List<Problem> now() {
    List<Problem> problems = new ArrayList<>();
    ReadCounters.Failure last = reads.lastFailure();
    if (last != null && System.nanoTime() - last.atNanos() < RECENT_NANOS) {
      problems.add(
          StatusApi.problem(
              Problem.Health.READERS_AFFECTED,
              "reads_failing",
              nodeId,
              "a read failed in the last minute: " + last.message()));
    }
    for (String told : spentBudgets.get()) {
      problems.add(
          StatusApi.problem(Problem.Health.READERS_AFFECTED, "budget_spent", nodeId, told));
    }
    store.statistics().disks().forEach(disk -> look(disk, problems));
    for (PeerHealth.LeftAlone left : peers.leftAlone()) {
      problems.add(
          StatusApi.degraded(
              NodesApi.ASKED_LAST,
              nodeId + " " + left.peer(),
              left.because() + "; for " + left.sinceNanos() / 1_000_000_000 + " s"));
    }
    problems.addAll(others.get());
    return problems;
  }

  private void look(StoreStatistics.Disk disk, List<Problem> problems) {
    String subject = nodeId + " " + disk.path();
    switch (disk.state()) {
      case HEALTHY -> lookAtSpace(disk, subject, problems);
      case READ_ONLY ->
          problems.add(
              StatusApi.degraded(
                  "disk_read_only", subject, "it takes no new blocks: " + disk.trouble()));
      case SUSPECT ->
          problems.add(
              StatusApi.degraded(
                  "disk_suspect",
                  subject,
                  "its blocks are misses while it is tried again: " + disk.trouble()));
      case DOWN ->
          problems.add(
              StatusApi.degraded(
                  "disk_down",
                  subject,
                  "its blocks are misses until it is back: " + disk.trouble()));
    }
  }

  private static void lookAtSpace(
      StoreStatistics.Disk disk, String subject, List<Problem> problems) {
    if (disk.isLow()) {
      problems.add(
          StatusApi.degraded(
              "disk_low",
              subject,
              disk.freeBytes()
                  + " bytes are free, and "
                  + disk.freeFloorBytes()
                  + " should be (freeSpaceFloor): blocks are given up until they are"));
    }
  }
}
