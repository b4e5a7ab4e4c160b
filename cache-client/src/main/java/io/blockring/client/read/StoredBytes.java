package io.blockring.client.read;

import io.blockring.client.flow.Permits;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A block in a node's store, as a sink sees it: enough to send it without a copy. It is valid only
 * while its source holds the block's lease.
 */
public interface StoredBytes {
  /** The most bytes that a {@link #load} brings without a borrowed buffer. */
  int PIECE_BYTES = 256 * 1024;

  /** Whether the block is stored uncompressed. Sendfile cannot send a compressed block. */
  boolean isPlain();

  /**
   * Returns the file in which a plain block lies contiguously from {@link #position} on, for
   * sendfile. The channel belongs to the store: never close it, and never use it on a thread that
   * may be interrupted, which would close it. Ask again for each use.
   */
  FileChannel channel();

  /** Where a plain block's first byte is in {@link #channel}. */
  long position();

  /**
   * Whether these bytes of a plain block were verified and have stayed in the page cache since, so
   * that sendfile may send them. Asks the kernel each time. Callable on an event loop.
   */
  boolean isVerified(int offset, int length);

  /**
   * Reads bytes into a direct buffer and verifies them, on one of the disk's own threads. The lease
   * may be closed at once. The future fails when the disk fails or is late, its queue is full, or
   * the bytes are wrong. Never cancel it: close its result.
   *
   * @param isVerified false if the reader compares the checksums itself, so that the load need not
   * @param loan the buffer for the whole range, which the load takes over. Without one, only the
   *     first {@link #PIECE_BYTES} are returned, and the first such load of a lease verifies the
   *     rest into the page cache
   */
  CompletableFuture<Loaded> load(
      int offset, int length, boolean isVerified, ByteBudget.@Nullable Loan loan);

  /**
   * Like the other load, and borrows a buffer if the range needs one and the budget can spare it.
   */
  default CompletableFuture<Loaded> load(
      int offset, int length, boolean isVerified, ByteBudget budget, Permits.Holder holder) {
    return load(
        offset, length, isVerified, length > PIECE_BYTES ? budget.borrowForLoad(holder) : null);
  }

  /**
   * Fills the target with bytes from {@code offset}, if that needs no disk. Callable on an event
   * loop.
   *
   * @param isVerified whether to compare the checksums of their cells
   * @return false when a disk is needed: load the bytes instead. The target's content is then
   *     undefined
   * @throws IOException when a checksum differs; the store has dropped the block
   */
  boolean readNonBlocking(int offset, ByteBuffer target, boolean isVerified) throws IOException;

  /**
   * The bytes of a load, in a pooled buffer. Close it exactly once.
   *
   * @param bytes direct, from position 0 to the limit
   */
  record Loaded(ByteBuffer bytes, Runnable release) implements AutoCloseable {
    /**
     * Waits for a load, which has a deadline.
     *
     * @throws InterruptedIOException after an interrupt; the load then releases its buffer itself
     */
    public static Loaded await(CompletableFuture<Loaded> load) throws IOException {
      try {
        return load.get();
      } catch (ExecutionException e) {
        throw new IOException("a block could not be read: " + e.getMessage(), e);
      } catch (InterruptedException e) {
        load.thenAccept(Loaded::close);
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for a disk");
      }
    }

    @Override
    public void close() {
      release.run();
    }
  }
}
