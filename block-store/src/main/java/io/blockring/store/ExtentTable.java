package io.blockring.store;

import io.blockring.client.names.Digest;
import java.util.Arrays;
import java.util.function.IntConsumer;

/**
 * The state and the size of every extent of a disk, 16 bytes each, and the lists of empty extents.
 * An extent takes room on the SSD only for the bytes written to it. It grows as extents are used.
 * The disk's lock guards it, but a reader may ask for the word and the length of a block in the
 * {@link FingerprintMap}.
 */
final class ExtentTable {

  /** What an extent is at the moment. */
  enum State {
    /** No space is allocated for it. */
    UNUSED,
    /** Empty, but its space may still be allocated. */
    FREE,
    /** Taken by one thread, invisible to others. */
    HELD,
    /** A large block. */
    BLOCK,
    /** Small blocks. */
    REGION,
    /** Emptied while leased: free once the last lease is closed. */
    DYING
  }

  static final int NONE = -1;

  /** A table has this many extents more than blocks, for open regions. */
  static final int SPARE = 16;

  private static final State[] STATES = State.values();
  private static final int LENGTH_MASK = (1 << 25) - 1;
  private static final int STATE_SHIFT = 25;
  private static final int STATE_MASK = 7 << STATE_SHIFT;
  private static final int COMMITTED = 1 << 31;

  /** A region's word: its serial number, its number of owned blocks, and its first entry + 1. */
  private static final int SERIAL_SHIFT = 48;

  private static final int OWNED_SHIFT = 30;
  private static final long FIRST_MASK = (1L << OWNED_SHIFT) - 1;
  private static final long OWNED_MASK = (1L << SERIAL_SHIFT) - 1 - FIRST_MASK;

  private final int fullExtents;
  private final int maxExtents;
  private final IntConsumer grown;

  /** A block's fingerprint, or a region's word, or the next extent in a list. */
  private volatile long[] words = {};

  /** The length of a block or a region, the state, and whether a large block is committed. */
  private volatile int[] infos = {};

  /** The {@linkplain IndexRecord#slot slot} of a large block. */
  private int[] slots = {};

  private int freeHead = NONE;
  private int unusedHead = NONE;
  private int freeExtents;
  private int highWater;

  private long regions;
  private long usedBytes;

  /**
   * @param fullExtents how many full extents the disk has room for
   * @param grown gets the new number of extents when the table grows
   */
  ExtentTable(int fullExtents, int maxBlocks, IntConsumer grown) {
    this.fullExtents = fullExtents;
    this.maxExtents = maxExtents(fullExtents, maxBlocks);
    this.grown = grown;
  }

  /**
   * Returns four times the full extents, since a large block may fill only a quarter of its extent,
   * but no more than there can be blocks.
   */
  static int maxExtents(long fullExtents, long maxBlocks) {
    return (int)
        Math.min(Math.min(4 * fullExtents, maxBlocks) + SPARE, SmallBlocks.EXTENT_LIMIT - 1);
  }

  boolean isExtent(int extent) {
    return extent >= 0 && extent < maxExtents;
  }

  /** The room that an extent takes on the SSD. */
  int room(int extent) {
    return state(extent) == State.REGION || length(extent) == 0
        ? ExtentFiles.wholePages(length(extent))
        : ExtentFiles.room(length(extent));
  }

  /** The room of all extents but the free ones. */
  long usedBytes() {
    return usedBytes;
  }

  /** An upper bound of what is allocated: a free extent counts as full. */
  long allocatedBytes() {
    return usedBytes + (long) freeExtents * ExtentFiles.FULL_ROOM;
  }

  /** Turns an empty extent into a region. */
  void becomeRegion(int extent) {
    setState(extent, State.REGION);
    words[extent] = regions++ << SERIAL_SHIFT;
  }

  /**
   * Returns the number under which eviction counts the uses of an extent's content. A region's
   * content never comes back, so each region gets a new number.
   */
  long identity(int extent) {
    return state(extent) == State.REGION
        ? Digest.mix((words[extent] & ~(OWNED_MASK | FIRST_MASK)) | extent)
        : words[extent];
  }

  /** A region's first entry in {@link SmallBlocks}. */
  int first(int extent) {
    return (int) (words[extent] & FIRST_MASK) - 1;
  }

  void setFirst(int extent, int entry) {
    words[extent] = (words[extent] & ~FIRST_MASK) | (entry + 1);
  }

  boolean hasOwned(int extent) {
    return (words[extent] & OWNED_MASK) != 0;
  }

  void addOwned(int extent, int blocks) {
    words[extent] += (long) blocks << OWNED_SHIFT;
  }

  /** Returns the number of the first extent that was never used. */
  int highWater() {
    return highWater;
  }

  State state(int extent) {
    return STATES[(infos[extent] & STATE_MASK) >>> STATE_SHIFT];
  }

  void setState(int extent, State state) {
    infos[extent] = (infos[extent] & ~STATE_MASK) | (state.ordinal() << STATE_SHIFT);
  }

  long word(int extent) {
    return words[extent];
  }

  void setWord(int extent, long word) {
    words[extent] = word;
  }

  int length(int extent) {
    return infos[extent] & LENGTH_MASK;
  }

  void setLength(int extent, int length) {
    usedBytes -= room(extent);
    infos[extent] = (infos[extent] & ~LENGTH_MASK) | length;
    usedBytes += room(extent);
  }

  boolean isCommitted(int extent) {
    return (infos[extent] & COMMITTED) != 0;
  }

  void uncommit(int extent) {
    infos[extent] &= ~COMMITTED;
  }

  void commit(int extent) {
    infos[extent] |= COMMITTED;
  }

  int slot(int extent) {
    return slots[extent];
  }

  void setSlot(int extent, int slot) {
    slots[extent] = slot;
  }

  /** Takes an allocated empty extent, or {@link #NONE}. */
  int takeFree() {
    int extent = freeHead;
    if (extent != NONE) {
      freeHead = (int) words[extent];
      freeExtents--;
      setState(extent, State.HELD);
    }
    return extent;
  }

  boolean hasEmpty() {
    return freeHead != NONE || hasUnused();
  }

  private boolean hasUnused() {
    return unusedHead != NONE || highWater < maxExtents;
  }

  /**
   * Takes an empty extent; there must be one.
   *
   * @param isFilled whether all of it will be written, so that a free extent's space can be reused
   */
  int take(boolean isFilled) {
    if (freeHead != NONE && (isFilled || !hasUnused())) {
      return takeFree();
    }
    int extent = unusedHead;
    if (extent == NONE) {
      extent = highWater;
      touch(extent);
    } else {
      unusedHead = (int) words[extent];
    }
    setState(extent, State.HELD);
    return extent;
  }

  /** Gives back an empty extent that nobody leases. */
  void giveBack(int extent, boolean isAllocated) {
    setLength(extent, 0);
    infos[extent] = 0;
    setState(extent, isAllocated ? State.FREE : State.UNUSED);
    if (isAllocated) {
      words[extent] = freeHead;
      freeHead = extent;
      freeExtents++;
    } else {
      words[extent] = unusedHead;
      unusedHead = extent;
    }
  }

  /** Notes that this extent and all before it have been used, and grows the table if need be. */
  void touch(int extent) {
    highWater = Math.max(highWater, extent + 1);
    if (extent >= infos.length) {
      // Beyond a full disk of full blocks, the table grows in small steps to save memory.
      int wanted = Math.max(Math.min(2 * extent, fullExtents), extent + 1 + extent / 16);
      int count =
          Math.min(wanted, extent < fullExtents ? Math.min(fullExtents, maxExtents) : maxExtents);
      words = Arrays.copyOf(words, count);
      infos = Arrays.copyOf(infos, count);
      slots = Arrays.copyOf(slots, count);
      grown.accept(count);
    }
  }

  /** Frees every extent that was used once and is empty now. Call it after reading the index. */
  void freeUntaken() {
    for (int extent = highWater - 1; extent >= 0; extent--) {
      if (state(extent) == State.UNUSED) {
        giveBack(extent, true);
      }
    }
  }
}
