package io.blockring.store.eviction;

import java.util.Arrays;

/**
 * The links of the doubly linked lists, with each entry's list, share and mark: 8 bytes an entry.
 * All orders use the same arrays, because an entry is in only one of them.
 */
final class Links {
  static final int NONE = -1;

  /** The number of entries must stay below this. */
  static final int ENTRY_LIMIT = (1 << 24) - 1;

  /** The number of shares must stay below this. */
  static final int SHARE_LIMIT = 1 << 8;

  /** Every mark is below this. */
  static final int MARK_LIMIT = 1 << 5;

  private static final int ENTRY_BITS = 24;
  private static final int ENTRY_MASK = ENTRY_LIMIT;
  private static final int LIST_MASK = 7 << ENTRY_BITS;
  private static final int MARK_SHIFT = 27;

  /** Packs the next newer entry, the list's number + 1 (0 for none), and the mark. */
  private int[] newer = {};

  /** Packs the next older entry and the share. */
  private int[] older = {};

  Links(int entries) {
    growTo(entries);
  }

  void growTo(int entries) {
    if (entries > ENTRY_LIMIT) {
      throw new IllegalArgumentException(entries + " entries, at most " + ENTRY_LIMIT);
    }
    newer = Arrays.copyOf(newer, entries);
    older = Arrays.copyOf(older, entries);
  }

  /** The list's number, or {@link #NONE}. */
  int list(int entry) {
    return ((newer[entry] & LIST_MASK) >>> ENTRY_BITS) - 1;
  }

  int newer(int entry) {
    return entryIn(newer[entry]);
  }

  int older(int entry) {
    return entryIn(older[entry]);
  }

  void setNewer(int entry, int list, int towards) {
    newer[entry] =
        (newer[entry] & ~(LIST_MASK | ENTRY_MASK))
            | (list + 1) << ENTRY_BITS
            | (towards & ENTRY_MASK);
  }

  void setOlder(int entry, int towards) {
    older[entry] = (older[entry] & ~ENTRY_MASK) | (towards & ENTRY_MASK);
  }

  int share(int entry) {
    return older[entry] >>> ENTRY_BITS;
  }

  void setShare(int entry, int share) {
    older[entry] = (older[entry] & ENTRY_MASK) | share << ENTRY_BITS;
  }

  int mark(int entry) {
    return newer[entry] >>> MARK_SHIFT;
  }

  void setMark(int entry, int mark) {
    newer[entry] = (newer[entry] & (LIST_MASK | ENTRY_MASK)) | mark << MARK_SHIFT;
  }

  private static int entryIn(int word) {
    int entry = word & ENTRY_MASK;
    return entry == ENTRY_MASK ? NONE : entry;
  }
}
