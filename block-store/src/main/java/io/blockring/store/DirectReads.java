package io.blockring.store;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which blocks of a disk are read past the page cache. Such a read costs half the processor
 * time, but helps no other reader. See ADR 0060. Safe for many threads: a race costs one read.
 */
final class DirectReads {
  /** The last 128 GiB of direct reads are remembered. */
  private static final int ENTRIES = 32 * 1024;

  /** After this many direct reads, a block is hot enough for the page cache. */
  private static final int MAX_READS = 2;

  /** Two reads of a block within this time come from a crowd, such as the ranks of one job. */
  private static final long CROWD_NANOS = Duration.ofSeconds(2).toNanos();

  /** After a crowd was seen, all blocks go through the page cache for this long. */
  private static final long PAUSE_NANOS = Duration.ofMinutes(1).toNanos();

  private record Reads(long fingerprint, int count, long lastNanos) {}

  private final AtomicReferenceArray<@Nullable Reads> recent = new AtomicReferenceArray<>(ENTRIES);
  private final LongSupplier nanoTime;
  private volatile long pausedUntilNanos;

  DirectReads(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.pausedUntilNanos = nanoTime.getAsLong();
  }

  /**
   * Counts a read of a block that the page cache lacks, and returns whether it should be direct.
   */
  boolean admit(long fingerprint, int extent) {
    long now = nanoTime.getAsLong();
    Reads before = recent.getAndSet(extent % ENTRIES, null);
    int count = 0;
    if (before != null && before.fingerprint == fingerprint) {
      count = before.count;
      if (now - before.lastNanos < CROWD_NANOS) {
        pausedUntilNanos = now + PAUSE_NANOS;
      }
    }
    boolean isDirect = count < MAX_READS && now - pausedUntilNanos >= 0;
    if (isDirect) {
      recent.set(extent % ENTRIES, new Reads(fingerprint, count + 1, now));
    }
    return isDirect;
  }
}
