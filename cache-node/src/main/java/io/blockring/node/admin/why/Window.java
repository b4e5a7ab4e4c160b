package io.blockring.node.admin.why;

import com.google.protobuf.ByteString;
import java.util.BitSet;

/**
 * The 10 s that one report covers, cut into ticks.
 *
 * @param untilMillis the end, since the epoch; the tick that contains this moment is left out
 */
record Window(long untilMillis) {
  static final long TICK_MILLIS = 100;
  static final int TICKS = 100;
  static final long MILLIS = TICKS * TICK_MILLIS;

  /**
   * Adds the ticks of a span of time, as far as they lie in this window.
   *
   * @return whether any does
   */
  boolean mark(BitSet ticks, long fromMillis, long toMillis) {
    int from = ticksBefore(fromMillis);
    int to = Math.max(from, ticksBefore(toMillis + TICK_MILLIS));
    ticks.set(from, to);
    return to > from;
  }

  /** Returns how many ticks of this window have ended at a moment. */
  int ticksBefore(long millis) {
    return Math.clamp(millis / TICK_MILLIS - (untilMillis / TICK_MILLIS - TICKS), 0, TICKS);
  }

  static ByteString wire(BitSet ticks) {
    return ByteString.copyFrom(ticks.toByteArray());
  }

  static BitSet bits(ByteString ticks) {
    return BitSet.valueOf(ticks.toByteArray());
  }

  static boolean has(ByteString ticks, int tick) {
    return tick / 8 < ticks.size() && (ticks.byteAt(tick / 8) >> (tick % 8) & 1) == 1;
  }
}
