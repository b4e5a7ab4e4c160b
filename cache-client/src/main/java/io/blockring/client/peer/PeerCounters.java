package io.blockring.client.peer;

import java.util.concurrent.atomic.LongAdder;

/** The counts of what a {@link PeerClient} has done since it was created. They only grow. */
public final class PeerCounters {
  /** This counter and the next five count reads by their answer. */
  public final LongAdder complete = new LongAdder();

  public final LongAdder absent = new LongAdder();
  public final LongAdder changed = new LongAdder();
  public final LongAdder busy = new LongAdder();
  public final LongAdder originTrouble = new LongAdder();
  public final LongAdder failed = new LongAdder();

  /** Verified bytes handed to readers. */
  public final LongAdder bytes = new LongAdder();

  /** Bytes that came from members of other zones. */
  public final LongAdder crossZoneBytes = new LongAdder();

  public final LongAdder connections = new LongAdder();
  public final LongAdder failedConnections = new LongAdder();

  /** Cells or frames that did not match their checksum. */
  public final LongAdder checksumMismatches = new LongAdder();

  /** Connections closed because the peer showed no keep-alive for too long. */
  public final LongAdder silences = new LongAdder();

  /** Peers asked whether they have a block whose first byte was late elsewhere. */
  public final LongAdder hedges = new LongAdder();

  /** Reads that left a late peer for one that has the block. */
  public final LongAdder leftLate = new LongAdder();

  /** Reads that broke off because bytes that the peer had came much slower than from others. */
  public final LongAdder leftSlow = new LongAdder();

  /** Reads that left the queue of an owner for a member with a local copy. */
  public final LongAdder leftQueued = new LongAdder();

  /** Requests to peers that are left alone, to learn whether they are well again. */
  public final LongAdder probes = new LongAdder();

  /** 102 replies and empty frames seen. */
  public final LongAdder keepAlives = new LongAdder();

  /** Reads refused at once because their peer is left alone for a while. */
  public final LongAdder paused = new LongAdder();

  /** Reads that found all connections to their peer in use. */
  public final LongAdder shed = new LongAdder();

  PeerCounters() {}
}
