package io.blockring.client.flow;

import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * The pauses between attempts. They double from {@code first} up to {@code longest}.
 *
 * @param isJittered whether each pause is a random part of its full length, so that callers who
 *     failed together do not come back together
 */
public record Backoff(Duration first, Duration longest, boolean isJittered) {

  /** From 50 ms to 2 s, with jitter: for requests that people wait for. */
  public static final Backoff DEFAULT = new Backoff(Duration.ofMillis(50), Duration.ofSeconds(2));

  /** Creates pauses with jitter. */
  public Backoff(Duration first, Duration longest) {
    this(first, longest, true);
  }

  /** Returns pauses without jitter, for a caller whose few attempts must span a known time. */
  public static Backoff exact(Duration first, Duration longest) {
    return new Backoff(first, longest, false);
  }

  /**
   * Returns how long to wait after a failure.
   *
   * @param failures how many there were in a row, at least 1
   */
  public long pauseNanos(int failures, RandomGenerator random) {
    long full = Math.clamp(first.toNanos() << Math.min(failures - 1, 20), 1, longest.toNanos());
    return isJittered ? random.nextLong(full + 1) : full;
  }
}
