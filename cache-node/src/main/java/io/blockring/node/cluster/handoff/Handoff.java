package io.blockring.node.cluster.handoff;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.flow.TokenBucket;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.units.Durations;
import io.blockring.node.cluster.handoff.Targets.Volumes;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.ring.Ring;
import io.blockring.store.BlockStore;
import io.blockring.store.BlockWalk;
import io.blockring.store.StoreStatistics;
import io.blockring.wire.v1.BlockOfferReply;
import io.blockring.wire.v1.HandoffProgress;
import io.blockring.wire.v1.HandoffProgress.Phase;
import io.blockring.wire.v1.OfferedBlock;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands blocks over to their owners: blocks that this node no longer owns, and missing replicas.
 * After each change of the members it walks the store and offers blocks, until a walk finds nothing
 * to give. Then it records in the cluster state that the slots are handed over. A block that all
 * its owners have confirmed stays as a local copy. A local copy that the ring gives to this node
 * becomes owned.
 *
 * <p>It runs on a thread of its own. The cluster state says which slots this node still holds, so
 * the handoff continues after a restart.
 */
public final class Handoff implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Handoff.class);
  private static final Duration CREDIT = Duration.ofMillis(100);
  private static final Duration LONGEST_SLEEP = Duration.ofMillis(100);
  private static final int MAX_WALKS = 4;
  private static final int MAX_DOUBLINGS = 6;
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  /** Offers blocks to the member that should have them. */
  @FunctionalInterface
  public interface Offers {
    /** See {@link io.blockring.node.cluster.MemberClient#offer}. */
    BlockOfferReply offer(Member member, List<OfferedBlock> blocks) throws ControlException;
  }

  /**
   * The pace of a handoff.
   *
   * @param bytesPerSecond the average rate, unless the member's record names another
   * @param settling the pause between a change of the members and the first offer, in which the
   *     others learn of the change
   * @param retry the pause after a walk that left blocks behind
   */
  public record Limits(long bytesPerSecond, Duration settling, Duration retry) {
    /** Returns limits with the usual pauses. */
    public static Limits of(long bytesPerSecond) {
      return new Limits(bytesPerSecond, Duration.ofSeconds(2), Duration.ofSeconds(10));
    }
  }

  /**
   * The facts that a walk depends on. When one changes, the handoff starts over.
   *
   * @param isDraining whether this node drains and the ring already gives it no slots
   */
  private record Situation(
      long epoch, boolean isDraining, boolean isIsolated, Map<String, Integer> replicas) {
    static Situation of(ClusterView view, Volumes volumes) {
      boolean ownsNothing =
          view.ring().owningMembers().stream().noneMatch(one -> one.id().equals(view.selfId()));
      return new Situation(
          view.epoch(),
          Targets.isLeaving(view) && ownsNothing,
          view.self().map(Member::isIsolated).orElse(true),
          volumes.replicated());
    }
  }

  // The walks use these too.
  final BlockStore store;
  final Volumes volumes;
  final Offers offers;
  final TokenBucket rate;

  /** The bytes that this node has taken over from others since the process started. */
  public final LongAdder takenBytes = new LongAdder();

  private final Cluster cluster;
  private final PeriodicTask.Step names;
  private final Limits limits;
  private final PeriodicTask task;

  // Only the task uses these four.
  private @Nullable Situation known;
  private Set<String> asked = Set.of();
  private int retries;
  private @Nullable Long retryAtNanos;

  /**
   * The last ring in which all owners had their blocks from this node. The ring at the start counts
   * as settled: others may have evicted replicas since, but a restart must move nothing.
   */
  private volatile Ring settled;

  private volatile boolean isClosed;
  private volatile Account account = new Account(0);

  /**
   * @param volumes the volumes of this node
   * @param names sends the pages of the metadata cache to their new owners
   */
  public Handoff(
      Cluster cluster,
      BlockStore store,
      Supplier<List<VolumeInfo>> volumes,
      Offers offers,
      PeriodicTask.Step names,
      Limits limits) {
    this.cluster = cluster;
    this.store = store;
    this.volumes = new Volumes(volumes);
    this.settled = cluster.view().ring();
    this.offers = offers;
    this.names = names;
    this.limits = limits;
    // A change of the volumes does not wake the task, so it looks once in each pause of a retry.
    this.task = PeriodicTask.onPlatformThread("handoff", limits.retry(), this::step);
    this.rate = new TokenBucket(this::bytesPerSecond, CREDIT, System::nanoTime);
  }

  /** Begins to follow the cluster. Call it once, after the cluster has started. */
  public void start() {
    cluster.onChange(view -> task.wake());
    task.startNow();
  }

  public HandoffProgress progress() {
    return account.progress();
  }

  /** Returns the bytes a second at which blocks move, unless a drain names another rate. */
  public long usualRate() {
    return limits.bytesPerSecond();
  }

  ClusterView view() {
    return cluster.view();
  }

  /**
   * Waits until these bytes may move. It reads the rate again while it waits, because a drain's
   * rate ends with the drain.
   */
  void throttle(long bytes) throws InterruptedException {
    for (long pause = rate.pauseNanos(0); pause > 0 && !isStopped(); pause = rate.pauseNanos(0)) {
      TimeUnit.NANOSECONDS.sleep(Math.min(pause, LONGEST_SLEEP.toNanos()));
    }
    rate.take(bytes);
  }

  /** Whether the slot has an owner that it did not have in the last settled ring. */
  boolean hasNewOwner(Ring now, int slot, int replicas) {
    Ring before = settled;
    return before != now
        && (!before.parameters().equals(now.parameters())
            || !Targets.owners(before, slot, replicas)
                .containsAll(Targets.owners(now, slot, replicas)));
  }

  double bytesPerSecond() {
    long drainRate = view().self().map(Member::drainRateBytes).orElse(0L);
    return drainRate > 0 ? drainRate : limits.bytesPerSecond();
  }

  private void step() throws InterruptedException {
    Situation now = Situation.of(view(), volumes);
    boolean waitsForOwner =
        progress().getPhase() == Phase.WAITING || !cluster.heldSlots().isEmpty();
    if (!now.equals(known) || (waitsForOwner && !asked.equals(view().asked()))) {
      retries = 0;
    } else if (retryAtNanos != null && System.nanoTime() - retryAtNanos >= 0) {
      retries++;
    } else {
      return;
    }
    retryAtNanos = System.nanoTime() + limits.retry().toNanos(); // This holds if the step fails.
    asked = view().asked(); // An owner that returns during the walk causes another.
    if (!now.equals(known)) {
      account = new Account(0); // An earlier "safe to stop" must not stand during the walk.
      ownCopies();
      known = now;
      account = new Account(expectedBytes());
    }
    if (isWork(now) && (progress().getPhase() != Phase.SAFE_TO_STOP || hasLeftBlocks())) {
      account.enter(handOver(now));
    }
    if (progress().getPhase() == Phase.MOVING) {
      task.wake(); // The situation has changed during the walk.
    } else {
      long pause = limits.retry().toNanos() << Math.min(retries, MAX_DOUBLINGS);
      boolean isOpen = progress().getPhase() == Phase.WAITING || hasLeftBlocks();
      retryAtNanos = isOpen ? System.nanoTime() + pause : null;
    }
  }

  private boolean hasLeftBlocks() {
    return progress().getLeftBlocks() > 0;
  }

  /** Runs before the handoff, which offers these blocks to their other owners. */
  private void ownCopies() {
    if (store.statistics().copyBlocks() == 0) {
      return;
    }
    BlockWalk walk = walk(true, Targets::ownsSlot);
    for (var block = walk.next(); block != null && !isClosed; block = walk.next()) {
      ClusterView view = view();
      int slot = view.ring().slotOf(block.home().placementHash());
      if (block.isCopy()
          && Targets.ownsSlot(view, slot, volumes.replicasOf(block.home().volume()))) {
        store.setCopy(block.key(), false);
      }
    }
  }

  interface SlotTest {
    boolean holds(ClusterView view, int slot, int replicas);
  }

  /** Walks the local copies or the owned blocks that may pass a test, whatever their volumes. */
  BlockWalk walk(boolean ofCopies, SlotTest test) {
    Set<Integer> replicas = new HashSet<>(volumes.replicated().values());
    replicas.add(1);
    return store.walk((first, last, isCopy) -> {
      ClusterView view = view();
      return isCopy == ofCopies
          && IntStream.rangeClosed(view.ring().slotOf(first), view.ring().slotOf(last))
              .anyMatch(slot -> replicas.stream().anyMatch(n -> test.holds(view, slot, n)));
    });
  }

  private boolean isWork(Situation now) {
    boolean mayLackCopies = settled != view().ring() && !now.replicas().isEmpty();
    return !now.isIsolated()
        && (now.isDraining() || !cluster.heldSlots().isEmpty() || mayLackCopies);
  }

  /** An isolated member offers nothing, because nobody may read from it. */
  boolean isStopped() {
    return isClosed || view().self().map(Member::isIsolated).orElse(true);
  }

  private Phase handOver(Situation now) throws InterruptedException {
    // A node with empty disks has nothing to give, so it need not wait.
    if (progress().getPhase() == Phase.IDLE && store.statistics().blocks() > 0) {
      TimeUnit.NANOSECONDS.sleep(limits.settling().toNanos());
      names.run();
    }
    Ring begun = view().ring();
    HandoffWalk.Result walk;
    boolean isLast;
    int walks = 0;
    do {
      long moved = progress().getMovedBytes();
      walk = new HandoffWalk(this, account, cluster.heldSlots()).run();
      if (isClosed || !now.equals(Situation.of(view(), volumes))) {
        return Phase.MOVING;
      }
      // Readers with an old ring may have filled blocks behind the walk, so it is repeated. The
      // repeats are bounded, because full receivers evict one block for the next.
      isLast = progress().getMovedBytes() == moved || ++walks == MAX_WALKS;
      if (isLast && walk.isWhole()) {
        settled = hasLeftBlocks() ? settled : begun;
        cluster.handedOver(walk.handedOver(), now.epoch());
      }
    } while (!isLast);
    HandoffProgress progress = account.progress();
    LOG.info(
        "handed over {} of {} bytes in {} ms, {} blocks are left {}",
        progress.getDoneBytes(),
        progress.getExpectedBytes(),
        progress.getElapsedMillis(),
        progress.getLeftBlocks(),
        progress.getTrouble());
    if (walk.isWorthRetrying() || (hasLeftBlocks() && !now.isDraining())) {
      return Phase.WAITING;
    }
    return now.isDraining() ? Phase.SAFE_TO_STOP : Phase.IDLE;
  }

  /**
   * Estimates the bytes to hand over, as if the blocks lay evenly over the slots that this node
   * holds and owns.
   */
  private long expectedBytes() {
    ClusterView view = view();
    long held = cluster.heldSlots().getLongCardinality();
    long own = view.ring().loadOf(view.selfId());
    StoreStatistics stored = store.statistics();
    double copies = (double) stored.copyBytes() / Math.max(1, stored.usedBytes());
    long bytes = Math.round(stored.bytes() * (1 - copies));
    return held + own == 0 ? bytes : Math.round((double) bytes * held / (held + own));
  }

  /** Abandons the running walk and begins no other. */
  @Override
  public void close() {
    isClosed = true;
    task.close();
    task.awaitEnd(CLOSE_TIMEOUT);
  }

  /** The progress of all walks since the last change. */
  static final class Account {
    private final long estimate;
    private final long startNanos = System.nanoTime();

    @GuardedBy("this")
    private final HandoffProgress.Builder sums = HandoffProgress.newBuilder().setPhase(Phase.IDLE);

    @GuardedBy("this")
    private long endNanos = startNanos;

    @GuardedBy("this")
    private int walks;

    Account(long estimate) {
      this.estimate = estimate;
    }

    synchronized void beginWalk() {
      walks++;
      sums.setPhase(Phase.MOVING).clearLeftBytes().clearLeftBlocks().clearTrouble();
    }

    /** Later walks find the first one's blocks at their owners, so only their moves count. */
    synchronized void addDone(long bytes, boolean isMoved) {
      sums.setDoneBytes(sums.getDoneBytes() + (isMoved || walks == 1 ? bytes : 0));
      sums.setMovedBytes(sums.getMovedBytes() + (isMoved ? bytes : 0));
    }

    synchronized void addLeft(long bytes) {
      sums.setLeftBytes(sums.getLeftBytes() + bytes).setLeftBlocks(sums.getLeftBlocks() + 1);
    }

    synchronized void explain(String reason) {
      sums.setTrouble(sums.getTrouble().isEmpty() ? reason : sums.getTrouble());
    }

    synchronized void enter(Phase next) {
      sums.setPhase(next);
      endNanos = System.nanoTime();
    }

    synchronized HandoffProgress progress() {
      boolean isMoving = sums.getPhase() == Phase.MOVING;
      long known = sums.getDoneBytes() + sums.getLeftBytes();
      long expected = walks == 1 && isMoving ? Math.max(estimate, known) : known;
      long millis = ((isMoving ? System.nanoTime() : endNanos) - startNanos) / 1_000_000;
      HandoffProgress.Builder progress =
          sums.clone()
              .setExpectedBytes(expected)
              .setElapsedMillis(millis)
              .setBytesPerSecond(sums.getMovedBytes() / Math.max(1, millis / 1000));
      if (isMoving) {
        Durations.millisLeft(millis, known, expected - known).ifPresent(progress::setEtaMillis);
      }
      return progress.build();
    }
  }
}
