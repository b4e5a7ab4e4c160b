package io.blockring.node.volumes;

import com.google.common.collect.Comparators;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.client.units.Durations;
import io.blockring.origin.Origin;
import io.blockring.origin.OwnCluster;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows whether this node can use a volume's bucket, and decides when the last known answer
 * replaces the bucket's answer (ADR 0025). Only a probe begins or ends an outage: a reader's
 * request can fail because of its key or its deadline. Safe for many threads.
 */
public final class BucketHealth {
  /** The usual time that the bucket has to answer a probe. */
  public static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);

  private static final Logger log = LoggerFactory.getLogger(BucketHealth.class);
  private static final Duration PROBE_INTERVAL = Duration.ofSeconds(5);

  /** For the first probe, which loads the S3 client, and for the probe that confirms an outage. */
  private static final Duration LONG_PROBE_TIMEOUT = Duration.ofSeconds(10);

  /** A request that takes longer starts a probe. */
  private static final long SLOW_NANOS = Duration.ofSeconds(1).toNanos();

  private static final long POLL_MILLIS = 50;

  /** The key and the range in a probe's error. They say nothing about the outage. */
  private static final Pattern PROBED =
      Pattern.compile(Pattern.quote(Origin.PROBE_KEY) + "( bytes 0\\+1)?");

  /** Why the bucket cannot be used. */
  public enum Cause {
    UNREACHABLE("the bucket is unreachable"),
    CREDENTIALS("the bucket refuses the credentials"),
    THROTTLING("the bucket throttles requests");

    private final String text;

    Cause(String text) {
      this.text = text;
    }

    /** The name in metrics and problem codes. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * The state after a failed probe.
   *
   * @param isTotal two probes in a row failed, and no other request got through
   */
  public record Outage(Cause cause, String error, long sinceNanos, boolean isTotal) {}

  /**
   * An earlier answer of the bucket.
   *
   * @param asOfEpochMillis when the answer was true; 0 limits its use to outages
   */
  public record LastKnown<T>(T answer, long asOfEpochMillis) {}

  /** One small request to the bucket. */
  @FunctionalInterface
  public interface Probe {
    void send(long deadlineNanos) throws OriginException;
  }

  private final String volume;
  private final Probe probe;
  private final LongSupplier successes;
  private final Duration timeout;
  private final Duration staleIfError;
  private final LongSupplier nanoTime;
  private final LongAdder staleAnswers = new LongAdder();
  private volatile @Nullable Outage outage;
  private volatile @Nullable Long recoveredNanos;

  @GuardedBy("this")
  private CompletableFuture<Void> lastProbe = CompletableFuture.completedFuture(null);

  @GuardedBy("this")
  private long probeStartNanos;

  @GuardedBy("this")
  private long probes;

  /**
   * @param successes grows while other requests to the bucket make progress
   * @param timeout how long a probe may take
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  public BucketHealth(
      String volume,
      Probe probe,
      LongSupplier successes,
      Duration timeout,
      Duration staleIfError,
      LongSupplier nanoTime) {
    this.volume = volume;
    this.probe = probe;
    this.successes = successes;
    this.timeout = timeout;
    this.staleIfError = staleIfError;
    this.nanoTime = nanoTime;
    this.probeStartNanos = nanoTime.getAsLong();
  }

  /**
   * Reads the probe's key. Some working stores answer a missing key with a 500, as a broken proxy
   * does. A listing shows which of the two has answered.
   */
  public static void probe(Origin origin, long deadlineNanos) throws OriginException {
    try {
      origin.getFirst(Origin.PROBE_KEY, 1, deadlineNanos).close();
    } catch (OriginException e) {
      if (e.kind() != Kind.UNAVAILABLE
          || !e.isOfOrigin()
          || System.nanoTime() - deadlineNanos >= 0) {
        throw e;
      }
      try {
        origin.list(new ListPage.Query(Origin.PROBE_KEY, "", "", 1), deadlineNanos);
      } catch (OriginException _) {
        throw e;
      }
    }
  }

  /** Starts a probe if the last one began 5 s ago and has ended. Returns the end of the latest. */
  public synchronized CompletionStage<Void> probeIfDue() {
    boolean isDue = nanoTime.getAsLong() - probeStartNanos >= PROBE_INTERVAL.toNanos();
    return isDue && lastProbe.isDone() ? startProbe() : lastProbe;
  }

  /** Completes when an outage is known, or a probe has ended that began after this call. */
  private synchronized CompletableFuture<Void> nextVerdict() {
    long seen = probes;
    return outage != null
        ? CompletableFuture.completedFuture(null)
        : lastProbe.thenCompose(_ -> probeAfter(seen));
  }

  private synchronized CompletableFuture<Void> probeAfter(long seen) {
    return outage == null && probes == seen ? startProbe() : lastProbe;
  }

  private synchronized CompletableFuture<Void> startProbe() {
    Outage now = outage;
    Duration limit =
        probes++ == 0 || (now != null && !now.isTotal())
            ? Comparators.max(timeout, LONG_PROBE_TIMEOUT)
            : timeout;
    probeStartNanos = nanoTime.getAsLong();
    lastProbe =
        CompletableFuture.runAsync(
            () -> runProbe(limit), Thread.ofVirtual().name("probe-" + volume)::start);
    return lastProbe;
  }

  private void runProbe(Duration limit) {
    Outage before = outage;
    long sinceNanos = before == null ? nanoTime.getAsLong() : before.sinceNanos();
    long successesBefore = successes.getAsLong();
    Outage now = null;
    try {
      send(System.nanoTime() + limit.toNanos(), successesBefore);
    } catch (OriginException e) {
      boolean isStalled = successes.getAsLong() == successesBefore;
      Cause cause = causeOf(e, isStalled);
      if (cause != null) {
        boolean isTotal = before != null && isStalled;
        now = new Outage(cause, String.valueOf(e.getMessage()), sinceNanos, isTotal);
      }
    } catch (RuntimeException e) {
      log.error("volume /{}: the probe of the bucket broke", volume, e);
    }
    if (now == null && before != null) {
      recoveredNanos = nanoTime.getAsLong();
      log.info("volume /{}: the bucket answers again", volume);
    }
    outage = now;
    if (now != null && (before == null || before.cause() != now.cause())) {
      log.warn("volume /{}: {}", volume, describe(now));
    }
  }

  /** A full queue refuses the probe at once, too soon to see whether other requests get through. */
  private void send(long deadlineNanos, long successesBefore) throws OriginException {
    while (true) {
      try {
        probe.send(deadlineNanos);
        return;
      } catch (OriginException e) {
        boolean isLate = deadlineNanos - System.nanoTime() <= 0;
        if (e.isOfOrigin() || isLate || successes.getAsLong() != successesBefore) {
          throw e;
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS));
      }
    }
  }

  /** Returns null when the failure is an answer of a working bucket. */
  private static @Nullable Cause causeOf(OriginException e, boolean isStalled) {
    if (!e.isOfOrigin()) {
      // The probe got no connection. The requests that hold all connections either work or hang.
      return isStalled ? Cause.UNREACHABLE : null;
    }
    if (OriginException.find(OwnCluster.class, e) != null) {
      return Cause.UNREACHABLE;
    }
    if (e.isOfCredentials()) {
      return Cause.CREDENTIALS;
    }
    return e.kind() == Kind.THROTTLED
        ? Cause.THROTTLING
        : e.kind() == Kind.UNAVAILABLE ? Cause.UNREACHABLE : null;
  }

  /**
   * Returns the bucket's answer, or the last known answer when the bucket cannot give one.
   *
   * @param request starts the request on another thread
   * @param lastKnown returns null when nothing is known
   * @throws OriginException the bucket's refusal; UNAVAILABLE or THROTTLED in an outage
   */
  public <T> T ask(
      Supplier<Future<T>> request, Supplier<@Nullable LastKnown<T>> lastKnown, long deadlineNanos)
      throws OriginException {
    // A reader with a short deadline needs half of its time for the bytes.
    long longestSilence =
        Math.min(timeout.toNanos(), Math.max(SLOW_NANOS, (deadlineNanos - System.nanoTime()) / 2));
    long startNanos = nanoTime.getAsLong();
    Future<T> answer = null;
    Future<?> verdict = null;
    boolean isUnknown = false;
    try {
      do {
        if (!isUnknown && (outage != null || isSilentFor(longestSilence))) {
          LastKnown<T> old = isStaleAllowed() ? lastKnown.get() : null;
          if (old != null) {
            cancel(answer);
            return use(old);
          }
          isUnknown = true;
        }
        OriginException refusal = totalOutage();
        if (refusal != null) {
          cancel(answer);
          throw refusal;
        }
        answer = answer == null ? request.get() : answer;
        try {
          return answer.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
          if (verdict == null && nanoTime.getAsLong() - startNanos >= SLOW_NANOS) {
            verdict = nextVerdict();
          }
        } catch (CancellationException e) {
          answer = null; // Another reader of the same request gave it up.
        } catch (ExecutionException e) {
          if (e.getCause() instanceof OriginException failure) {
            return afterFailure(failure, lastKnown, deadlineNanos);
          }
          throw new OriginException(Kind.UNAVAILABLE, "the request broke: " + e.getCause(), e);
        }
      } while (deadlineNanos - System.nanoTime() > 0);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new OriginException(Kind.UNAVAILABLE, "interrupted while waiting for the bucket");
    }
    throw new OriginException(Kind.UNAVAILABLE, "the bucket did not answer before the deadline");
  }

  /** A request that hangs would hold its connection, and later readers, beyond the outage. */
  private static void cancel(@Nullable Future<?> request) {
    if (request != null) {
      request.cancel(true);
    }
  }

  private <T> T afterFailure(
      OriginException failure, Supplier<@Nullable LastKnown<T>> lastKnown, long deadlineNanos)
      throws OriginException, InterruptedException {
    boolean isDenied = failure.kind() == Kind.DENIED;
    if (!isDenied && failure.kind() != Kind.UNAVAILABLE && failure.kind() != Kind.THROTTLED) {
      throw failure;
    }
    Future<?> verdict = nextVerdict();
    LastKnown<T> old = isStaleAllowed() ? lastKnown.get() : null;
    if (!isDenied) {
      if (old == null) {
        throw failure;
      }
      // A bucket can throttle one prefix and still answer the probe.
      if (System.currentTimeMillis() - old.asOfEpochMillis() < staleIfError.toMillis()) {
        return use(old);
      }
    }
    Outage now = await(verdict, deadlineNanos - System.nanoTime());
    if (now == null || (isDenied && now.cause() != Cause.CREDENTIALS)) {
      throw failure;
    }
    if (old == null) {
      throw refusal(now);
    }
    return use(old);
  }

  /** Waits for a new probe. The 403 of a HEAD has no body that says whether a key is revoked. */
  public boolean refusesCredentials() throws InterruptedException {
    Outage now = await(nextVerdict(), LONG_PROBE_TIMEOUT.toNanos());
    return now != null && now.cause() == Cause.CREDENTIALS;
  }

  private @Nullable Outage await(Future<?> verdict, long nanos) throws InterruptedException {
    try {
      verdict.get(nanos, TimeUnit.NANOSECONDS);
      return outage;
    } catch (TimeoutException | ExecutionException e) {
      return null;
    }
  }

  private <T> T use(LastKnown<T> old) {
    countStaleAnswer();
    return old.answer();
  }

  /** Counts a last known answer that was given without {@link #ask}. */
  public void countStaleAnswer() {
    staleAnswers.increment();
  }

  private synchronized boolean isSilentFor(long nanos) {
    return !lastProbe.isDone() && nanoTime.getAsLong() - probeStartNanos >= nanos;
  }

  /**
   * Returns the error for a request that has no chance, else null. A bucket that throttles still
   * answers some requests.
   */
  public @Nullable OriginException totalOutage() {
    Outage now = outage;
    return now != null && now.isTotal() && now.cause() != Cause.THROTTLING ? refusal(now) : null;
  }

  private static OriginException refusal(Outage now) {
    return new OriginException(Kind.UNAVAILABLE, now.cause().text + ": " + now.error());
  }

  /** Whether {@code staleIfError} has not run out. */
  public boolean isStaleAllowed() {
    Outage now = outage;
    return (now == null ? Duration.ZERO : duration(now)).compareTo(staleIfError) < 0;
  }

  private Duration duration(Outage now) {
    return Duration.ofNanos(nanoTime.getAsLong() - now.sinceNanos());
  }

  /** Whether an outage has ended after this time. */
  public boolean hasRecoveredSince(long nanos) {
    Long recovered = recoveredNanos;
    return recovered != null && recovered - nanos >= 0;
  }

  /** Returns null while the bucket answers. */
  public @Nullable Outage outage() {
    return outage;
  }

  /** One line for operators: the cause, the effect on readers, the bucket's error. */
  public String describe(Outage now) {
    String effect =
        isStaleAllowed() ? "cached files are served for up to %s" : "opens fail after %s";
    return "%s (for %d s); %s (staleIfError): %s"
        .formatted(
            now.cause().text,
            duration(now).toSeconds(),
            effect.formatted(Durations.format(staleIfError)),
            PROBED.matcher(now.error()).replaceFirst(""));
  }

  /** The time that the bucket has to answer a probe. */
  public Duration timeout() {
    return timeout;
  }

  /** The number of opens and listings that got a last known answer. */
  public long staleAnswers() {
    return staleAnswers.sum();
  }
}
