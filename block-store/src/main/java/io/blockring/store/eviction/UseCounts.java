package io.blockring.store.eviction;

/**
 * How often a fingerprint was used recently, roughly and for absent ones too: a count-min sketch of
 * 4-bit counters with conservative update (Estan and Varghese, SIGCOMM 2002), aged as in TinyLFU
 * (Einziger, Friedman and Manes, ACM ToS 2017), but a word at a time, so that no caller waits for a
 * whole table to be halved.
 */
final class UseCounts {
  /** The highest count. */
  static final int MAX_COUNT = 15;

  private static final int ROWS = 4;
  private static final int COUNTERS_IN_WORD = 16;

  /** Four counters take two bytes an entry. The smallest table has 32 KiB. */
  private static final int COUNTERS_PER_ENTRY = 4;

  private static final int MIN_COUNTERS = 1 << 16;

  /** All counters are halved once in this many uses per entry. */
  private static final int USES_PER_AGEING = 20;

  private static final int MIN_ENTRIES = 10;

  /** Each counter's bits but its lowest: what is left of a word after a shift by one. */
  private static final long HALVES = 0x7777_7777_7777_7777L;

  private long[] words = {};
  private long usesPerLap;
  private long uses;
  private int hand;

  UseCounts(int entries) {
    resize(entries);
  }

  /** Forgets all counts. */
  void resize(int entries) {
    uses = 0;
    hand = 0;
    long counters = Math.max(MIN_COUNTERS, (long) COUNTERS_PER_ENTRY * entries);
    words = new long[(int) (counters / COUNTERS_IN_WORD)];
    usesPerLap = (long) USES_PER_AGEING * Math.max(entries, MIN_ENTRIES);
  }

  /**
   * Estimates the uses since the last ageing. It may be too high, and stops at {@link #MAX_COUNT}.
   */
  int of(long fingerprint) {
    int least = MAX_COUNT;
    for (int row = 0; row < ROWS; row++) {
      long counter = counter(fingerprint, row);
      least = Math.min(least, (int) (words[word(counter)] >>> shift(counter)) & MAX_COUNT);
    }
    return least;
  }

  void add(long fingerprint) {
    int least = of(fingerprint);
    for (int row = 0; least < MAX_COUNT && row < ROWS; row++) {
      long counter = counter(fingerprint, row);
      int word = word(counter);
      // If two rows name the same counter, the second finds it raised already.
      if (((words[word] >>> shift(counter)) & MAX_COUNT) == least) {
        words[word] += 1L << shift(counter);
      }
    }
    age();
  }

  /** Moves the hand so that it goes round once in {@link #usesPerLap} uses. */
  private void age() {
    uses++;
    while (hand < words.length && hand * usesPerLap < uses * words.length) {
      words[hand] = (words[hand] >>> 1) & HALVES;
      hand++;
    }
    if (uses == usesPerLap) {
      uses = 0;
      hand = 0;
    }
  }

  private long counter(long fingerprint, int row) {
    long mixed = (fingerprint ^ (fingerprint >>> 31)) * (0xBF58_476D_1CE4_E5B9L + 2L * row);
    mixed = (mixed ^ (mixed >>> 29)) * 0x94D0_49BB_1331_11EBL;
    return ((mixed >>> Integer.SIZE) * words.length * COUNTERS_IN_WORD) >>> Integer.SIZE;
  }

  private static int word(long counter) {
    return (int) (counter / COUNTERS_IN_WORD);
  }

  private static int shift(long counter) {
    return (int) (counter % COUNTERS_IN_WORD) * 4;
  }
}
