package io.blockring.node.admin.doctor;

import io.blockring.wire.v1.Finding;
import java.util.Collection;
import java.util.Optional;

/**
 * How far one clock is ahead of another. A slow answer widens the bounds, so it never looks like a
 * wrong clock.
 */
record ClockOffset(long minMillis, long maxMillis) {
  private static final long TOLERANCE_MILLIS = 2_000;

  /** Returns the bounds of the middle clock. There must be at least one offset. */
  static ClockOffset median(Collection<ClockOffset> offsets) {
    long[] min = offsets.stream().mapToLong(ClockOffset::minMillis).sorted().toArray();
    long[] max = offsets.stream().mapToLong(ClockOffset::maxMillis).sorted().toArray();
    return new ClockOffset(min[(min.length - 1) / 2], max[(max.length - 1) / 2]);
  }

  ClockOffset minus(ClockOffset other) {
    return new ClockOffset(minMillis - other.maxMillis, maxMillis - other.minMillis);
  }

  /** Returns a finding only if the clocks surely differ by more than the tolerance. */
  Optional<Finding> finding(Diagnosis diagnosis, String otherClock) {
    long millis = Math.max(minMillis, -maxMillis);
    if (millis <= TOLERANCE_MILLIS) {
      return Optional.empty();
    }
    String direction = (minMillis > 0 ? "ahead of " : "behind ") + otherClock;
    return Optional.of(
        diagnosis.of(
            direction, "the clock is at least %d s %s".formatted(millis / 1_000, direction)));
  }
}
