package io.blockring.node.admin.doctor;

import io.blockring.wire.v1.Finding;
import java.util.Collection;
import java.util.Optional;

/**
 * How far one clock is ahead of another. A slow answer widens the bounds, so it never looks like a
 * wrong clock.
 */
record ClockOffset(long leastMillis, long maxMillis) {
  private static final long TOLERANCE_MILLIS = 2_000;

  /** The bounds of the middle clock. There must be at least one offset. */
  static ClockOffset median(Collection<ClockOffset> offsets) {
    long[] least = offsets.stream().mapToLong(ClockOffset::leastMillis).sorted().toArray();
    long[] most = offsets.stream().mapToLong(ClockOffset::maxMillis).sorted().toArray();
    return new ClockOffset(least[(least.length - 1) / 2], most[(most.length - 1) / 2]);
  }

  ClockOffset minus(ClockOffset other) {
    return new ClockOffset(leastMillis - other.maxMillis, maxMillis - other.leastMillis);
  }

  /** Empty unless the clocks surely differ by more than the tolerance. */
  Optional<Finding> finding(Diagnosis diagnosis, String otherClock) {
    long millis = Math.max(leastMillis, -maxMillis);
    if (millis <= TOLERANCE_MILLIS) {
      return Optional.empty();
    }
    String direction = (leastMillis > 0 ? "ahead of " : "behind ") + otherClock;
    return Optional.of(
        diagnosis.of(
            direction, "the clock is at least %d s %s".formatted(millis / 1_000, direction)));
  }
}
