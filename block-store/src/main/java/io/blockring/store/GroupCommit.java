package io.blockring.store;

import com.google.common.collect.Iterables;
import io.blockring.store.disk.DiskFile;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Makes what was written durable, in batches: first the blocks' bytes, then the index that names
 * them. So an index entry that survives names bytes that survived. One thread flushes at a time;
 * what waits for it is guarded by the table's monitor.
 */
final class GroupCommit {

  private final BlockTable table;
  private final ExtentFiles files;
  private final IndexLog log;

  /** The index records that are added in one hold of the monitor, in some hundred microseconds. */
  private static final int ADDED_PER_BATCH = 1024;

  /** The blocks that were written since the last flush began, by fingerprint, oldest first. */
  private SequencedMap<Long, Place> batch = new LinkedHashMap<>();

  private long dirtyBytes;
  private final AtomicLong spilledBytes = new AtomicLong();

  GroupCommit(BlockTable table, ExtentFiles files, IndexLog log) {
    this.table = table;
    this.files = files;
    this.log = log;
  }

  /** Notes a block that was written and published. The caller holds the table's monitor. */
  void written(long fingerprint, Place place, int bytes) {
    batch.putLast(fingerprint, place);
    dirtyBytes += bytes;
  }

  /**
   * Counts bytes of temporary blocks that enter the page cache. Returns all since the last flush.
   */
  long spilled(int bytes) {
    return spilledBytes.addAndGet(bytes);
  }

  /** Bytes that a power cut would lose; read under the table's monitor. */
  long dirtyBytes() {
    return dirtyBytes;
  }

  /**
   * Commits everything written so far.
   *
   * @return whether there was anything to commit
   * @throws IOException when the disk failed. Blocks whose bytes could not be flushed are
   *     forgotten: after a failed flush the kernel may call pages clean that it never wrote
   */
  synchronized boolean flush() throws IOException {
    Map<Long, Place> flushed;
    synchronized (table) {
      flushed = batch;
      batch = new LinkedHashMap<>();
      dirtyBytes = 0;
    }
    try {
      for (DiskFile file :
          flushed.values().stream().map(at -> files.of(at.extent())).distinct().toList()) {
        file.sync();
        spilledBytes.set(0);
      }
      Iterables.partition(flushed.entrySet(), ADDED_PER_BATCH).forEach(this::addToIndex);
    } catch (IOException e) {
      flushed.forEach(table::remove);
      throw e;
    }
    boolean isAnythingAdded = log.write();
    if (isAnythingAdded) {
      log.sync();
    }
    return isAnythingAdded;
  }

  private void addToIndex(List<Map.Entry<Long, Place>> flushed) {
    synchronized (table) {
      for (Map.Entry<Long, Place> block : flushed) {
        // A block that was evicted and written again during the flush is not durable yet.
        if (!batch.containsKey(block.getKey())) {
          table.commit(block.getKey(), block.getValue());
        }
      }
    }
  }
}
