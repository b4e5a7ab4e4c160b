package io.blockring.origin;

import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * How many requests one origin gets at once. Additive increase, multiplicative decrease: a
 * throttled request halves the limit (never below 1), a limit's worth of good ones raises it by
 * one, up to the configured maximum. Callers wait in order, within their deadline, in a bounded
 * queue.
 */
public final class OriginLimiter {
  /** The length of the queue; further callers get THROTTLED. */
  public static final int MAX_WAITING = 1024;

  private static final Duration COME_BACK = Duration.ofSeconds(1);

  private final String origin;
  private final int max;
  private final int maxWaiting;
  private final OriginCounters counters;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition room = lock.newCondition();
  // The lock guards all fields below.
  private double limit;
  private int inFlight;
  private int waiting;
  private long nextNumber;
  private long firstNumberAfterDecrease;

  /**
   * @param origin what messages call it
   * @param max requests at once when nothing is throttled
   * @param maxWaiting callers in the queue
   */
  public OriginLimiter(String origin, int max, int maxWaiting, OriginCounters counters) {
    this.origin = origin;
    this.max = max;
    this.maxWaiting = maxWaiting;
    this.counters = counters;
    this.limit = max;
    counters.concurrencyLimit.set(max);
  }

  /** How one request went, as far as the limit cares. */
  public enum Verdict {
    SUCCEEDED,
    THROTTLED,
    /** Says nothing about load. */
    NEUTRAL
  }

  /**
   * Waits for a permit.
   *
   * @throws OriginException of kind THROTTLED when the queue is full or the deadline comes first,
   *     UNAVAILABLE when the caller is interrupted
   */
  public Permit acquire(long deadlineNanos) throws OriginException {
    lock.lock();
    try {
      if (waiting > 0 || !hasRoom()) {
        awaitRoom(deadlineNanos);
      }
      return grant();
    } finally {
      lock.unlock();
    }
  }

  /** A permit if one is free and no caller waits for it; else null. */
  public @Nullable Permit tryAcquire() {
    lock.lock();
    try {
      return waiting == 0 && hasRoom() ? grant() : null;
    } finally {
      lock.unlock();
    }
  }

  private Permit grant() {
    inFlight++;
    counters.inFlight.increment();
    return new Permit(nextNumber++);
  }

  private void awaitRoom(long deadlineNanos) throws OriginException {
    if (waiting >= maxWaiting) {
      throw shed("the queue is full (" + waiting + " of " + maxWaiting + " wait)");
    }
    enter(1);
    try {
      do {
        if (room.awaitNanos(deadlineNanos - System.nanoTime()) <= 0 && !hasRoom()) {
          throw shed("no request ended before the deadline (" + waiting + " wait)");
        }
      } while (!hasRoom());
    } catch (InterruptedException e) {
      // The wake-up may have been meant for this caller: hand it on.
      signalRoom();
      Thread.currentThread().interrupt();
      throw OriginException.ofCaller(
          Kind.UNAVAILABLE, "interrupted while waiting to ask " + origin, Duration.ZERO, e);
    } finally {
      enter(-1);
    }
  }

  private void enter(int change) {
    waiting += change;
    counters.waiting.add(change);
  }

  private OriginException shed(String why) {
    counters.shed.increment();
    return OriginException.ofCaller(
        Kind.THROTTLED,
        "%s: %d requests run, %d may, %s".formatted(origin, inFlight, (int) limit, why),
        COME_BACK,
        null);
  }

  private boolean hasRoom() {
    return inFlight < (int) limit;
  }

  private void signalRoom() {
    for (int free = Math.min((int) limit - inFlight, waiting); free > 0; free--) {
      room.signal();
    }
  }

  private void end(long number, Verdict verdict) {
    lock.lock();
    try {
      switch (verdict) {
        case SUCCEEDED -> {
          // The limit grows only while at least half of it is used.
          if (inFlight * 2 >= (int) limit) {
            limit = Math.min(max, limit + 1 / limit);
          }
        }
        case THROTTLED -> {
          // Requests that left before the last decrease ran under the old limit.
          if (number >= firstNumberAfterDecrease) {
            limit = Math.max(1, limit / 2);
            firstNumberAfterDecrease = nextNumber;
          }
        }
        case NEUTRAL -> {}
      }
      inFlight--;
      counters.inFlight.decrement();
      counters.concurrencyLimit.set((int) limit);
      signalRoom();
    } finally {
      lock.unlock();
    }
  }

  /** The right to run one request. It ends once; later ends do nothing. */
  public final class Permit {
    private final long number;
    private final AtomicBoolean isReleased = new AtomicBoolean();

    private Permit(long number) {
      this.number = number;
    }

    /** Gives the permit back, and counts the request as answered to its last byte. */
    public void succeeded() {
      release(Verdict.SUCCEEDED, counters.succeeded);
    }

    /** Gives the permit back, and counts the request as failed. */
    public void failed(Kind kind) {
      release(kind == Kind.THROTTLED ? Verdict.THROTTLED : Verdict.NEUTRAL, counters.failed(kind));
    }

    /** Gives the permit back, and counts the request as one whose answer nobody wanted. */
    public void abandoned() {
      release(Verdict.NEUTRAL, counters.abandoned);
    }

    /** Gives the permit back, for a request that is counted elsewhere. */
    public void release(Verdict verdict) {
      release(verdict, null);
    }

    private void release(Verdict verdict, @Nullable LongAdder outcome) {
      if (isReleased.compareAndSet(false, true)) {
        if (outcome != null) {
          outcome.increment();
        }
        end(number, verdict);
      }
    }
  }
}
