package io.blockring.client.flow;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The attempts of one call. The caller knows which failures are worth another attempt; this class
 * decides whether there is room for one, and sleeps until it is due. It belongs to one thread.
 *
 * {@snippet :
 * Retry retry = new Retry(Backoff.DEFAULT).until(deadlineNanos);
 * while (true) {
 *   try {
 *     return ask();
 *   } catch (ReadException e) {
 *     if (!mayHelp(e) || !retry.pause(e.retryAfter())) {
 *       throw e;
 *     }
 *   }
 * }
 * }
 */
public final class Retry {
  /** A way to sleep, so that tests need not. */
  @FunctionalInterface
  public interface Sleeper {
    void sleepNanos(long nanos) throws InterruptedException;
  }

  private final Backoff backoff;
  private final LongSupplier nanoTime;
  private final Sleeper sleeper;
  private LongSupplier remainingNanos = () -> Long.MAX_VALUE;
  private int maxAttempts = Integer.MAX_VALUE;
  private long maxRetryAfterNanos = Long.MAX_VALUE;
  private BooleanSupplier budget = () -> true;
  private int failures;
  private boolean hasProgressed;

  /** Creates a retry without an end: give it one with {@link #until} or {@link #maxAttempts}. */
  public Retry(Backoff backoff) {
    this(backoff, System::nanoTime, TimeUnit.NANOSECONDS::sleep);
  }

  /** Creates a retry that runs on another clock than the system's. */
  public Retry(Backoff backoff, LongSupplier nanoTime, Sleeper sleeper) {
    this.backoff = backoff;
    this.nanoTime = nanoTime;
    this.sleeper = sleeper;
  }

  /** Gives up as soon as a pause would reach this deadline. */
  public Retry until(long deadlineNanos) {
    remainingNanos = () -> deadlineNanos - nanoTime.getAsLong();
    return this;
  }

  /** Gives up when this many attempts in a row have failed. */
  public Retry maxAttempts(int attempts) {
    maxAttempts = attempts;
    return this;
  }

  /** Follows the other side's wish for a pause only up to this length. */
  public Retry maxRetryAfter(Duration longest) {
    maxRetryAfterNanos = longest.toNanos();
    return this;
  }

  /** Gives up when a budget, such as {@link RetryBudget#mayRetry}, refuses another attempt. */
  public Retry budget(BooleanSupplier mayRetry) {
    budget = mayRetry;
    return this;
  }

  /** Returns how many attempts in a row have failed. */
  public int failures() {
    return failures;
  }

  /** Notes that the current attempt got further, so its failure sets the count back to zero. */
  public void progressed() {
    hasProgressed = true;
  }

  /**
   * Counts a failed attempt, and sleeps until the next one is due.
   *
   * @param retryAfter the pause that the other side asked for, or zero
   * @return false if the caller must give up: a bound is reached, or the thread is interrupted, and
   *     then it stays interrupted
   */
  public boolean pause(Duration retryAfter) {
    failures = hasProgressed ? 0 : failures + 1;
    hasProgressed = false;
    if (failures >= maxAttempts || !budget.getAsBoolean()) {
      return false;
    }
    long nanos =
        Math.max(
            backoff.pauseNanos(Math.max(1, failures), ThreadLocalRandom.current()),
            Math.min(TimeUnit.NANOSECONDS.convert(retryAfter), maxRetryAfterNanos));
    if (Thread.currentThread().isInterrupted() || nanos >= remainingNanos.getAsLong()) {
      return false;
    }
    try {
      sleeper.sleepNanos(nanos);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
