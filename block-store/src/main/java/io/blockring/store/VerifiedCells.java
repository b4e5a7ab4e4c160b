package io.blockring.store;

import io.blockring.client.names.Blocks;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which cells of a disk's large blocks were verified in the page cache. That says
 * something about the pages, not about the device: call {@link #forget} before a block's pages are
 * read unverified. See ADR 0039. Safe for many threads.
 */
final class VerifiedCells {
  /**
   * Covers 128 GiB of page cache with 8 MiB of heap. A block that loses its entry is verified
   * again.
   */
  private static final int ENTRIES = 32 * 1024;

  private final AtomicReferenceArray<@Nullable OfBlock> byExtent =
      new AtomicReferenceArray<>(ENTRIES);

  /** The verified cells of one block. */
  record OfBlock(int extent, BitSet cells) {
    /** Notes every cell that the range touches. */
    synchronized void add(int offset, int length) {
      cells.set(offset / Blocks.CELL_BYTES, Blocks.cells(offset + length));
    }

    synchronized boolean covers(int offset, int length) {
      return cells.nextClearBit(offset / Blocks.CELL_BYTES) >= Blocks.cells(offset + length);
    }
  }

  /**
   * Returns a block's verified cells, which may be none. Get them before reading the cells, so that
   * a {@link #forget} in between discards them.
   *
   * @return null for small and compressed blocks, which share their pages with other blocks
   */
  @Nullable OfBlock of(Place place) {
    if (place.isSmall()) {
      return null;
    }
    OfBlock entry = byExtent.get(place.extent() % ENTRIES);
    if (entry == null || entry.extent != place.extent()) {
      entry = new OfBlock(place.extent(), new BitSet());
      byExtent.set(place.extent() % ENTRIES, entry);
    }
    return entry;
  }

  void forget(Place place) {
    byExtent.set(place.extent() % ENTRIES, null);
  }
}
