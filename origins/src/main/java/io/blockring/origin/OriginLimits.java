package io.blockring.origin;

import java.time.Duration;

/**
 * How much one origin is asked, and for how long. The deadline of each call comes on top and always
 * wins.
 *
 * @param maxConcurrentRequests requests at once, 1 to 10000; throttling brings it down for a while.
 *     For a directory the number of its disk threads
 * @param maxAttempts how often one question is asked before its first byte has come, 1 to 10
 * @param connectTimeout for a connection to stand, TLS not counted
 * @param firstByteTimeout from asking to the response's headers, for one attempt
 * @param stallTimeout the longest silence within a body
 * @param hedgeAfter a request without an answer is sent again after this time, and once more after
 *     twice this time; the first answer counts
 */
public record OriginLimits(
    int maxConcurrentRequests,
    int maxAttempts,
    Duration connectTimeout,
    Duration firstByteTimeout,
    Duration stallTimeout,
    Duration hedgeAfter) {
  // This stands before DEFAULT, whose constructor needs it.
  private static final Duration MAX_TIMEOUT = Duration.ofMinutes(10);

  /** The limits of an origin without settings. They hedge no request. */
  public static final OriginLimits DEFAULT =
      new OriginLimits(
          64, 3, Duration.ofSeconds(2), Duration.ofSeconds(5), Duration.ofSeconds(10), MAX_TIMEOUT);

  public OriginLimits {
    requireWithin("maxConcurrentRequests", maxConcurrentRequests, 10_000);
    requireWithin("maxAttempts", maxAttempts, 10);
    requireTimeout("connectTimeout", connectTimeout);
    requireTimeout("firstByteTimeout", firstByteTimeout);
    requireTimeout("stallTimeout", stallTimeout);
    requireTimeout("hedgeAfter", hedgeAfter);
  }

  public OriginLimits withMaxConcurrentRequests(int requests) {
    return new OriginLimits(
        requests, maxAttempts, connectTimeout, firstByteTimeout, stallTimeout, hedgeAfter);
  }

  public OriginLimits withMaxAttempts(int attempts) {
    return new OriginLimits(
        maxConcurrentRequests,
        attempts,
        connectTimeout,
        firstByteTimeout,
        stallTimeout,
        hedgeAfter);
  }

  public OriginLimits withTimeouts(Duration connect, Duration firstByte, Duration stall) {
    return new OriginLimits(
        maxConcurrentRequests, maxAttempts, connect, firstByte, stall, hedgeAfter);
  }

  public OriginLimits withHedgeAfter(Duration delay) {
    return new OriginLimits(
        maxConcurrentRequests, maxAttempts, connectTimeout, firstByteTimeout, stallTimeout, delay);
  }

  /** Returns limits without hedges, as for uploads: those have no answer until their last byte. */
  public OriginLimits unhedged() {
    return withHedgeAfter(firstByteTimeout);
  }

  /** Returns limits under which a request has all the time until its deadline, and no hedge. */
  public OriginLimits patient() {
    return withTimeouts(connectTimeout, MAX_TIMEOUT, MAX_TIMEOUT).unhedged();
  }

  private static void requireWithin(String key, int value, int max) {
    if (value < 1 || value > max) {
      throw new IllegalArgumentException(key + ": " + value + " is not between 1 and " + max);
    }
  }

  /** Refuses a timeout that is out of range, with a message that begins with the key. */
  public static void requireTimeout(String key, Duration value) {
    if (value.toMillis() < 1 || value.compareTo(MAX_TIMEOUT) > 0) {
      throw new IllegalArgumentException(
          key + ": " + value + " is not between 1 ms and " + MAX_TIMEOUT.toMinutes() + " minutes");
    }
  }
}
