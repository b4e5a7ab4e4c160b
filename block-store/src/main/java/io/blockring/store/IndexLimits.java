package io.blockring.store;

import io.blockring.store.disk.Directory;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * How many blocks the table of a disk may have, and how many extents and small blocks among them.
 * No part of a table shrinks, so the most extents and the most small blocks must fit together.
 */
record IndexLimits(int blocks, int extents, int smallBlocks) {

  /** The most memory that a small block takes in {@link SmallBlocks} and in the map. */
  private static final int SMALL_BYTES = 32;

  /** The most memory that an extent takes in the {@link ExtentTable} and in the eviction. */
  private static final int EXTENT_BYTES = 28;

  /** The most memory that an extent takes when its block is in the map. */
  private static final int LARGE_BYTES = EXTENT_BYTES + 8;

  /** Returns the limits under which each of this many blocks may have any size. */
  static IndexLimits of(int blocks) {
    return new IndexLimits(blocks, blocks, blocks);
  }

  /** Returns how many blocks of any size fit into this memory. */
  static int blocksWithin(long memoryBytes, long fullExtents) {
    long ofAllExtents = (long) EXTENT_BYTES * ExtentTable.maxExtents(fullExtents, Long.MAX_VALUE);
    long blocks =
        Math.max(
            (memoryBytes - ofAllExtents) / SMALL_BYTES, memoryBytes / (SMALL_BYTES + EXTENT_BYTES));
    return Math.clamp(blocks, 1, SmallBlocks.COUNT_LIMIT);
  }

  /**
   * Returns the limits for the blocks that a disk has. A table cannot name an extent beyond its
   * limit. So if the disk has used such extents, they get the memory that its small blocks do not
   * need, and pinned extents get that too. Reads the index only if memory limits the extents.
   */
  static IndexLimits forDisk(
      Directory directory, DiskFormat format, Disk.Capacity capacity, long memoryBytes)
      throws IOException {
    int blocks = capacity.maxBlocks();
    int possible = ExtentTable.maxExtents(capacity.extents(), Long.MAX_VALUE);
    if (ExtentTable.maxExtents(capacity.extents(), blocks) == possible) {
      return of(blocks);
    }
    // New small blocks always keep an eighth of the memory.
    int most = (int) Math.min(memoryBytes / 8 * 7 / LARGE_BYTES, possible);
    Survey survey = new Survey(most + ExtentTable.SPARE);
    IndexLog.open(directory, format, survey, survey).close();
    // Writes in flight pass the limit of small blocks, which must not cost extents at each start.
    long smallBytes = SMALL_BYTES * (survey.mostSmall - survey.mostSmall / 16);
    long wanted =
        Math.min(survey.used - ExtentTable.SPARE, (memoryBytes - smallBytes) / LARGE_BYTES);
    int extents = (int) Math.max(wanted, survey.pinned - ExtentTable.SPARE);
    if (extents <= blocks) {
      return of(blocks);
    }
    int small = (int) ((memoryBytes - (long) LARGE_BYTES * extents) / SMALL_BYTES);
    return new IndexLimits(extents + small, extents, small);
  }

  /** What an index says about the first extents of its disk. */
  private static final class Survey implements Consumer<IndexRecord> {
    private final int[] smallByExtent;
    private long small;
    long mostSmall;

    /** The highest extent that was used + 1, and the same for a pinned extent. */
    int used;

    int pinned;

    Survey(int extents) {
      smallByExtent = new int[extents];
    }

    @Override
    public void accept(IndexRecord record) {
      int extent = record.place().extent();
      if (extent < 0 || extent >= smallByExtent.length) {
        return;
      }
      int change =
          switch (record.kind()) {
            case SMALL -> 1;
            case SMALL_FORGOTTEN -> -1;
            case LARGE, EXTENT_FREED -> -smallByExtent[extent];
          };
      smallByExtent[extent] += change;
      small += change;
      mostSmall = Math.max(mostSmall, small);
      used = Math.max(used, extent + 1);
      pinned = Tenants.isPinned(record.tenant()) ? Math.max(pinned, extent + 1) : pinned;
    }
  }
}
