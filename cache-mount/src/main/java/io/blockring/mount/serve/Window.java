package io.blockring.mount.serve;

import io.blockring.client.read.Answer;
import io.blockring.client.read.ArrivingBlock;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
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
  private final ArrivingBlock arriving;
  private final AtomicInteger references = new AtomicInteger(1);
  private final AtomicInteger served = new AtomicInteger();

  private volatile long wantedNanos = System.nanoTime();

  private volatile @Nullable ErrnoException failure;

  /**
   * @param length at most what the loan's buffer holds
   */
  Window(OpenObject object, long start, int length, ByteBudget.Loan loan) {
    this.object = object;
    this.start = start;
    this.length = length;
    this.loan = loan;
    this.arriving = new ArrivingBlock(length, 0);
    arriving.begin(loan.buffer());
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
    AtomicInteger from = new AtomicInteger();
    try {
      ErrnoException.retrying(
          scope, () -> arriving.arrived() > from.get(), () -> read(cluster, from, scope));
      end(null);
    } catch (ErrnoException e) {
      end(e);
      throw e;
    } catch (RuntimeException | Error e) {
      end(new ErrnoException(Errno.EIO, object.name() + ": " + e));
      throw e;
    }
  }

  private TierName read(Namespace cluster, AtomicInteger begun, ReadScope scope)
      throws ReadException {
    int from = arriving.arrived();
    begun.set(from);
    try {
      return cluster.read(object, start + from, length - from, arriving, scope);
    } catch (IOException e) {
      throw new IllegalStateException("a window refused bytes", e);
    }
  }

  /**
   * Waits until these bytes are there.
   *
   * @throws ErrnoException why they will not come, or that they did not until the deadline
   */
  void await(long offset, int count, ReadScope scope) throws ErrnoException {
    int needed = (int) (offset - start) + count;
    try {
      if (arriving.await(needed - 1, needed, false, scope) == needed) {
        return;
      }
    } catch (IOException e) {
      throw new ErrnoException(Errno.EIO, "interrupted");
    }
    ErrnoException known = failure;
    throw known != null
        ? known
        : new ErrnoException(
            Errno.EIO, object.name() + ": bytes " + offset + "+" + count + " came too late");
  }

  /** Bytes that have arrived; valid while the window is held. */
  ByteBuffer bytes(long offset, int count) {
    return arriving.bytes((int) (offset - start), count);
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
  boolean isEnded() {
    return arriving.outcome() != null;
  }

  boolean isFailed() {
    return failure != null;
  }

  private void end(@Nullable ErrnoException why) {
    failure = why;
    arriving.finish(why == null ? new Answer.Complete() : new Answer.Failed(why.toString()));
  }
}
