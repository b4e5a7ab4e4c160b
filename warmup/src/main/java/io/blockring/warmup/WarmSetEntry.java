package io.blockring.warmup;

import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.WarmSetRecord;
import io.blockring.wire.v1.WarmSetRecord.Goal;
import io.blockring.wire.v1.WarmSetState;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.Warmup.State;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A warm set and its runs, as the cluster has recorded them.
 *
 * @param id identifies the record; a name may be used again with another id
 */
public record WarmSetEntry(String id, WarmSetRecord record, WarmSetState state) {
  /** A run that failed is repeated if the owners change within this time. */
  private static final Duration REPEATED_FOR = Duration.ofMinutes(10);

  public WarmSet set() {
    return record.getSet();
  }

  public Goal goal() {
    return record.getGoal();
  }

  /** Returns the newest run, or null if none has begun since the set was last asked for. */
  public @Nullable Warmup last() {
    boolean isCurrent = state.getAskedEpochMillis() == record.getAskedEpochMillis();
    return isCurrent && state.getRunsCount() > 0 ? state.getRuns(0) : null;
  }

  /** Returns the last run that could list the set, as later checks have corrected it. */
  public @Nullable Warmup found() {
    return last() != null && state.hasFound() ? state.getFound() : null;
  }

  /** Whether {@link #found} claims something that can become untrue, and so is checked again. */
  public boolean isChecked() {
    Warmup found = found();
    if (found == null) {
      return false;
    }
    return switch (found.getState()) {
      case COMPLETE, PARTIAL -> true;
      case VERIFIED -> found.getBytes().getResident() == found.getBytes().getTotal();
      case INCOMPLETE -> !set().getDryRun() && !set().getVerify();
      case DOES_NOT_FIT, NOT_FOUND -> WarmSets.isLasting(set());
      default -> false;
    };
  }

  /** Whether the last run will be repeated because the blocks have other owners now. */
  public boolean isOutdated(String ownersNow, long nowEpochMillis) {
    Warmup last = last();
    if (last == null || !WarmSets.isEnd(last.getState()) || ownersNow.equals(state.getOwners())) {
      return false;
    }
    boolean hasFailed =
        last.getState() == State.INCOMPLETE
            || (last.getState() == State.DOES_NOT_FIT && last.getSpareBytes() >= 0);
    long ageMillis = nowEpochMillis - WarmSets.endedEpochMillis(last);
    return set().getKeep() || (hasFailed && ageMillis < REPEATED_FOR.toMillis());
  }

  /** Whether the set's paths have its freshness now. A pause does not end that. */
  public boolean setsFreshness(long nowEpochMillis) {
    return WarmSets.hasFreshness(set()) && goal() != Goal.CANCEL && !isOver(nowEpochMillis);
  }

  /** Whether the set is to be forgotten, because it was removed or its ttl has passed. */
  boolean isOver(long nowEpochMillis) {
    long ttlMillis = set().getTtlSeconds() * 1_000;
    return goal() == Goal.REMOVE
        || (ttlMillis > 0 && nowEpochMillis - record.getAskedEpochMillis() >= ttlMillis);
  }
}
