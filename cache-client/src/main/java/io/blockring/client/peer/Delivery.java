package io.blockring.client.peer;

import io.blockring.client.names.BlockRange;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.TierName;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Carries the bytes that a reader wants into its sink, and remembers how many are committed, so
 * that a second attempt continues there. Positions are offsets in the block.
 */
final class Delivery implements ByteSink {
  private final BlockRange wanted;
  private final ByteSink sink;
  private final PeerCounters counters;
  private int delivered;

  Delivery(BlockRange wanted, ByteSink sink, PeerCounters counters) {
    this.wanted = wanted;
    this.sink = sink;
    this.counters = counters;
  }

  /** Returns what is still missing, widened to whole cells. At least one byte must be missing. */
  BlockRange missingCells() {
    return wanted.after(delivered).wholeCells();
  }

  /** Another peer has delivered the next bytes. */
  void skip(int bytes) {
    delivered += bytes;
  }

  boolean hasBegun() {
    return delivered > 0;
  }

  boolean isComplete() {
    return delivered == wanted.length();
  }

  /** The first byte that is still missing. */
  int next() {
    return wanted.offset() + delivered;
  }

  /** Returns the position after the last wanted byte. */
  int end() {
    return wanted.offset() + wanted.length();
  }

  @Override
  public ByteBuffer claim(int maxBytes) throws IOException {
    return sink.claim(maxBytes);
  }

  @Override
  public void commit(int bytes, TierName tier) throws IOException {
    sink.commit(bytes, tier);
    delivered += bytes;
    counters.bytes.add(bytes);
  }

  /**
   * Copies the wanted part of some verified bytes.
   *
   * @param position where in the block the buffer begins
   */
  void copy(ByteBuffer verified, int position, TierName tier) throws IOException {
    int from = next() - position;
    int to = Math.min(verified.limit(), end() - position);
    if (from < to) {
      write(verified.slice(from, to - from), tier);
    }
  }
}
