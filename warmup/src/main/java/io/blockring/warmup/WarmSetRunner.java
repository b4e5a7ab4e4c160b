package io.blockring.warmup;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.warmup.WarmSetSchedule.Due;
import io.blockring.warmup.WarmSetSchedule.LastCheck;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.WarmSetRecord;
import io.blockring.wire.v1.WarmSetRecord.Goal;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.Warmup.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this member's warm sets whenever they are due. When this member dies, another one's runner
 * goes on from what is resident. Safe for many threads.
 */
public final class WarmSetRunner implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WarmSetRunner.class);

  /** The most sets that run here at the same time. The others wait. */
  private static final int MAX_RUNNING = 8;

  /** Sets of low priority, such as those of jobs, leave the other places free. */
  private static final int MAX_LOW = MAX_RUNNING / 2;

  /** Checks have a limit of their own, so that they never keep a set waiting. */
  private static final int MAX_CHECKS = 4;

  private static final Duration TICK = Duration.ofSeconds(1);

  private static final Comparator<WarmSetEntry> ORDER =
      Comparator.comparingInt((WarmSetEntry entry) -> WarmSets.rank(entry.set()))
          .thenComparingLong(entry -> entry.record().getAskedEpochMillis())
          .thenComparing(WarmSetEntry::id);

  private record Running(WarmSetEntry entry, String owners, WarmupRun run, Due purpose) {
    boolean isCheck() {
      return purpose == Due.CHECK;
    }
  }

  /** What only this runner knows about a set. The runner's lock guards it. */
  private static final class Notes {
    private final PinnedVersions pins;
    private LastCheck lastCheck = LastCheck.NONE;

    /** Unpinning is tried again from this time on, after a member or the bucket was away. */
    private long unpinFromEpochMillis;

    Notes(PinnedVersions pins) {
      this.pins = pins;
    }
  }

  private final WarmSetRecords records;
  private final WarmupCluster cluster;
  private final WarmupClock clock;
  private final Executor threads;
  private final Consumer<Warmup> ended;
  private volatile @Nullable PeriodicTask ticks;

  @GuardedBy("this")
  private final Map<String, Running> running = new HashMap<>();

  @GuardedBy("this")
  private final Map<String, Notes> notes = new HashMap<>();

  @GuardedBy("this")
  private String owners = "";

  @GuardedBy("this")
  private long ownersSinceEpochMillis;

  @GuardedBy("this")
  private boolean isClosed;

  /**
   * @param ended receives every run that ends here
   */
  public WarmSetRunner(WarmSetRecords records, WarmupCluster cluster, Consumer<Warmup> ended) {
    this(records, cluster, ended, WarmupClock.SYSTEM, Thread.ofVirtual().name("warm-set")::start);
  }

  WarmSetRunner(
      WarmSetRecords records,
      WarmupCluster cluster,
      Consumer<Warmup> ended,
      WarmupClock clock,
      Executor threads) {
    this.records = records;
    this.cluster = cluster;
    this.ended = ended;
    this.clock = clock;
    this.threads = threads;
  }

  /**
   * Begins to run the sets.
   *
   * @param settling the time that members need to find each other; a lone member takes every set
   * @param threads makes a virtual thread, whose scheduler all threads of the runs inherit
   */
  public void start(Duration settling, ThreadFactory threads) {
    PeriodicTask task = new PeriodicTask(threads, () -> TICK, this::tick);
    ticks = task;
    task.startAfter(settling);
  }

  /** Looks at the sets now, because they have changed. */
  public void wake() {
    Optional.ofNullable(ticks).ifPresent(PeriodicTask::wake);
  }

  /** Stops the runs that are no longer wanted here, and begins those that are due. */
  void tick() {
    long now = clock.epochMillis();
    // This comes first: the record of a run that ends meanwhile looks like that of a dead runner.
    Set<String> busy = runningIds();
    List<WarmSetEntry> all = records.all();
    WarmSetSchedule schedule = follow(all, now);
    for (WarmSetEntry entry : all.stream().sorted(ORDER).toList()) {
      if (!busy.contains(entry.id()) && records.isMine(entry.id())) {
        Running one = prepareIfDue(entry, schedule);
        if (one != null) {
          threads.execute(() -> run(one));
        }
      }
    }
  }

  private synchronized Set<String> runningIds() {
    return Set.copyOf(running.keySet());
  }

  /** Takes note of changed records and owners, and cancels the runs that they make pointless. */
  private synchronized WarmSetSchedule follow(List<WarmSetEntry> all, long now) {
    Map<String, WarmSetRecord> wanted = new HashMap<>();
    all.forEach(entry -> wanted.put(entry.id(), entry.record()));
    notes.keySet().retainAll(wanted.keySet());
    String ownersNow = records.owners();
    if (!ownersNow.equals(owners)) {
      owners = ownersNow;
      ownersSinceEpochMillis = now;
    }
    running.forEach((id, one) -> {
      if (!one.entry().record().equals(wanted.get(id))
          || !records.isMine(id)
          || (one.isCheck() && !one.owners().equals(ownersNow))) {
        one.run().cancel();
      }
    });
    return new WarmSetSchedule(owners, ownersSinceEpochMillis, now);
  }

  private synchronized Notes notesOf(WarmSetEntry entry) {
    return notes.computeIfAbsent(
        entry.id(), id -> new Notes(new PinnedVersions(() -> pinnedSetsBeside(id))));
  }

  /** Registers the run that a set is due for. Returns null if there is none, or it has to wait. */
  private synchronized @Nullable Running prepareIfDue(
      WarmSetEntry entry, WarmSetSchedule schedule) {
    Notes noted = notesOf(entry);
    Due due = schedule.of(entry, noted.lastCheck);
    boolean isCheck = due == Due.CHECK;
    long alike = running.values().stream().filter(other -> other.isCheck() == isCheck).count();
    long low = running.values().stream().filter(one -> isLow(one.entry(), one.purpose())).count();
    if (isClosed
        || due == Due.NOTHING
        || (due == Due.FORGET && schedule.now() < noted.unpinFromEpochMillis)
        || alike >= (isCheck ? MAX_CHECKS : MAX_RUNNING)
        || (isLow(entry, due) && low >= MAX_LOW)) {
      return null;
    }
    WarmSet set = entry.set();
    PinnedVersions pins = noted.pins;
    if (isCheck) {
      set = set.toBuilder().setDryRun(true).clearVerify().build();
      // A check must not unpin anything.
      pins = new PinnedVersions(() -> pinnedSetsBeside(entry.id()));
    } else {
      noted.lastCheck = LastCheck.NONE; // One-time sets use the same ids again.
    }
    WarmupRun run = new WarmupRun(cluster, set, pins, keptAhead(entry), clock);
    Running one = new Running(entry, owners, run, due);
    running.put(entry.id(), one);
    return one;
  }

  private static boolean isLow(WarmSetEntry entry, Due due) {
    return due != Due.CHECK && entry.set().getPriority().equals("low");
  }

  private List<WarmSet> pinnedSetsBeside(String id) {
    long now = clock.epochMillis();
    return records.all().stream()
        .filter(entry -> !entry.id().equals(id) && !entry.isOver(now))
        .map(entry -> entry.set())
        .filter(WarmSets::hasPins)
        .toList();
  }

  /** Returns the kept sets that get their room first, so that two sets never evict each other. */
  private List<Warmup> keptAhead(WarmSetEntry entry) {
    List<Warmup> ahead = new ArrayList<>();
    for (WarmSetEntry other : records.all()) {
      WarmSet its = other.set();
      Warmup found = other.found();
      boolean isKept = its.getKeep() && !its.getPin() && other.goal() == Goal.RUN;
      if (isKept
          && found != null
          && found.getState() != State.DOES_NOT_FIT
          && ORDER.compare(other, entry) < 0) {
        ahead.add(found.toBuilder().setSet(its).build());
      }
    }
    return entry.set().getPin() ? List.of() : ahead;
  }

  private void run(Running one) {
    WarmSetEntry entry = one.entry();
    try {
      if (one.isCheck()) {
        check(one);
      } else if (one.purpose() == Due.FORGET) {
        forget(one);
      } else {
        records.report(entry, one.owners(), one.run().now());
        Warmup end = one.run().run();
        // A run that was stopped has not ended: the next runner of the set goes on.
        if (end.getState() != State.CANCELLED || isCancelled(entry)) {
          records.report(entry, one.owners(), end);
          ended.accept(end);
        }
      }
    } catch (RuntimeException e) {
      LOG.error("warm set {} broke; it is tried again", entry.set().getName(), e);
      return; // Without a wake-up, so that the next attempt waits for the next tick.
    } finally {
      synchronized (this) {
        running.remove(entry.id());
      }
    }
    wake();
  }

  /** Runs a check. If it is inconclusive, the earlier result stays and grows older. */
  private void check(Running one) {
    Warmup end = one.run().run();
    synchronized (this) {
      Notes noted = notesOf(one.entry());
      noted.lastCheck = noted.lastCheck.followedBy(end, one.run().requests(), clock.epochMillis());
    }
    if (one.run().isConclusive()) {
      records.reportCheck(one.entry(), one.owners(), end);
    }
  }

  private boolean isCancelled(WarmSetEntry entry) {
    WarmSetRecord cancelled = entry.record().toBuilder().setGoal(Goal.CANCEL).build();
    return records.all().stream()
        .anyMatch(one -> one.id().equals(entry.id()) && one.record().equals(cancelled));
  }

  private void forget(Running one) {
    WarmSetEntry entry = one.entry();
    WarmSet set = entry.set();
    if (WarmSets.hasPins(set)) {
      Warmup end = one.run().unpin();
      if (end.getState() == State.CANCELLED) {
        return;
      }
      boolean isWhole = WarmSetSchedule.away(records.owners()).isEmpty();
      if (end.getState() != State.COMPLETE && !(isWhole && end.getIsListed())) {
        synchronized (this) {
          notesOf(entry).unpinFromEpochMillis =
              clock.epochMillis() + WarmSetSchedule.RETRY.toMillis();
        }
        return;
      }
      for (var left : end.getFirstFailuresList()) {
        String path = left.getPath() + " of warm set " + set.getName();
        LOG.warn("{} {}; cachectl unpin releases it", path, left.getReason());
      }
    }
    records.forget(entry);
  }

  /** Returns the runs that are under way here. Only the records say how a run ended. */
  public synchronized List<Warmup> running() {
    return running.values().stream()
        .filter(one -> !one.isCheck())
        .map(one -> one.run().now())
        .filter(run -> !WarmSets.isEnd(run.getState()))
        .toList();
  }

  /** Stops the runs of this member. Other members take them over. */
  @Override
  public synchronized void close() {
    isClosed = true;
    running.values().forEach(one -> one.run().cancel());
    Optional.ofNullable(ticks).ifPresent(PeriodicTask::stop);
  }
}
