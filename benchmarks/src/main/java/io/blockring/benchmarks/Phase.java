package io.blockring.benchmarks;

import java.util.Arrays;
import java.util.Locale;
import org.HdrHistogram.Histogram;

/**
 * What readers and bucket saw for a while.
 *
 * @param wrong reads with a byte that is not the file's
 * @param originBytes of objects that the bucket sent, for whatever reason
 * @param all microseconds of the reads that ended well
 * @param hits microseconds of the reads that needed no bucket
 */
public record Phase(
    String name,
    double seconds,
    long reads,
    long errors,
    long wrong,
    long deliveredBytes,
    long originBytes,
    long originRequests,
    Histogram all,
    Histogram hits) {
  private static final String HEAD =
      "phase                                    s   reads  errors  wrong  MiB read  MiB orig"
          + " requests    hit % hits p50   p99 ms  all p99   max ms";

  private static final String FORM =
      "%-34s %7.1f %7d %7d %6d %9.1f %9.1f %8d %8.3f %8.1f %8.1f %8.1f %8.1f%n";

  public static void printHead() {
    System.out.println(HEAD);
  }

  Phase print() {
    System.out.printf(
        Locale.ROOT,
        FORM,
        name,
        seconds,
        reads,
        errors,
        wrong,
        deliveredBytes / 1048576.0,
        originBytes / 1048576.0,
        originRequests,
        100 * hitRate(),
        hits.getValueAtPercentile(50) / 1e3,
        hitP99Millis(),
        p99Millis(),
        all.getMaxValue() / 1e3);
    return this;
  }

  /** Errors and wrong reads of all of them. */
  public static double allErrors(Phase... phases) {
    return Arrays.stream(phases).mapToLong(phase -> phase.errors + phase.wrong).sum();
  }

  /** By the bytes that left the bucket, so that warm-up and repair count against it as well. */
  public double hitRate() {
    return deliveredBytes == 0 ? 0 : 1 - (double) originBytes / deliveredBytes;
  }

  /** The least of them. */
  public static double leastHitRate(Phase... phases) {
    return Arrays.stream(phases).mapToDouble(Phase::hitRate).min().orElseThrow();
  }

  /** What the bucket sent in all of them. */
  public static long allOriginBytes(Phase... phases) {
    return Arrays.stream(phases).mapToLong(Phase::originBytes).sum();
  }

  public double hitP99Millis() {
    return hits.getValueAtPercentile(99) / 1e3;
  }

  public double p99Millis() {
    return all.getValueAtPercentile(99) / 1e3;
  }
}
