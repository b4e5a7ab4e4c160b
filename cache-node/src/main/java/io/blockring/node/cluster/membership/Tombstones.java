package io.blockring.node.cluster.membership;

import io.blockring.client.names.Digest;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.StateRecord;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes tombstones when there are many. One member does it for all: it marks those that it has,
 * and deletes them a minute later, if it has been in touch with the cluster all that time. By then
 * it has every older write, and the authors of newer writes keep theirs. See ADR 0057.
 *
 * <p>Only one thread may use it at a time.
 */
final class Tombstones {
  /** This many take about a fifth of {@link ClusterState#MAX_BYTES}. */
  static final int MANY = 10_000;

  /** A record that a marked tombstone replaces is no recent write after this time. */
  static final Duration MARKED_FOR = ClusterState.NEWS.plusSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(Tombstones.class);

  /** After a longer gap between two steps this process was paused, and may be behind. */
  private static final Duration MAX_GAP = Duration.ofSeconds(5);

  private static final long PLACEMENT = Digest.of("record", "cluster-state").high();

  private final ClusterState clusterState;
  private final BooleanSupplier isInTouch;
  private Set<StateRecord> marked = Set.of();
  private long markedNanos;
  private long stepNanos;

  /**
   * @param isInTouch whether this node's exchanges of the cluster state succeed
   */
  Tombstones(ClusterState clusterState, BooleanSupplier isInTouch) {
    this.clusterState = clusterState;
    this.isInTouch = isInTouch;
  }

  /** Marks or deletes tombstones when that is due. Call it every second. */
  void step(ClusterView view, long nowNanos, long nowEpochMillis) {
    boolean wasPaused = nowNanos - stepNanos > MAX_GAP.toNanos();
    stepNanos = nowNanos;
    if (wasPaused || !isDue(view)) {
      marked = Set.of();
    } else if (marked.isEmpty()) {
      marked = clusterState.all().stream().filter(doneWith(view)).collect(Collectors.toSet());
      markedNanos = nowNanos;
    } else if (nowNanos - markedNanos >= MARKED_FOR.toNanos()) {
      int count = clusterState.clear(doneWith(view).and(marked::contains), nowEpochMillis);
      marked = Set.of();
      LOG.info(
          "{} records of what was removed are deleted; the cluster state has {}",
          count,
          clusterState.size());
    }
  }

  /**
   * A member that is cut off would lose what it wrote meanwhile, so it is awaited. But a large
   * cluster may never be whole, so a majority suffices for twice as many tombstones.
   */
  private boolean isDue(ClusterView view) {
    int count = clusterState.tombstones();
    if (count < MANY || !view.isOwner(PLACEMENT) || !isInTouch.getAsBoolean()) {
      return false;
    }
    List<Member> members = view.members();
    long alive = members.stream().filter(Member::isAlive).count();
    return alive == members.size() || (count >= 2 * MANY && 2 * alive > members.size());
  }

  /** Accepts tombstones, and the held slots of removed members. */
  private static Predicate<StateRecord> doneWith(ClusterView view) {
    return record ->
        record.isTombstone()
            || (record.key().kind().equals(HeldRecords.HELD)
                && view.member(HeldRecords.member(record)).isEmpty());
  }
}
