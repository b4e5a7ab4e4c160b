package io.blockring.node.read.fill;

import io.blockring.client.flow.Permits;
import io.blockring.client.read.Answer;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.client.read.TierName;
import io.blockring.store.CellChecksums;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A block on its way in, as one of its readers sees it. Bytes that have arrived never change. Safe
 * for many threads.
 */
public interface Filling extends AutoCloseable {

  /**
   * Returns how many bytes have arrived from this offset on, without a gap. The number grows, so
   * read it before {@link #outcome}.
   */
  int availableFrom(int offset);

  /**
   * Returns where the bytes come from. It is valid once some have arrived or the fill has ended.
   */
  TierName tier();

  /** Returns null while the fill runs, then {@link Answer.Complete}, or why it ended early. */
  @Nullable Answer outcome();

  /**
   * Fills the rest of the target with bytes that have arrived.
   *
   * @return false when they were given back, see {@link #leaveToExtent}, or this is closed
   * @throws IndexOutOfBoundsException beyond {@link #availableFrom}
   */
  boolean read(int offset, ByteBuffer target);

  /**
   * Lends bytes that have arrived, in the fill's own buffer. They outlive this object.
   *
   * @return null when the reader must copy them, because buffers are scarce and it may be slow
   */
  @Nullable Loaded lend(int offset, int count, Permits.Holder holder);

  /** Returns the checksums that all readers of this fill share with the store. */
  CellChecksums checksums();

  /**
   * Says that this reader can continue from the block's extent. A while after the block is stored,
   * the buffer is then released even if the reader is not done, so that no slow reader keeps
   * memory.
   */
  void leaveToExtent();

  /**
   * Calls back after every progress and at the end, at least once after the registration that it
   * races with. The listener runs on the filler's thread and must not block. Listeners are dropped
   * on close.
   */
  void onProgress(Runnable listener);

  /** Releases the bytes. The fill itself goes on for others and for the store. */
  @Override
  void close();
}
