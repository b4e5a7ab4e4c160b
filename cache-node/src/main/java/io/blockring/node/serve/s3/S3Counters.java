package io.blockring.node.serve.s3;

import io.blockring.node.serve.http.RequestCounters;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/**
 * What the S3 endpoint has done since it was made. Cheap to count, safe to read from any thread.
 */
public final class S3Counters extends RequestCounters {

  /** A connection beyond the limit was closed. */
  public final LongAdder shedConnections = new LongAdder();

  /** The connections that are open now. */
  public final AtomicInteger connections = new AtomicInteger();

  private final LongAdder[] errors =
      Stream.of(S3Code.values()).map(_ -> new LongAdder()).toArray(LongAdder[]::new);

  /** Returns the number of errors with this code, those of HEAD requests included. */
  public long errors(S3Code code) {
    return errors[code.ordinal()].sum();
  }

  void add(S3Code code) {
    errors[code.ordinal()].increment();
  }
}
