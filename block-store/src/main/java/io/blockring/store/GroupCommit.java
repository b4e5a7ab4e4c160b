package io.blockring.store;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Makes what was written durable, in batches: first the blocks' bytes, then the index that names
 * them. So an index entry that survives names bytes that survived. One thread flushes at a time;
 * what waits for it is guarded by the table's monitor.
 */
final class GroupCommit {
  private record Written(long fingerprint, Place place) {}

  private final BlockTable table;
  private final ExtentFiles files;
  private final IndexLog log;

  /** The index records that are added in one hold of the monitor, in some hundred microseconds. */
  private static final int ADDED_PER_BATCH = 1024;

  private List<Written> batch = new ArrayList<>();

  /** The blocks that were written during the running flush, which therefore does not cover them. */
  private final Set<Long> writtenSinceFlushBegan = new HashSet<>();

  private boolean isFlushing;
  private final BitSet touchedSegments = new BitSet();
  private long dirtyBytes;

  GroupCommit(BlockTable table, ExtentFiles files, IndexLog log) {
    this.table = table;
    this.files = files;
    this.log = log;
  }

  /** Notes a block that was written and published. The caller holds the table's monitor. */
  void written(long fingerprint, Place place) {
    batch.add(new Written(fingerprint, place));
    if (isFlushing) {
      writtenSinceFlushBegan.add(fingerprint);
    }
    touchedSegments.set(ExtentFiles.segment(place.extent()));
    dirtyBytes += place.length();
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
    List<Written> flushed;
    BitSet segments;
    synchronized (table) {
      flushed = batch;
      segments = (BitSet) touchedSegments.clone();
      batch = new ArrayList<>();
      touchedSegments.clear();
      dirtyBytes = 0;
      isFlushing = true;
    }
    try {
      for (int s = segments.nextSetBit(0); s >= 0; s = segments.nextSetBit(s + 1)) {
        files.sync(s);
      }
      for (int i = 0; i < flushed.size(); i += ADDED_PER_BATCH) {
        addToIndex(flushed.subList(i, Math.min(flushed.size(), i + ADDED_PER_BATCH)));
      }
    } catch (IOException e) {
      synchronized (table) {
        flushed.forEach(block -> table.remove(block.fingerprint, block.place));
      }
      throw e;
    } finally {
      synchronized (table) {
        isFlushing = false;
        writtenSinceFlushBegan.clear();
      }
    }
    boolean isAnythingAdded = log.write();
    if (isAnythingAdded) {
      log.sync();
    }
    return isAnythingAdded;
  }

  private void addToIndex(List<Written> flushed) {
    synchronized (table) {
      for (Written block : flushed) {
        // A block that was evicted and written again during the flush is not durable yet.
        if (!writtenSinceFlushBegan.contains(block.fingerprint)) {
          table.commit(block.fingerprint, block.place);
        }
      }
    }
  }
}
