package io.blockring.node.serve.http;

import java.util.concurrent.atomic.LongAdder;

/** What became of the requests of one {@link RequestRunner}. Any thread may read the counters. */
public class RequestCounters {
  /** All requests, whatever became of them. */
  public final LongAdder requests = new LongAdder();

  /** Requests that run or wait on a thread now, and hits that an event loop is sending. */
  public final LongAdder active = new LongAdder();

  /** A request waited too long for a permit and got 503. */
  public final LongAdder shedRequests = new LongAdder();

  /** A response could not be finished, so its connection was reset. */
  public final LongAdder resets = new LongAdder();

  /** A reader took no bytes until its deadline, so its connection was reset. */
  public final LongAdder stalledReaders = new LongAdder();

  /** A reader went away before its response was complete. */
  public final LongAdder disconnects = new LongAdder();
}
