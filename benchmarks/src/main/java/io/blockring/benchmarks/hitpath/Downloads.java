package io.blockring.benchmarks.hitpath;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.Spread;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.Programs;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/** GETs of one whole object of 1 GiB: cold, from the node's own disk, and from its peers. */
final class Downloads {
  private static final SampleFile FILE = SampleFile.ofBytes("whole.bin", 1L << 30, 1);

  /** Each is read once. The first ones show the path to the compilers; the last three count. */
  private static final List<SampleFile> FIRST_READS =
      IntStream.rangeClosed(1, 6)
          .mapToObj(number -> SampleFile.ofBytes("part-" + number, FILE.size(), number))
          .toList();

  private static final int WARM_UP_READS = 12;
  private static final double GIGABYTES = FILE.size() / 1e9;
  private static final long STREAM_BYTES_PER_SECOND = 90_000_000;

  /**
   * @param cpuPerGb seconds of the servers, without their compilers
   */
  private record Cost(double cpuPerGb, double compilersPerGb, double gigabytesPerSecond) {}

  private Downloads() {}

  /** The object from the node's own disk and from nginx, in turns. */
  static void warm(Servers servers, ServingNode node, Nginx nginx, int turns) throws IOException {
    servers.add(FILE);
    String path = "/" + ServingNode.VOLUME + "/" + FILE.path();
    get("node, first read", node.node().ports().s3(), path, node.pids());
    // A disk that lags stores only a part of the first read.
    besideNginx("own disk", node.node().ports().s3(), path, node.pids(), nginx, turns);
  }

  /** Reads a resident object and nginx's file in turns, after some reads for the compilers. */
  private static void besideNginx(
      String name, int port, String path, List<Long> pids, Nginx nginx, int turns)
      throws IOException {
    for (int i = 0; i < WARM_UP_READS; i++) {
      get(name + ", warm-up", port, path, pids);
      get("nginx, warm-up", nginx.port(), "/" + FILE.path(), nginx.pids());
    }
    List<Double> ratios = new ArrayList<>();
    for (int i = 0; i < 3 * turns; i++) {
      ratios.add(
          get(name, port, path, pids).cpuPerGb
              / get("nginx tuned", nginx.port(), "/" + FILE.path(), nginx.pids()).cpuPerGb);
    }
    Goal.atMost(
        "1 GiB over S3, " + name + ", CPU per GB of all nodes, of tuned nginx",
        new Spread(ratios).median(),
        1.2);
  }

  /** Three nodes have an object, and one of them is asked for it again and again. */
  static void fromPeers(Path folder, Servers servers, Nginx nginx, int turns) throws Exception {
    GeneratedBucket bucket = GeneratedBucket.start(Fleet.VOLUME, FIRST_READS);
    try (Fleet fleet = Fleet.open(folder, FIRST_READS, plan(1, 1, 1), bucket, 3)) {
      servers.pin(fleet.pids());
      List<Double> first = new ArrayList<>();
      for (SampleFile file : FIRST_READS) {
        fleet.cachectl("warmup", pathOf(file), "--wait").orFail();
        settle();
        first.add(get("3 nodes, first read", fleet, file).cpuPerGb);
        awaitCopies(fleet);
        get("3 nodes, second read", fleet, file);
      }
      Goal.atMost("3 nodes, first read, CPU seconds per GB of all nodes", ofLast(first), 1.0);
      servers.add(FILE);
      String last = pathOf(FIRST_READS.getLast());
      besideNginx("local copies", fleet.node(1).ports().s3(), last, fleet.pids(), nginx, turns);
    }
  }

  private static double ofLast(List<Double> figures) {
    return new Spread(figures.subList(figures.size() - 3, figures.size())).median();
  }

  /**
   * Copies that the disk could not take during a read are made later, and are not the next read's
   * cost.
   */
  private static void awaitCopies(Fleet fleet) throws IOException, InterruptedException {
    String pending = "blockring_local_copies_pending";
    double before = fleet.cpuSeconds();
    double late = fleet.metric(fleet.node(1), pending);
    Await.until(
        "the local copies are made",
        Duration.ofMinutes(1),
        () -> fleet.metric(fleet.node(1), pending) == 0 ? null : "some are pending");
    System.out.printf(
        Locale.ROOT,
        "%.0f local copies after the read: %.2f CPU-s with compilers and polling; %.0f skipped%n",
        late,
        fleet.cpuSeconds() - before,
        fleet.metric(fleet.node(1), "blockring_local_copies_skipped_total"));
  }

  /** One node in front of a bucket, with and without a limit on each of the bucket's streams. */
  static void cold(Path folder, Servers servers) throws Exception {
    GeneratedBucket bucket = GeneratedBucket.start(Fleet.VOLUME, FIRST_READS);
    try (Fleet fleet = Fleet.open(folder, FIRST_READS, plan(1), bucket, 1)) {
      servers.pin(fleet.pids());
      List<Double> ratios = new ArrayList<>();
      for (SampleFile file : FIRST_READS) {
        settle();
        Cost direct =
            get("the bucket itself", bucket.endpoint().getPort(), pathOf(file), List.of());
        Cost cold = get("cold, no limit", fleet, file);
        ratios.add(cold.gigabytesPerSecond / direct.gigabytesPerSecond);
      }
      Goal.atLeast("cold 1 GiB, times one stream of the bucket", ofLast(ratios), 1);
      bucket.limitStreams(STREAM_BYTES_PER_SECOND);
      List<Double> streams = new ArrayList<>();
      for (SampleFile file : FIRST_READS.subList(0, 3)) {
        fleet.cachectl("evict", pathOf(file)).orFail();
        settle();
        Cost limited = get("cold, streams of 90 MB/s", fleet, file);
        streams.add(limited.gigabytesPerSecond * 1e9 / STREAM_BYTES_PER_SECOND);
      }
      Goal.atLeast("cold 1 GiB, times one stream of 90 MB/s", ofLast(streams), 3);
    }
  }

  /**
   * Lets the disk finish earlier writes. Then touches free memory: a virtual machine gives that
   * back to its host, and the next use of it is slow.
   */
  private static void settle() throws IOException {
    Programs.run("sync");
    Programs.run("dd", "if=/dev/zero", "of=/dev/null", "bs=3000M", "count=1", "iflag=fullblock");
  }

  private static String pathOf(SampleFile file) {
    return "/" + Fleet.VOLUME + "/" + file.path();
  }

  private static ClusterPlan plan(Integer... weights) {
    return ClusterPlan.ofWeights(weights)
        .withSetting("memory.size", "0")
        .withSetting("timeouts.peer", "10s")
        .withStoreBudget("8GiB");
  }

  private static Cost get(String name, Fleet fleet, SampleFile file) throws IOException {
    return get(name, fleet.node(1).ports().s3(), pathOf(file), fleet.pids());
  }

  /** Checks the length only: the server is what is measured. */
  private static Cost get(String name, int port, String path, List<Long> pids) throws IOException {
    double compilersBefore = Processor.compilerSeconds(pids);
    double before = Processor.seconds(pids);
    long begun = System.nanoTime();
    long received = 0;
    try (Wire wire = Wire.plain(port).connect()) {
      wire.write(
          StandardCharsets.US_ASCII.encode(
              "GET " + path + " HTTP/1.1\r\nhost: 127.0.0.1\r\nconnection: close\r\n\r\n"));
      ByteBuffer buffer = ByteBuffer.allocateDirect(1 << 20);
      while (wire.in().read(buffer.clear()) >= 0) {
        received += buffer.position();
      }
    }
    if (received < FILE.size()) {
      throw new IOException(name + " sent " + received + " of " + FILE.size() + " bytes");
    }
    double seconds = (System.nanoTime() - begun) / 1e9;
    double all = Processor.seconds(pids) - before;
    double compilers = Processor.compilerSeconds(pids) - compilersBefore;
    Cost cost = new Cost((all - compilers) / GIGABYTES, compilers / GIGABYTES, GIGABYTES / seconds);
    System.out.printf(
        Locale.ROOT,
        "1 GiB, %-26s %.3f CPU-s/GB (compilers %.3f more), %.2f GB/s%n",
        name,
        cost.cpuPerGb,
        cost.compilersPerGb,
        cost.gigabytesPerSecond);
    return cost;
  }
}
