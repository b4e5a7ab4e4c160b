package io.blockring.store;

import io.blockring.client.read.StoredBytes;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A resident block, held in place. The caller closes it after the last byte has been handed to the
 * kernel, once, from any thread.
 */
public interface BlockLease extends StoredBytes, AutoCloseable {

  /** Bytes of the block. */
  int length();

  /**
   * Whether these bytes can be sent or read now without waiting for the disk. A hint; touches no
   * disk. Callable on an event loop.
   */
  boolean isInPageCache(int offset, int length);

  /**
   * Whether a reader that has other sources should wait for these bytes: they are in the page
   * cache, or no read of their disk has failed or timed out in the last seconds.
   */
  boolean isWorthWaitingFor(int offset, int length);

  /** Whether so many reads wait for the block's disk that nothing should be loaded ahead. */
  boolean isDiskBusy();

  /**
   * Appends the CRC32C of each of these cells to the target, as big-endian ints. Reads the block's
   * header from the page cache, or from the disk if it must; so load before you call it on an event
   * loop.
   *
   * @throws IOException when the header is not this block's; the store has dropped the block
   */
  void checksums(int firstCell, int cells, ByteBuffer target) throws IOException;

  /**
   * Fills the target with bytes from {@code offset} and verifies them: whole cells are read and
   * checked, edges too. May wait for the disk. After a failure the target's content is undefined.
   *
   * @throws IOException when a checksum differs; the store has dropped the block
   */
  void readVerified(int offset, ByteBuffer target) throws IOException;

  @Override
  void close();
}
