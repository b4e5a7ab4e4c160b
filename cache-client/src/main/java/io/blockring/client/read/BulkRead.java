package io.blockring.client.read;

import io.blockring.client.names.BlockRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Reads several ranges concurrently into their places in one buffer, on virtual threads. The first
 * failure stops the rest, and no thread writes into the buffer after {@link #run} has returned.
 */
final class BulkRead {

  /** Reads one range into its place. */
  @FunctionalInterface
  interface Piece {
    void read(BlockRange range, ByteSink place) throws ReadException, IOException;
  }

  private final Piece piece;
  private final Semaphore permits;

  private final AtomicReference<@Nullable ReadException> failure = new AtomicReference<>();

  BulkRead(Piece piece, int parallel) {
    this.piece = piece;
    this.permits = new Semaphore(parallel);
  }

  /**
   * Fills the target from its position on with the ranges, which together have its remaining
   * length.
   */
  void run(List<BlockRange> ranges, ByteBuffer target, String traceId) throws ReadException {
    List<Thread> threads = new ArrayList<>();
    int at = target.position();
    for (BlockRange range : ranges) {
      ByteBuffer place = target.slice(at, range.length());
      at += range.length();
      threads.add(Thread.ofVirtual().name("bulk-" + traceId).start(() -> one(range, place)));
    }
    threads.forEach(this::join);
    ReadException first = failure.get();
    if (first != null) {
      throw first;
    }
  }

  private void one(BlockRange range, ByteBuffer place) {
    permits.acquireUninterruptibly();
    try {
      if (failure.get() == null) {
        piece.read(range, new Place(place));
      }
    } catch (ReadException e) {
      fail(e);
    } catch (IOException | RuntimeException e) {
      fail(
          new ReadException(
              ReadException.Kind.UNAVAILABLE, range + ": " + e.getMessage(), Duration.ZERO, e));
    } finally {
      permits.release();
    }
  }

  /**
   * Waits for a thread even when interrupted. That is short: pieces then stop at their next claim.
   */
  private void join(Thread thread) {
    boolean wasInterrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        wasInterrupted = true;
        fail(new ReadException(ReadException.Kind.UNAVAILABLE, "interrupted", Duration.ZERO, e));
      }
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void fail(ReadException e) {
    failure.compareAndSet(null, e);
  }

  /** A piece of the caller's buffer: bytes land in their final place. */
  private final class Place implements ByteSink {
    private final ByteBuffer place;

    Place(ByteBuffer place) {
      this.place = place;
    }

    @Override
    public ByteBuffer claim(int maxBytes) throws IOException {
      if (failure.get() != null) {
        throw new IOException("another piece of this read failed");
      }
      return place.slice(place.position(), Math.min(maxBytes, place.remaining()));
    }

    @Override
    public void commit(int bytes, TierName tier) {
      place.position(place.position() + bytes);
    }
  }
}
