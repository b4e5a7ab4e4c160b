package io.blockring.mount.staging;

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

  private static final Duration LONGEST_OVERTAKEN = Duration.ofSeconds(15);

  /** When the call began that a thread works for. The threads of its parts inherit this. */
  private static final ThreadLocal<Long> CALLED_NANOS = new InheritableThreadLocal<>();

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
  public static void beginCall(long nowNanos) {
    if (CALLED_NANOS.get() == null) {
      CALLED_NANOS.set(nowNanos);
    }
  }

  /** Lets a thread of a pool work for another call. */
  public static void endCall() {
    CALLED_NANOS.remove();
  }

  /**
   * Returns how long this thread's next step may stand still.
   *
   * @throws ErrnoException EIO when its call has no time left
   */
  long leftNanos() throws ErrnoException {
    Long called = CALLED_NANOS.get();
    Stall stall = lastStall;
    if (called == null || stall == null || stall.endNanos - called < 0) {
      return timeout.toNanos();
    }
    long now = nanoTime.getAsLong();
    long left = timeout.toNanos() - Math.min(now - called, now - storedNanos);
    if (left <= 0) {
      throw new ErrnoException(Errno.EIO, stall.error);
    }
    return left;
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
      attemptNanos = Math.max(deadlineNanos - advancedNanos, SHORTEST_ATTEMPT.toNanos());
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
      if (isOvertaken && !isRepeated && !change.hasSource()) {
        // The bucket works, so this part's connection may be dead. Another one gets the rest.
        long grace = Math.min(timeout.toNanos() / 2, LONGEST_OVERTAKEN.toNanos());
        return deadlineNanos - now - timeout.toNanos() + grace;
      }
      return Math.max(deadlineNanos - now, advancedNanos + attemptNanos - now);
    }

    /** Returns the time after which no attempt begins. */
    long deadlineNanos() {
      return deadlineNanos;
    }

    /** Notes the request's success. A stored part is progress for all parts of its upload. */
    void succeeded() {
      if (change.getLength() > 0) {
        storedNanos = nanoTime.getAsLong();
      }
      String upload = change.getUploadId();
      if (!upload.isEmpty()) {
        running.stream()
            .filter(other -> other.change.getUploadId().equals(upload))
            .forEach(
                other -> {
                  other.renew();
                  other.isOvertaken = true;
                });
      }
    }

    /** Notes that the request is given up, and returns its error. */
    ErrnoException timedOut(String cause) {
      String error = "no progress within --timeout of " + Durations.format(timeout) + ": " + cause;
      lastStall = new Stall(nanoTime.getAsLong(), error);
      return new ErrnoException(Errno.EIO, error);
    }

    @Override
    public void close() {
      running.remove(this);
    }
  }
}
