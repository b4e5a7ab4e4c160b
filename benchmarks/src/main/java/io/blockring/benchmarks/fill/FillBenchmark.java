package io.blockring.benchmarks.fill;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.client.CacheClient;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.demo.BufferSink;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.EmbeddedBucket;
import io.blockring.demo.OriginRequest.Operation;
import io.blockring.demo.OriginTraffic;
import io.blockring.demo.S3Reader;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * Cold blocks of a slow bucket, read through three nodes as processes: followers of one fill, small
 * reads in mid-block, one reader of a whole object, in one request and in many. Every byte is
 * compared with what it must be.
 */
public record FillBenchmark(Fleet fleet, SlowBucket bucket, int blocks) {
  private static final int BLOCK = Fleet.BLOCK;
  private static final int SMALL = 4 * 1024;
  private static final int RANGE = 1024 * 1024;
  private static final int IN_MID_BLOCK = 3 * 1024 * 1024;
  private static final int NODES = 3;

  /** As long as buckets take; who asks within it is a follower, not a late reader. */
  private static final Duration THINKS = Duration.ofMillis(100);

  /**
   * @param arguments a work folder, blocks of each object, the bucket's bytes per second and body
   */
  public static void main(String[] arguments) throws Exception {
    Path folder = Path.of(arguments[0]);
    int blocks = Integer.parseInt(arguments[1]);
    // One object for each part of the run.
    List<SampleFile> files =
        Stream.of("warm.bin", "followed.bin", "mid-block.bin", "whole.bin", "ranges.bin")
            .map(key -> SampleFile.ofBytes(key, (long) blocks * BLOCK, 1))
            .toList();
    // All on few processors: a node without a turn is no dead node.
    ClusterPlan plan = ClusterPlan.ofWeights(1, 2, 3).withSetting("timeouts.peer", "10s");
    EmbeddedBucket bucket = Fleet.bucketWith(folder, files);
    try (Fleet fleet = Fleet.open(folder, files, plan, bucket, NODES)) {
      SlowBucket slow = new SlowBucket(bucket, Long.parseLong(arguments[2]));
      new FillBenchmark(fleet, slow, blocks).run();
    }
  }

  private void run() throws Exception {
    List<SampleFile> files = fleet.files();
    try (CacheClient client = fleet.connect();
        ExecutorService readers = Executors.newVirtualThreadPerTaskExecutor()) {
      followers(files.get(0), client, readers); // Not printed: the nodes' compilers are at work.
      print(followers(files.get(1), client, readers), 10, 1);
      print(midBlock(files.get(2)), 1e3 * BLOCK / bucket.bytesPerSecond() / 4, 2);
    }
    long begun = System.nanoTime();
    overS3(1, files.get(3), 0, blocks * BLOCK);
    printRate("a whole object by one reader", System.nanoTime() - begun);
    begun = System.nanoTime();
    for (long offset = 0; offset < (long) blocks * BLOCK; offset += RANGE) {
      overS3(1, files.get(4), offset, RANGE);
    }
    printRate("a whole object in ranges of 1 MiB, one by one", System.nanoTime() - begun);
  }

  private record Stats(String name, Histogram micros, OriginTraffic asked) {}

  /** For each block: two S3 readers a node and three Java clients, all at once. */
  private Stats followers(SampleFile file, CacheClient client, ExecutorService readers)
      throws Exception {
    open(file);
    OpenObject object =
        client.open("/" + Fleet.VOLUME + "/" + file.path(), ReadScope.forReader(60_000));
    Histogram micros = new Histogram(3);
    bucket.reset();
    bucket.thinksFor(THINKS);
    // Block 0 came with the open.
    for (int block = 1; block < blocks; block++) {
      long offset = (long) block * BLOCK;
      List<Callable<Long>> follow = new ArrayList<>();
      for (int node = 1; node <= NODES; node++) {
        int through = node;
        follow.add(() -> overS3(through, file, offset, BLOCK));
        follow.add(() -> overS3(through, file, offset, BLOCK));
        follow.add(() -> overClient(client, object, file, offset));
      }
      bucket.nextFirstByte();
      for (Future<Long> first : readers.invokeAll(follow)) {
        micros.recordValue(Math.max(0, first.get() - bucket.firstByteNanos()) / 1_000);
      }
    }
    bucket.thinksFor(Duration.ZERO);
    return new Stats("followers' first byte behind the bucket's", micros, bucket.asked());
  }

  /** 4 KiB far behind the start of each cold block. */
  private Stats midBlock(SampleFile file) throws Exception {
    open(file);
    Histogram micros = new Histogram(3);
    bucket.reset();
    for (int block = 1; block < blocks; block++) {
      long begun = System.nanoTime();
      overS3(1 + block % NODES, file, (long) block * BLOCK + IN_MID_BLOCK, SMALL);
      micros.recordValue((System.nanoTime() - begun) / 1_000);
    }
    bucket.awaitBytes((blocks - 1L) * BLOCK);
    return new Stats("4 KiB in mid-block", micros, bucket.asked());
  }

  private void printRate(String what, long nanos) {
    double seconds = nanos / 1e9;
    double oneBody = (double) blocks * BLOCK / bucket.bytesPerSecond();
    System.out.printf(
        Locale.ROOT, "%s, cold: %.1f s, %.1f s at the rate of one body%n", what, seconds, oneBody);
    Goal.atLeast(what + ", times one body's rate", oneBody / seconds, 2);
  }

  private void print(Stats figures, double goalMillis, double goalRequests) {
    double p50 = figures.micros().getValueAtPercentile(50) / 1e3;
    double p99 = figures.micros().getValueAtPercentile(99) / 1e3;
    double requests = figures.asked().requests(Operation.GET) / (blocks - 1.0);
    double bytes = figures.asked().bytes(Operation.GET) / ((blocks - 1.0) * BLOCK);
    System.out.printf(
        Locale.ROOT,
        "%s: p50 %.1f ms, p99 %.1f ms, max %.1f ms (%d reads); GETs per block %.2f, bytes %.3f x%n",
        figures.name(),
        p50,
        p99,
        figures.micros().getMaxValue() / 1e3,
        figures.micros().getTotalCount(),
        requests,
        bytes);
    Goal.atMost(figures.name() + ", p50 ms", p50, goalMillis);
    Goal.atMost(figures.name() + ", p99 ms", p99, goalMillis);
    Goal.atMost(figures.name() + ", GETs per block", requests, goalRequests);
    Goal.atMost(figures.name() + ", bytes from the bucket", bytes, 1);
  }

  /** Every node knows the version, and block 0 is in. */
  private void open(SampleFile file) throws IOException {
    for (int node = 1; node <= NODES; node++) {
      overS3(node, file, 0, BLOCK);
    }
  }

  /** Returns when the first byte of the body was there. */
  private long overS3(int node, SampleFile file, long offset, int length) throws IOException {
    S3Reader reader = new S3Reader(fleet.node(node).s3Endpoint());
    S3Reader.Read read = reader.read(Fleet.VOLUME, file.path(), offset, length);
    Fleet.check(file, offset, read.bytes());
    return read.firstNanos();
  }

  private static long overClient(
      CacheClient client, OpenObject object, SampleFile file, long offset)
      throws IOException, ReadException {
    ByteBuffer bytes = ByteBuffer.allocate(BLOCK);
    BufferSink sink = new BufferSink(bytes);
    client.read(object, offset, BLOCK, sink, ReadScope.forReader(60_000));
    Fleet.check(file, offset, bytes.flip());
    return sink.firstNanos();
  }
}
