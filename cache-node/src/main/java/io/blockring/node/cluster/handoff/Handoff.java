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
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.RoaringBitmap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands blocks over to their owners: blocks that this node no longer owns, and missing replicas.
 * After each change of the members it walks its store and offers, until a walk finds nothing to
 * give; then it says in the cluster state that the slots are handed over. A block that all its
 * owners have confirmed stays as a local copy. A local copy that the ring gives to this node
 * becomes owned.
 *
 * <p>One thread of its own. Which slots are held is in the cluster state, so that a restart goes
 * on.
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
    /** As {@link io.blockring.client.cluster.ControlClient#offer}. */
    BlockOfferReply offer(Member member, List<OfferedBlock> blocks) throws ControlException;
  }

  /**
   * How it goes about it.
   *
   * @param bytesPerSecond on average, unless the member's record says otherwise
   * @param settling between a change of the members and the first offer: the others hear of it too
   * @param retry between a walk that left something and the next one, when nothing changes
   */
  public record Limits(long bytesPerSecond, Duration settling, Duration retry) {
    /** Usual pauses. */
    public static Limits of(long bytesPerSecond) {
      return new Limits(bytesPerSecond, Duration.ofSeconds(2), Duration.ofSeconds(10));
    }
  }

  /**
   * What a walk depends on.
   *
   * @param isDraining and the ring knows it: that follows the record within half a second
   */
  private record Situation(
      long epoch, boolean isDraining, boolean isIsolated, Map<String, Integer> replicas) {
    static Situation of(ClusterView view, Volumes volumes) {
      Member self = view.member(view.selfId()).orElse(null);
      boolean ownsNothing =
          view.ring().owningMembers().stream().noneMatch(one -> one.id().equals(view.selfId()));
      return new Situation(
          view.epoch(),
          self != null && self.isDraining() && ownsNothing,
          self == null || self.isIsolated(),
          volumes.replicated());
    }
  }

  // The walks use these too.
  final BlockStore store;
  final Volumes volumes;
  final Offers offers;
  final TokenBucket rate;
  final Counters counters = new Counters();

  private final Cluster cluster;
  private final Consumer<ClusterView> versions;
  private final Limits limits;
  private final PeriodicTask task =
      new PeriodicTask(
          Thread.ofPlatform().name("handoff").daemon().factory(), this::pause, this::step);

  // Only the task uses these five.
  private @Nullable Situation known;
  private Phase phase = Phase.IDLE;
  private Set<String> asked = Set.of();
  private int retries;
  private @Nullable Long retryAtNanos;

  /**
   * By this one all had what this node keeps of theirs; taken for granted at the start: others may
   * have evicted copies since, and a restart is to move nothing.
   */
  private volatile ClusterView settled;

  private volatile boolean isClosed;
  private volatile Account account = new Account(0);

  /**
   * @param volumes this node's
   * @param versions sends the known versions of keys to their new resolvers
   */
  public Handoff(
      Cluster cluster,
      BlockStore store,
      Supplier<List<VolumeInfo>> volumes,
      Offers offers,
      Consumer<ClusterView> versions,
      Limits limits) {
    this.cluster = cluster;
    this.store = store;
    this.volumes = new Volumes(volumes);
    this.settled = cluster.view();
    this.offers = offers;
    this.versions = versions;
    this.limits = limits;
    this.rate = new TokenBucket(this::bytesPerSecond, CREDIT, System::nanoTime);
  }

  /** Begins to follow the cluster; to be called once, after it was started. */
  public void start() {
    cluster.onChange(view -> task.wake());
    task.startNow();
  }

  public Counters counters() {
    return counters;
  }

  public HandoffProgress progress() {
    return account.progress();
  }

  ClusterView view() {
    return cluster.view();
  }

  /**
   * Takes these bytes' part of the rate and returns when they may move. The wait goes by the rate
   * of each moment: that of a drain ends with it.
   */
  void throttle(long bytes) throws InterruptedException {
    for (long pause = rate.pauseNanos(0); pause > 0 && !isStopped(); pause = rate.pauseNanos(0)) {
      TimeUnit.NANOSECONDS.sleep(Math.min(pause, LONGEST_SLEEP.toNanos()));
    }
    rate.take(bytes);
  }

  /** Whether somebody keeps the slot now who did not when all had what is theirs. */
  boolean hasNewOwner(Ring now, int slot, int replicas) {
    Ring before = settled.ring();
    return before != now
        && !Targets.owners(before, slot, replicas).containsAll(Targets.owners(now, slot, replicas));
  }

  private double bytesPerSecond() {
    ClusterView view = view();
    long drainRate = view.member(view.selfId()).map(Member::drainRateBytes).orElse(0L);
    return drainRate > 0 ? drainRate : limits.bytesPerSecond();
  }

  private void step() throws InterruptedException {
    Situation now = Situation.of(view(), volumes);
    if (!now.equals(known) || (phase == Phase.WAITING && !asked.equals(view().asked()))) {
      retries = 0;
    } else if (retryAtNanos != null && System.nanoTime() - retryAtNanos >= 0) {
      retries++;
    } else {
      return;
    }
    try {
      follow(now);
    } catch (RuntimeException e) {
      retryAtNanos = System.nanoTime() + limits.retry().toNanos();
      throw e;
    }
  }

  private void follow(Situation now) throws InterruptedException {
    if (!now.equals(known)) {
      account = new Account(0); // An earlier "safe to stop" must not stand during the walk.
      ownCopies();
      known = now;
      phase = Phase.IDLE;
      account = new Account(expectedBytes());
    }
    if (isWork(now) && phase != Phase.SAFE_TO_STOP) {
      phase = handOver(now);
      account.enter(phase);
    }
    asked = view().asked();
    retryAtNanos =
        switch (phase) {
          case IDLE, SAFE_TO_STOP, UNKNOWN, UNRECOGNIZED -> null;
          case MOVING -> System.nanoTime();
          case WAITING ->
              System.nanoTime() + (limits.retry().toNanos() << Math.min(retries, MAX_DOUBLINGS));
        };
  }

  /** A change of the volumes does not wake the task, so no pause is longer than one retry. */
  private Duration pause() {
    long left = retryAtNanos == null ? Long.MAX_VALUE : retryAtNanos - System.nanoTime();
    return Duration.ofNanos(Math.min(left, limits.retry().toNanos()));
  }

  /** Runs before the handoff, which offers these blocks to their other owners. */
  private void ownCopies() {
    if (store.statistics().copyBlocks() == 0) {
      return;
    }
    BlockWalk walk = store.walk();
    for (var block = walk.next(); block != null && !isClosed; block = walk.next()) {
      if (block.isCopy()
          && Targets.isOwnByRing(
              view(), block.home().placementHash(), volumes.replicasOf(block.home().volume()))) {
        store.setCopy(block.key(), false);
      }
    }
  }

  private boolean isWork(Situation now) {
    return !now.isIsolated()
        && (now.isDraining() || !cluster.heldSlots().isEmpty() || mayLackCopies());
  }

  private boolean mayLackCopies() {
    return settled.ring() != view().ring() && !volumes.replicated().isEmpty();
  }

  /** Nothing is taken from an isolated member. */
  private boolean isStopped() {
    ClusterView view = view();
    return isClosed || view.member(view.selfId()).map(Member::isIsolated).orElse(true);
  }

  private Phase handOver(Situation now) throws InterruptedException {
    // One that has just started with empty disks holds nothing for anybody, and says so at once.
    if (phase == Phase.IDLE && store.statistics().blocks() > 0) {
      TimeUnit.NANOSECONDS.sleep(limits.settling().toNanos());
      versions.accept(view());
    }
    ClusterView begun = view();
    HandoffWalk walk;
    boolean isLast;
    int walks = 0;
    do {
      RoaringBitmap held = cluster.heldSlots();
      walk = new HandoffWalk(this, held);
      account.begin(walk);
      walk.run(store.walk(), this::isStopped);
      if (isClosed || !now.equals(Situation.of(view(), volumes))) {
        return Phase.MOVING;
      }
      // Blocks may have come in behind it: by readers who did not know the new ring yet. But full
      // receivers evict what they have for what they get, so that this would go on for ever.
      isLast = walk.movedBlocks() == 0 || ++walks == MAX_WALKS;
      if (isLast && walk.knowsAll()) {
        settled = walk.leftBlocks() == 0 ? begun : settled;
        cluster.handedOver(walk.withoutLeft(held), now.epoch());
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
    if (walk.isWorthRetrying() || (walk.leftBlocks() > 0 && !now.isDraining())) {
      return Phase.WAITING;
    }
    return now.isDraining() ? Phase.SAFE_TO_STOP : Phase.IDLE;
  }

  /** As if the blocks lay evenly over the slots that this node holds and owns. */
  private long expectedBytes() {
    ClusterView view = view();
    long held = cluster.heldSlots().getLongCardinality();
    long own = view.ring().slotsOf(view.selfId()).getLongCardinality();
    StoreStatistics stored = store.statistics();
    double copies = (double) stored.copyBytes() / Math.max(1, stored.usedBytes());
    long bytes = Math.round(stored.bytes() * (1 - copies));
    return held + own == 0 ? bytes : Math.round((double) bytes * held / (held + own));
  }

  /** Begins no further walk and gives the one that runs up. */
  @Override
  public void close() {
    isClosed = true;
    task.close();
    task.awaitEnd(CLOSE_TIMEOUT);
  }

  /** What the walks since the last change came to. */
  private static final class Account {
    private final long estimate;
    private final long startNanos = System.nanoTime();

    @GuardedBy("this")
    private Phase phase = Phase.IDLE;

    @GuardedBy("this")
    private long endNanos;

    @GuardedBy("this")
    private long doneBefore;

    @GuardedBy("this")
    private long movedBefore;

    @GuardedBy("this")
    private int walks;

    @GuardedBy("this")
    private @Nullable HandoffWalk walk;

    Account(long estimate) {
      this.estimate = estimate;
    }

    synchronized void begin(HandoffWalk next) {
      HandoffWalk last = walk;
      if (last != null) {
        doneBefore = done(last);
        movedBefore += last.movedBytes();
      }
      walks++;
      walk = next;
      phase = Phase.MOVING;
    }

    synchronized void enter(Phase next) {
      phase = next;
      endNanos = System.nanoTime();
    }

    synchronized HandoffProgress progress() {
      HandoffWalk now = walk;
      if (now == null) {
        return HandoffProgress.newBuilder().setPhase(Phase.IDLE).build();
      }
      long done = done(now);
      long known = done + now.leftBytes();
      boolean isEstimated = walks == 1 && phase == Phase.MOVING;
      long end = phase == Phase.MOVING ? System.nanoTime() : endNanos;
      long expected = isEstimated ? Math.max(estimate, known) : known;
      long moved = movedBefore + now.movedBytes();
      long millis = TimeUnit.NANOSECONDS.toMillis(end - startNanos);
      long rate = moved / Math.max(1, millis / 1000);
      HandoffProgress.Builder progress =
          HandoffProgress.newBuilder()
              .setPhase(phase)
              .setExpectedBytes(expected)
              .setDoneBytes(done)
              .setMovedBytes(moved)
              .setLeftBytes(now.leftBytes())
              .setLeftBlocks(now.leftBlocks())
              .setElapsedMillis(millis)
              .setBytesPerSecond(rate)
              .setTrouble(now.trouble());
      if (phase == Phase.MOVING) {
        Durations.millisLeft(millis, known, expected - known).ifPresent(progress::setEtaMillis);
      }
      return progress.build();
    }

    /** Later walks meet what the first one gave. */
    @GuardedBy("this")
    private long done(HandoffWalk last) {
      return walks == 1 ? last.doneBytes() : doneBefore + last.movedBytes();
    }
  }

  /** What moved since the process started. Only grows. */
  public static final class Counters {
    /** Blocks that others took over from this node. */
    public final LongAdder givenBlocks = new LongAdder();

    public final LongAdder givenBytes = new LongAdder();

    /** Offers of blocks that the other one had already. */
    public final LongAdder hadBlocks = new LongAdder();

    /** Offers that the other one had no room for. */
    public final LongAdder refusedBlocks = new LongAdder();

    /** Offers that came to nothing and are made again. */
    public final LongAdder failedBlocks = new LongAdder();

    /** Of blocks that this node took over from others. */
    public final LongAdder takenBytes = new LongAdder();
  }
}
