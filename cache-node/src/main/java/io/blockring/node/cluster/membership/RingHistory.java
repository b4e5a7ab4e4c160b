package io.blockring.node.cluster.membership;

import io.blockring.ring.Ring;
import io.blockring.ring.RingMember;
import io.blockring.ring.RingParameters;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ring in use and the last few before it. Rings follow each other at least half a second apart,
 * so that ten nodes that join together make two rings and not ten. Only one thread may use it at a
 * time.
 */
final class RingHistory {
  static final Duration APART = Duration.ofMillis(500);

  private static final Logger LOG = LoggerFactory.getLogger(RingHistory.class);
  private static final int KEPT = 3;

  /**
   * After this time, members have published in the cluster state which slots they hold and no
   * longer own.
   */
  private static final Duration KEPT_FOR = Duration.ofSeconds(10);

  private final String selfId;
  private final Deque<Replaced> previous = new ArrayDeque<>();

  /** An earlier ring, and when it was replaced. */
  private record Replaced(Ring ring, long atNanos) {}

  private Ring ring;
  private List<RingMember> refused = List.of();
  private long epoch = 1;
  private long builtNanos;

  /**
   * @param selfId the id of this node
   */
  RingHistory(
      String selfId, RingParameters parameters, Collection<RingMember> members, long nowNanos) {
    this.selfId = selfId;
    this.ring = Ring.of(parameters, members);
    this.builtNanos = nowNanos - APART.toNanos();
  }

  /** Makes the ring of these members, unless it is the same or the last change was just now. */
  void follow(RingParameters parameters, List<RingMember> wanted, long nowNanos) {
    previous.removeIf(replaced -> nowNanos - replaced.atNanos >= KEPT_FOR.toNanos());
    boolean hasSameSlots = parameters.equals(ring.parameters());
    if ((hasSameSlots && wanted.equals(ring.members()))
        || wanted.equals(refused)
        || nowNanos - builtNanos < APART.toNanos()) {
      return;
    }
    try {
      Ring next = hasSameSlots ? ring.with(wanted) : Ring.of(parameters, wanted);
      if (!hasSameSlots) {
        previous.clear(); // This node is new, and has adopted the cluster's number of slots.
      }
      remember(isAlone() || !hasSameSlots ? withoutSelf(next) : ring, nowNanos);
      ring = next;
      epoch++;
      builtNanos = nowNanos;
      LOG.info("epoch {}: {}", epoch, ring);
    } catch (IllegalArgumentException e) {
      refused = wanted;
      LOG.error("the ring stays as it is, the members' records make none: {}", e.getMessage());
    }
  }

  /** Whether the ring in use has no other member, as on a new node. */
  private boolean isAlone() {
    return ring.members().stream().allMatch(member -> member.id().equals(selfId));
  }

  /**
   * Returns the ring that the others had before this node joined. Their blocks lie by that ring.
   */
  private Ring withoutSelf(Ring joined) {
    return joined.with(
        joined.members().stream().filter(member -> !member.id().equals(selfId)).toList());
  }

  private void remember(Ring replaced, long nowNanos) {
    previous.addFirst(new Replaced(replaced.compact(), nowNanos));
    if (previous.size() > KEPT) {
      previous.removeLast();
    }
  }

  Ring ring() {
    return ring;
  }

  long epoch() {
    return epoch;
  }

  /** Returns the rings that were replaced seconds ago, latest first. */
  List<Ring> previous() {
    return previous.stream().map(Replaced::ring).toList();
  }
}
