package io.blockring.warmup;

import static io.blockring.warmup.WarmSets.endedEpochMillis;

import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.WarmSetRecord.Goal;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.Warmup.State;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Decides what a warm set is due for. This is a pure function: it has no clock and asks nobody. ADR
 * 0029 explains the checks.
 *
 * @param owners the value of {@link WarmSetRecords#owners}
 * @param ownersSince when the owners last changed, in milliseconds since the epoch
 * @param now the time, in milliseconds since the epoch
 */
record WarmSetSchedule(String owners, long ownersSince, long now) {
  /** A kept set that was not complete is tried again after this time. */
  static final Duration RETRY = Duration.ofMinutes(1);

  /** A kept set that was complete is run again after this time. */
  private static final Duration RECHECK = Duration.ofMinutes(10);

  /** The owners must have stayed the same for this long, because members come and go in groups. */
  private static final Duration SETTLING = Duration.ofSeconds(5);

  /** A complete set waits this long for an owner that is away, so that a reboot moves nothing. */
  private static final Duration ABSENCE_TIMEOUT = Duration.ofMinutes(10);

  /** A large set rests longer between checks: nearly 3 hours for a million objects. */
  private static final long REST_MILLIS_PER_OBJECT = 10;

  /** A one-time set rests an hour for each day of its age, because nobody removes it. */
  private static final int AGE_PER_REST = 24;

  private static final Duration MAX_REST_FOR_AGE = Duration.ofDays(1);

  /** Buckets bill requests. The checks of a set get 10 a second, and a burst of 10 minutes. */
  private static final long MILLIS_PER_REQUEST = 100;

  enum Due {
    NOTHING,
    RUN,
    /** A dry run, which finds out whether the last result is still true. */
    CHECK,
    /** The set is over: its blocks are unpinned and its record is removed. */
    FORGET
  }

  /**
   * The last check of a set, conclusive or not.
   *
   * @param paidEpochMillis when the budget will have paid for the requests of all checks
   */
  record LastCheck(Warmup end, long paidEpochMillis) {
    static final LastCheck NONE = new LastCheck(Warmup.getDefaultInstance(), 0);

    LastCheck followedBy(Warmup next, long requests, long now) {
      return new LastCheck(next, Math.max(paidEpochMillis, now) + MILLIS_PER_REQUEST * requests);
    }
  }

  Due of(WarmSetEntry entry, LastCheck check) {
    if (entry.isOver(now)) {
      return Due.FORGET;
    }
    if (entry.goal() != Goal.RUN) {
      return Due.NOTHING;
    }
    if (isRunDue(entry)) {
      return Due.RUN;
    }
    return isCheckDue(entry, check) ? Due.CHECK : Due.NOTHING;
  }

  private boolean isRunDue(WarmSetEntry entry) {
    WarmSet set = entry.set();
    Warmup last = entry.last();
    if (last == null) {
      return set.getKeep()
          || set.getSchedule().isEmpty()
          || isScheduled(set, entry.record().getAskedEpochMillis());
    }
    if (!WarmSets.isEnd(last.getState()) || isScheduled(set, last.getStartedEpochMillis())) {
      return true; // Its runner died, or the schedule says so.
    }
    long restMillis = now - endedEpochMillis(last);
    if (-restMillis > RECHECK.toMillis()) {
      return WarmSets.isLasting(set); // It ran by a clock that was wrong.
    }
    boolean isComplete = last.getState() == State.COMPLETE;
    // An owner that was away and is back may have come back empty.
    boolean haveOwnersChanged = ownersSince > endedEpochMillis(last);
    if (entry.isOutdated(owners, now) || (set.getKeep() && haveOwnersChanged)) {
      Duration wait = isComplete && !away(owners).isEmpty() ? ABSENCE_TIMEOUT : SETTLING;
      return now - ownersSince >= wait.toMillis();
    }
    Warmup found = Objects.requireNonNullElse(entry.found(), last);
    // The blocks of an owner that was away lie with its stand-ins, where no gate looks any more.
    if (found.getState() == State.COMPLETE
        && !set.getDryRun()
        && isComplete
        && !away(owners).containsAll(away(entry.state().getFoundOwners()))) {
      return now - ownersSince >= SETTLING.toMillis();
    }
    if (found.getState() == State.DOES_NOT_FIT
        && !mayFitNow(entry.state().getRunsList(), found, restMillis)) {
      return false;
    }
    Duration rest = isComplete && found.getState() == State.COMPLETE ? RECHECK : RETRY;
    return set.getKeep() && restMillis >= rest.toMillis();
  }

  /** Returns the owners that are away, from a value of {@link WarmSetRecords#owners}. */
  static List<String> away(String owners) {
    return Stream.of(owners.split(" ")).skip(2).toList();
  }

  private boolean isScheduled(WarmSet set, long lastEpochMillis) {
    return !set.getSchedule().isEmpty()
        && new CronSchedule(set.getSchedule()).isDue(lastEpochMillis, now);
  }

  /**
   * Whether to try a set again that did not fit. A run that was promised room and found none is
   * repeated once, because a disk may have been busy. After that a check must find more room. If a
   * store refused blocks, the run is also repeated after pauses that grow tenfold.
   */
  private static boolean mayFitNow(List<Warmup> runs, Warmup found, long restMillis) {
    var tooLarge = runs.stream().limit(2).filter(run -> run.getState() == State.DOES_NOT_FIT);
    boolean hasFailedTwice = tooLarge.filter(run -> run.getSpareBytes() >= 0).count() == 2;
    if (!hasFailedTwice || found.getSpareBytes() < 0) {
      return found.getSpareBytes() >= 0;
    }
    Warmup last = runs.getFirst();
    long lastPause = last.getStartedEpochMillis() - endedEpochMillis(runs.get(1));
    return found.getSpareBytes() > last.getSpareBytes() + found.getNeededBytes() / 100
        || (last.getObjects().getFailed() > 0 && restMillis >= 10 * lastPause);
  }

  /** A set is checked when its owners have changed, and then at growing intervals. */
  private boolean isCheckDue(WarmSetEntry entry, LastCheck last) {
    Warmup found = entry.found();
    if (found == null || !entry.isChecked() || last.paidEpochMillis() - now > RECHECK.toMillis()) {
      return false;
    }
    long checked = Math.max(found.getCheckedEpochMillis(), last.end().getCheckedEpochMillis());
    if (!owners.equals(entry.state().getFoundOwners())
        || ownersSince > found.getCheckedEpochMillis()) {
      return last.end().getStartedEpochMillis() < ownersSince
          ? now - ownersSince >= SETTLING.toMillis()
          : now - checked >= RETRY.toMillis();
    }
    long calmMillis = checked - Math.max(endedEpochMillis(found), ownersSince);
    Duration longest = found.getState() == State.DOES_NOT_FIT ? RETRY : RECHECK;
    long restMillis = Math.clamp(calmMillis, RETRY.toMillis(), longest.toMillis());
    boolean isAlarm = WarmSets.hasPins(entry.set()) && found.getState() != State.COMPLETE;
    if (!WarmSets.isLasting(entry.set()) && !isAlarm) {
      long forAge = (checked - endedEpochMillis(found)) / AGE_PER_REST;
      restMillis = Math.clamp(forAge, restMillis, MAX_REST_FOR_AGE.toMillis());
    }
    long forSize = REST_MILLIS_PER_OBJECT * found.getObjects().getTotal();
    return now - checked >= Math.max(restMillis, forSize);
  }
}
