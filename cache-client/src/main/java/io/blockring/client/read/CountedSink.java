package io.blockring.client.read;

import io.blockring.client.names.BlockRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Passes bytes on, and notes their number and their deepest tier, so that the next tier knows where
 * to continue. Used by one thread.
 */
public final class CountedSink implements ByteSink {
  private final ByteSink reader;
  private final Consumer<Boolean> waits;
  private long delivered;
  private TierName deepest = TierName.MEMORY;

  public CountedSink(ByteSink reader) {
    this(reader, isWaiting -> {});
  }

  /**
   * @param waits is told that the reader does not wait while it takes bytes, and then that it does
   */
  CountedSink(ByteSink reader, Consumer<Boolean> waits) {
    this.reader = reader;
    this.waits = waits;
  }

  /** The sink itself when it counts already: compare {@link #delivered} before and after. */
  public static CountedSink of(ByteSink sink) {
    return sink instanceof CountedSink counted ? counted : new CountedSink(sink);
  }

  @Override
  public ByteBuffer claim(int maxBytes) throws IOException {
    waits.accept(false);
    ByteBuffer room = reader.claim(maxBytes);
    waits.accept(true);
    return room;
  }

  @Override
  public void commit(int bytes, TierName tier) throws IOException {
    waits.accept(false);
    reader.commit(bytes, tier);
    count(bytes, tier);
  }

  @Override
  public void write(ByteBuffer source, TierName tier) throws IOException {
    waits.accept(false);
    int bytes = source.remaining();
    try {
      reader.write(source, tier);
    } finally {
      count(bytes - source.remaining(), tier);
    }
  }

  @Override
  public int transfer(StoredBytes block, BlockRange range, TierName tier) throws IOException {
    waits.accept(false);
    int sent = reader.transfer(block, range, tier);
    count(sent, tier);
    return sent;
  }

  @Override
  public long promised() {
    return reader.promised();
  }

  @Override
  public void noteChecksums(int firstCell, int[] checksums) {
    reader.noteChecksums(firstCell, checksums);
  }

  private void count(int bytes, TierName tier) {
    delivered += bytes;
    deepest = bytes > 0 ? deepest.deeper(tier) : deepest;
    waits.accept(true);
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
