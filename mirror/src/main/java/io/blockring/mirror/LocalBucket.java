package io.blockring.mirror;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.blockring.client.flow.Breaker;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.Version;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.origin.Copies;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginSource;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A mirror's own bucket as a tier. It never has the last word: what it lacks, has of another
 * version, or does not say in time, the source region is asked for, from the first missing byte.
 */
public final class LocalBucket implements BlockSource, AutoCloseable {
  /**
   * For this time a missing copy is not asked for again, unless the replicator says that it copied.
   */
  static final Duration MISSING_FOR = Duration.ofSeconds(10);

  private static final int MAX_MISSING = 10_000;

  /** After this number of refusals in a row, the bucket is at fault and not one object. */
  private static final int REFUSALS = 3;

  private final Copies copies;
  private final Breaker breaker;
  private final Duration timeout;
  private final Semaphore permits;
  private final Cache<Version, Boolean> missing;
  private final AtomicInteger refusals = new AtomicInteger();

  /**
   * @param copies set up with short waits: it is asked once, and given up soon
   * @param timeout how long the bucket may take: a reader with less time says nothing about it
   * @param most reads at once; the others wait here, and learn here when the bucket is left alone
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  public LocalBucket(
      Copies copies, Breaker breaker, Duration timeout, int most, LongSupplier nanoTime) {
    this.copies = copies;
    this.breaker = breaker;
    this.timeout = timeout;
    this.permits = new Semaphore(most);
    this.missing =
        Caffeine.newBuilder()
            .maximumSize(MAX_MISSING)
            .expireAfterWrite(MISSING_FOR)
            .ticker(nanoTime::getAsLong)
            .build();
  }

  /** Copies may have arrived: what was missing is asked for again. */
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
      // Asked again: a bucket that hangs costs the readers before this one their wait, not this.
      return isProbe || breaker.mayAsk() ? ask(range, sink, scope) : leftAlone();
    } finally {
      permits.release();
    }
  }

  private Answer ask(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    Version version = range.version();
    Blame blame = Blame.from(timeout, scope.deadlineNanos());
    long offset = (long) range.blockIndex() * version.blockBytes() + range.offset();
    ObjectMetadata wanted = new ObjectMetadata(version.identity(), version.size(), 0, "", "");
    try (Origin.Body body =
        copies.getRange(
            version.name().key(), wanted, offset, range.length(), scope.deadlineNanos())) {
      Answer answer = OriginSource.pour(body, range.length(), sink, TierName.ORIGIN);
      if (answer instanceof Answer.Complete) {
        answered();
        return answer;
      }
      return failed(
          answer instanceof Answer.OriginTrouble t ? t.reason() : answer.toString(),
          blame.isBuckets());
    } catch (OriginException e) {
      return refused(version, e, blame);
    }
  }

  private Answer refused(Version version, OriginException e, Blame blame) {
    String reason = String.valueOf(e.getMessage());
    return switch (e.kind()) {
      case NOT_FOUND, CHANGED -> {
        answered();
        missing.put(version, true);
        yield new Answer.Absent(reason);
      }
      case DENIED, ARCHIVED, BROKEN -> {
        missing.put(version, true);
        yield failed(reason, refusals.incrementAndGet() >= REFUSALS);
      }
      case NO_BUCKET, THROTTLED, UNAVAILABLE -> failed(reason, blame.isBuckets(e));
    };
  }

  private void answered() {
    refusals.set(0);
    breaker.succeeded();
  }

  private Answer leftAlone() {
    return new Answer.Failed("left alone for a while after " + breaker.reason());
  }

  private Answer failed(String reason, boolean isBuckets) {
    if (isBuckets) {
      breaker.failed(reason);
    }
    return new Answer.Failed(reason);
  }

  /**
   * The source's metadata of the version that is copied here, whether it is still current or not.
   *
   * @return null when there is no copy, or the bucket does not say
   */
  public @Nullable ObjectMetadata recorded(String key, long deadlineNanos) {
    if (!breaker.mayAsk()) {
      return null;
    }
    Blame blame = Blame.from(timeout, deadlineNanos);
    try {
      ObjectMetadata copied = copies.head(key, deadlineNanos);
      answered();
      return copied;
    } catch (OriginException e) {
      boolean isRefusal =
          e.kind() == OriginException.Kind.DENIED || e.kind() == OriginException.Kind.BROKEN;
      failed(
          String.valueOf(e.getMessage()),
          isRefusal ? refusals.incrementAndGet() >= REFUSALS : blame.isBuckets(e));
      return null;
    }
  }

  /**
   * Whose a question's failure is: the bucket's, or of a caller who left or had no time. Only the
   * bucket's may open a breaker, as an open one changes what everybody is answered.
   *
   * @param timeoutAtNanos from when on silence is the bucket's fault
   * @param deadlineNanos when the caller gives up
   */
  record Blame(long timeoutAtNanos, long deadlineNanos) {

    /** For a question that is asked now. */
    static Blame from(Duration timeout, long deadlineNanos) {
      return new Blame(System.nanoTime() + timeout.toNanos(), deadlineNanos);
    }

    /** Whether the bucket failed; to be asked on the thread that asked the bucket. */
    boolean isBuckets(OriginException e) {
      return e.isOfOrigin() && isBuckets();
    }

    /** Of a failure that names no exception. */
    boolean isBuckets() {
      boolean isTooShort = deadlineNanos - timeoutAtNanos < 0;
      return !Thread.currentThread().isInterrupted()
          && !(isTooShort && System.nanoTime() - deadlineNanos >= 0);
    }
  }

  @Override
  public void close() {
    copies.close();
  }
}
