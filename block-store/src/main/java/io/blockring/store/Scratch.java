package io.blockring.store;

import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.StoredBytes;
import java.nio.ByteBuffer;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * A pooled direct buffer for a header or a piece, aligned to a page. Virtual threads are too many
 * for a buffer each. One is made only when none is free, so the threads and connections bound their
 * number.
 */
record Scratch(ByteBuffer bytes) implements AutoCloseable {
  /** Holds a piece or the largest header, and is a multiple of a cell. */
  private static final int BYTES = StoredBytes.PIECE_BYTES + BlockLoad.MARGIN_BYTES;

  /** Takes no lock, because hits pass here. The last buffer is still in the processor's cache. */
  private static final Deque<Scratch> FREE = new ConcurrentLinkedDeque<>();

  /** Returns a cleared buffer. Close it exactly once. */
  static Scratch take() {
    Scratch last = FREE.pollLast();
    return last == null ? new Scratch(ByteBudget.allocateAligned(BYTES)) : last;
  }

  @Override
  public void close() {
    bytes.clear();
    FREE.addLast(this);
  }
}
