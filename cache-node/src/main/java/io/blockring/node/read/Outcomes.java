package io.blockring.node.read;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** How the requests of one kind have ended, and how long they took. Safe for many threads. */
public final class Outcomes {
  /** What became of a request. */
  public enum Outcome {
    OK,
    /** The request was wrong or not allowed, or its condition did not hold. */
    REFUSED,
    FAILED;

    /** Judges an error by its HTTP status. An S3 copy or completion can fail with 200. */
    public static Outcome ofError(int status) {
      return status / 100 == 4 || status == 501 ? REFUSED : FAILED;
    }
  }

  /** The bytes that the successful requests have written. */
  public final LongAdder bytes = new LongAdder();

  public final LongAdder micros = new LongAdder();

  private final List<LongAdder> counts =
      Stream.of(Outcome.values()).map(_ -> new LongAdder()).toList();
  private final Consumer<Duration> histogram;

  /** Gives each duration to a histogram too, which must not block. */
  public Outcomes(Consumer<Duration> histogram) {
    this.histogram = histogram;
  }

  /** Counts a request that ends now. */
  public void add(Outcome outcome, long beganNanos) {
    long nanos = System.nanoTime() - beganNanos;
    counts.get(outcome.ordinal()).increment();
    micros.add(nanos / 1_000);
    histogram.accept(Duration.ofNanos(nanos));
  }

  public long count(Outcome outcome) {
    return counts.get(outcome.ordinal()).sum();
  }

  public long count() {
    return counts.stream().mapToLong(LongAdder::sum).sum();
  }
}
