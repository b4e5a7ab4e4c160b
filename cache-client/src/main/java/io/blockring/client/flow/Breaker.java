package io.blockring.client.flow;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongSupplier;

/**
 * A circuit breaker: it leaves a failing server alone, so that not every caller waits for the same
 * failure. It opens after some failures in a row. While it is open, one probe goes through after
 * each pause. A success closes it, and each failed probe doubles the pause. Safe for many threads.
 */
public final class Breaker {
  private final int failuresToOpen;
  private final Backoff pauses;
  private final LongSupplier nanoTime;

  @GuardedBy("this")
  private int failures;

  @GuardedBy("this")
  private boolean isProbing;

  @GuardedBy("this")
  private long nextProbeNanos;

  @GuardedBy("this")
  private String reason = "";

  /**
   * Creates a closed breaker.
   *
   * @param firstPause the time from its opening to the first probe
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  public Breaker(
      int failuresToOpen, Duration firstPause, Duration longestPause, LongSupplier nanoTime) {
    this.failuresToOpen = failuresToOpen;
    this.pauses = Backoff.exact(firstPause, longestPause);
    this.nanoTime = nanoTime;
  }

  /**
   * Returns whether the caller may ask now. While the breaker is open, that makes the caller the
   * probe. If the probe reports no outcome, the next one goes through after another pause.
   */
  public synchronized boolean mayAsk() {
    if (isPaused()) {
      return false;
    }
    if (isOpen()) {
      pause(pauseNanos());
      isProbing = true;
    }
    return true;
  }

  /** Closes the breaker: the server has answered, even if with a refusal. */
  public synchronized void succeeded() {
    failures = 0;
    isProbing = false;
  }

  /** Counts a failure, unless the breaker {@link #ignoresFailures}. */
  public synchronized void failed(String why) {
    reason = why;
    if (!ignoresFailures()) {
      failures++;
      pause(pauseNanos());
    }
  }

  /** Opens the breaker however few failures there were, with a pause of at least this length. */
  public synchronized void open(String why, Duration minPause) {
    reason = why;
    failures = Math.max(failures, failuresToOpen);
    pause(Math.max(minPause.toNanos(), pauseNanos()));
  }

  /** Ends the probe without a verdict. The next one goes through after this many nanoseconds. */
  public synchronized void pause(long nanos) {
    isProbing = false;
    nextProbeNanos = nanoTime.getAsLong() + nanos;
  }

  @GuardedBy("this")
  private long pauseNanos() {
    return pauses.pauseNanos(
        Math.max(1, failures - failuresToOpen + 1), ThreadLocalRandom.current());
  }

  /** Returns whether only probes go through. */
  public synchronized boolean isOpen() {
    return failures >= failuresToOpen;
  }

  /** Returns whether not even a probe goes through now. */
  public synchronized boolean isPaused() {
    return isOpen() && nextProbeNanos - nanoTime.getAsLong() > 0;
  }

  /** Returns whether a probe has gone through and its outcome is not known yet. */
  public synchronized boolean isProbing() {
    return isProbing;
  }

  /** Returns whether a failure now can only be that of a request from before the pause. */
  public synchronized boolean ignoresFailures() {
    return !isProbing && isPaused();
  }

  /** Returns when the pause of an open breaker ends or has ended. */
  public synchronized long nextProbeNanos() {
    return nextProbeNanos;
  }

  /** Returns the number of failures since the last success. */
  public synchronized int failures() {
    return failures;
  }

  /** Returns the text of the last failure, which is empty if there was none. */
  public synchronized String reason() {
    return reason;
  }
}
