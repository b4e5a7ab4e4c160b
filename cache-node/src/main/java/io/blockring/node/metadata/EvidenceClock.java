package io.blockring.node.metadata;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Dates evidence, in microseconds since 1970. Each reading is later than the one before. The clock
 * follows the time of day forwards, but never backwards, so a step of the system's clock can only
 * make evidence older. Every wait for the end of a lease or a vote passes here, so that a test can
 * simulate it. Safe for many threads.
 */
public class EvidenceClock {
  private final LongSupplier nanoTime;
  private final LongSupplier epochMillis;
  private final long startNanos;
  private final AtomicLong offset = new AtomicLong(Long.MIN_VALUE);
  private final AtomicLong last = new AtomicLong();

  public EvidenceClock(LongSupplier nanoTime, LongSupplier epochMillis) {
    this.nanoTime = nanoTime;
    this.epochMillis = epochMillis;
    this.startNanos = nanoTime.getAsLong();
  }

  /** Returns the time of evidence. */
  public long now() {
    long wall = epochMillis.getAsLong() * 1_000;
    long steady = nanoTime.getAsLong() / 1_000;
    long now = steady + offset.accumulateAndGet(wall - steady, Math::max);
    return last.updateAndGet(before -> Math.max(before + 1, now));
  }

  /** Returns the time since this clock was made. Leases use it, because it takes no steps. */
  long uptimeMicros() {
    return (nanoTime.getAsLong() - startNanos) / 1_000;
  }

  long nanoTime() {
    return nanoTime.getAsLong();
  }

  /** Sleeps until this {@link #uptimeMicros}. */
  void sleepUntil(long micros) throws InterruptedException {
    TimeUnit.MICROSECONDS.sleep(micros - uptimeMicros());
  }

  /** Returns whether an event has come before this {@link #uptimeMicros}. */
  boolean await(CountDownLatch event, long micros) throws InterruptedException {
    return event.await(micros - uptimeMicros(), TimeUnit.MICROSECONDS);
  }

  /** Ends the wait for an event after so many seconds, for all who wait for it. */
  CompletableFuture<Boolean> limit(CompletableFuture<Boolean> event, int seconds) {
    return event.completeOnTimeout(false, seconds, TimeUnit.SECONDS);
  }
}
