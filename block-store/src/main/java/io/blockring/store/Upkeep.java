package io.blockring.store;

import io.blockring.client.flow.PeriodicTask;
import io.blockring.store.disk.DeviceCalls;
import io.blockring.store.disk.KernelException;
import java.io.IOException;
import java.nio.file.FileStore;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a disk does by itself, on one thread: group flushes, giving space back when others need it,
 * and rewriting an index that is mostly history.
 */
final class Upkeep {
  private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);

  /** A round releases space for at most this long, so that flushes are not late. */
  private static final long HANDING_BACK_NANOS = 500_000_000L;

  /** The pause after a failed rewrite of the index, which mostly failed for lack of space. */
  private static final long REWRITE_PAUSE_NANOS = 10_000_000_000L;

  /** The extents that are examined in one hold of the table's monitor, in tens of microseconds. */
  private static final int SCANNED_PER_BATCH = 1024;

  /** The whole disk is looked through in this many rounds. */
  private static final int ROUNDS_PER_LOOK = 16;

  /** This is more extents than one new block usually evicts. */
  private static final int HANDED_BACK_PER_BATCH = 8;

  /** Blocks leave this much of a full file system to the index. */
  private static final long INDEX_MARGIN_BYTES = 1 << 20;

  /** The disk is reported as full for this long after a write found no space. */
  private static final long FULL_NANOS = 5_000_000_000L;

  /** Times the running round, so that a flush that hangs is noticed. */
  final DeviceCalls flushes = new DeviceCalls();

  final PeriodicTask thread;
  private final Disk disk;
  private final BlockTable table;
  private final LongSupplier nanoTime;
  private long noRewriteBeforeNanos;

  private final FileStore fileStore;
  final long floorBytes;

  /** The free space of the file system at the last look. */
  volatile long freeBytes;

  private volatile long fullUntilNanos;

  /** Held while space is given back, so that no writer allocates it before it is free. */
  private final Object handBackLock = new Object();

  /** The extent at which the search for expired blocks continues. */
  private int nextExtent;

  /**
   * @param nanoTime a monotonic clock
   * @param name the name of the thread
   */
  Upkeep(Disk disk, FileStore fileStore, long floorBytes, LongSupplier nanoTime, String name)
      throws IOException {
    this.fileStore = fileStore;
    this.floorBytes = floorBytes;
    this.fullUntilNanos = nanoTime.getAsLong();
    this.disk = disk;
    this.table = disk.table;
    this.nanoTime = nanoTime;
    this.noRewriteBeforeNanos = nanoTime.getAsLong();
    this.thread = PeriodicTask.onPlatformThread(name, disk.settings.flushInterval(), this::tend);
    lookAtSpace();
  }

  /** Starts a round early when enough bytes wait. The caller holds the table's monitor. */
  void wakeIfDue() {
    if (disk.commits.dirtyBytes() >= disk.settings.flushBytes()) {
      thread.wake();
    }
  }

  /**
   * Runs one round. A failure counts against the disk, and the next round tries again. Does nothing
   * while the disk is not writable.
   */
  synchronized void tend() {
    if (!disk.health.isWritable()) {
      return;
    }
    flushes.begins();
    try {
      shrink();
      flushes.begins();
      if (disk.commits.flush()) {
        disk.health.writes.succeeded();
      }
      expire();
      rewrite();
    } catch (IOException e) {
      writeFailed(e);
      if (KernelException.isOutOfSpace(e)) {
        makeRoomForIndex();
      }
    } finally {
      flushes.ends();
    }
  }

  private void makeRoomForIndex() {
    try {
      if (!handBack() && table.shrink()) {
        table.limitGrowth(0);
        handBack();
      }
    } catch (IOException e) {
      writeFailed(e);
    }
  }

  /** A full file system is no fault of the device: the store goes on with the space it has. */
  void writeFailed(IOException cause) {
    if (!KernelException.isOutOfSpace(cause)) {
      disk.health.writes.failed(cause);
      return;
    }
    if (!isFull()) {
      LOG.warn("{}; new blocks replace old ones until there is space", cause.getMessage());
    }
    fullUntilNanos = nanoTime.getAsLong() + FULL_NANOS;
    table.limitGrowth(0);
  }

  boolean isFull() {
    return table.isOutOfSpace() || nanoTime.getAsLong() - fullUntilNanos < 0;
  }

  private void lookAtSpace() throws IOException {
    freeBytes = fileStore.getUsableSpace();
    table.resize(capacityBytes());
    table.limitGrowth(freeBytes - floorBytes - INDEX_MARGIN_BYTES);
  }

  private long capacityBytes() {
    return disk.capacity.bytesWith(table.blocks());
  }

  private void rewrite() throws IOException {
    boolean isDue =
        disk.log.isIncomplete() || disk.capacity.isWorthRewriting(disk.log.bytes(), table.blocks());
    if (isDue && nanoTime.getAsLong() - noRewriteBeforeNanos >= 0) {
      noRewriteBeforeNanos = nanoTime.getAsLong() + REWRITE_PAUSE_NANOS;
      disk.log.rewrite((extent, enough, target) -> {
        flushes.begins(); // A rewrite that progresses must not count as hanging.
        return table.copyCommitted(extent, enough, target);
      });
      noRewriteBeforeNanos = nanoTime.getAsLong();
    }
  }

  /** Evicts while less than the floor is free, or the store is above a lowered budget. */
  private void shrink() throws IOException {
    long end = nanoTime.getAsLong() + HANDING_BACK_NANOS;
    do {
      lookAtSpace();
      boolean isTooLarge = freeBytes < floorBytes || table.usedBytes() > capacityBytes();
      if (!handBack() && !(isTooLarge && table.shrink() && handBack())) {
        return;
      }
    } while (nanoTime.getAsLong() - end < 0);
  }

  /**
   * Releases the space of evicted extents if the store is too large. Returns whether there was any.
   */
  boolean handBack() throws IOException {
    synchronized (handBackLock) {
      int extents = 0;
      while (extents < HANDED_BACK_PER_BATCH && handBackOne()) {
        extents++;
      }
      return extents > 0;
    }
  }

  /** Releases the space of one extent; returns false when there is none to release. */
  private boolean handBackOne() throws IOException {
    int extent = table.takeToHandBack();
    if (extent == ExtentTable.NONE) {
      return false;
    }
    boolean isDone = false;
    try {
      writeLog();
      disk.files.punch(extent);
      isDone = true;
    } finally {
      table.handedBack(extent, isDone);
    }
    return true;
  }

  /**
   * Writes the log, and ignores a full disk. If the record that frees an extent is lost, the old
   * entry comes back after a restart, finds zeros and is dropped. The log is rewritten later.
   */
  private void writeLog() throws IOException {
    try {
      disk.log.write();
    } catch (KernelException e) {
      if (!KernelException.isOutOfSpace(e)) {
        throw e;
      }
    }
  }

  /**
   * Drops expired blocks. It touches no disk, and releases the table's monitor after each batch.
   */
  private void expire() {
    int left = table.highWater() / ROUNDS_PER_LOOK + 1;
    do {
      int from = nextExtent;
      nextExtent = table.expire(from, SCANNED_PER_BATCH);
      left -= nextExtent - from;
    } while (left > 0 && nextExtent > 0);
  }
}
