package io.blockring.node.http.s3;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/**
 * What the S3 endpoint has done since it was made. Cheap to count, safe to read from any thread.
 */
public final class S3Counters {

  /** Things that happen. */
  public enum Event {
    /** A request waited too long for a permit and got 503. */
    SHED_REQUEST,
    /** A connection beyond the limit was closed. */
    SHED_CONNECTION,
    /** A response could not be finished, so its connection was reset. */
    RESET,
    /** A reader took no bytes until its deadline; its connection was reset. */
    STALLED_READER,
    /** A reader went away before its response was complete. */
    DISCONNECT
  }

  /** Open at the moment. */
  public final AtomicInteger connections = new AtomicInteger();

  /** Read so far, whatever became of them. */
  public final LongAdder requests = new LongAdder();

  /** Requests at work at the moment. */
  public final LongAdder active = new LongAdder();

  /** Requests that wait for a permit at the moment. */
  public final LongAdder queued = new LongAdder();

  private final LongAdder[] events = adders(Event.values().length);
  private final LongAdder[] errors = adders(S3Code.values().length);

  private static LongAdder[] adders(int count) {
    return Stream.generate(LongAdder::new).limit(count).toArray(LongAdder[]::new);
  }

  public long count(Event event) {
    return events[event.ordinal()].sum();
  }

  /** Error documents of this code (of HEAD requests too, which have no document). */
  public long errors(S3Code code) {
    return errors[code.ordinal()].sum();
  }

  void add(Event event) {
    events[event.ordinal()].increment();
  }

  void add(S3Code code) {
    errors[code.ordinal()].increment();
  }
}
