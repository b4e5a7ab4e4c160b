package io.blockring.client.peer;

import io.blockring.client.names.BlockRange;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.TierName;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The bytes a reader wants, on their way into its sink. Positions are offsets in the block.
 * Remembers what has been committed, so that a second attempt goes on there.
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

  /** What is still missing, rounded to whole cells; not to be called when nothing is. */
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

  /** Behind the last wanted byte. */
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
   * Copies what is wanted of verified bytes.
   *
   * @param verified bytes from {@code position} of the block up to its limit
   */
  void copy(ByteBuffer verified, int position, TierName tier) throws IOException {
    int from = next() - position;
    int to = Math.min(verified.limit(), end() - position);
    if (from < to) {
      write(verified.slice(from, to - from), tier);
    }
  }
}
