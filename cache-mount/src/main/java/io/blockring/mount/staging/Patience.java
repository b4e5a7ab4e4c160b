package io.blockring.mount.staging;

import com.google.common.collect.Comparators;
import io.blockring.client.peer.WriteClient;
import io.blockring.client.units.Durations;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.wire.v1.Change;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides how long the requests of a mount's saves wait: while they advance, and for the mount's
 * timeout after that. A program's call that has queued behind a request that timed out gets only
 * the rest of its own timeout. Safe for many threads.
 */
public final class Patience {
  /** Even the last attempt gets the time to hear what its node waits for. */
  private static final Duration SHORTEST_ATTEMPT = Duration.ofSeconds(1);

  /** The most that a first attempt stands still, or work for which no program waits. */
  private static final Duration BRIEF = Duration.ofSeconds(30);

  /** The call that a thread works for. The threads of its parts inherit this. */
  private static final ThreadLocal<Call> CALL = new InheritableThreadLocal<>();

  /** One request of the kernel, or one piece of work in the background. */
  public static final class Call {
    private final long beganNanos;
    private volatile long advancedNanos;

    /** Whether a program waits for the answer. */
    public volatile boolean isAwaited;

    /** A killed program's change must not arrive long after it, behind that of its successor. */
    public volatile boolean isKilled;

    public Call(long nowNanos) {
      this.beganNanos = nowNanos;
      this.advancedNanos = nowNanos;
    }
  }

  private record Stall(long endNanos, String error) {}

  private final Duration timeout;
  private final LongSupplier nanoTime;
  private final Set<Wait> running = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Stall lastStall;
  private volatile long storedNanos;

  Patience(Duration timeout, LongSupplier nanoTime) {
    this.timeout = timeout;
    this.nanoTime = nanoTime;
    this.storedNanos = nanoTime.getAsLong();
  }

  /** Notes that this thread works for one call until it ends, unless it has inherited a call. */
  public static void beginCall(Call call) {
    if (CALL.get() == null) {
      CALL.set(call);
    }
  }

  /** Lets a thread of a pool work for another call. */
  public static void endCall() {
    CALL.remove();
  }

  /** Throws EINTR if this thread works for a program that was killed. */
  static void requireAlive() throws ErrnoException {
    Call call = CALL.get();
    if (call != null && call.isKilled) {
      throw new ErrnoException(Errno.EINTR, "its program was killed");
    }
  }

  private Duration limit(@Nullable Call call) {
    return call != null && call.isAwaited ? timeout : Comparators.min(timeout, BRIEF);
  }

  /**
   * Returns how long this thread's next step may stand still.
   *
   * @throws ErrnoException EIO when its call has no time left
   */
  long leftNanos() throws ErrnoException {
    Call call = CALL.get();
    long now = nanoTime.getAsLong();
    if (call != null && call.isKilled && now - call.advancedNanos > BRIEF.toNanos()) {
      throw new ErrnoException(Errno.EIO, "its program was killed while it waited");
    }
    Stall stall = lastStall;
    if (call == null || stall == null || stall.endNanos - call.beganNanos < 0) {
      return timeout.toNanos();
    }
    long waited = Math.min(now - call.beganNanos, now - storedNanos);
    if (waited >= limit(call).toNanos()) {
      throw new ErrnoException(Errno.EIO, stall.error);
    }
    return timeout.toNanos() - waited;
  }

  /** Starts the clock of one request. */
  Wait begin(Change change) throws ErrnoException {
    Wait wait = new Wait(change, leftNanos());
    running.add(wait);
    return wait;
  }

  /**
   * The clock of one request. The progress of a repetition extends only that attempt, because a
   * broken bucket may take the same bytes for ever.
   */
  final class Wait implements WriteClient.Progress, AutoCloseable {
    private final Change change;
    private final @Nullable Call call = CALL.get();
    private volatile long deadlineNanos;
    private volatile boolean isOvertaken;
    private boolean isRepeated;
    private long attemptNanos;
    private long advancedNanos;

    private Wait(Change change, long leftNanos) {
      this.change = change;
      this.advancedNanos = nanoTime.getAsLong();
      this.deadlineNanos = advancedNanos + leftNanos;
      this.attemptNanos = Math.max(leftNanos, SHORTEST_ATTEMPT.toNanos());
      this.isRepeated = leftNanos < timeout.toNanos();
    }

    /** Begins another attempt. */
    void repeat() {
      isRepeated = true;
      advancedNanos = nanoTime.getAsLong();
      attemptNanos = Math.max(deadlineNanos() - advancedNanos, SHORTEST_ATTEMPT.toNanos());
    }

    @Override
    public void advanced() {
      advancedNanos = nanoTime.getAsLong();
      if (!isRepeated) {
        renew();
      }
    }

    private void renew() {
      deadlineNanos = nanoTime.getAsLong() + timeout.toNanos();
    }

    @Override
    public long remainingNanos() {
      long now = nanoTime.getAsLong();
      boolean mayTakeLong = change.hasSource() || change.getKind() == Change.Kind.COMPLETE_UPLOAD;
      if (!isRepeated && !mayTakeLong) {
        // The connection may be dead, the more so if other parts arrive. Another one gets the rest.
        long first = limit(null).toNanos() / (isOvertaken ? 2 : 1);
        return deadlineNanos - now - timeout.toNanos() + first;
      }
      long attempt =
          mayTakeLong
              ? attemptNanos
              : Math.min(attemptNanos, Math.max(limit(call).toNanos(), BRIEF.toNanos()));
      return Math.max(deadlineNanos() - now, advancedNanos + attempt - now);
    }

    /** Returns the time after which no attempt begins. */
    long deadlineNanos() {
      return deadlineNanos - timeout.minus(limit(call)).toNanos();
    }

    /** Notes the request's success. A stored part is progress for all parts of its upload. */
    void succeeded() {
      if (call != null) {
        call.advancedNanos = nanoTime.getAsLong();
      }
      if (change.getLength() > 0) {
        storedNanos = nanoTime.getAsLong();
      }
      String upload = change.getUploadId();
      if (!upload.isEmpty()) {
        running.stream()
            .filter(other -> other.change.getUploadId().equals(upload))
            .forEach(other -> {
              other.renew();
              other.isOvertaken = true;
            });
      }
    }

    /** Notes that the request is given up, and returns its error. */
    ErrnoException timedOut(String cause) {
      Duration limit = limit(call);
      String option = limit.equals(timeout) ? "--timeout of " : "";
      String error = "no progress within " + option + Durations.format(limit) + ": " + cause;
      lastStall = new Stall(nanoTime.getAsLong(), error);
      return new ErrnoException(Errno.EIO, error);
    }

    @Override
    public void close() {
      running.remove(this);
    }
  }
}
