package io.blockring.store;

import io.blockring.client.names.Blocks;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which cells of a disk's large blocks were proved in the page cache. A proof is about
 * pages, not about the device: call {@link #forget} before a block's pages are read without a
 * proof. See ADR 0039. Safe for many threads.
 */
final class Proofs {
  /**
   * Covers 128 GiB of page cache with 8 MiB of heap. A block that loses its entry is proved again.
   */
  private static final int ENTRIES = 32 * 1024;

  private final AtomicReferenceArray<@Nullable Proof> bySlot = new AtomicReferenceArray<>(ENTRIES);

  /** The proved cells of one block. */
  record Proof(int slot, BitSet cells) {
    /** Notes every cell that the range touches. */
    synchronized void add(int offset, int length) {
      cells.set(offset / Blocks.CELL_BYTES, Blocks.cells(offset + length));
    }

    synchronized boolean covers(int offset, int length) {
      return cells.nextClearBit(offset / Blocks.CELL_BYTES) >= Blocks.cells(offset + length);
    }
  }

  /**
   * Returns a block's proof, which may be empty. Get it before reading the cells, so that a {@link
   * #forget} in between discards them.
   *
   * @return null for small and compressed blocks, which share their pages with other blocks
   */
  @Nullable Proof of(Place place) {
    if (place.isSmall()) {
      return null;
    }
    Proof proof = bySlot.get(place.slot() % ENTRIES);
    if (proof == null || proof.slot != place.slot()) {
      proof = new Proof(place.slot(), new BitSet());
      bySlot.set(place.slot() % ENTRIES, proof);
    }
    return proof;
  }

  void forget(Place place) {
    bySlot.set(place.slot() % ENTRIES, null);
  }
}
