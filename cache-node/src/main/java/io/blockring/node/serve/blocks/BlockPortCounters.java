package io.blockring.node.serve.blocks;

import java.util.concurrent.atomic.LongAdder;

/** What a {@link BlockPort} has done since it was made. Gauges say so; the rest only grows. */
public final class BlockPortCounters {

  /** Bytes of blocks handed to the kernel, without heads, checksums and frames. */
  public final LongAdder bytes = new LongAdder();

  /** Connections taken in. */
  public final LongAdder connections = new LongAdder();

  /** Gauge: connections open now. */
  public final LongAdder openConnections = new LongAdder();

  /** Connections and requests refused because a limit was reached. */
  public final LongAdder shed = new LongAdder();

  /** Gauge: requests being answered now. */
  public final LongAdder inFlight = new LongAdder();

  /** Gauge: replies that wait in the {@link SendQueue}. */
  public final LongAdder queued = new LongAdder();

  /** 102 replies and empty frames sent. */
  public final LongAdder keepAlives = new LongAdder();

  /** Replies broken off after their head had left. */
  public final LongAdder brokenOff = new LongAdder();

  /** Connections reset because their reader took nothing for too long, or took too long in all. */
  public final LongAdder slowReaders = new LongAdder();

  /** Requests that came because a reader's checksums had failed. */
  public final LongAdder suspects = new LongAdder();
}
