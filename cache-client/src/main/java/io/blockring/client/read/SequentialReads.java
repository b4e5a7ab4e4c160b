package io.blockring.client.read;

import io.blockring.client.names.Version;

/**
 * Recognises sequential readers, on any connection, by a read that starts where an earlier one
 * ended. Says which blocks such a reader needs next. Safe for many threads.
 */
final class SequentialReads {
  /**
   * The number of ends of reads that are remembered. Those with the same hash replace each other.
   */
  private static final int PLACES = 8_192;

  /** Two reads are no sequence yet: they may be a header and the part that it points to. */
  private static final int MIN_READS = 3;

  // The fields of a run: what was read up to a place without a gap.
  private static final int PLACE = 0;
  private static final int READS = 1;
  private static final int BYTES = 2;

  /** The first block that was not named yet. */
  private static final int NEXT = 3;

  private static final int FIELDS = 4;

  /** Blocks from the first up to, not including, the end. */
  record Coming(int first, int end) {
    static final Coming NONE = new Coming(0, 0);
  }

  private final int aheadBlocks;

  /** Every hit comes by here, so there is no lock and no object. A race costs one read-ahead. */
  private final long[] runs = new long[PLACES * FIELDS];

  /**
   * @param aheadBlocks the most blocks to fetch beyond a read; each half block read without a gap
   *     earns one
   */
  SequentialReads(int aheadBlocks) {
    this.aheadBlocks = aheadBlocks;
  }

  /** Notes a read that begins now, and names the blocks to be fetched ahead; each once. */
  Coming begins(Version version, long offset, long length) {
    long end = offset + length;
    int last = (int) ((end - 1) / version.blockBytes());
    long place = place(version, offset);
    int before = indexOf(place);
    long next = place(version, end);
    int after = indexOf(next);
    if (runs[before + PLACE] != place && runs[after + PLACE] == next) {
      return Coming.NONE; // The rest of a read that was noted already must not end its run.
    }
    long reads = 1;
    long bytes = length;
    int first = last + 1;
    if (runs[before + PLACE] == place) {
      runs[before + PLACE] = 0;
      reads += runs[before + READS];
      bytes += runs[before + BYTES];
      first = (int) Math.max(first, runs[before + NEXT]);
    }
    long ahead = reads < MIN_READS ? 0 : Math.min(aheadBlocks, 2 * bytes / version.blockBytes());
    int stop = (int) Math.min(version.blockCount(), last + 1 + ahead);
    runs[after + PLACE] = next;
    runs[after + READS] = reads;
    runs[after + BYTES] = bytes;
    runs[after + NEXT] = Math.max(first, stop);
    return first < stop ? new Coming(first, stop) : Coming.NONE;
  }

  /** Fibonacci hashing (Knuth, volume 3, 6.4): the high bits are well mixed. */
  private static long place(Version version, long offset) {
    return (version.digest().low() + offset) * 0x9E37_79B9_7F4A_7C15L;
  }

  private static int indexOf(long place) {
    return (int) Math.unsignedMultiplyHigh(place, PLACES) * FIELDS;
  }
}
