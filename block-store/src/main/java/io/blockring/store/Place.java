package io.blockring.store;

/**
 * Where a block is on its disk, and how.
 *
 * @param extent the number of its extent
 * @param offset where the block's record starts in its region; 0 for a block with an extent to
 *     itself
 * @param length bytes of the block, as readers see it
 * @param isSmall true when it lies in a region, behind its header; false when it has an extent to
 *     itself
 * @param encoding how its bytes are stored; a compressed block always lies in a region
 */
record Place(int extent, int offset, int length, boolean isSmall, Encoding encoding) {
  /** Records in a region start at multiples of this. */
  static final int UNIT_BYTES = 64;

  static Place large(int extent, int length) {
    return new Place(extent, 0, length, false, Encoding.PLAIN);
  }

  /** Whether plain blocks of this length are packed into regions. */
  static boolean isSmall(int length) {
    return length < SmallBlocks.LENGTH_LIMIT;
  }

  /** What a block of this length, stored as this many bytes, takes of its region. */
  static int recordBytes(int length, int storedBytes) {
    return (BlockHeader.bytes(length) + storedBytes + UNIT_BYTES - 1) / UNIT_BYTES * UNIT_BYTES;
  }

  /** How a block's bytes are stored. The disk stores the ordinal, so add new ones at the end. */
  enum Encoding {
    PLAIN,
    /** In {@link Pieces}, each compressed by itself. */
    LZ4;

    byte number() {
      return (byte) ordinal();
    }
  }
}
