package io.blockring.node.read;

import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.read.ObjectReads;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.store.BlockLease;
import org.jspecify.annotations.Nullable;

/**
 * Walks through the blocks of one read for an event loop, and counts what the loop sends. No method
 * waits.
 */
public final class ResidentRead {
  private final NodeBlocks blocks;
  private final ObjectReads reads;
  private final Version version;
  private final long start;
  private final long end;
  private final ReadScope scope;
  private final long begunNanos = System.nanoTime();
  private long position;
  private BlockRange range;
  private TierName tier = TierName.SSD;
  private TierName deepest = TierName.MEMORY;

  /**
   * @param length at least 1
   */
  ResidentRead(
      NodeBlocks blocks,
      ObjectReads reads,
      Version version,
      long offset,
      long length,
      ReadScope scope) {
    this.blocks = blocks;
    this.reads = reads;
    this.version = version;
    this.start = offset;
    this.end = offset + length;
    this.scope = scope;
    this.position = offset;
    this.range = BlockRange.first(version, offset, length);
  }

  /** Returns the next bytes of the read, as far as they lie in one block. */
  public BlockRange range() {
    return range;
  }

  /** Leases the block of {@link #range} for the caller to close; null when it is not resident. */
  public @Nullable BlockLease lease() {
    return blocks.lease(range);
  }

  /** Call this once before each range is sent. Returns the tier to report. */
  public TierName begin() {
    if (position == start) {
      reads.readAhead().noteHit(version, start, end - start, scope);
    }
    tier = blocks.tierOfResident(range.key());
    deepest = deepest.deeper(tier);
    return tier;
  }

  /** Moves on by the bytes that have left, which may be fewer than the range has. */
  public void sent(int bytes) {
    position += bytes;
    blocks.counters().bytes.add(tier, scope.trafficClass(), bytes);
    if (position < end) {
      range = BlockRange.first(version, position, end - position);
    } else {
      blocks.counters().onRead(deepest, scope.trafficClass(), System.nanoTime() - begunNanos);
    }
  }
}
