package io.blockring.demo;

import io.blockring.cachectl.CommandFailure;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Waits for what other processes do: a condition and a deadline, never a length of time. */
public final class Await {
  private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** To look costs those who are waited for their processors, and so makes the wait longer. */
  private static final long LONGEST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** A pause is this part of the time waited so far. */
  private static final int PART = 8;

  /** What is waited for. A request that fails means that the condition does not hold yet. */
  public interface Condition {
    /**
     * @return null when it holds; else what is missing, for the message at the deadline
     */
    @Nullable String missing() throws IOException, CommandFailure, InterruptedException;
  }

  private Await() {}

  /**
   * Returns as soon as the condition holds.
   *
   * @param what for the message, like "node-1 is ready"
   * @throws IllegalStateException at the deadline, with what was missing last
   */
  public static void until(String what, Duration within, Condition condition)
      throws InterruptedException {
    long start = System.nanoTime();
    while (true) {
      String missing;
      try {
        missing = condition.missing();
      } catch (IOException | CommandFailure e) {
        missing = e.toString();
      }
      if (missing == null) {
        return;
      }
      if (Thread.interrupted()) {
        throw new InterruptedException("interrupted while waiting until " + what);
      }
      long waited = System.nanoTime() - start;
      if (waited > within.toNanos()) {
        throw new IllegalStateException(
            "not within " + within.toMillis() + " ms: " + what + "; " + missing);
      }
      LockSupport.parkNanos(Math.clamp(waited / PART, FIRST_PAUSE_NANOS, LONGEST_PAUSE_NANOS));
    }
  }
}
