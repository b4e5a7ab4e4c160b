package io.blockring.client.flow;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Limits a rate. Tokens, such as bytes or requests, flow in until the bucket is full, and callers
 * take what they use. A caller may take more than there is; later callers then wait for the debt,
 * so that the rate holds on average. A new bucket is full. Safe for many threads.
 */
public final class TokenBucket {
  private static final double NANOS = 1e9;

  private final DoubleSupplier perSecond;
  private final DoubleSupplier capacity;
  private final LongSupplier nanoTime;

  // Each use first cuts the tokens down to the capacity.
  @GuardedBy("this")
  private double tokens = Double.MAX_VALUE;

  @GuardedBy("this")
  private long filledNanos;

  /**
   * Creates a bucket whose rate may change.
   *
   * @param perSecond the rate, above 0; it is read at every use
   * @param credit the capacity, as the time in which the bucket fills
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  public TokenBucket(DoubleSupplier perSecond, Duration credit, LongSupplier nanoTime) {
    this(perSecond, () -> credit.toNanos() / NANOS * perSecond.getAsDouble(), nanoTime);
  }

  /** Creates a bucket with a fixed rate. With a rate of 0, only {@link #giveBack} fills it. */
  public TokenBucket(double perSecond, long capacity, LongSupplier nanoTime) {
    this(() -> perSecond, () -> capacity, nanoTime);
  }

  private TokenBucket(DoubleSupplier perSecond, DoubleSupplier capacity, LongSupplier nanoTime) {
    this.perSecond = perSecond;
    this.capacity = capacity;
    this.nanoTime = nanoTime;
    this.filledNanos = nanoTime.getAsLong();
  }

  /**
   * Returns how long it takes until the bucket holds more than a reserve, or 0 if it does now. It
   * takes nothing, so other callers may come first.
   *
   * @param reserved the part of the capacity that is left for others, from 0 to below 1
   */
  public synchronized long pauseNanos(double reserved) {
    double rate = fill();
    double floor = reserved * capacity.getAsDouble();
    return tokens > floor ? 0 : Math.max(1, (long) ((floor - tokens) / rate * NANOS) + 1);
  }

  /**
   * Takes tokens only if they are there.
   *
   * @return 0 if it took them, else the nanoseconds until they will be there
   */
  public synchronized long tryTake(long count) {
    double rate = fill();
    if (tokens < count) {
      return Math.max(1, Math.round((count - tokens) / rate * NANOS));
    }
    tokens -= count;
    return 0;
  }

  /** Takes tokens, whether they are there or not. */
  public synchronized void take(long count) {
    fill();
    tokens -= count;
  }

  /** Puts tokens in, usually ones that were taken and not used. */
  public synchronized void giveBack(long count) {
    tokens += count;
  }

  /**
   * Takes tokens, and returns the nanoseconds until earlier debts are paid and they may be used.
   */
  public synchronized long reserve(long count) {
    double rate = fill();
    long wait = tokens >= 0 ? 0 : (long) (-tokens / rate * NANOS);
    tokens -= count;
    return wait;
  }

  /** Takes tokens, and sleeps until they may be used. */
  public void await(long count) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(reserve(count));
  }

  /** Adds what has flowed in since the last use, and returns the current rate. */
  @GuardedBy("this")
  private double fill() {
    long now = nanoTime.getAsLong();
    double rate = perSecond.getAsDouble();
    tokens = Math.min(capacity.getAsDouble(), tokens + (now - filledNanos) / NANOS * rate);
    filledNanos = now;
    return rate;
  }
}
