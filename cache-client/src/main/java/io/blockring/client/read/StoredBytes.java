package io.blockring.client.read;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.concurrent.CompletableFuture;

/**
 * A block in a node's store, as a sink sees it: enough to send it without a copy. It is valid only
 * while its source holds the block's lease.
 */
public interface StoredBytes {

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
  default boolean isVerified(int offset, int length) {
    return false;
  }

  /**
   * Brings bytes into the page cache on one of the disk's own threads. The future fails when the
   * disk fails, its queue is full, or the bytes are wrong.
   */
  CompletableFuture<Void> load(int offset, int length);

  /**
   * Fills the target with bytes from {@code offset}, if that needs no disk. Callable on an event
   * loop.
   *
   * @param isVerified whether to compare the checksums of their cells
   * @return false when a disk is needed: load first. The target's content is then undefined
   * @throws IOException when a checksum differs; the store has dropped the block
   */
  boolean readNonBlocking(int offset, ByteBuffer target, boolean isVerified) throws IOException;
}
