package io.blockring.node.serve.http;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** What an {@link HttpPort} has done. Any thread may read the counters. */
public final class PortCounters {
  /** All requests, whatever became of them. */
  public final LongAdder requests = new LongAdder();

  /** Requests that are being answered now. */
  public final LongAdder active = new LongAdder();

  /** A request found no room and got 503. */
  public final LongAdder shedRequests = new LongAdder();

  /** A response could not be finished, so its connection was reset. */
  public final LongAdder resets = new LongAdder();

  /** A reader took no bytes until its deadline, so its connection was reset. */
  public final LongAdder stalledReaders = new LongAdder();

  /** A reader went away before its response was complete. */
  public final LongAdder disconnects = new LongAdder();

  /** A connection beyond the limit was closed or refused. */
  public final LongAdder shedConnections = new LongAdder();

  public final LongAdder openConnections = new LongAdder();

  /** Bytes that the block port has handed to the kernel, without heads, checksums and frames. */
  public final LongAdder bytes = new LongAdder();

  /** Replies that wait in the block port's queue now. */
  public final LongAdder queued = new LongAdder();

  private final Map<Enum<?>, LongAdder> errors = new ConcurrentHashMap<>();

  /** Returns the counter of the errors with this code of the port's protocol. */
  public LongAdder errors(Enum<?> code) {
    return errors.computeIfAbsent(code, _ -> new LongAdder());
  }
}
