package io.blockring.benchmarks.dataset;

import static io.blockring.benchmarks.dataset.Release.say;

import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.dataset.Release.Port;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.OriginRequest.Operation;
import io.blockring.demo.OriginTraffic;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalDouble;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/**
 * The rows "folders" and "flat": a warm data set with the default freshness, beside the same set
 * with {@code immutable} and beside the bucket alone.
 *
 * <p>Two volumes over one origin must have the same freshness, so there are two buckets with the
 * same files. The immutable run comes last. So what the compilers still gain counts against the
 * goal, and the last checks of the other run fall into a period that is not counted.
 */
final class WarmSet {
  private static final String WAITS = "blockring_metadata_origin_waits_total";
  private static final int COUNTED_PERIODS = 2;
  private static final Duration LONGEST_PASS = Duration.ofMinutes(10);

  /**
   * The counters at one moment, or their growth between two.
   *
   * @param waits empty if the nodes do not count their waits for the origin
   */
  private record Counts(
      long nanos, long reads, long slowReads, OriginTraffic asked, OptionalDouble waits) {
    Counts since(Counts earlier) {
      return new Counts(
          nanos - earlier.nanos,
          reads - earlier.reads,
          slowReads - earlier.slowReads,
          asked.since(earlier.asked),
          waits.stream().map(now -> now - earlier.waits.orElse(0)).findAny());
    }

    double filesPerSecond() {
      return reads * 1e9 / nanos;
    }

    /**
     * Each request for one key counts as a read that waited, and so does each wait that a node
     * counted. A wait for a HEAD thus counts twice. Without that counter, each listing counts.
     */
    double waited() {
      long listings = asked.requests(Operation.LIST);
      return asked.allRequests() - listings + waits.orElse((double) listings);
    }
  }

  private final String name;
  private final ImageNames files;
  private final Release release;
  private final Duration period;
  private final GeneratedBucket ttlBucket;
  private final GeneratedBucket immutableBucket;
  private double bucketFilesPerSecond;

  WarmSet(String name, ImageNames files, Release release, Duration period) throws IOException {
    this.name = name;
    this.files = files;
    this.release = release;
    this.period = period;
    this.ttlBucket = release.addBucket(name, files, false);
    this.immutableBucket = release.addBucket(name + "-immutable", files, true);
  }

  /** Measures the bucket alone, whose delay makes a short run exact, and then warms the sets. */
  void prepare() throws Exception {
    Supplier<Reader> direct = () -> new Reader.OfS3(List.of(ttlBucket.endpoint()), name);
    bucketFilesPerSecond =
        run(name + ", bucket alone", ttlBucket, direct, Duration.ofSeconds(1)).filesPerSecond();
    for (GeneratedBucket bucket : List.of(immutableBucket, ttlBucket)) {
      OriginTraffic before = bucket.traffic();
      release.cachectl("warmup", "/" + bucket.name(), "--wait");
      say("  the bucket got %s", requests(bucket.traffic().since(before)));
    }
  }

  /**
   * Reads each set for a period, so that code is compiled. At the S3 port a whole pass comes first:
   * it makes the local copies, and is several times slower than later ones with any freshness.
   */
  void settle(Port port) throws InterruptedException {
    for (GeneratedBucket bucket : List.of(immutableBucket, ttlBucket)) {
      String row = bucket.name() + ", " + port + ", settling";
      try (Readers readers = Readers.start(row, files, release.readers(port, bucket.name()))) {
        readers.awaitPass(port == Port.S3 ? LONGEST_PASS : Duration.ZERO);
        Thread.sleep(period);
        say("%s: %,d reads", row, readers.reads());
      }
    }
  }

  void measure(Port port) throws Exception {
    String row = name + ", " + port;
    Counts ttl = run(row + ", ttl", ttlBucket, release.readers(port, name), period);
    Counts immutable =
        run(
            row + ", immutable",
            immutableBucket,
            release.readers(port, immutableBucket.name()),
            period);
    double perPeriod = (double) ttl.asked().allRequests() * period.toNanos() / ttl.nanos();
    say(
        "%s: %,.0f files/s, immutable %,.0f, bucket alone %,.0f; %,.0f requests a period, %,d pages",
        row,
        ttl.filesPerSecond(),
        immutable.filesPerSecond(),
        bucketFilesPerSecond,
        perPeriod,
        files.pages());
    say(
        "%s: %,.0f of %,d reads waited, counted as GET + HEAD + %s",
        row, ttl.waited(), ttl.reads(), ttl.waits().isPresent() ? WAITS : "LIST");
    double share = port == Port.S3 && name.equals("folders") ? 0.8 : 0.9;
    Goal.atLeast(
        row + ": files/s over immutable", ttl.filesPerSecond() / immutable.filesPerSecond(), share);
    Goal.atLeast(
        row + ": files/s over the bucket alone", ttl.filesPerSecond() / bucketFilesPerSecond, 3);
    Goal.atMost(row + ": percent of reads that waited", 100 * ttl.waited() / ttl.reads(), 0.1);
    Goal.atMost(
        row + ": requests a period over the pages of a listing", perPeriod / files.pages(), 1.5);
    Goal.atMost(row + ": HEAD requests", (double) ttl.asked().requests(Operation.HEAD), 0);
  }

  /** Reads for three periods, and returns what happened from the second on. */
  private Counts run(String row, GeneratedBucket bucket, Supplier<Reader> source, Duration each)
      throws Exception {
    try (Readers readers = Readers.start(row, files, source)) {
      Callable<Counts> counter = () -> counts(readers, bucket);
      Counts first = period(row + ", not counted", counter, counter.call(), each);
      Counts last = first;
      for (int i = 0; i < COUNTED_PERIODS; i++) {
        last = period(row, counter, last, each);
      }
      return last.since(first);
    }
  }

  private Counts period(String row, Callable<Counts> counter, Counts before, Duration time)
      throws Exception {
    Thread.sleep(time);
    Counts now = counter.call();
    Counts grown = now.since(before);
    say(
        "%s: %,.0f files/s, %,d reads of %d ms or more, %s",
        row,
        grown.filesPerSecond(),
        grown.slowReads(),
        Release.BUCKET_DELAY.toMillis(),
        requests(grown.asked()));
    return now;
  }

  private Counts counts(Readers readers, GeneratedBucket bucket)
      throws IOException, InterruptedException {
    OptionalDouble waits = release.metric(WAITS);
    return new Counts(
        System.nanoTime(), readers.reads(), readers.slowReads(), bucket.traffic(), waits);
  }

  static String requests(OriginTraffic asked) {
    return "%d GET, %d HEAD, %d LIST"
        .formatted(
            asked.requests(Operation.GET),
            asked.requests(Operation.HEAD),
            asked.requests(Operation.LIST));
  }
}
