package io.blockring.node.store;

import io.blockring.node.store.disk.DeviceCalls;
import io.blockring.node.store.disk.KernelException;
import java.io.IOException;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a disk does by itself, on one thread: group flushes, giving space back when others need it,
 * and rewriting an index that is mostly history.
 */
final class Upkeep {
  private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);

  /** How long slots are given back in one go, so that flushes are not late. */
  private static final long HANDING_BACK_NANOS = 500_000_000L;

  /** A rewrite that failed, for want of space mostly, is not tried again before. */
  private static final long REWRITE_PAUSE_NANOS = 10_000_000_000L;

  /** Slots looked at while the table is held: tens of microseconds while few expire. */
  private static final int LOOKED_AT_ONCE = 1024;

  /** The whole disk is looked through in so many rounds. */
  private static final int ROUNDS_PER_LOOK = 16;

  /** The flush that runs, if one does. */
  final DeviceCalls flushes = new DeviceCalls();

  final PacedThread thread;
  private final Disk disk;
  private final BlockTable table;
  private final LongSupplier nanoTime;
  private long noRewriteBeforeNanos;

  /** Said once, not every round. */
  private boolean hasMetTheEnd;

  /** Where the look for expired blocks goes on. */
  private int nextSlot;

  /**
   * @param nanoTime a monotonic clock
   * @param name of the thread
   */
  Upkeep(Disk disk, LongSupplier nanoTime, String name) {
    this.disk = disk;
    this.table = disk.table;
    this.nanoTime = nanoTime;
    this.noRewriteBeforeNanos = nanoTime.getAsLong();
    this.thread = new PacedThread(name, disk.settings.flushInterval(), this::tend);
  }

  /** The caller holds the table's monitor. */
  void wakeIfDue() {
    if (disk.commits.dirtyBytes() >= disk.settings.flushBytes()) {
      thread.wake();
    }
  }

  /**
   * One round. What fails is counted against the disk and tried again in the next; while writes are
   * left alone, so is all of this.
   */
  synchronized void tend() {
    if (!disk.health.isWritable()) {
      return;
    }
    try {
      disk.space.look();
      flush();
      handBack();
      expire();
      rewrite();
      hasMetTheEnd = false;
    } catch (IOException e) {
      if (e instanceof KernelException kernel && kernel.isOutOfSpace()) {
        metTheEnd(e);
      } else {
        disk.health.writes.failed(e);
      }
    }
  }

  private void flush() throws IOException {
    flushes.begins();
    try {
      if (disk.commits.flush()) {
        disk.health.writes.succeeded();
      }
    } finally {
      flushes.ends();
    }
  }

  private void rewrite() throws IOException {
    boolean isDue =
        disk.log.isIncomplete() || disk.capacity.isWorthRewriting(disk.log.bytes(), table.blocks());
    if (isDue && nanoTime.getAsLong() - noRewriteBeforeNanos >= 0) {
      noRewriteBeforeNanos = nanoTime.getAsLong() + REWRITE_PAUSE_NANOS;
      disk.log.rewrite(table::copyCommitted);
      noRewriteBeforeNanos = nanoTime.getAsLong();
    }
  }

  /** Shrinks while others leave less free than the floor. */
  private void handBack() throws IOException {
    long end = nanoTime.getAsLong() + HANDING_BACK_NANOS;
    while (disk.space.missingBytes() > 0 && nanoTime.getAsLong() - end < 0 && handBackOne()) {
      disk.space.look();
    }
  }

  /** False when there is none to give. */
  private boolean handBackOne() throws IOException {
    int slot = table.takeToHandBack();
    if (slot == SlotTable.NONE) {
      return false;
    }
    boolean isDone = false;
    try {
      writeLog();
      disk.files.punch(slot);
      isDone = true;
    } finally {
      table.handedBack(slot, isDone);
    }
    return true;
  }

  /**
   * A log that has no room for "slot freed" is no reason to keep the slot: were its entry to come
   * back after a restart, it would meet zeros and be dropped. The log is rewritten later.
   */
  private void writeLog() throws IOException {
    try {
      disk.log.write();
    } catch (KernelException e) {
      if (!e.isOutOfSpace()) {
        throw e;
      }
    }
  }

  /** No room even for the index: a slot's worth is given up for it. */
  private void metTheEnd(IOException cause) {
    if (!hasMetTheEnd) {
      hasMetTheEnd = true;
      LOG.warn("{}; slots are given up until the index has room", cause.getMessage());
    }
    disk.space.ranOut();
    try {
      handBackOne();
    } catch (IOException e) {
      disk.health.writes.failed(e);
    }
  }

  /**
   * Readers hardly notice: the table is let go of after every few slots, and no disk is touched.
   */
  private void expire() {
    int left = table.highWater() / ROUNDS_PER_LOOK + 1;
    do {
      int from = nextSlot;
      nextSlot = table.expire(from, LOOKED_AT_ONCE);
      left -= nextSlot - from;
    } while (left > 0 && nextSlot > 0);
  }
}
