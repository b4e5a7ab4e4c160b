package io.blockring.mirror;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.flow.Breaker;
import io.blockring.client.flow.Caches;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.Version;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.origin.Copies;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginSource;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A mirror's own bucket as a tier. If it lacks a version or does not answer in time, the read goes
 * on at the source region, from the first missing byte.
 */
public final class LocalBucket implements BlockSource, AutoCloseable {
  /** A missing copy is not asked for again during this time, unless new copies have arrived. */
  static final Duration MISSING_FOR = Duration.ofSeconds(10);

  private static final int MAX_MISSING = 10_000;

  /** After this number of refusals in a row, the bucket is at fault and not one object. */
  private static final int REFUSALS = 3;

  /** These failures say nothing about one object. */
  private static final Set<Kind> OF_BUCKET =
      Set.of(Kind.NO_BUCKET, Kind.THROTTLED, Kind.UNAVAILABLE);

  private final Copies copies;
  private final Breaker breaker;
  private final Duration timeout;
  private final Semaphore permits;
  private final Cache<Version, Boolean> missing;
  private final AtomicInteger refusals = new AtomicInteger();
  private final LongSupplier nanoTime;
  private long nextProbeNanos;

  /**
   * @param copies the bucket, with short timeouts and without retries
   * @param timeout how long the bucket may take; a reader that gives up sooner does not count
   *     against it
   * @param maxReads the most concurrent reads; the others wait, and then look at the breaker again
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  public LocalBucket(
      Copies copies, Breaker breaker, Duration timeout, int maxReads, LongSupplier nanoTime) {
    this.copies = copies;
    this.breaker = breaker;
    this.timeout = timeout;
    this.nanoTime = nanoTime;
    this.nextProbeNanos = nanoTime.getAsLong();
    this.permits = new Semaphore(maxReads);
    this.missing = Caches.expiring(MAX_MISSING, MISSING_FOR, nanoTime);
  }

  /** Forgets which copies were missing, because new ones may have arrived. */
  public void forgetMissing() {
    missing.invalidateAll();
  }

  public Breaker breaker() {
    return breaker;
  }

  @Override
  public Answer read(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    Version version = range.version();
    if (missing.getIfPresent(version) != null) {
      return new Answer.Absent("gave no copy of " + version + " a moment ago");
    }
    boolean isProbe = breaker.isOpen();
    if (!breaker.mayAsk()) {
      return leftAlone();
    }
    try {
      if (!permits.tryAcquire(scope.remainingMillis(), TimeUnit.MILLISECONDS)) {
        return new Answer.Failed("no free connection before the deadline");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Answer.Failed("interrupted while waiting for a connection");
    }
    try {
      // The breaker may have opened while this reader waited behind those that hung.
      return isProbe || breaker.mayAsk() ? ask(range, sink, scope) : leftAlone();
    } finally {
      permits.release();
    }
  }

  private Answer ask(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    Version version = range.version();
    long askedNanos = System.nanoTime();
    long offset = (long) range.blockIndex() * version.blockBytes() + range.offset();
    ObjectMetadata wanted = new ObjectMetadata(version.identity(), version.size(), 0, "", "");
    try (Origin.Body body =
        copies.getRange(
            version.name().key(), wanted, offset, range.length(), scope.deadlineNanos())) {
      Answer answer =
          OriginSource.pour(body, range.length(), sink, TierName.ORIGIN, () -> TrafficClass.READ);
      if (answer instanceof Answer.Complete) {
        answered();
        return answer;
      }
      return failed(
          answer instanceof Answer.OriginTrouble t ? t.reason() : answer.toString(),
          isBucketsFault(askedNanos, scope.deadlineNanos()));
    } catch (OriginException e) {
      if (!OF_BUCKET.contains(e.kind())) {
        missing.put(version, true);
      }
      return refused(e, isBucketsFault(askedNanos, scope.deadlineNanos()));
    }
  }

  private Answer refused(OriginException e, boolean isBucketsFault) {
    String reason = String.valueOf(e.getMessage());
    if (e.kind() == Kind.NOT_FOUND || e.kind() == Kind.CHANGED) {
      answered();
      return new Answer.Absent(reason);
    }
    return OF_BUCKET.contains(e.kind())
        ? failed(reason, e.isOfOrigin() && isBucketsFault)
        : failed(reason, refusals.incrementAndGet() >= REFUSALS);
  }

  private void answered() {
    refusals.set(0);
    breaker.succeeded();
  }

  private Answer leftAlone() {
    return new Answer.Failed("left alone for a while after " + breaker.reason());
  }

  private Answer failed(String reason, boolean isBucketsFault) {
    if (isBucketsFault) {
      breaker.failed(reason);
    }
    return new Answer.Failed(reason);
  }

  /**
   * Returns the source's metadata of the version that was copied here, even if it is no longer
   * current.
   *
   * @return null when there is no copy, or the bucket does not answer
   */
  public @Nullable ObjectMetadata recorded(String key, long deadlineNanos) {
    if (!breaker.mayAsk()) {
      return null;
    }
    long askedNanos = System.nanoTime();
    try {
      ObjectMetadata copied = copies.head(key, deadlineNanos);
      answered();
      return copied;
    } catch (OriginException e) {
      refused(e, isBucketsFault(askedNanos, deadlineNanos));
      return null;
    }
  }

  /**
   * Asks a bucket that has failed whether it is back, if its pause is over and no reader has asked
   * since. Otherwise the next read would send all blocks but one to the source, however late it
   * comes.
   *
   * @param background runs the requests, which begin at least one timeout apart
   */
  public synchronized void probeIfDue(Executor background) {
    long now = nanoTime.getAsLong();
    if (breaker.isOpen() && !breaker.isPaused() && now - nextProbeNanos >= 0) {
      nextProbeNanos = now + timeout.toNanos();
      background.execute(this::probe);
    }
  }

  private void probe() {
    try {
      copies.head(Origin.PROBE_KEY, System.nanoTime() + timeout.toNanos());
      answered();
    } catch (OriginException _) {
      // The next reader keeps its turn, because some buckets refuse only keys that they lack.
    }
  }

  /**
   * Whether the bucket is to blame for a request that has just failed on this thread, and not a
   * caller who left or had too little time. Only then may the breaker open, because that affects
   * all readers.
   */
  private boolean isBucketsFault(long askedNanos, long deadlineNanos) {
    boolean hadTooLittleTime = deadlineNanos - askedNanos < timeout.toNanos();
    return !Thread.currentThread().isInterrupted()
        && !(hadTooLittleTime && System.nanoTime() - deadlineNanos >= 0);
  }

  @Override
  public void close() {
    copies.close();
  }
}
