package io.blockring.origin.s3;

import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.RetryBudget;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimiter;
import io.blockring.origin.OriginLimiter.Permit;
import io.blockring.origin.OriginLimiter.Verdict;
import io.blockring.origin.OriginLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/**
 * Asks a bucket one question: waits for a permit, asks, asks again when that may help, gives up at
 * the deadline. The SDK's own retries are off, so what is counted here is what the bucket sees.
 */
record S3Calls(
    OriginLimiter limiter, OriginLimits limits, OriginCounters counters, RetryBudget retries) {

  /**
   * A question.
   *
   * @param what method and address, for messages
   * @param send asks through the SDK; runs once per attempt
   * @param discard closes an answer that came too late
   * @param isPinned asks for one exact version, so that "not there" means changed
   */
  record Question<A>(String what, Callable<A> send, Consumer<A> discard, boolean isPinned) {}

  /** Returns the first answer; the caller ends the call. */
  <A> OpenCall<A> ask(Question<A> question, long deadlineNanos) throws OriginException {
    retries.asked();
    boolean isClockCorrected = false;
    for (int failures = 0; ; ) {
      Permit permit = limiter.acquire(deadlineNanos);
      try {
        int hedges = limits.maxAttempts() - 1 - failures;
        return new Attempt<>(question).run(permit, hedges, deadlineNanos);
      } catch (OriginException e) {
        if (!isClockCorrected && S3Errors.mayBeOfClock(e)) {
          // The SDK has taken the bucket's time from the refusal, and signs with it from now on.
          isClockCorrected = true;
          counters.retries.increment();
          continue;
        }
        failures++;
        if (!mayHelpToAskAgain(e.kind()) || failures >= limits.maxAttempts()) {
          throw e;
        }
        if (!retries.mayRetry()) {
          counters.notRetried.increment();
          throw e;
        }
        pauseOrThrow(e, failures, deadlineNanos);
        counters.retries.increment();
      }
    }
  }

  /**
   * One request and its hedges. Each runs on a thread of its own, so the caller is free at its
   * deadline even if a name look-up or a handshake hangs. An earlier request keeps running beside
   * its hedges, because the bucket may only be slow.
   */
  private final class Attempt<A> {
    private final Question<A> question;
    private final CompletableFuture<OpenCall<A>> first = new CompletableFuture<>();
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicInteger unanswered = new AtomicInteger();

    Attempt(Question<A> question) {
      this.question = question;
    }

    OpenCall<A> run(Permit permit, int hedges, long deadlineNanos) throws OriginException {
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
          String why = "%s: no answer within %d ms".formatted(question.what(), millis(end - start));
          giveUp(new OriginException(Kind.UNAVAILABLE, why, new TimeoutException()));
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        String why = question.what() + ": interrupted";
        giveUp(OriginException.ofCaller(Kind.UNAVAILABLE, why, Duration.ZERO, e));
      }
      // An interrupt closes the socket on which a virtual thread waits.
      threads.forEach(Thread::interrupt);
      if (first.isCompletedExceptionally()) {
        throw (OriginException) first.exceptionNow();
      }
      return first.resultNow();
    }

    private boolean isSilentFor(long nanos) throws InterruptedException {
      try {
        first.get(nanos, TimeUnit.NANOSECONDS);
        return false;
      } catch (ExecutionException | TimeoutException e) {
        return !first.isDone();
      }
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

    /** The permit stays with a request until the request has let go of its connection. */
    private void send(Permit permit) {
      try {
        A answer = question.send().call();
        if (first.complete(new OpenCall<>(answer, permit, counters))) {
          return;
        }
        question.discard().accept(answer);
      } catch (Throwable thrown) {
        if (!first.isDone()) {
          refused(S3Errors.translate(question, thrown), permit);
          return;
        }
      }
      if (!first.isCompletedExceptionally()) { // Else giveUp has counted this request.
        counters.abandoned.increment();
      }
      permit.release(Verdict.NEUTRAL);
    }

    private void refused(OriginException refusal, Permit permit) {
      counters.failed(refusal.kind()).increment();
      permit.release(refusal.kind() == Kind.THROTTLED ? Verdict.THROTTLED : Verdict.NEUTRAL);
      if (unanswered.decrementAndGet() == 0 || !mayHelpToAskAgain(refusal.kind())) {
        giveUp(refusal);
      }
    }
  }

  private static boolean mayHelpToAskAgain(Kind kind) {
    return kind == Kind.UNAVAILABLE || kind == Kind.THROTTLED;
  }

  private void pauseOrThrow(OriginException failure, int failures, long deadlineNanos)
      throws OriginException {
    long pauseNanos = Backoff.DEFAULT.pauseNanos(failures, ThreadLocalRandom.current());
    pauseNanos = Math.max(pauseNanos, failure.retryAfter().toNanos());
    if (Thread.currentThread().isInterrupted() || pauseNanos >= deadlineNanos - System.nanoTime()) {
      throw failure;
    }
    try {
      TimeUnit.NANOSECONDS.sleep(pauseNanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw failure;
    }
  }

  private static long millis(long nanos) {
    return Math.max(0, TimeUnit.NANOSECONDS.toMillis(nanos));
  }

  /**
   * One request that was answered and is not over yet: its permit is given back, and its outcome
   * counted, exactly once, by whichever of the three ends comes first.
   */
  static final class OpenCall<A> {
    private final A answer;
    private final Permit permit;
    private final OriginCounters counters;
    private final AtomicBoolean isOver = new AtomicBoolean();

    OpenCall(A answer, Permit permit, OriginCounters counters) {
      this.answer = answer;
      this.permit = permit;
      this.counters = counters;
    }

    A answer() {
      return answer;
    }

    void succeeded() {
      end(counters.succeeded, Verdict.SUCCEEDED);
    }

    void failed(Kind kind) {
      end(counters.failed(kind), kind == Kind.THROTTLED ? Verdict.THROTTLED : Verdict.NEUTRAL);
    }

    void abandoned() {
      end(counters.abandoned, Verdict.NEUTRAL);
    }

    private void end(LongAdder outcome, Verdict verdict) {
      if (isOver.compareAndSet(false, true)) {
        outcome.increment();
        permit.release(verdict);
      }
    }
  }
}
