package io.blockring.node.read.fill;

import java.util.concurrent.atomic.LongAdder;

/** Counts what fills did since the process started. */
public final class FillCounters {
  /** The bytes that were fetched, stored or not, by the deepest tier of their block. */
  public final TierCounts fetched = new TierCounts();

  /** Fills whose every byte arrived. */
  public final LongAdder completed = new LongAdder();

  /** Fills that ended early, for any reason but a changed version. */
  public final LongAdder failed = new LongAdder();

  /** Fills that ended because the bucket has another version now. */
  public final LongAdder changed = new LongAdder();

  /** Fills refused because too much was in flight. */
  public final LongAdder shed = new LongAdder();

  /** Readers that joined a fill instead of starting one. */
  public final LongAdder followed = new LongAdder();

  /** Complete fills that the store did not keep. */
  public final LongAdder unstored = new LongAdder();

  /** Fills from the bucket of blocks that this node's SSD has but did not deliver in time. */
  public final LongAdder besideDisk = new LongAdder();

  /** Fills from the bucket while the block's first candidate is alive but was skipped. */
  public final LongAdder besideOwner = new LongAdder();
}
