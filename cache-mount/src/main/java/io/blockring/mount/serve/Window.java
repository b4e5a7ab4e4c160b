package io.blockring.mount.serve;

import io.blockring.client.read.Answer;
import io.blockring.client.read.ArrivingBlock;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A range of one version on its way into a borrowed buffer, from which the kernel takes what it
 * asks for as soon as that has arrived. The buffer goes back when the last reference is released;
 * the creator of a window has the first reference.
 */
final class Window {
  static final Duration ABANDONED_AFTER = Duration.ofMillis(500);

  private final OpenObject object;
  private final long start;
  private final int length;
  private final ByteBudget.Loan loan;
  private final ArrivingBlock arriving;
  private final AtomicInteger references = new AtomicInteger(1);
  private final AtomicInteger served = new AtomicInteger();

  private volatile long wantedNanos = System.nanoTime();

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

  /** Whether the fetch has failed, or its bytes are abandoned, or fewer than these are left. */
  boolean isSpent(int restBytes) {
    int rest = length - served.get();
    // A slow stream comes back for a large rest.
    long timeout = ABANDONED_AFTER.toNanos() * (rest < length && rest > length / 8 ? 4 : 1);
    boolean isLost = isFailed() || System.nanoTime() - wantedNanos >= timeout;
    return arriving.outcome() != null && (isLost || rest < restBytes);
  }

  /** Adds a reference. The caller has one, or the lock of a table that has one. */
  Window hold() {
    references.incrementAndGet();
    return this;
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
          scope,
          () -> arriving.arrived() > from.get(),
          () -> {
            from.set(arriving.arrived());
            return cluster.read(object, start + from.get(), length - from.get(), arriving, scope);
          });
      arriving.finish(new Answer.Complete());
    } catch (ErrnoException | RuntimeException | Error e) {
      arriving.finish(new Answer.Failed(String.valueOf(e.getMessage())));
      throw e;
    }
  }

  /** Waits for these bytes. Returns false when the fetch has failed, and at the deadline. */
  boolean await(long offset, int count, ReadScope scope) throws ErrnoException {
    int needed = (int) (offset - start) + count;
    try {
      return arriving.await(needed - 1, needed, false, scope) == needed;
    } catch (IOException e) {
      throw ErrnoException.of(e);
    }
  }

  /** Says why the bytes have not come by a reader's deadline. */
  ErrnoException failure() {
    String why = arriving.outcome() instanceof Answer.Failed(String reason) ? ": " + reason : "";
    return new ErrnoException(
        Errno.EIO, object.name() + ": bytes " + start + "+" + length + " came too late" + why);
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

  boolean isFailed() {
    return arriving.outcome() instanceof Answer.Failed;
  }
}
