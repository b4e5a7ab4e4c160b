package io.blockring.warmup;

import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.WarmSetRecord;
import io.blockring.wire.v1.WarmSetState;
import io.blockring.wire.v1.Warmup;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The warm sets as every member of a cluster knows them, and what became of each. Safe for many
 * threads; nothing blocks for long.
 */
public interface WarmSetRecords {
  /** Of each set. */
  int MAX_RUNS = 5;

  /**
   * A set and its runs.
   *
   * @param id of the record; a name may come again, with another id
   */
  record Entry(String id, WarmSetRecord record, WarmSetState state) {
    /** How long a run that ran into a change of owners is repeated. */
    private static final Duration REPEATED_FOR = Duration.ofMinutes(10);

    /**
     * The newest run, as it was written down last; null when none has begun since it was asked for.
     */
    public @Nullable Warmup last() {
      boolean isOfThis = state.getAskedEpochMillis() == record.getAskedEpochMillis();
      return isOfThis && state.getRunsCount() > 0 ? state.getRuns(0) : null;
    }

    /** The newest facts: the last run that could list the set, corrected by the checks since. */
    public @Nullable Warmup found() {
      return last() != null && state.hasFound() ? state.getFound() : null;
    }

    /** Whether {@link #found} claims something that can become untrue, and so is checked again. */
    public boolean isChecked() {
      Warmup found = found();
      WarmSet set = record.getSet();
      if (found == null) {
        return false;
      }
      return switch (found.getState()) {
        case COMPLETE, PARTIAL -> true;
        case VERIFIED -> found.getBytes().getResident() == found.getBytes().getTotal();
        case INCOMPLETE -> !set.getDryRun() && !set.getVerify();
        case DOES_NOT_FIT, NOT_FOUND -> WarmSets.isLasting(set);
        default -> false;
      };
    }

    /**
     * Whether the last run says nothing about now, and will be repeated: blocks have other owners.
     */
    public boolean isOutdated(String ownersNow, long nowEpochMillis) {
      Warmup last = last();
      if (last == null || !isEnd(last.getState()) || ownersNow.equals(state.getOwners())) {
        return false;
      }
      boolean isBroken =
          (last.getState() == Warmup.State.INCOMPLETE
                  || (last.getState() == Warmup.State.DOES_NOT_FIT && last.getSpareBytes() >= 0))
              && nowEpochMillis - endedEpochMillis(last) < REPEATED_FOR.toMillis();
      return record.getSet().getKeep() || isBroken;
    }
  }

  /** Whether a run in this state has ended. One whose node died never says so. */
  static boolean isEnd(Warmup.State state) {
    return switch (state) {
      case WAITING, PAUSED, LISTING, FETCHING, CHECKING, UNRECOGNIZED -> false;
      case COMPLETE, FITS, INCOMPLETE, DOES_NOT_FIT, CANCELLED -> true;
      case VERIFIED, DIFFERENT, NO_CHECKSUM, PARTIAL, NOT_FOUND -> true;
    };
  }

  static long endedEpochMillis(Warmup run) {
    return run.getStartedEpochMillis() + run.getElapsedMillis();
  }

  List<Entry> all();

  /** Whether this member is the one to run a set now. Two who think so do no harm. */
  boolean isMine(String id);

  /** Another text whenever blocks may have other owners than before. */
  String owners();

  /** Whether no owner is away. */
  boolean isWhole();

  /** The id of this member. */
  String self();

  /** Changes the state of a set; does nothing when the set was forgotten or asked for again. */
  void edit(Entry entry, UnaryOperator<WarmSetState> change);

  /**
   * Records that a run has begun or ended.
   *
   * @param owners as {@link #owners} was when the run began
   */
  default void report(Entry entry, String owners, Warmup run) {
    Warmup report = run.toBuilder().clearSet().setNode(self()).build();
    long asked = entry.record().getAskedEpochMillis();
    edit(
        entry,
        before -> {
          WarmSetState.Builder state =
              before.getAskedEpochMillis() == asked
                  ? before.toBuilder()
                  : WarmSetState.newBuilder();
          state.setAskedEpochMillis(asked).setOwners(owners).clearRuns().addRuns(report);
          before.getRunsList().stream()
              // A run's new report replaces its earlier one.
              .filter(one -> one.getStartedEpochMillis() != report.getStartedEpochMillis())
              .limit(MAX_RUNS - 1)
              .forEach(one -> state.addRuns(one.toBuilder().clearFirstFailures()));
          if (isEnd(report.getState()) && report.getIsListed()) {
            state.setFound(report).setFoundOwners(owners);
          }
          return state.build();
        });
  }

  /** Records what a check has found. A check is a dry run, and no part of the set's history. */
  default void reportCheck(Entry entry, String owners, Warmup check) {
    edit(
        entry,
        before ->
            before.toBuilder()
                .setFound(corrected(before.getFound(), check))
                .setFoundOwners(owners)
                .build());
  }

  private static Warmup corrected(Warmup before, Warmup check) {
    Warmup.Builder now =
        before.toBuilder()
            .setObjects(check.getObjects().toBuilder().setFetched(before.getObjects().getFetched()))
            .setBytes(check.getBytes().toBuilder().setFetched(before.getBytes().getFetched()))
            .setNeededBytes(check.getNeededBytes())
            .setSpareBytes(check.getSpareBytes())
            .setCheckedEpochMillis(check.getCheckedEpochMillis());
    boolean wasVerified = before.getState() == Warmup.State.VERIFIED;
    if (check.getState() == Warmup.State.COMPLETE) {
      // A check compares no bytes: objects that came since are resident, but not verified.
      boolean isSameSize = check.getBytes().getTotal() == before.getBytes().getTotal();
      now.setState(wasVerified && isSameSize ? Warmup.State.VERIFIED : Warmup.State.COMPLETE)
          .clearFailures()
          .clearFirstFailures();
    } else if (check.getState() == Warmup.State.NOT_FOUND) {
      return check.toBuilder()
          .clearSet()
          .setNode(before.getNode())
          .setStartedEpochMillis(before.getStartedEpochMillis())
          .build();
    } else if (wasVerified
        || before.getState() == Warmup.State.COMPLETE
        || before.getState() == Warmup.State.NOT_FOUND) {
      now.setState(Warmup.State.PARTIAL).clearFailures().clearFirstFailures();
    }
    return now.build();
  }

  /** The set is over, and nothing is pinned for it any more. A set that was put since stays. */
  void forget(Entry entry);
}
