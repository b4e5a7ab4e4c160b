package io.blockring.store;

import java.util.Arrays;
import java.util.function.IntConsumer;

/**
 * The state and the size of every slot of a disk, 14 bytes each, and the lists of empty slots. A
 * slot takes room on the SSD only for the bytes written to it. Not thread-safe: guarded by its
 * disk's lock.
 */
final class SlotTable {

  /** What a slot is at the moment. */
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

  private static final State[] STATES = State.values();
  private static final int LENGTH_MASK = (1 << 25) - 1;
  private static final int STATE_SHIFT = 25;
  private static final int STATE_MASK = 7 << STATE_SHIFT;
  private static final int COMMITTED = 1 << 31;

  /** A region's word: its serial number, its number of owned blocks, and its first entry + 1. */
  private static final int SERIAL_SHIFT = 44;

  private static final int OWNED_SHIFT = 26;
  private static final long FIRST_MASK = (1L << OWNED_SHIFT) - 1;
  private static final long OWNED_MASK = (1L << SERIAL_SHIFT) - 1 - FIRST_MASK;

  private final int slotBytes;
  private final int maxSlots;
  private final IntConsumer grown;

  /** A block's fingerprint, or a region's word, or the next slot in a list. */
  private long[] words;

  /** The length of a block or a region, the state, and whether a large block is committed. */
  private int[] infos;

  private char[] leases;
  private int freeHead = NONE;
  private int unusedHead = NONE;
  private int freeSlots;
  private int highWater;
  private long leaseCount;
  private long regions;
  private long usedBytes;

  /**
   * @param fullSlots how many full slots the disk has room for
   * @param grown gets the new number of slots when the table grows
   */
  SlotTable(int fullSlots, int slotBytes, IntConsumer grown) {
    this.slotBytes = slotBytes;
    this.maxSlots = maxSlots(fullSlots);
    this.grown = grown;
    words = new long[fullSlots];
    infos = new int[fullSlots];
    leases = new char[fullSlots];
  }

  /** A large block fills at least a quarter of its slot. Some more slots are for open regions. */
  static int maxSlots(int fullSlots) {
    return Math.min(4 * fullSlots + 16, SmallBlocks.SLOT_LIMIT - 1);
  }

  boolean isSlot(int slot) {
    return slot >= 0 && slot < maxSlots;
  }

  /** The room that a slot takes on the SSD. */
  int room(int slot) {
    return state(slot) == State.REGION || length(slot) == 0
        ? SlotFiles.wholePages(length(slot))
        : SlotFiles.room(length(slot), slotBytes);
  }

  /** The room of all slots but the free ones. */
  long usedBytes() {
    return usedBytes;
  }

  /** An upper bound of what is allocated: a free slot counts as full. */
  long allocatedBytes() {
    return usedBytes + (long) freeSlots * SlotFiles.room(slotBytes, slotBytes);
  }

  /** The slot must be empty. */
  void becomeRegion(int slot) {
    setState(slot, State.REGION);
    words[slot] = regions++ << SERIAL_SHIFT;
  }

  /** What eviction knows a slot's content by. A region never comes back, so each has its own. */
  long identity(int slot) {
    return state(slot) == State.REGION
        ? FingerprintMap.mix(words[slot] & ~(OWNED_MASK | FIRST_MASK) | slot)
        : words[slot];
  }

  /** A region's first entry in {@link SmallBlocks}. */
  int first(int slot) {
    return (int) (words[slot] & FIRST_MASK) - 1;
  }

  void setFirst(int slot, int entry) {
    words[slot] = words[slot] & ~FIRST_MASK | (entry + 1);
  }

  boolean hasOwned(int slot) {
    return (words[slot] & OWNED_MASK) != 0;
  }

  void addOwned(int slot, int blocks) {
    words[slot] += (long) blocks << OWNED_SHIFT;
  }

  /** Slots from here on were never used. */
  int highWater() {
    return highWater;
  }

  State state(int slot) {
    return STATES[(infos[slot] & STATE_MASK) >>> STATE_SHIFT];
  }

  void setState(int slot, State state) {
    infos[slot] = (infos[slot] & ~STATE_MASK) | (state.ordinal() << STATE_SHIFT);
  }

  long word(int slot) {
    return words[slot];
  }

  void setWord(int slot, long word) {
    words[slot] = word;
  }

  int length(int slot) {
    return infos[slot] & LENGTH_MASK;
  }

  void setLength(int slot, int length) {
    usedBytes -= room(slot);
    infos[slot] = (infos[slot] & ~LENGTH_MASK) | length;
    usedBytes += room(slot);
  }

  boolean isCommitted(int slot) {
    return (infos[slot] & COMMITTED) != 0;
  }

  void commit(int slot) {
    infos[slot] |= COMMITTED;
  }

  int leases(int slot) {
    return leases[slot];
  }

  /** Leases on all slots. */
  long leaseCount() {
    return leaseCount;
  }

  /** Counts one more lease; false when no more can be counted. */
  boolean hold(int slot) {
    if (leases[slot] == Character.MAX_VALUE) {
      return false;
    }
    leases[slot]++;
    leaseCount++;
    return true;
  }

  void release(int slot) {
    if (leases[slot] == 0) {
      throw new IllegalStateException("slot " + slot + " was released more often than leased");
    }
    leases[slot]--;
    leaseCount--;
  }

  /** Takes an allocated empty slot, or {@link #NONE}. */
  int takeFree() {
    int slot = freeHead;
    if (slot != NONE) {
      freeHead = (int) words[slot];
      freeSlots--;
      setState(slot, State.HELD);
    }
    return slot;
  }

  boolean hasEmpty() {
    return freeHead != NONE || hasUnused();
  }

  private boolean hasUnused() {
    return unusedHead != NONE || highWater < maxSlots;
  }

  /**
   * Takes an empty slot; there must be one.
   *
   * @param isFilled whether all of it will be written, so that a free slot's space can be reused
   */
  int take(boolean isFilled) {
    if (freeHead != NONE && (isFilled || !hasUnused())) {
      return takeFree();
    }
    int slot = unusedHead;
    if (slot == NONE) {
      slot = highWater;
      touch(slot);
    } else {
      unusedHead = (int) words[slot];
    }
    setState(slot, State.HELD);
    return slot;
  }

  /** Gives back an empty slot that nobody leases. */
  void giveBack(int slot, boolean isAllocated) {
    setLength(slot, 0);
    infos[slot] = 0;
    setState(slot, isAllocated ? State.FREE : State.UNUSED);
    if (isAllocated) {
      words[slot] = freeHead;
      freeHead = slot;
      freeSlots++;
    } else {
      words[slot] = unusedHead;
      unusedHead = slot;
    }
  }

  /** This slot, and all before it, have been used. */
  void touch(int slot) {
    highWater = Math.max(highWater, slot + 1);
    if (slot >= infos.length) {
      // In small steps, to stay near 32 bytes of memory a block.
      int count = Math.min(maxSlots, slot + 1 + slot / 16);
      words = Arrays.copyOf(words, count);
      infos = Arrays.copyOf(infos, count);
      leases = Arrays.copyOf(leases, count);
      grown.accept(count);
    }
  }

  /** After the index was read: whatever was used once and is empty can be taken. */
  void freeUntaken() {
    for (int slot = highWater - 1; slot >= 0; slot--) {
      if (state(slot) == State.UNUSED) {
        giveBack(slot, true);
      }
    }
  }
}
