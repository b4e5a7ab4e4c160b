package io.blockring.warmup;

import io.blockring.wire.v1.WarmSetState;
import io.blockring.wire.v1.Warmup;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The warm sets as every member of a cluster knows them, and what became of each. Safe for many
 * threads; nothing blocks for long.
 */
public interface WarmSetRecords {
  /** The number of runs that are remembered for each set. */
  int MAX_RUNS = 5;

  List<WarmSetEntry> all();

  /** Whether this member has to run a set now. It does no harm if two members think so. */
  boolean isMine(String id);

  /** Returns "RING without ID ID": the ring's fingerprint, and the owners that are away. */
  String owners();

  /** Returns the id of this member. */
  String self();

  /** Removes a set that is over and has no pins left. A set that was put again since stays. */
  void forget(WarmSetEntry entry);

  /** Changes the state of a set; does nothing when the set was forgotten or asked for again. */
  void edit(WarmSetEntry entry, UnaryOperator<WarmSetState> change);

  /**
   * Records that a run has begun or ended.
   *
   * @param owners the value of {@link #owners} when the run began
   */
  default void report(WarmSetEntry entry, String owners, Warmup run) {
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
          if (WarmSets.isEnd(report.getState()) && report.getIsListed()) {
            state.setFound(report).setFoundOwners(owners);
          }
          return state.build();
        });
  }

  /** Records what a check has found. A check is a dry run, and no part of the set's history. */
  default void reportCheck(WarmSetEntry entry, String owners, Warmup check) {
    edit(
        entry,
        before -> {
          Warmup found = corrected(before.getFound(), check);
          return before.toBuilder().setFound(found).setFoundOwners(owners).build();
        });
  }

  private static Warmup corrected(Warmup before, Warmup check) {
    Warmup.Builder now =
        before.toBuilder()
            .setObjects(check.getObjects().toBuilder().setFetched(before.getObjects().getFetched()))
            .setBytes(check.getBytes().toBuilder().setFetched(before.getBytes().getFetched()))
            .setHasStaleNames(check.getHasStaleNames())
            .setLinks(check.getLinks())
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
}
