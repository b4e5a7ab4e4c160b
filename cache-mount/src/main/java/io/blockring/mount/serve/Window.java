package io.blockring.mount.serve;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.mount.kernel.Errno;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A range of one version on its way into a borrowed buffer, from which the kernel takes what it
 * asks for as soon as that has arrived. The buffer goes back when the last reference is released;
 * the creator of a window has the first reference.
 */
final class Window {
  private final OpenObject object;
  private final long start;
  private final int length;
  private final ByteBudget.Loan loan;
  private final ByteBuffer bytes;
  private final AtomicInteger references = new AtomicInteger(1);
  private final AtomicInteger served = new AtomicInteger();

  private volatile long wantedNanos = System.nanoTime();

  @GuardedBy("this")
  private int arrived;

  @GuardedBy("this")
  private boolean isEnded;

  @GuardedBy("this")
  private @Nullable ErrnoException failure;

  /**
   * @param length at most what the loan's buffer holds
   */
  Window(OpenObject object, long start, int length, ByteBudget.Loan loan) {
    this.object = object;
    this.start = start;
    this.length = length;
    this.loan = loan;
    this.bytes = loan.buffer();
  }

  long start() {
    return start;
  }

  boolean covers(long offset, int count) {
    return offset >= start && offset + count <= start + length;
  }

  /** Notes that a reader takes these bytes now, or soon. */
  void noteWanted() {
    wantedNanos = System.nanoTime();
  }

  boolean isUnwantedFor(Duration time) {
    return System.nanoTime() - wantedNanos >= time.toNanos();
  }

  /** Adds a reference, unless all were released. */
  boolean hold() {
    return references.getAndUpdate(count -> count > 0 ? count + 1 : count) > 0;
  }

  /** Releases one reference; the last one gives the buffer back. */
  void release() {
    if (references.decrementAndGet() == 0) {
      loan.close();
    }
  }

  /**
   * Fetches the whole range. A retry continues at the first missing byte. When nobody answers and
   * no byte came, the fetch fails at once, so that the buffer is free while the reader waits.
   */
  void fetch(Namespace cluster, ReadScope scope) throws ErrnoException {
    Arrival arrival = new Arrival();
    try {
      ErrnoException.retrying(
          scope, () -> arrived() > arrival.from, () -> read(cluster, arrival, scope));
      end(null);
    } catch (ErrnoException e) {
      end(e);
      throw e;
    } catch (RuntimeException | Error e) {
      end(new ErrnoException(Errno.EIO, object.name() + ": " + e));
      throw e;
    }
  }

  private TierName read(Namespace cluster, Arrival arrival, ReadScope scope) throws ReadException {
    int from = arrived();
    arrival.from = from;
    try {
      return cluster.read(object, start + from, length - from, arrival, scope);
    } catch (IOException e) {
      throw new IllegalStateException("a window refused bytes", e);
    }
  }

  /**
   * Waits until these bytes are there.
   *
   * @throws ErrnoException why they will not come, or that they did not until the deadline
   */
  synchronized void await(long offset, int count, ReadScope scope) throws ErrnoException {
    int needed = (int) (offset - start) + count;
    try {
      long left = scope.deadlineNanos() - System.nanoTime();
      while (arrived < needed && !isEnded && left > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, left);
        left = scope.deadlineNanos() - System.nanoTime();
      }
      if (arrived < needed) {
        throw failure != null
            ? failure
            : new ErrnoException(
                Errno.EIO, object.name() + ": bytes " + offset + "+" + count + " came too late");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ErrnoException(Errno.EIO, "interrupted");
    }
  }

  /** Bytes that have arrived; valid while the window is held. */
  ByteBuffer bytes(long offset, int count) {
    return bytes.slice((int) (offset - start), count);
  }

  /**
   * Notes that the kernel has taken this number of bytes.
   *
   * @return whether the kernel has taken the whole window, and so has it in its page cache
   */
  boolean isTakenAfter(int count) {
    noteWanted();
    return served.addAndGet(count) >= length;
  }

  /** Whether the fetch is over, with all bytes or with a failure. */
  synchronized boolean isEnded() {
    return isEnded;
  }

  synchronized boolean isFailed() {
    return failure != null;
  }

  private synchronized int arrived() {
    return arrived;
  }

  private synchronized void end(@Nullable ErrnoException why) {
    isEnded = true;
    failure = why;
    notifyAll();
  }

  /** Takes verified bytes straight into their place. */
  private final class Arrival implements ByteSink {
    /** Where the current attempt began. */
    int from;

    @Override
    public ByteBuffer claim(int maxBytes) {
      int at = arrived();
      return bytes.slice(at, Math.min(maxBytes, length - at));
    }

    @Override
    public void commit(int count, TierName tier) {
      synchronized (Window.this) {
        arrived += count;
        Window.this.notifyAll();
      }
    }
  }
}
