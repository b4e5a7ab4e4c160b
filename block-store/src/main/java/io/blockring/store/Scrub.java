package io.blockring.store;

import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.names.BlockKey;
import io.blockring.store.disk.DiskFile;
import io.blockring.store.disk.KernelException;
import java.io.IOException;
import java.nio.ByteBuffer;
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

  /** A nearly empty disk is not read more often than this allows. */
  private static final Duration MIN_PAUSE = Duration.ofMillis(100);

  private final Disk disk;
  final PeriodicTask thread;

  private int nextExtent;

  /** False once the file system has refused a direct read. */
  private volatile boolean isPossible = true;

  /**
   * @param name the name of the thread
   */
  Scrub(Disk disk, String name) {
    this.disk = disk;
    // Each extent is read once in a period.
    Duration perExtent = disk.settings.scrubPeriod().dividedBy(disk.capacity.extents());
    Duration pause = perExtent.compareTo(MIN_PAUSE) < 0 ? MIN_PAUSE : perExtent;
    this.thread = PeriodicTask.onPlatformThread(name, pause, this::stepIfIdle);
  }

  private void stepIfIdle() {
    if (!isPossible) {
      LOG.warn("{}: its file system refuses direct reads, so blocks are not scrubbed", disk);
      thread.stop();
    } else if (disk.queuedTasks() == 0 && disk.health.isReadable()) {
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
    Place extent = blocks.getFirst().place();
    try (DiskFile file = DiskFile.openDirect(disk.files.of(extent.extent()).path())) {
      blocks.forEach(block -> verify(block, file));
    } catch (IOException e) {
      // An error such as too many open files says nothing about the blocks.
      LOG.warn(
          "{}: extent {} cannot be opened to be verified: {}",
          disk,
          extent.extent(),
          e.getMessage());
    } finally {
      disk.table.release(extent);
    }
  }

  private void verify(IndexRecord block, DiskFile file) {
    Place place = block.place();
    try {
      BlockKey key = keyOf(block, file);
      new StoredBlock(disk, key, block.fingerprint(), place, file, /* usesRecentHeaders= */ false)
          .verify(0, place.length());
      disk.health.reads.succeeded();
      disk.counters.scrubbedBytes.add(place.length());
    } catch (IOException e) {
      if (e instanceof KernelException kernel && kernel.isInvalidArgument()) {
        isPossible = false;
        return;
      }
      LOG.warn("{}: block in extent {}: {}", disk, place.extent(), e.getMessage());
      disk.dropCorrupt(block.fingerprint(), place);
    }
  }

  /** Reads a block's key from its header, because the index has only fingerprints. */
  private BlockKey keyOf(IndexRecord block, DiskFile file) throws IOException {
    ByteBuffer header = disk.buffers.take();
    try {
      file.read(header.limit(BlockHeader.FIXED_BYTES), disk.files.headerPosition(block.place()));
      BlockKey key = BlockHeader.key(header.flip());
      if (key == null || FingerprintMap.of(key) != block.fingerprint()) {
        throw new IOException("not the header of the block that the index has there");
      }
      return key;
    } catch (KernelException e) {
      if (!e.isInvalidArgument()) {
        disk.health.reads.failed(e);
      }
      throw e;
    } finally {
      disk.buffers.giveBack(header);
    }
  }
}
