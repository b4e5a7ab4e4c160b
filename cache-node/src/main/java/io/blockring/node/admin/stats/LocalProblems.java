package io.blockring.node.admin.stats;

import io.blockring.client.peer.PeerAddress;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerHealth;
import io.blockring.client.units.Human;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.membership.Problems;
import io.blockring.node.read.ReadCounters;
import io.blockring.store.BlockStore;
import io.blockring.store.StoreStatistics;
import io.blockring.wire.v1.Problem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/** Finds the problems that only this node can see: those of its reads, its disks and its peers. */
public final class LocalProblems {
  /** A fault that is older than this is over. */
  private static final long RECENT_NANOS = Duration.ofSeconds(10).toNanos();

  /** A peer that dies is known to be away after this time, and that is the better message. */
  private static final long DETECTION_NANOS = Duration.ofSeconds(10).toNanos();

  /** Faults within this time may be one fault, seen by several requests. */
  private static final long SAME_FAULT_NANOS = Duration.ofSeconds(2).toNanos();

  /** A member that may be asked, and the time since which that has been so. */
  private record LivePeer(String id, long sinceNanos) {}

  private final String nodeId;
  private final BlockStore store;
  private final ReadCounters reads;
  private final LongPredicate hasOutageEndedSince;
  private final Supplier<List<String>> spentBudgets;
  private final PeerHealth peers;
  private final Supplier<List<Problem>> others;
  private volatile Map<PeerAddress, LivePeer> livePeers = Map.of();

  /**
   * @param spentBudgets one line for each volume whose bytes of the day this node has spent
   * @param peers knows the members that this node avoids
   * @param others supplies the problems of other parts of this node
   */
  public LocalProblems(
      String nodeId,
      BlockStore store,
      ReadCounters reads,
      LongPredicate hasOutageEndedSince,
      Supplier<List<String>> spentBudgets,
      PeerHealth peers,
      Supplier<List<Problem>> others) {
    this.peers = peers;
    this.others = others;
    this.nodeId = nodeId;
    this.store = store;
    this.reads = reads;
    this.hasOutageEndedSince = hasOutageEndedSince;
    this.spentBudgets = spentBudgets;
  }

  /** Notes which members are alive. Call it with every view, in order. */
  public void follow(List<Member> members, long nowNanos) {
    Map<PeerAddress, LivePeer> live = new HashMap<>();
    for (Member member : members) {
      if (member.isAsked()) {
        PeerAddress address = PeerClient.addressOf(member.route());
        LivePeer before = livePeers.get(address);
        live.put(address, new LivePeer(member.id(), before == null ? nowNanos : before.sinceNanos));
      }
    }
    livePeers = live;
  }

  List<Problem> at(long nowNanos) {
    List<Problem> problems = new ArrayList<>();
    ReadCounters.Failure last = reads.lastFailure();
    if (last != null
        && nowNanos - last.atNanos() < RECENT_NANOS
        && !hasOutageEndedSince.test(last.atNanos())) {
      String message =
          "a read failed " + seconds(nowNanos - last.atNanos()) + " s ago: " + last.message();
      problems.add(Problems.affectingReaders("reads_failing", nodeId, message));
    }
    for (String message : spentBudgets.get()) {
      problems.add(Problems.affectingReaders("budget_spent", nodeId, message));
    }
    store.statistics().disks().forEach(disk -> look(disk, problems));
    peers.leftAlone().forEach(peer -> look(peer, nowNanos, problems));
    problems.addAll(others.get());
    return problems;
  }

  /** Names a peer that is alive and goes on failing. Its faults before its return do not count. */
  private void look(PeerHealth.LeftAlone avoided, long nowNanos, List<Problem> problems) {
    LivePeer peer = livePeers.get(avoided.peer());
    if (peer == null || avoided.lastFaultNanos() >= RECENT_NANOS) {
      return;
    }
    long nanos = Math.min(avoided.sinceNanos(), nowNanos - peer.sinceNanos);
    if (nanos >= DETECTION_NANOS && nanos - avoided.lastFaultNanos() >= SAME_FAULT_NANOS) {
      String message = avoided.because() + "; asked last for " + seconds(nanos) + " s";
      problems.add(Problems.degraded(Problems.NODE_SLOW, peer.id, message));
    }
  }

  private void look(StoreStatistics.Disk disk, List<Problem> problems) {
    BiConsumer<String, String> add =
        (code, what) ->
            problems.add(Problems.degraded(code, nodeId, "disk " + disk.path() + " " + what));
    switch (disk.state()) {
      case HEALTHY -> {
        if (disk.isFull()) {
          add.accept(
              "disk_full",
              "is full: its file system has %s free, and freeSpaceFloor is %s"
                  .formatted(Human.bytes(disk.freeBytes()), Human.bytes(disk.freeFloorBytes())));
        }
      }
      case READ_ONLY -> add.accept("disk_read_only", "takes no new blocks: " + disk.trouble());
      case SUSPECT ->
          add.accept("disk_suspect", "is not read while it is tested: " + disk.trouble());
      case DOWN -> add.accept("disk_down", "is not read until it is back: " + disk.trouble());
    }
  }

  private static long seconds(long nanos) {
    return Duration.ofNanos(nanos).toSeconds();
  }
}
