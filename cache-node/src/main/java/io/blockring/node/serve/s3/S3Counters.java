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

  /** Write requests that the bucket carried out. */
  public final LongAdder writesDone = new LongAdder();

  /** Write requests that the node or the bucket refused: rights, conditions, checksums. */
  public final LongAdder writesRefused = new LongAdder();

  /** Write requests that ended with a fault or an overload of the node or the bucket. */
  public final LongAdder writesFailed = new LongAdder();

  private final LongAdder[] errors =
      Stream.of(S3Code.values()).map(_ -> new LongAdder()).toArray(LongAdder[]::new);

  /** Returns the number of errors with this code, those of HEAD requests included. */
  public long errors(S3Code code) {
    return errors[code.ordinal()].sum();
  }

  /** Counts a write that did not succeed. A copy or a completion can fail with status 200. */
  void addWriteError(int status) {
    boolean isRefused = status / 100 == 4 || status == 501;
    (isRefused ? writesRefused : writesFailed).increment();
  }

  void add(S3Code code) {
    errors[code.ordinal()].increment();
  }
}
