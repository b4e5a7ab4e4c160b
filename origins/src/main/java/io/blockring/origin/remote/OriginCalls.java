package io.blockring.origin.remote;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Caches;
import io.blockring.client.flow.Retry;
import io.blockring.client.flow.RetryBudget;
import io.blockring.client.flow.TimerWheel;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimiter;
import io.blockring.origin.OriginLimiter.Permit;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OwnCluster;
import io.blockring.origin.remote.RangeCheck.Expected;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of one origin, and is the only place that repeats one. A request waits for a
 * permit, is hedged when it stays unanswered, is repeated or resumed when that may help, and ends
 * at its deadline. A provider turns its SDK's own retries off, so the store sees exactly the
 * requests that are counted here. Safe for many threads. See ADR 0067.
 */
public final class OriginCalls {
  /** With these pauses, a block that always fails costs at most 12 requests in 30 s. */
  private static final Backoff BLOCK_PAUSES =
      Backoff.exact(Duration.ofMillis(50), Duration.ofSeconds(6));

  /** A reader in the middle of a file cannot try again, so a block gets 3 s of attempts. */
  private static final int MAX_BLOCK_FAILURES = 7;

  /** A reader is told of a throttled block's longer pause, instead of waiting for it. */
  private static final Duration MAX_THROTTLED_WAIT = Duration.ofSeconds(1);

  /** Explains the failures of one provider's requests. */
  public interface Errors {
    /** Returns what the exception of a request means to its caller. */
    OriginException translate(Question question, Throwable thrown);

    /** Names the endpoint, the proxy and the source of the credentials; empty when unknown. */
    default String route() {
      return "";
    }

    /** Adds the route to a failure that the route may have caused. */
    default OriginException withRoute(OriginException e) {
      boolean isOfRoute = e.isOfCredentials() || (e.kind() == Kind.UNAVAILABLE && e.isOfOrigin());
      return isOfRoute && !route().isEmpty() ? e.withNote(route()) : e;
    }

    /** Returns whether a call may sleep for as long as the refusal asks. */
    default boolean isWorthWaiting(OriginException refusal) {
      return true;
    }

    /** Returns whether the refusal itself has cured its cause. One such repeat is free. */
    default boolean isCured(OriginException refusal) {
      return false;
    }
  }

  /**
   * What a request asks.
   *
   * @param what the method and the address, for messages
   * @param isPinned whether it asks for one exact version, so that "not found" means "changed"
   */
  public record Question(String what, boolean isPinned) {
    /** Returns what a kind of failure means to this question. */
    public Kind meaning(Kind kind) {
      return kind == Kind.NOT_FOUND && isPinned ? Kind.CHANGED : kind;
    }
  }

  /** Makes one GET, and checks its head. */
  public interface RangeRequest {
    Download<Expected> send(Range range) throws Exception;
  }

  /** The failed requests in a row of one block, whoever has asked, and where the last one ended. */
  private record Failures(int count, long offset, OriginException last, AtomicLong dueNanos) {}

  private final OriginLimiter limiter;
  private final OriginLimits limits;
  private final OriginCounters counters;
  final Errors errors;

  private final LongSupplier clock;
  private final Retry.Sleeper sleeper;
  private final RetryBudget retries;

  /** By an empty range: at 0 for reads from a file's start, and else at the block's end. */
  private final Cache<Range, Failures> failing = Caches.expiring(10_000, Duration.ofSeconds(30));

  /** After a stalled body, bodies get more time for a while: the store may just be slow. */
  private volatile long watchFromNanos = System.nanoTime();

  public OriginCalls(OriginSettings settings, OriginCounters counters, Errors errors) {
    this(settings, counters, errors, System::nanoTime, TimeUnit.NANOSECONDS::sleep);
  }

  /** Pauses on a test's clock. Deadlines and timeouts stay on the system's. */
  OriginCalls(
      OriginSettings settings,
      OriginCounters counters,
      Errors errors,
      LongSupplier clock,
      Retry.Sleeper sleeper) {
    this.clock = clock;
    this.sleeper = sleeper;
    // One retry for ten requests, ten more a second, 100 saved.
    this.retries = new RetryBudget(10, 10, 100, clock);
    this.limits = settings.limits();
    this.counters = counters;
    this.errors = errors;
    this.limiter =
        new OriginLimiter(settings.location().url(), limits.maxConcurrentRequests(), counters);
  }

  /**
   * Returns an answer that has no body to stream.
   *
   * @param send makes one request; it runs once for each attempt
   */
  public <A> A ask(Question question, long deadlineNanos, Callable<A> send) throws OriginException {
    Answered<A> call = new Call(question, deadlineNanos).answer(send, _ -> {});
    call.permit().succeeded();
    return call.answer();
  }

  /**
   * Returns the body of a GET.
   *
   * @param isPinned see {@link Question}. Such a body goes on at its first missing byte if it
   *     breaks
   */
  public Origin.Body getRange(Range range, boolean isPinned, long deadlineNanos, RangeRequest get)
      throws OriginException {
    Get call = new Get(range, isPinned, deadlineNanos, get);
    StreamBody body = new StreamBody(call, call.send(), counters);
    if (body.length() == 0) {
      body.end();
    }
    return body;
  }

  /** The attempts of one question. */
  class Call {
    final Question question;
    final long deadlineNanos;
    final Retry retry;
    private boolean wasCured;

    /** The requests of the last attempt, with its hedges. */
    int requests = 1;

    Call(Question question, long deadlineNanos) {
      this.question = question;
      this.deadlineNanos = deadlineNanos;
      this.retry = newRetry().maxAttempts(limits.maxAttempts()).budget(retries::mayRetry);
      retries.asked();
    }

    /** Returns the first answer. The caller ends its permit; a later answer is discarded. */
    <A> Answered<A> answer(Callable<A> send, Consumer<A> discard) throws OriginException {
      while (true) {
        awaitTurn();
        Permit permit = limiter.acquire(deadlineNanos);
        Attempt<A> attempt = new Attempt<>(question, send, discard);
        try {
          return attempt.run(permit, limits.maxAttempts() - 1 - failures(), deadlineNanos);
        } catch (OriginException e) {
          requests = attempt.threads.size();
          if (!wasCured && errors.isCured(e)) {
            wasCured = true;
          } else if (!pause(e)) {
            throw errors.withRoute(e);
          }
          counters.retries.increment();
        }
      }
    }

    void awaitTurn() throws OriginException {}

    final Retry newRetry() {
      return new Retry(Backoff.DEFAULT, System::nanoTime, sleeper).until(deadlineNanos);
    }

    int failures() {
      return retry.failures();
    }

    /** Sleeps until the next attempt is due. Returns false if there is none. */
    boolean pause(OriginException failure) {
      return mayHelpToAskAgain(failure.kind())
          && errors.isWorthWaiting(failure)
          && retry.pause(failure.retryAfter());
    }
  }

  /**
   * The attempts of one GET. It goes on with the pauses of the block's earlier calls, so readers
   * that ask again, such as mounts and warm-ups, do not multiply the requests.
   */
  final class Get extends Call {
    private final Range range;
    private final Range block;
    private final RangeRequest request;
    private final boolean isPaced;
    private final long startNanos = System.nanoTime();
    private Range missing;
    private boolean hasStalled;
    private @Nullable Failures failures;

    private Get(Range range, boolean isPinned, long deadlineNanos, RangeRequest request) {
      super(new Question(range.toString(), isPinned), deadlineNanos);
      this.range = range;
      this.missing = range;
      // A short file is asked for with a block's length, and with its own once that is known.
      this.block =
          range.offset() == 0 ? new Range(range.object(), 0, 0) : range.after(range.length());
      this.request = request;
      // A probe must not wait, nor a reader that has another origin to ask.
      this.isPaced = limits.maxAttempts() > 1 && !range.object().endsWith(Origin.PROBE_KEY);

      if (isPinned && isPaced) {
        retry.maxAttempts(MAX_BLOCK_FAILURES);
      }
    }

    /** Calls for one failing block take turns, so each pause is followed by one request. */
    @Override
    void awaitTurn() throws OriginException {
      for (Failures known; (known = failing.getIfPresent(block)) != null; ) {
        failures = known;
        long due = known.dueNanos().get();
        OriginException last = known.last();
        Duration wait = Duration.ofNanos(due - clock.getAsLong());
        if ((last.kind() == Kind.THROTTLED && wait.compareTo(MAX_THROTTLED_WAIT) > 0)
            || (wait.isPositive() && !newRetry().pause(wait))) {
          throw errors.withRoute(
              new OriginException(last.kind(), String.valueOf(last.getMessage()), wait, last));
        }
        if (known
            .dueNanos()
            .compareAndSet(due, clock.getAsLong() + pauseNanos(known.count() + 1))) {
          return;
        }
      }
    }

    private static long pauseNanos(int count) {
      var random = ThreadLocalRandom.current();
      return (long) (BLOCK_PAUSES.pauseNanos(count, random) * random.nextDouble(1, 1.2));
    }

    private Answered<Download<Expected>> send() throws OriginException {
      Range part = missing;
      return answer(() -> request.send(part), Download::close);
    }

    /** Asks for the rest of a body that broke off, or throws why it did. */
    Answered<Download<Expected>> resume(OriginException why, int delivered) throws OriginException {
      boolean hasProgressed = range.offset() + delivered > missing.offset();
      missing = range.after(delivered);
      requests = 1;
      if (hasProgressed) {
        retry.progressed();
      }
      Duration pause = note(why);
      boolean mayGoOn = question.isPinned() && (hasProgressed || failures() < MAX_BLOCK_FAILURES);
      if (pause == null || !mayGoOn || !retry.pause(pause)) {
        throw why;
      }
      counters.retries.increment();
      return send();
    }

    @Override
    int failures() {
      return failures == null ? retry.failures() : failures.count();
    }

    @Override
    boolean pause(OriginException failure) {
      Duration pause = note(failure);
      return pause == null
          ? super.pause(failure)
          : failures() < MAX_BLOCK_FAILURES && retry.pause(pause);
    }

    /** Counts a failure against the block, and returns its pause; null if it does not count. */
    private @Nullable Duration note(OriginException failure) {
      Kind kind = failure.kind();
      boolean mayHelp = mayHelpToAskAgain(kind) || (kind == Kind.BROKEN && question.isPinned());
      if (!isPaced || !mayHelp || !failure.isOfOrigin()) {
        if (failure.isOfOrigin()) {
          succeeded(); // A plain refusal ends the pauses too.
        }
        return null;
      }
      failures = failing.getIfPresent(block);
      // A block that always breaks off at the same byte makes no progress.
      int count =
          requests + (failures == null || missing.offset() > failures.offset() ? 0 : failures());
      long nanos = pauseNanos(count);
      AtomicLong due = failures == null ? new AtomicLong() : failures.dueNanos();
      due.set(clock.getAsLong() + nanos);
      failures = new Failures(count, missing.offset(), failure, due);
      failing.put(block, failures);
      return Duration.ofNanos(Math.max(nanos, failure.retryAfter().toNanos()));
    }

    void succeeded() {
      if (failures != null) {
        failing.invalidate(block);
      }
    }

    /** Returns how long a body may be silent. Only one with an identity can be asked for again. */
    long stallNanos(ObjectMetadata object) {
      long all = limits.stallTimeout().toNanos();
      long least = System.nanoTime() - watchFromNanos >= 0 ? 0 : all / 4;
      return object.identity() == null || hasStalled
          ? all
          : Math.clamp(limits.hedgeAfter().toNanos(), least, all);
    }

    void stalled() {
      hasStalled = true;
      watchFromNanos = System.nanoTime() + limits.stallTimeout().toNanos();
    }

    boolean hasTakenLong() {
      return System.nanoTime() - startNanos > limits.stallTimeout().toNanos();
    }

    long leftNanos() {
      return deadlineNanos - System.nanoTime();
    }

    @Override
    public String toString() {
      return question.what();
    }
  }

  /**
   * One request and its hedges. Each runs on a thread of its own, so the caller is free at its
   * deadline even if a name look-up or a handshake hangs. An earlier request keeps running beside
   * its hedges, because the store may only be slow.
   */
  private final class Attempt<A> {
    private final Question question;
    private final Callable<A> send;
    private final Consumer<A> discard;
    private final CompletableFuture<Answered<A>> first = new CompletableFuture<>();
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicInteger unanswered = new AtomicInteger();

    Attempt(Question question, Callable<A> send, Consumer<A> discard) {
      this.question = question;
      this.send = send;
      this.discard = discard;
    }

    Answered<A> run(Permit permit, int hedges, long deadlineNanos) throws OriginException {
      long start = System.nanoTime();
      long end = start + Math.min(deadlineNanos - start, limits.firstByteTimeout().toNanos());
      start(permit);
      try {
        long delay = limits.hedgeAfter().toNanos();
        for (int i = 0; i < hedges && delay < end - System.nanoTime() && isSilentFor(delay); i++) {
          hedge();
          delay *= 2;
        }
        if (isSilentFor(end - System.nanoTime())) {
          long millis = Math.max(0, TimeUnit.NANOSECONDS.toMillis(end - start));
          String why = "%s: no answer within %d ms".formatted(question.what(), millis);
          giveUp(new OriginException(Kind.UNAVAILABLE, why, new TimeoutException()));
        }
      } catch (InterruptedException e) {
        giveUp(OriginException.interrupted(question.what(), e));
      }
      // A request that is interrupted closes its connection.
      threads.forEach(Thread::interrupt);
      if (first.isCompletedExceptionally()) {
        throw (OriginException) first.exceptionNow();
      }
      return first.resultNow();
    }

    private boolean isSilentFor(long nanos) throws InterruptedException {
      return !TimerWheel.await(first, nanos);
    }

    private void giveUp(OriginException why) {
      int requests = unanswered.get();
      if (first.completeExceptionally(why)) {
        counters.failed(why.kind()).add(requests);
      }
    }

    private void hedge() {
      Permit permit = retries.mayRetry() ? limiter.tryAcquire() : null;
      if (permit != null) {
        counters.retries.increment();
        start(permit);
      }
    }

    private void start(Permit permit) {
      unanswered.incrementAndGet();
      threads.add(Thread.ofVirtual().name("origin-call").start(() -> send(permit)));
    }

    /** The permit stays with a request until the request has released its connection. */
    private void send(Permit permit) {
      try {
        A answer = send.call();
        if (first.complete(new Answered<>(answer, permit))) {
          return;
        }
        discard.accept(answer);
      } catch (Throwable thrown) {
        if (!first.isDone()) {
          refused(translate(question, thrown), permit);
          return;
        }
      }
      if (first.isCompletedExceptionally()) {
        permit.release(); // giveUp has counted this request.
      } else {
        permit.abandoned();
      }
    }

    private void refused(OriginException refusal, Permit permit) {
      permit.failed(refusal.kind());
      if (unanswered.decrementAndGet() == 0 || !mayHelpToAskAgain(refusal.kind())) {
        giveUp(refusal);
      }
    }
  }

  OriginException translate(Question question, Throwable thrown) {
    OwnCluster loop = OriginException.find(OwnCluster.class, thrown);
    if (loop != null) {
      return new OriginException(Kind.NO_BUCKET, question.what() + ": " + loop.getMessage(), loop);
    }
    return thrown instanceof OriginException known ? known : errors.translate(question, thrown);
  }

  static boolean mayHelpToAskAgain(Kind kind) {
    return kind == Kind.UNAVAILABLE || kind == Kind.THROTTLED;
  }

  /** The answer to a request that still holds its permit. */
  record Answered<A>(A answer, Permit permit) {}
}
