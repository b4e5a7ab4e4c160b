package io.blockring.client.read;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The bytes a process may have in flight: fills, read-ahead, replies in the making. One per
 * process. Buffers are direct, made when first needed and kept.
 *
 * <p>A caller that needs a buffer waits a bounded time and is then refused. Read-ahead, and work
 * that holds its buffer while it waits for another member, never gets the last quarter.
 */
public final class ByteBudget {
  private static final long SPARE_PAUSE_MILLIS = 10;

  private final int bufferBytes;
  private final int buffers;
  private final Semaphore free;

  @GuardedBy("idle")
  private final Deque<ByteBuffer> idle = new ArrayDeque<>();

  private final LongAdder refused = new LongAdder();

  /**
   * @param totalBytes what may be in flight; rounded down to whole buffers, of which there must be
   *     at least 4
   * @param bufferBytes the largest block of any volume
   */
  public ByteBudget(long totalBytes, int bufferBytes) {
    this.bufferBytes = bufferBytes;
    this.buffers = (int) Math.min(Integer.MAX_VALUE, totalBytes / bufferBytes);
    if (buffers < 4) {
      throw new IllegalArgumentException(
          "a byte budget of %s holds %s buffers of %s, needs 4"
              .formatted(totalBytes, buffers, bufferBytes));
    }
    this.free = new Semaphore(buffers, true);
  }

  /**
   * Borrows a cleared buffer, and waits at most this long for one.
   *
   * @return null when none came free in time; the refusal is counted
   */
  public @Nullable Loan borrow(long waitMillis) {
    try {
      if (free.tryAcquire(waitMillis, TimeUnit.MILLISECONDS)) {
        return new Loan(take());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    refused.increment();
    return null;
  }

  /**
   * Like {@link #borrow}, but leaves the last quarter free. Use it for work that waits for another
   * member, whose own work may wait for this node: work that waits for nobody then always finds a
   * buffer.
   *
   * @return null when none came free in time; the refusal is counted
   */
  public @Nullable Loan borrowSpare(long waitMillis) throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMillis);
    Loan loan = borrowIfQuiet();
    while (loan == null && end - System.nanoTime() > 0) {
      TimeUnit.MILLISECONDS.sleep(SPARE_PAUSE_MILLIS);
      loan = borrowIfQuiet();
    }
    if (loan == null) {
      refused.increment();
    }
    return loan;
  }

  /**
   * Borrows a buffer for work that nobody waits for. Returns null at once when the process is busy.
   */
  public @Nullable Loan borrowIfQuiet() {
    synchronized (free) { // Two at once would both take the last that they may have.
      if (!isQuiet() || !free.tryAcquire()) {
        return null;
      }
    }
    return new Loan(take());
  }

  /** Whether more than the last quarter is free. */
  public boolean isQuiet() {
    return free.availablePermits() > buffers / 4;
  }

  public long totalBytes() {
    return (long) buffers * bufferBytes;
  }

  /** The number of buffers that may be on loan at once. */
  public int buffers() {
    return buffers;
  }

  public long bytesInFlight() {
    return (long) (buffers - free.availablePermits()) * bufferBytes;
  }

  public long refusals() {
    return refused.sum();
  }

  private ByteBuffer take() {
    synchronized (idle) {
      ByteBuffer buffer = idle.pollLast();
      if (buffer != null) {
        return buffer.clear();
      }
    }
    return ByteBuffer.allocateDirect(bufferBytes);
  }

  /** A borrowed buffer, which closing gives back. Closing twice is harmless. */
  public final class Loan implements AutoCloseable {
    @GuardedBy("idle")
    private @Nullable ByteBuffer buffer;

    private Loan(ByteBuffer buffer) {
      this.buffer = buffer;
    }

    public ByteBuffer buffer() {
      synchronized (idle) {
        if (buffer == null) {
          throw new IllegalStateException("the buffer was given back");
        }
        return buffer;
      }
    }

    @Override
    public void close() {
      synchronized (idle) {
        if (buffer == null) {
          return;
        }
        idle.addLast(buffer);
        buffer = null;
      }
      free.release();
    }
  }
}
