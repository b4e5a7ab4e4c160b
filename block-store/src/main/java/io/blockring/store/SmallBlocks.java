package io.blockring.store;

import io.blockring.store.Place.Encoding;
import java.util.Arrays;

/**
 * The blocks in regions of a disk, 24 bytes each, chained by region: small ones and compressed
 * ones. Grows by chunks, so that nothing is copied and no space is held for blocks that may never
 * come. The disk's lock guards it, but a reader may ask for the fingerprint and the place of a
 * block in the {@link FingerprintMap}.
 */
final class SmallBlocks {
  static final int NONE = -1;

  private static final int CHUNK_BITS = 12;
  private static final int CHUNK = 1 << CHUNK_BITS;
  private static final int LENGTH_BITS = 20;
  private static final int OFFSET_BITS = 18;

  /** An entry has three words, and the first is its fingerprint. */
  private static final int WORDS = 3;

  /** This word packs the committed bit, the copy bit, the extent, the offset and the length. */
  private static final int PLACE = 1;

  private static final long COMMITTED = Long.MIN_VALUE;
  private static final long COPY = 1L << 62;

  /** This word packs the encoding, the length's high bits, the slot and the next entry + 1. */
  private static final int LINK = 2;

  private static final long PACKED = Long.MIN_VALUE;
  private static final int SLOT_SHIFT = 30;
  private static final int HIGH_LENGTH_SHIFT = SLOT_SHIFT + IndexRecord.SLOT_BITS;
  private static final long NEXT_MASK = (1L << SLOT_SHIFT) - 1;
  private static final long SLOT_MASK = (1L << HIGH_LENGTH_SHIFT) - 1 - NEXT_MASK;

  /** The number of entries must stay below this. */
  static final int COUNT_LIMIT = 1_000_000_000;

  /** An uncompressed block in a region must be shorter than this. */
  static final int LENGTH_LIMIT = 1 << LENGTH_BITS;

  /** The number of extents must stay below this. */
  static final int EXTENT_LIMIT = 1 << 24;

  private volatile long[][] chunks = new long[1][];
  private int freeHead = NONE;
  private int used;

  int add(long fingerprint, Place place, int slot, int next) {
    int entry = freeHead;
    if (entry != NONE) {
      freeHead = next(entry);
    } else {
      entry = used++;
      if (entry % CHUNK == 0) {
        long[][] all =
            entry / CHUNK < chunks.length ? chunks : Arrays.copyOf(chunks, 2 * chunks.length);
        all[entry / CHUNK] = new long[WORDS * CHUNK];
        chunks = all;
      }
    }
    set(entry, 0, -1, fingerprint);
    set(
        entry,
        PLACE,
        -1,
        (long) place.extent() << (OFFSET_BITS + LENGTH_BITS)
            | (long) (place.offset() / Place.UNIT_BYTES) << LENGTH_BITS
            | (place.length() & (LENGTH_LIMIT - 1)));
    long highLength = (long) (place.length() >>> LENGTH_BITS) << HIGH_LENGTH_SHIFT;
    set(entry, LINK, -1, highLength | (place.encoding() == Encoding.LZ4 ? PACKED : 0));
    set(entry, LINK, SLOT_MASK, (long) slot << SLOT_SHIFT);
    setNext(entry, next);
    return entry;
  }

  void remove(int entry) {
    setNext(entry, freeHead);
    freeHead = entry;
  }

  long fingerprint(int entry) {
    return get(entry, 0);
  }

  Place place(int entry) {
    long packed = get(entry, PLACE) & ~(COMMITTED | COPY);
    int offset = (int) (packed >>> LENGTH_BITS) & ((1 << OFFSET_BITS) - 1);
    long link = get(entry, LINK);
    int highLength = (int) ((link & ~PACKED) >>> HIGH_LENGTH_SHIFT) << LENGTH_BITS;
    return new Place(
        (int) (packed >>> (OFFSET_BITS + LENGTH_BITS)),
        offset * Place.UNIT_BYTES,
        highLength | ((int) packed & (LENGTH_LIMIT - 1)),
        true,
        link < 0 ? Encoding.LZ4 : Encoding.PLAIN);
  }

  boolean isCommitted(int entry) {
    return get(entry, PLACE) < 0;
  }

  void commit(int entry) {
    set(entry, PLACE, COMMITTED, COMMITTED);
  }

  boolean isCopy(int entry) {
    return (get(entry, PLACE) & COPY) != 0;
  }

  void setCopy(int entry, boolean isCopy) {
    set(entry, PLACE, COPY, isCopy ? COPY : 0);
  }

  int slot(int entry) {
    return (int) ((get(entry, LINK) & SLOT_MASK) >>> SLOT_SHIFT);
  }

  /** The next block of the same region. */
  int next(int entry) {
    return (int) (get(entry, LINK) & NEXT_MASK) - 1;
  }

  void setNext(int entry, int next) {
    set(entry, LINK, NEXT_MASK, next + 1L);
  }

  private long get(int entry, int word) {
    return chunks[entry >> CHUNK_BITS][WORDS * (entry & (CHUNK - 1)) + word];
  }

  /** Replaces the bits of a word that the mask has. */
  private void set(int entry, int word, long mask, long bits) {
    long[] chunk = chunks[entry >> CHUNK_BITS];
    int at = WORDS * (entry & (CHUNK - 1)) + word;
    chunk[at] = (chunk[at] & ~mask) | bits;
  }
}
