package io.blockring.store;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which blocks of a disk are read past the page cache. Such a read costs half the processor
 * time, but helps no other reader. See ADR 0076. Safe for many threads: a race costs one read.
 */
final class DirectReads {
  /** For fewer bytes, the pages cost less than opening the file for a direct read. */
  private static final int MIN_BYTES = 64 * 1024;

  /** A mount with many streams reads parts of this size. Each part counts like a block. */
  private static final int PART_BYTES = 1024 * 1024;

  /** This many direct reads are remembered: 128 GiB of whole blocks. */
  private static final int ENTRIES = 32 * 1024;

  /** After this many direct reads, a block is hot enough for the page cache. */
  private static final int MAX_READS = 2;

  /** A block that is still not in the page cache gets another try after this many reads. */
  private static final int READS_PER_TRY = 8;

  /** One of so many blocks is a sample: it tries the page cache one read before the others. */
  private static final int BLOCKS_PER_SAMPLE = 16;

  /** After the page cache has lost a sample, the other blocks skip their try for this long. */
  private static final long SKIP_NANOS = Duration.ofSeconds(2).toNanos();

  /** Two reads of a block within this time may come from a crowd, such as the ranks of one job. */
  private static final long CROWD_NANOS = Duration.ofSeconds(2).toNanos();

  /** A crowd repeats this many reads within that time. One reader may repeat a few. */
  private static final int CROWD_REPEATS = 8;

  /** A crowd sends all blocks through the page cache: for 4 s, doubled while it stays. */
  private static final long MAX_PAUSE_NANOS = Duration.ofMinutes(1).toNanos();

  /** The ranks of a crowd may drift this far apart while they share the page cache. */
  private static final long DRIFT_NANOS = Duration.ofSeconds(8).toNanos();

  private record Reads(long fingerprint, int count, long lastNanos) {}

  private final AtomicReferenceArray<@Nullable Reads> recent = new AtomicReferenceArray<>(ENTRIES);
  private final LongSupplier nanoTime;
  private volatile long pauseNanos;
  private volatile long pausedUntilNanos;
  private volatile long skipsUntilNanos;

  @GuardedBy("this")
  private int repeats;

  @GuardedBy("this")
  private long firstRepeatNanos;

  DirectReads(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.pausedUntilNanos = nanoTime.getAsLong();
    this.skipsUntilNanos = pausedUntilNanos;
  }

  /** Whether a read of this many bytes may be direct. Smaller parts are often read again. */
  static boolean isWorthIt(Place place, int bytes) {
    return bytes >= PART_BYTES || (bytes >= MIN_BYTES && bytes > place.length() / 2);
  }

  /** Counts a read from an offset that the page cache lacks. Returns whether to read directly. */
  boolean admit(long fingerprint, Place place, int offset) {
    long now = nanoTime.getAsLong();
    long part = offset / PART_BYTES * (ENTRIES / 4 + 1L);
    int index = Math.floorMod((place.isSmall() ? fingerprint : place.extent()) + part, ENTRIES);
    Reads before = recent.get(index);
    int count = 0;
    if (before != null && before.fingerprint == fingerprint) {
      count = before.count;
      boolean followsPause = pauseNanos > 0 && before.lastNanos - pausedUntilNanos < CROWD_NANOS;
      // A small file that all ranks read says nothing about the other blocks.
      if (now - before.lastNanos < (followsPause ? DRIFT_NANOS : CROWD_NANOS) && !place.isSmall()) {
        noteRepeat(now);
      }
    }
    boolean isPaused = now - pausedUntilNanos < 0;
    recent.set(index, isPaused ? null : new Reads(fingerprint, (count + 1) % READS_PER_TRY, now));
    boolean isSample = (index + 1) % BLOCKS_PER_SAMPLE == 0;
    if (isSample && count == MAX_READS) {
      skipsUntilNanos = now + SKIP_NANOS;
    }
    boolean isTry =
        isSample ? count == MAX_READS - 1 : count == MAX_READS && now - skipsUntilNanos >= 0;
    return !isPaused && !isTry;
  }

  private synchronized void noteRepeat(long now) {
    if (repeats == 0 || now - firstRepeatNanos >= CROWD_NANOS) {
      repeats = 0;
      firstRepeatNanos = now;
    }
    if (++repeats >= CROWD_REPEATS && now - pausedUntilNanos >= 0) {
      long doubled = now - pausedUntilNanos < DRIFT_NANOS + CROWD_NANOS ? 2 * pauseNanos : 0;
      pauseNanos = Math.clamp(doubled, 2 * CROWD_NANOS, MAX_PAUSE_NANOS);
      pausedUntilNanos = now + pauseNanos;
    }
  }
}
