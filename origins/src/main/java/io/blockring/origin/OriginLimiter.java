package io.blockring.origin;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.Permits;
import io.blockring.client.flow.Permits.Holder;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * How many requests one origin gets at once. Additive increase, multiplicative decrease: a
 * throttled request halves the limit (never below 1), a limit's worth of good ones raises it by
 * one, up to the configured maximum. Callers wait within their deadline, and share the limit as
 * {@link Permits} says.
 */
public final class OriginLimiter {
  /** Whose request this thread makes. It passes through the providers, which need not know it. */
  static final ScopedValue<Holder> HOLDER = ScopedValue.newInstance();

  private static final Duration COME_BACK = Duration.ofSeconds(1);

  private final String origin;
  private final int max;
  private final OriginCounters counters;
  private final Permits pool;

  @GuardedBy("this")
  private double limit;

  @GuardedBy("this")
  private long nextNumber;

  @GuardedBy("this")
  private long firstNumberAfterDecrease;

  /**
   * @param origin what messages call it
   * @param max requests at once when nothing is throttled
   */
  public OriginLimiter(String origin, int max, OriginCounters counters) {
    this.origin = origin;
    this.max = max;
    this.pool = new Permits("origin-requests", max);
    this.counters = counters;
    this.limit = max;
    counters.concurrencyLimit.set(max);
    counters.pool = pool;
  }

  /**
   * Waits for a permit.
   *
   * @throws OriginException of kind THROTTLED when the queue is full or the deadline comes first,
   *     UNAVAILABLE when the caller is interrupted
   */
  public Permit acquire(long deadlineNanos) throws OriginException {
    Permits.Permit turn = pool.request(HOLDER.orElse(Holder.SELF), 1);
    if (turn.isGranted()) {
      return grant(turn);
    }
    counters.waiting.increment();
    try {
      if (turn.await(Duration.ofNanos(deadlineNanos - System.nanoTime()))) {
        return grant(turn);
      }
      turn.close();
      throw shed();
    } catch (InterruptedException e) {
      turn.close();
      throw OriginException.interrupted("waiting to ask " + origin, e);
    } finally {
      counters.waiting.decrement();
    }
  }

  /** Returns a permit if the caller need not wait for it; else null. */
  public @Nullable Permit tryAcquire() {
    Permits.Permit turn = pool.tryAcquire(HOLDER.orElse(Holder.SELF));
    return turn == null ? null : grant(turn);
  }

  private synchronized Permit grant(Permits.Permit turn) {
    counters.inFlight.increment();
    return new Permit(nextNumber++, turn);
  }

  private OriginException shed() {
    counters.shed.increment();
    Permits.Stats now = pool.stats();
    return OriginException.ofCaller(
        Kind.THROTTLED,
        "%s: %d requests run, %d may, and no turn came in time (%d wait)"
            .formatted(origin, now.inUse(), pool.limit(), now.waiting()),
        COME_BACK,
        null);
  }

  private synchronized void end(Permit permit, @Nullable LongAdder outcome, boolean isOverload) {
    if (permit.hasEnded) {
      return;
    }
    permit.hasEnded = true;
    if (outcome != null) {
      outcome.increment();
    }
    // Requests that left before the last decrease ran under the old limit.
    if (isOverload && permit.number >= firstNumberAfterDecrease) {
      limit = Math.max(1, limit / 2);
      firstNumberAfterDecrease = nextNumber;
    }
    // The limit grows only while at least half of it is used.
    if (counters.succeeded.equals(outcome) && pool.stats().inUse() * 2 >= (int) limit) {
      limit = Math.min(max, limit + 1 / limit);
    }
    counters.inFlight.decrement();
    counters.concurrencyLimit.set((int) limit);
    pool.resize((int) limit);
    permit.turn.close();
  }

  /** The right to run one request. It ends once; later ends do nothing. */
  public final class Permit {
    private final long number;
    private final Permits.Permit turn;
    private boolean hasEnded;

    private Permit(long number, Permits.Permit turn) {
      this.turn = turn;
      this.number = number;
    }

    /** Gives the permit back, and counts the request as answered to its last byte. */
    public void succeeded() {
      end(this, counters.succeeded, false);
    }

    /** Gives the permit back, and counts the request as failed. */
    public void failed(Kind kind) {
      end(this, counters.failed(kind), kind == Kind.THROTTLED);
    }

    /**
     * Gives the permit back for a body that was too slow for its deadline, and lowers the limit.
     */
    public void trickled() {
      end(this, counters.failed(Kind.UNAVAILABLE), true);
    }

    /** Gives the permit back, and counts the request as one whose answer nobody wanted. */
    public void abandoned() {
      end(this, counters.abandoned, false);
    }

    /** Gives the permit back, for a request that is counted elsewhere. */
    public void release() {
      end(this, null, false);
    }
  }
}
