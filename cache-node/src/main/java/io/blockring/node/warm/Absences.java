package io.blockring.node.warm;

import io.blockring.node.cluster.handoff.Targets;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.ring.Ring;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides which owners one check of a gate does without. The origin stands in for an owner that is
 * away, isolated or silent, as it does for readers. That holds while the origin answers, and while
 * those owners are one member or have at most a tenth of the weight. Safe for many threads.
 */
final class Absences {
  private static final int WEIGHT_DIVISOR = 10;

  private final ClusterView view;
  private final Set<String> absent = ConcurrentHashMap.newKeySet();
  private final Set<String> excused = new ConcurrentSkipListSet<>();
  private volatile boolean isFew;
  private volatile boolean isOriginAway;

  /**
   * @param view the cluster at the beginning of the check
   */
  Absences(ClusterView view) {
    this.view = view;
    absent.addAll(view.absentOwners());
    this.isFew = countsAsFew();
  }

  /** Whether so few owners are absent that the origin may stand in for them. */
  boolean isFew() {
    return isFew;
  }

  private boolean countsAsFew() {
    long all = view.weightOf(_ -> true);
    long lost = view.weightOf(member -> absent.contains(member.id()));
    return lost < all && (absent.size() <= 1 || lost * WEIGHT_DIVISOR <= all);
  }

  /** Notes that the origin did not list the path. */
  void originIsAway() {
    isOriginAway = true;
  }

  /**
   * Notes that a member did not answer. It may have died so recently that it still counts as alive.
   *
   * @return whether the check goes on without it
   */
  synchronized boolean excuse(String member) {
    if (member.equals(view.selfId())) {
      return false;
    }
    absent.add(member);
    isFew = countsAsFew();
    return isFew;
  }

  /**
   * Returns the members that must have a block, which are none if the origin stands in for all.
   *
   * @return null if nobody can be excused, so the members that keep the block now must have it
   */
  @Nullable List<String> required(long placementHash, int replicas) {
    if (!isFew) {
      return null;
    }
    Ring ring = view.ring();
    List<String> owners = Targets.owners(ring, ring.slotOf(placementHash), replicas);
    List<String> present = owners.stream().filter(id -> !absent.contains(id)).toList();
    if (present.isEmpty()) {
      if (isOriginAway) {
        return null;
      }
      excused.addAll(owners);
    }
    return present;
  }

  /** Returns the members whose blocks the check has left to the origin, in order. */
  List<String> excused() {
    return List.copyOf(excused);
  }
}
