package io.blockring.store;

import io.blockring.client.flow.PeriodicTask;
import io.blockring.store.disk.KernelException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads every committed block of a disk once in a while and verifies it, so that a damaged block is
 * dropped before a reader waits for it. One thread spreads the work evenly over the period, and
 * skips a step while readers or writers queue for the disk. Reads the device, not the page cache.
 */
final class Scrub {
  private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);

  /** Each extent is read once in this time. */
  private static final Duration PERIOD = Duration.ofDays(14);

  /** A nearly empty disk is not read more often than this allows. */
  private static final Duration MIN_PAUSE = Duration.ofMillis(100);

  private final Disk disk;
  final PeriodicTask thread;

  private int nextExtent;

  /**
   * @param name the name of the thread
   */
  Scrub(Disk disk, String name) {
    this.disk = disk;
    Duration perExtent = PERIOD.dividedBy(disk.capacity.extents());
    Duration pause = perExtent.compareTo(MIN_PAUSE) < 0 ? MIN_PAUSE : perExtent;
    this.thread = PeriodicTask.onPlatformThread(name, pause, this::stepIfIdle);
  }

  void stepIfIdle() {
    if (disk.queuedTasks() == 0 && disk.health.isReadable()) {
      // Short blocks make more extents than the pause was computed for.
      int steps = Math.ceilDiv(disk.table.highWater(), disk.capacity.extents());
      for (int i = 0; i < steps; i++) {
        step();
      }
    }
  }

  /** Verifies the blocks of the next extent that has some. */
  synchronized void step() {
    List<IndexRecord> blocks = new ArrayList<>();
    synchronized (disk.table) {
      int next = disk.table.copyCommitted(nextExtent, 1, blocks::add);
      nextExtent = next == ExtentTable.NONE ? 0 : next;
      if (blocks.isEmpty()) {
        return;
      }
      disk.table.hold(blocks.getFirst().place());
    }
    try {
      blocks.forEach(block -> verify(block.fingerprint(), block.place()));
    } finally {
      disk.table.release(blocks.getFirst().place());
    }
  }

  private void verify(long fingerprint, Place place) {
    BlockHeader header = null;
    try {
      header = disk.files.header(fingerprint, place, true);
      if (header == null) {
        throw new IOException("not the header of the block that the index has there");
      }
      new StoredBlock(disk, header.key, fingerprint, place).scrub();
      disk.health.reads.succeeded();
      disk.counters.scrubbedBytes.add(place.length());
    } catch (IOException e) {
      if (header == null && e instanceof KernelException) {
        disk.health.reads.failed(e); // The block counts its own reads.
      }
      LOG.warn("{}: block in extent {}: {}", disk, place.extent(), e.getMessage());
      disk.dropCorrupt(fingerprint, place);
    }
  }
}
