package io.blockring.warmup;

import static io.blockring.warmup.WarmSetRecords.endedEpochMillis;
import static io.blockring.warmup.WarmSetRecords.isEnd;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.warmup.WarmSetRecords.Entry;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.WarmSetRecord;
import io.blockring.wire.v1.WarmSetRecord.Goal;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.Warmup.State;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this member's warm sets whenever they are due. When this member dies, another one's runner
 * goes on from what is resident. Safe for many threads.
 */
public final class WarmSetRunner implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WarmSetRunner.class);

  /** Sets that run here at once; the others are queued. */
  private static final int MAX_RUNNING = 8;

  private static final Duration TICK = Duration.ofSeconds(1);

  /** How long owners must have stayed the same: members come and go in groups. */
  private static final Duration SETTLING = Duration.ofSeconds(5);

  /** How long a complete set waits for an owner that is away: a reboot moves nothing. */
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** After which a kept set that was complete is looked at again. */
  private static final Duration RECHECK = Duration.ofMinutes(10);

  /** After which a kept set that was not complete is tried again. */
  private static final Duration RETRY = Duration.ofMinutes(1);

  private static final Comparator<Entry> ORDER =
      Comparator.comparing((Entry entry) -> WarmSets.rank(entry.record().getSet()))
          .thenComparing(entry -> entry.record().getAskedEpochMillis())
          .thenComparing(Entry::id);

  /** Checks run beside the sets, and so never keep one waiting. */
  private static final int MAX_CHECKS = 4;

  /** A large set rests longer between checks: nearly 3 hours for a million objects. */
  private static final long REST_MILLIS_PER_OBJECT = 10;

  /** So does an old set, by an hour for each day of its age: nobody removes a one-time warm-up. */
  private static final int AGE_PER_REST = 24;

  private static final Duration LONGEST_REST_FOR_AGE = Duration.ofDays(1);

  /** Buckets bill requests. The checks of a set get 10 a second, and a burst of 10 minutes. */
  private static final long MILLIS_PER_REQUEST = 100;

  /** How a check ended, and when the budget will have paid for the requests of all checks. */
  private record Check(Warmup end, long paidEpochMillis) {
    static final Check NONE = new Check(Warmup.getDefaultInstance(), 0);
  }

  private record Running(Entry entry, String owners, WarmupRun run, boolean isCheck) {}

  private final WarmSetRecords records;
  private final WarmupCluster cluster;
  private final WarmupClock clock;
  private final Executor threads;
  private final Consumer<Warmup> ended;

  @GuardedBy("this")
  private final Map<String, Running> running = new HashMap<>();

  @GuardedBy("this")
  private final Map<String, PinnedVersions> pins = new HashMap<>();

  /** When to unpin sets again that are over, after a member or the bucket was away. */
  @GuardedBy("this")
  private final Map<String, Long> notBefore = new HashMap<>();

  /** The last check of each set since its last run here, conclusive or not. */
  @GuardedBy("this")
  private final Map<String, Check> checks = new HashMap<>();

  @GuardedBy("this")
  private String owners = "";

  @GuardedBy("this")
  private long ownersSinceEpochMillis;

  @GuardedBy("this")
  private boolean isClosed;

  private final Semaphore wake = new Semaphore(0);

  /**
   * @param ended hears of every run that came to an end here
   */
  public WarmSetRunner(WarmSetRecords records, WarmupCluster cluster, Consumer<Warmup> ended) {
    this(
        records,
        cluster,
        ended,
        WarmupClock.SYSTEM,
        task -> Thread.ofVirtual().name("warm-set").start(task));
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
   * Begins to look after the sets.
   *
   * @param settling until members have found each other: a lone one takes every set for its own
   * @param threads makes a virtual thread: all others of the runs go by its scheduler
   */
  public void start(Duration settling, ThreadFactory threads) {
    threads
        .newThread(
            () -> {
              try {
                TimeUnit.NANOSECONDS.sleep(settling.toNanos());
                while (!isClosed()) {
                  tickSafely();
                  if (wake.tryAcquire(TICK.toMillis(), TimeUnit.MILLISECONDS)) {
                    wake.drainPermits();
                  }
                }
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            })
        .start();
  }

  /** Sets or members have changed. */
  public void poke() {
    wake.release();
  }

  private void tickSafely() {
    try {
      tick();
    } catch (RuntimeException e) {
      LOG.error("the warm sets could not be looked after; trying again", e);
    }
  }

  /** Stops what is not wanted here any more, and begins what is due. */
  void tick() {
    long now = clock.epochMillis();
    // First: the record of a run that ends meanwhile would look like that of a dead runner.
    Set<String> busy = runningIds();
    List<Entry> all = records.all();
    lookAround(all, now);
    for (Entry entry : all.stream().sorted(ORDER).toList()) {
      if (!busy.contains(entry.id()) && records.isMine(entry.id())) {
        boolean isRun = isDue(entry, now);
        if (isRun || isCheckDue(entry, now)) {
          begin(entry, !isRun);
        }
      }
    }
  }

  private synchronized Set<String> runningIds() {
    return Set.copyOf(running.keySet());
  }

  private synchronized void lookAround(List<Entry> all, long now) {
    Map<String, WarmSetRecord> wanted = new HashMap<>();
    all.forEach(entry -> wanted.put(entry.id(), entry.record()));
    pins.keySet().retainAll(wanted.keySet()); // Others may have forgotten some.
    notBefore.keySet().retainAll(wanted.keySet());
    checks.keySet().retainAll(wanted.keySet());
    String ownersNow = records.owners();
    running.forEach(
        (id, one) -> {
          if (!one.entry().record().equals(wanted.get(id))
              || !records.isMine(id)
              || (one.isCheck() && !one.owners().equals(ownersNow))) {
            one.run().cancel();
          }
        });

    if (!ownersNow.equals(owners)) {
      owners = ownersNow;
      ownersSinceEpochMillis = now;
    }
  }

  private synchronized boolean isDue(Entry entry, long now) {
    WarmSetRecord record = entry.record();
    if (WarmSets.isOver(record, now)) {
      return notBefore.getOrDefault(entry.id(), 0L) <= now;
    }
    if (record.getGoal() != Goal.RUN) {
      return false;
    }
    WarmSet set = record.getSet();
    Warmup last = entry.last();
    if (last == null) {
      return set.getKeep()
          || set.getSchedule().isEmpty()
          || isAtTime(set, record.getAskedEpochMillis(), now);
    }
    if (!isEnd(last.getState()) || isAtTime(set, last.getStartedEpochMillis(), now)) {
      return true; // Its runner died, or the schedule says so.
    }
    long restMillis = now - endedEpochMillis(last);
    if (-restMillis > RECHECK.toMillis()) {
      return WarmSets.isLasting(set); // It ran by a clock that was wrong.
    }
    boolean isComplete = last.getState() == State.COMPLETE;
    // An owner that was away and is back may have come back empty.
    boolean haveMoved = ownersSinceEpochMillis > endedEpochMillis(last);
    if (entry.isOutdated(owners, now) || (set.getKeep() && haveMoved)) {
      Duration wait = isComplete && !records.isWhole() ? TIMEOUT : SETTLING;
      return now - ownersSinceEpochMillis >= wait.toMillis();
    }
    Warmup found = Objects.requireNonNullElse(entry.found(), last);
    if (found.getState() == State.DOES_NOT_FIT
        && !mayFitNow(entry.state().getRunsList(), found, restMillis)) {
      return false;
    }
    Duration rest = isComplete && found.getState() == State.COMPLETE ? RECHECK : RETRY;
    return set.getKeep() && restMillis >= rest.toMillis();
  }

  /**
   * Whether to try a set again that did not fit. A run that was promised room and found none is
   * repeated once, because a disk may have been busy. After that a check must find more room. If a
   * store refused blocks, the run is also repeated after pauses that grow tenfold.
   */
  private static boolean mayFitNow(List<Warmup> runs, Warmup found, long restMillis) {
    boolean hasFailedTwice =
        runs.stream()
                .limit(2)
                .filter(run -> run.getState() == State.DOES_NOT_FIT && run.getSpareBytes() >= 0)
                .count()
            == 2;
    if (!hasFailedTwice || found.getSpareBytes() < 0) {
      return found.getSpareBytes() >= 0;
    }
    Warmup last = runs.getFirst();
    long lastPause = last.getStartedEpochMillis() - endedEpochMillis(runs.get(1));
    return found.getSpareBytes() > last.getSpareBytes() + found.getNeededBytes() / 100
        || (last.getObjects().getFailed() > 0 && restMillis >= 10 * lastPause);
  }

  /** A set is checked when its owners have changed, then at growing intervals. See ADR 0029. */
  private synchronized boolean isCheckDue(Entry entry, long now) {
    Warmup found = entry.found();
    Check last = checks.getOrDefault(entry.id(), Check.NONE);
    if (found == null
        || last.paidEpochMillis() - now > RECHECK.toMillis()
        || !entry.isChecked()
        || entry.record().getGoal() != Goal.RUN
        || WarmSets.isOver(entry.record(), now)) {
      return false;
    }
    Warmup tried = last.end();
    long checked = Math.max(found.getCheckedEpochMillis(), tried.getCheckedEpochMillis());
    if (!owners.equals(entry.state().getFoundOwners())
        || ownersSinceEpochMillis > found.getCheckedEpochMillis()) {
      return tried.getStartedEpochMillis() < ownersSinceEpochMillis
          ? now - ownersSinceEpochMillis >= SETTLING.toMillis()
          : now - checked >= RETRY.toMillis();
    }
    long calmMillis = checked - Math.max(endedEpochMillis(found), ownersSinceEpochMillis);
    Duration longest = found.getState() == State.DOES_NOT_FIT ? RETRY : RECHECK;
    long restMillis = Math.clamp(calmMillis, RETRY.toMillis(), longest.toMillis());
    if (!WarmSets.isLasting(entry.record().getSet())) {
      long forAge = (checked - endedEpochMillis(found)) / AGE_PER_REST;
      restMillis = Math.clamp(forAge, restMillis, LONGEST_REST_FOR_AGE.toMillis());
    }
    long forSize = REST_MILLIS_PER_OBJECT * found.getObjects().getTotal();
    return now - checked >= Math.max(restMillis, forSize);
  }

  private static boolean isAtTime(WarmSet set, long afterEpochMillis, long now) {
    return !set.getSchedule().isEmpty()
        && new CronSchedule(set.getSchedule())
                .nextAfter(Instant.ofEpochMilli(afterEpochMillis))
                .toEpochMilli()
            <= now;
  }

  private void begin(Entry entry, boolean isCheck) {
    Running one;
    synchronized (this) {
      long alike = running.values().stream().filter(other -> other.isCheck() == isCheck).count();
      if (isClosed || alike >= (isCheck ? MAX_CHECKS : MAX_RUNNING)) {
        return;
      }
      PinnedVersions pinned = pins.computeIfAbsent(entry.id(), _ -> new PinnedVersions());
      WarmSet set = entry.record().getSet();
      if (isCheck) {
        set = set.toBuilder().setDryRun(true).clearVerify().build();
        pinned = new PinnedVersions(); // A check must not unpin anything.
      } else {
        checks.remove(entry.id()); // One-time sets use the same ids again.
      }
      WarmupRun run =
          new WarmupRun(cluster, set, pinned, pinnedBeside(entry.id()), keptAhead(entry), clock);
      one = new Running(entry, owners, run, isCheck);
      running.put(entry.id(), one);
    }
    threads.execute(() -> run(one));
  }

  /** Which paths other sets pin too. */
  private Predicate<String> pinnedBeside(String id) {
    long now = clock.epochMillis();
    return records.all().stream()
        .filter(entry -> !entry.id().equals(id) && !WarmSets.isOver(entry.record(), now))
        .map(entry -> entry.record().getSet())
        .filter(WarmSets::hasPins)
        .map(WarmSets::taken)
        .reduce(path -> false, Predicate::or);
  }

  /** The kept sets whose room comes first. Two sets would otherwise evict each other for ever. */
  private List<Warmup> keptAhead(Entry entry) {
    List<Warmup> ahead = new ArrayList<>();
    for (Entry other : records.all()) {
      WarmSet its = other.record().getSet();
      Warmup found = other.found();
      boolean isKept = its.getKeep() && !its.getPin() && other.record().getGoal() == Goal.RUN;
      if (isKept
          && found != null
          && found.getState() != State.DOES_NOT_FIT
          && ORDER.compare(other, entry) < 0) {
        ahead.add(found.toBuilder().setSet(its).build());
      }
    }
    return entry.record().getSet().getPin() ? List.of() : ahead;
  }

  private void run(Running one) {
    Entry entry = one.entry();
    try {
      if (one.isCheck()) {
        check(one);
      } else if (WarmSets.isOver(entry.record(), clock.epochMillis())) {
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
      LOG.error("warm set {} broke; it is tried again", entry.record().getSet().getName(), e);
      return; // At the next tick, not at once.
    } finally {
      synchronized (this) {
        running.remove(entry.id());
      }
    }
    poke();
  }

  /** An inconclusive check changes nothing: the facts before it stay, and grow older. */
  private void check(Running one) {
    Warmup end = one.run().run();
    synchronized (this) {
      long paid = checks.getOrDefault(one.entry().id(), Check.NONE).paidEpochMillis();
      long cost = MILLIS_PER_REQUEST * one.run().requests();
      checks.put(one.entry().id(), new Check(end, Math.max(paid, clock.epochMillis()) + cost));
    }
    if (one.run().isConclusive()) {
      records.reportCheck(one.entry(), one.owners(), end);
    }
  }

  private boolean isCancelled(Entry entry) {
    WarmSetRecord cancelled = entry.record().toBuilder().setGoal(Goal.CANCEL).build();
    return records.all().stream()
        .anyMatch(one -> one.id().equals(entry.id()) && one.record().equals(cancelled));
  }

  private void forget(Running one) {
    Entry entry = one.entry();
    WarmSet set = entry.record().getSet();
    if (WarmSets.hasPins(set)) {
      Warmup end = one.run().unpin();
      if (end.getState() == State.CANCELLED) {
        return;
      }
      if (end.getState() != State.COMPLETE && !(records.isWhole() && end.getIsListed())) {
        synchronized (this) {
          notBefore.put(entry.id(), clock.epochMillis() + RETRY.toMillis());
        }
        return;
      }
      end.getFirstFailuresList()
          .forEach(
              failure ->
                  LOG.warn(
                      "{} of warm set {} {}; cachectl unpin lets go of it",
                      failure.getPath(),
                      set.getName(),
                      failure.getReason()));
    }
    records.forget(entry);
  }

  /** What runs here now. How a run ended is in the records: it may go on at another member. */
  public synchronized List<Warmup> running() {
    return running.values().stream()
        .filter(one -> !one.isCheck())
        .map(one -> one.run().now())
        .filter(run -> !isEnd(run.getState()))
        .toList();
  }

  private synchronized boolean isClosed() {
    return isClosed;
  }

  /** Stops what runs here; others take it over. */
  @Override
  public synchronized void close() {
    isClosed = true;
    running.values().forEach(one -> one.run().cancel());
    poke();
  }
}
