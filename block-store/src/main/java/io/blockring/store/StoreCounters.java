package io.blockring.store;

import java.util.concurrent.atomic.LongAdder;

/**
 * What all disks of a store have done since it was opened. The counts only grow, also when a disk
 * is lost and comes back. Safe for many threads.
 */
public final class StoreCounters {
  public final LongAdder evictedBlocks = new LongAdder();

  /** The size of the evicted blocks as readers saw them. */
  public final LongAdder evictedBytes = new LongAdder();

  public final LongAdder corruptBlocks = new LongAdder();

  /** The blocks that were not kept: no room could be taken, or the disk failed. */
  public final LongAdder refusedBlocks = new LongAdder();

  public final LongAdder writtenBytes = new LongAdder();

  /** The bytes that the scrub has verified. */
  public final LongAdder scrubbedBytes = new LongAdder();
}
