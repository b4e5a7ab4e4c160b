package io.blockring.store;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Judges a disk's reads and writes separately. After three failures in a row, or one call that does
 * not return, that side is left alone until a trial has succeeded. Safe for many threads.
 */
final class DiskHealth {
  private static final Logger LOG = LoggerFactory.getLogger(DiskHealth.class);
  private static final int FAILURES = 3;

  /** A side that becomes suspect again within this time has relapsed. */
  private static final long RELAPSE_NANOS = Duration.ofSeconds(30).toNanos();

  /** A side that relapses is left alone for at most this many pauses between two trials. */
  private static final int MAX_PAUSES = 30;

  /** How long readers prefer other sources after a read has failed or timed out. */
  private static final long DOUBT_NANOS = Duration.ofSeconds(5).toNanos();

  private final Path disk;
  private final long retryNanos;
  private final LongSupplier nanoTime;
  final Side reads = new Side("reads");
  final Side writes = new Side("writes");
  private volatile long doubtUntilNanos;

  /**
   * @param retryAfter the pause between two trials
   * @param nanoTime a monotonic clock
   */
  DiskHealth(Path disk, Duration retryAfter, LongSupplier nanoTime) {
    this.disk = disk;
    this.retryNanos = retryAfter.toNanos();
    this.nanoTime = nanoTime;
    this.doubtUntilNanos = nanoTime.getAsLong();
  }

  boolean isReadable() {
    return reads.isUp;
  }

  /** Notes that a read failed or timed out, whether the disk is busy, slow or broken. */
  void leftWaiting() {
    doubtUntilNanos = nanoTime.getAsLong() + DOUBT_NANOS;
  }

  /** Whether the disk is readable, and no read has failed or timed out recently. */
  boolean isAnswering() {
    return isReadable() && nanoTime.getAsLong() - doubtUntilNanos >= 0;
  }

  boolean isWritable() {
    return writes.isUp && reads.isUp;
  }

  StoreStatistics.DiskState state() {
    if (!reads.isUp) {
      return StoreStatistics.DiskState.SUSPECT;
    }
    return writes.isUp ? StoreStatistics.DiskState.HEALTHY : StoreStatistics.DiskState.READ_ONLY;
  }

  /** What is wrong, for people; empty when nothing is. */
  String trouble() {
    return reads.isUp ? writes.trouble : reads.trouble;
  }

  /** One direction of a disk. */
  final class Side {
    private final String name;
    private volatile boolean isUp = true;
    private volatile int failures;
    private volatile String trouble = "";
    private long suspectSinceNanos;
    private boolean hasRecovered;
    private long recoveredNanos;

    /** The extra pause before the first trial, which grows with each relapse. */
    private long pauseNanos;

    private Side(String name) {
      this.name = name;
    }

    boolean isUp() {
      return isUp;
    }

    /**
     * Counts a failed call.
     *
     * @return whether that made this side suspect
     */
    synchronized boolean failed(IOException cause) {
      boolean wasUp = isUp;
      failures++;
      String message = String.valueOf(cause.getMessage());
      if (failures == 1) {
        LOG.warn("{}: {} failed: {}", disk, name, message);
      }
      if (failures >= FAILURES) {
        suspect(FAILURES + " " + name + " in a row failed, the last: " + message);
      }
      return wasUp && !isUp;
    }

    /** A call succeeded. Does not bring back a side that is left alone: only a trial does. */
    void succeeded() {
      if (failures == 0 || !isUp) {
        return;
      }
      synchronized (this) {
        if (isUp) {
          failures = 0;
        }
      }
    }

    /** Takes this side out of use at once: a call hangs, or the disk is read-only. */
    synchronized void suspect(String why) {
      if (isUp) {
        suspectSinceNanos = nanoTime.getAsLong();
        pauseNanos = nextPauseNanos();
        LOG.warn("{}: its {} are suspect and left alone: {}", disk, name, why);
      }
      trouble = why;
      isUp = false;
    }

    /** A disk that works only while idle would otherwise flap for ever. */
    private long nextPauseNanos() {
      boolean isRelapse = hasRecovered && suspectSinceNanos - recoveredNanos < RELAPSE_NANOS;
      return isRelapse ? Math.clamp(2 * pauseNanos, 2 * retryNanos, MAX_PAUSES * retryNanos) : 0;
    }

    /** A trial succeeded. */
    synchronized void recovered() {
      if (!isUp) {
        LOG.info("{}: {} succeed again", disk, name);
        hasRecovered = true;
        recoveredNanos = nanoTime.getAsLong();
      }
      isUp = true;
      failures = 0;
      trouble = "";
    }

    /** Whether it is suspect, and was left alone for long enough after a relapse. */
    boolean isTrialDue() {
      Duration triedFor = triedFor();
      return triedFor != null && !triedFor.isNegative();
    }

    /** How long trials have been due: negative until they are, and null while this side is up. */
    synchronized @Nullable Duration triedFor() {
      return isUp ? null : Duration.ofNanos(nanoTime.getAsLong() - suspectSinceNanos - pauseNanos);
    }
  }
}
