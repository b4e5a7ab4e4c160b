package io.blockring.client.read;

import io.blockring.client.names.BlockRange;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Passes bytes on, and notes their number and their deepest tier, so that the next tier knows where
 * to continue. Used by one thread.
 */
public final class CountedSink implements ByteSink {
  private final ByteSink reader;
  private long delivered;
  private TierName deepest = TierName.MEMORY;

  public CountedSink(ByteSink reader) {
    this.reader = reader;
  }

  /** The sink itself when it counts already: compare {@link #delivered} before and after. */
  public static CountedSink of(ByteSink sink) {
    return sink instanceof CountedSink counted ? counted : new CountedSink(sink);
  }

  @Override
  public ByteBuffer claim(int maxBytes) throws IOException {
    return reader.claim(maxBytes);
  }

  @Override
  public void commit(int bytes, TierName tier) throws IOException {
    reader.commit(bytes, tier);
    count(bytes, tier);
  }

  @Override
  public void write(ByteBuffer source, TierName tier) throws IOException {
    int bytes = source.remaining();
    try {
      reader.write(source, tier);
    } finally {
      count(bytes - source.remaining(), tier);
    }
  }

  @Override
  public int transfer(StoredBytes block, BlockRange range, TierName tier) throws IOException {
    int sent = reader.transfer(block, range, tier);
    if (sent > 0) {
      count(sent, tier);
    }
    return sent;
  }

  @Override
  public long promised() {
    return reader.promised();
  }

  private void count(int bytes, TierName tier) {
    delivered += bytes;
    deepest = deepest.deeper(tier);
  }

  /** Bytes committed so far. */
  public long delivered() {
    return delivered;
  }

  /** The deepest tier any of them came from. */
  public TierName deepest() {
    return deepest;
  }
}
