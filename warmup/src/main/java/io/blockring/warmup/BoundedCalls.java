package io.blockring.warmup;

import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Retry;
import io.blockring.client.flow.TokenBucket;
import io.blockring.client.names.Blocks;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.wire.v1.WarmSet;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;

/**
 * Makes the calls of one run within the limits of its set, and retries them when that may help.
 * Safe for many threads.
 */
public final class BoundedCalls {
  /** The bytes in flight at an owner that has not said how many it fills at once. */
  private static final long DEFAULT_BYTES_AT_OWNER = 64 << 20;

  /** This keeps 128 owners busy with a batch of small objects each. */
  private static final int DEFAULT_MAX_REQUESTS = 8_192;

  private static final int MIN_BLOCKS_IN_CALL = 8;
  private static final int MAX_BLOCKS_IN_CALL = 32;
  private static final int MIN_BATCH = 64;
  private static final int MAX_ATTEMPTS = 4;
  private static final Backoff BACKOFF =
      new Backoff(Duration.ofMillis(200), Duration.ofSeconds(10));
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration BRIEF_TIMEOUT = Duration.ofSeconds(4);
  private static final Duration BRIEF_PAUSE = Duration.ofSeconds(1);

  private final WarmupClock clock;
  private final String traceId = ReadScope.newTraceId();
  private final boolean isLow;
  private final boolean isPaced;
  private final int maxRequests;
  private final Semaphore requests;
  private final LongAdder sent = new LongAdder();
  private final Map<String, Share> shares = new ConcurrentHashMap<>();
  private final TokenBucket rate;

  /** Makes calls with the default limits. */
  public BoundedCalls() {
    this(WarmSet.getDefaultInstance(), WarmupClock.SYSTEM);
  }

  BoundedCalls(WarmSet set, WarmupClock clock) {
    this.clock = clock;
    this.isLow = set.getPriority().equals("low");
    this.isPaced = isLow || set.getBytesPerSecond() != 0 || set.getMaxOriginRequests() != 0;
    this.maxRequests =
        set.getMaxOriginRequests() == 0 ? DEFAULT_MAX_REQUESTS : set.getMaxOriginRequests();
    this.requests = new Semaphore(maxRequests, true);
    long bytesPerSecond = set.getBytesPerSecond() == 0 ? Long.MAX_VALUE : set.getBytesPerSecond();
    this.rate = new TokenBucket(bytesPerSecond, 0, clock::nanoTime);
  }

  /** The KiB that may be in flight at one owner, and those of them that are free. */
  private record Share(int kib, Semaphore free) {}

  /** Notes how many bytes an owner fills at once. Call it before the first {@link #fetch}. */
  void limit(String owner, long bytes) {
    // One more call waits at the owner, which begins its blocks as those before it end.
    long waiting = Math.min(bytes, (long) MAX_BLOCKS_IN_CALL * Blocks.DEFAULT_BLOCK_BYTES);
    shares.put(owner, share(isPaced ? bytes : bytes + waiting));
  }

  private Share share(long bytes) {
    int kib = Math.clamp(bytes / 1024 / (isLow ? 4 : 1), 1, Integer.MAX_VALUE);
    return new Share(kib, new Semaphore(kib, true));
  }

  /** Returns how many blocks of the usual size keep all owners busy. */
  int blocksInFlight() {
    long bytes = shares.values().stream().mapToLong(share -> 1024L * share.kib()).sum();
    return Math.clamp(bytes / Blocks.DEFAULT_BLOCK_BYTES, 1, maxRequests);
  }

  /** Returns how many blocks of one object a call asks for. A call costs as much as a block. */
  int blocksInCall() {
    int atOwner = isPaced ? 0 : blocksInFlight() / Math.max(1, shares.size());
    return batchSize(Math.clamp(atOwner / 2, MIN_BLOCKS_IN_CALL, MAX_BLOCKS_IN_CALL));
  }

  /** A call to the cluster. */
  public interface Call<T> {
    T run(ReadScope scope) throws ReadException;
  }

  /** Returns how many requests the calls may have caused at the bucket. */
  long requests() {
    return sent.sum();
  }

  /** Returns how many blocks or objects one call may ask for. */
  int batchSize(int useful) {
    // Many owners share the requests, so that all of them are busy.
    return Math.min(
        Math.min(useful, maxRequests),
        Math.max(MIN_BATCH, maxRequests / Math.max(1, shares.size())));
  }

  /**
   * Asks until there is an answer, or another attempt would not help.
   *
   * @param wanted the number of requests that the call may cause at the bucket
   */
  public <T> T ask(int wanted, Call<T> call) throws ReadException, InterruptedException {
    return ask(wanted, call, true, false);
  }

  /** Does what {@link #ask} does, but gives up after a few seconds. */
  <T> T askBriefly(int wanted, Call<T> call) throws ReadException, InterruptedException {
    return ask(wanted, call, true, true);
  }

  private <T> T ask(int wanted, Call<T> call, boolean retriesUnavailable, boolean isBrief)
      throws ReadException, InterruptedException {
    long briefEndNanos = System.nanoTime() + BRIEF_TIMEOUT.toNanos();
    Retry retry = new Retry(BACKOFF, clock::nanoTime, clock::sleepNanos);
    retry.maxAttempts(isBrief ? 2 : MAX_ATTEMPTS).maxRetryAfter(isBrief ? BRIEF_PAUSE : TIMEOUT);
    requests.acquire(wanted);
    try {
      while (true) {
        try {
          sent.add(wanted);
          long deadlineNanos = isBrief ? briefEndNanos : System.nanoTime() + TIMEOUT.toNanos();
          return call.run(new ReadScope(traceId, TrafficClass.WARM_UP, deadlineNanos));
        } catch (ReadException e) {
          boolean mayHelp =
              switch (e.kind()) {
                case NOT_FOUND, DENIED, ARCHIVED, CHANGED -> false;
                case THROTTLED, BUSY -> true;
                case UNAVAILABLE -> retriesUnavailable;
              };
          if (!mayHelp || !retry.pause(e.retryAfter())) {
            if (Thread.interrupted()) {
              throw new InterruptedException();
            }
            throw e;
          }
        }
      }
    } finally {
      requests.release(wanted);
    }
  }

  /**
   * {@link #ask}s an owner to fetch bytes, when the owner and the rate have room for them. An owner
   * that does not answer is not asked again: the next pass asks whoever owns the bytes by then.
   */
  <T> T fetch(String owner, int wanted, long bytes, Call<T> call)
      throws ReadException, InterruptedException {
    Share share = shares.computeIfAbsent(owner, _ -> share(DEFAULT_BYTES_AT_OWNER));
    int taken = (int) Math.min(Math.ceilDiv(bytes, 1024), share.kib());
    share.free().acquire(taken);
    try {
      clock.sleepNanos(rate.reserve(bytes));
      return ask(wanted, call, false, false);
    } finally {
      share.free().release(taken);
    }
  }

  /** Gives back what {@link #fetch} reserved for bytes that were there already. */
  void notFetched(long bytes) {
    rate.giveBack(bytes);
  }

  /** Waits before another pass, longer after each one that failed. */
  void pause(int failures) throws InterruptedException {
    clock.sleepNanos(BACKOFF.pauseNanos(failures, ThreadLocalRandom.current()));
  }
}
