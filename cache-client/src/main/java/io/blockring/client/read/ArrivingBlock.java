package io.blockring.client.read;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.TimerWheel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A block, or part of one, that one thread brings in while others already read its front: the
 * meeting point of a fill and its followers, and of read-ahead and its reader. It may begin to
 * arrive in its middle: then the bytes from there to its end come first, those before it
 * afterwards. Bytes that are there never change.
 *
 * <p>The buffer belongs to the creator of this object; it must outlive every reader.
 */
public class ArrivingBlock implements ByteSink {
  /** Waking a reader costs about as much as copying 64 KiB, so readers take bytes in batches. */
  private static final int BATCH_BYTES = 1024 * 1024;

  /** The longest that bytes wait for the rest of their batch. */
  private static final long BATCH_NANOS = 10_000_000;

  private final int length;
  private final int first;
  private volatile @Nullable ByteBuffer buffer;

  /** Ends when a waiting reader has enough, or the block ends. A new one then takes its place. */
  @GuardedBy("this")
  private CompletableFuture<Boolean> progress = new CompletableFuture<>();

  // The listeners are called outside of the lock.
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  /** No waiting reader has enough before this many bytes have arrived. */
  @GuardedBy("this")
  private int awaited = Integer.MAX_VALUE;

  private volatile int arrived;
  private volatile TierName deepest = TierName.MEMORY;
  private volatile @Nullable Answer outcome;

  /**
   * @param first the byte that arrives first, below {@code length}
   */
  public ArrivingBlock(int length, int first) {
    this.length = length;
    this.first = Objects.checkIndex(first, length);
  }

  /**
   * Sets the block's buffer. Call it before the first claim.
   *
   * @param room has at least the block's length from position 0 on; only this block writes to it
   */
  public void begin(ByteBuffer room) {
    if (room.capacity() < length) {
      throw new IllegalArgumentException(
          "buffer of " + room.capacity() + " bytes for a block of " + length);
    }
    buffer = room;
  }

  /** The byte that arrives first. */
  public int first() {
    return first;
  }

  /** How many bytes have arrived in all. */
  public int arrived() {
    return arrived;
  }

  /** How many bytes have arrived without a gap from this offset on. */
  public int availableFrom(int offset) {
    return reach(offset, arrived) - offset;
  }

  /** Returns the end of the bytes that are there without a gap from {@code offset} on. */
  private int reach(int offset, int count) {
    int tail = length - first;
    if (offset >= first) {
      return Math.max(offset, first + Math.min(count, tail));
    }
    return count == length ? length : Math.max(offset, count - tail);
  }

  /** The deepest tier the bytes came from so far. */
  public TierName tier() {
    return deepest;
  }

  /** How the block ended; null while it is still arriving. */
  public @Nullable Answer outcome() {
    return outcome;
  }

  @Override
  public ByteBuffer claim(int maxBytes) throws IOException {
    int tail = length - first;
    int from = arrived < tail ? first + arrived : arrived - tail;
    int end = arrived < tail ? length : first;
    return room().slice(from, Math.min(maxBytes, end - from));
  }

  @Override
  @SuppressWarnings("NonAtomicVolatileUpdate") // The change runs under the lock.
  public void commit(int bytes, TierName tier) {
    deepest = arrived == 0 ? tier : deepest.deeper(tier);
    publish(() -> arrived += bytes);
  }

  /** Ends the block with this outcome. Only the first call counts. */
  public void finish(Answer answer) {
    publish(() -> outcome = Objects.requireNonNullElse(outcome, answer));
  }

  /**
   * Returns a read-only view of bytes that have arrived.
   *
   * @throws IndexOutOfBoundsException beyond what is there
   */
  public ByteBuffer bytes(int offset, int count) {
    Objects.checkFromIndexSize(offset, count, reach(offset, arrived));
    return room().slice(offset, count).asReadOnlyBuffer();
  }

  /**
   * Calls back, on the writer's thread, after every change from now on, and once right away.
   * Listeners must not block.
   */
  public void onProgress(Runnable listener) {
    listeners.add(listener);
    listener.run();
  }

  /** Stops calling back; a call that runs now may still be seen. */
  public void removeListener(Runnable listener) {
    listeners.remove(listener);
  }

  /**
   * Copies a range to a reader as it arrives.
   *
   * @param tier what the reader is told about the bytes, as a rule {@link #tier}
   * @return {@link Answer.Complete}, why the block stopped arriving, or a failure when the scope's
   *     deadline passes
   */
  public Answer copyTo(
      ByteSink reader, int offset, int count, Supplier<TierName> tier, ReadScope scope)
      throws IOException {
    int at = offset;
    int end = offset + count;
    while (at < end) {
      int there = await(at, end, at > offset, scope);
      if (there <= at) {
        return whyNoMore(at);
      }
      reader.write(room().slice(at, there - at), tier.get());
      at = there;
    }
    return new Answer.Complete();
  }

  /**
   * Waits until the byte at {@code offset} is there, or will not come, or the deadline.
   *
   * @param end the position after the last byte that the reader wants
   * @param isBatched whether to wait up to 10 ms for more bytes; false for a reader's first bytes
   * @return the end of the wanted bytes that are there; {@code offset} when none came
   */
  public int await(int offset, int end, boolean isBatched, ReadScope scope) throws IOException {
    if (isBatched) {
      awaitUntil(offset, Math.min(end, offset + BATCH_BYTES), System.nanoTime() + BATCH_NANOS);
    }
    awaitUntil(offset, offset + 1, scope.deadlineNanos());
    return Math.min(end, reach(offset, arrived));
  }

  private void awaitUntil(int offset, int end, long deadlineNanos) throws IOException {
    try {
      while (reach(offset, arrived) < end && outcome == null) {
        if (!TimerWheel.await(progressTowards(offset, end), deadlineNanos - System.nanoTime())) {
          return;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while waiting for byte " + offset, e);
    }
  }

  private synchronized CompletableFuture<Boolean> progressTowards(int offset, int end) {
    if (reach(offset, arrived) >= end || outcome != null) {
      return CompletableFuture.completedFuture(true);
    }
    // A reader before the starting byte cannot tell how many bytes it lacks: later ones may have
    // arrived already.
    awaited = Math.min(awaited, offset < first ? arrived + 1 : end - first);
    return progress;
  }

  /** The answer for a reader when the byte at {@code offset} did not come. */
  public Answer whyNoMore(int offset) {
    Answer ended = outcome;
    return ended == null || ended instanceof Answer.Complete
        ? new Answer.Failed("stalled at byte " + offset + " of " + length + " until the deadline")
        : ended;
  }

  private ByteBuffer room() {
    return Objects.requireNonNull(buffer, "bytes of a block that has no room yet");
  }

  private void publish(Runnable change) {
    synchronized (this) {
      change.run();
      if (arrived >= awaited || outcome != null) {
        awaited = Integer.MAX_VALUE;
        progress.complete(true);
        progress = new CompletableFuture<>();
      }
    }
    listeners.forEach(Runnable::run);
  }
}
