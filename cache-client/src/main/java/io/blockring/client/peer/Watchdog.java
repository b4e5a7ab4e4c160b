package io.blockring.client.peer;

import io.blockring.client.flow.Ticker;
import java.util.function.LongConsumer;

/**
 * Has connections closed whose deadline has passed, because a blocking read of a channel has no
 * timeout. One {@link Ticker} serves all connections of a client.
 *
 * <p>If it wakes up late, the whole host may have been held up, with a peer on it. It then gives
 * the peers as much extra time as it was late.
 */
final class Watchdog implements Ticker.Tick {
  static final long TICK_NANOS = 10_000_000;
  private static final long LATE_NANOS = 5 * TICK_NANOS;
  private static final long MAX_GRACE_NANOS = 2_000_000_000;

  private final LongConsumer closeOverdue;
  private long graceUntilNanos = System.nanoTime();

  Watchdog(LongConsumer closeOverdue) {
    this.closeOverdue = closeOverdue;
  }

  @Override
  public void run(long nowNanos, long lateNanos) {
    if (lateNanos > LATE_NANOS) {
      graceUntilNanos = nowNanos + Math.min(lateNanos, MAX_GRACE_NANOS);
    }
    if (nowNanos - graceUntilNanos >= 0) {
      closeOverdue.accept(nowNanos);
    }
  }
}
