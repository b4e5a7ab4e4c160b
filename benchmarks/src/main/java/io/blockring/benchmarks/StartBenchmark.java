package io.blockring.benchmarks;

import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import io.blockring.demo.Programs;
import io.blockring.demo.S3Reader;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** What benchmarks/start.sh runs. */
public final class StartBenchmark {
  private static final int ROUNDS = 3;
  private static final int CONNECTIONS = 4;
  private static final int RANGE_BYTES = 4 << 20;
  private static final SampleFile FILE = SampleFile.ofBytes("weights", 1L << 30, 1);

  private enum Measure {
    READY("seconds until a node is ready", 2),
    READY_CPU("CPU-seconds until a node is ready", 4),
    GIB("seconds for the first GiB", 4),
    GIB_CPU("CPU-seconds for the first GiB", 6),
    MOUNT("seconds for cachectl mount", 1),
    STATUS("seconds for cachectl status", 0.25),
    FIRST_CALL("seconds for a user's first call, to a fresh node", 0.5);

    final String text;
    final double goal;

    Measure(String text, double goal) {
      this.text = text;
      this.goal = goal;
    }
  }

  private final Map<Measure, List<Double>> figures = new EnumMap<>(Measure.class);
  private final Path home;
  private final String launcher;
  private final boolean hasCaches;

  private StartBenchmark(Path folder, String launcher, boolean hasCaches) {
    this.home = folder.resolve("round");
    this.launcher = launcher;
    this.hasCaches = hasCaches;
  }

  /**
   * @param arguments an empty folder, and the launcher
   */
  public static void main(String[] arguments) throws Exception {
    Path folder = Path.of(arguments[0]);
    Path files = Files.createDirectory(folder.resolve("files"));
    try (InputStream content = FILE.open()) {
      Files.copy(content, files.resolve(FILE.path()));
    }
    StartBenchmark with = new StartBenchmark(folder, arguments[1], true);
    StartBenchmark without = new StartBenchmark(folder, arguments[1], false);
    try (GeneratedBucket bucket = GeneratedBucket.start("bucket", List.of());
        FileChannel file = FileChannel.open(files.resolve(FILE.path()))) {
      file.force(true);
      ByteBuffer expected = file.map(FileChannel.MapMode.READ_ONLY, 0, FILE.size()).load();
      ClusterPlan plan =
          ClusterPlan.ofWeights(1)
              .withVolume("files", new VolumePlan("file://" + files, Map.of()))
              .withVolume("bucket", VolumePlan.bucket("s3://bucket", bucket.endpoint()))
              .withEnvironment(bucket.environment());
      for (int round = 1; round <= ROUNDS; round++) {
        System.out.printf("round %d of %d%n", round, ROUNDS);
        without.round(plan, expected);
        with.round(plan, expected);
      }
    }
    String row = "%-50s %-20s %s%n";
    System.out.printf(row, "least/median/most", "with the caches", "without");
    for (Measure measure : Measure.values()) {
      System.out.printf(row, measure.text, with.spread(measure), without.spread(measure));
    }
    with.figures.forEach(
        (measure, all) -> Goal.atMost(measure.text, new Spread(all).median(), measure.goal));
  }

  private void round(ClusterPlan plan, ByteBuffer expected) throws Exception {
    try (LocalCluster cluster = LocalCluster.start(home, plan, 0)) {
      LocalNode node = cluster.node(1);
      long start = System.nanoTime();
      node.start(List.of(cachectl("serve")));
      awaitReady(node);
      add(Measure.READY, System.nanoTime() - start);
      add(Measure.READY_CPU, node.cpuTime().toNanos());
      if (hasCaches) {
        time(Measure.FIRST_CALL, "status", "--address=" + node.adminEndpoint());
        time(Measure.STATUS, "status", "--address=" + node.adminEndpoint());
      }
      String target = Files.createDirectory(home.resolve("mounted")).toString();
      String control = "--node=" + node.host().advertised() + ":" + node.ports().control();
      time(Measure.MOUNT, "mount", "/files", target, control, "--log=" + target + ".log");
      Programs.run("umount", target);
      readAll(node, expected);
    }
    Programs.run("rm", "-rf", home.toString());
  }

  /** Watches the log first: frequent requests would take the processors from the starting node. */
  private static void awaitReady(LocalNode node) throws InterruptedException {
    for (int i = 0; i < 6000 && node.isRunning() && !node.logTail().contains(" is up: "); i++) {
      Thread.sleep(10);
    }
    node.awaitReady(Duration.ofMinutes(1));
  }

  private void readAll(LocalNode node, ByteBuffer expected) throws Exception {
    S3Reader reader = new S3Reader(node.s3Endpoint());
    List<Callable<Boolean>> reads = new ArrayList<>();
    for (int at = 0; at < FILE.size(); at += RANGE_BYTES) {
      int offset = at;
      ByteBuffer range = expected.slice(offset, RANGE_BYTES);
      reads.add(() -> range.equals(reader.read("files", FILE.path(), offset, RANGE_BYTES).bytes()));
    }
    Duration before = node.cpuTime();
    long start = System.nanoTime();
    try (ExecutorService connections = Executors.newFixedThreadPool(CONNECTIONS)) {
      for (Future<Boolean> isRight : connections.invokeAll(reads)) {
        if (!isRight.get()) {
          throw new IllegalStateException("a range of " + FILE + " has wrong bytes");
        }
      }
    }
    add(Measure.GIB, System.nanoTime() - start);
    add(Measure.GIB_CPU, node.cpuTime().minus(before).toNanos());
  }

  /** Each round has a new home directory, so a first call finds nothing that a call has left. */
  private String[] cachectl(String... arguments) {
    String options = "BLOCKRING_JAVA_OPTIONS=" + (hasCaches ? "" : "-Xshare:auto");
    String java = "JAVA_HOME=" + System.getProperty("java.home");
    List<String> command = new ArrayList<>(List.of("env", "HOME=" + home, java, options, launcher));
    command.addAll(List.of(arguments));
    return command.toArray(String[]::new);
  }

  private void time(Measure measure, String... arguments) throws IOException {
    long start = System.nanoTime();
    Programs.run(cachectl(arguments));
    add(measure, System.nanoTime() - start);
  }

  private void add(Measure measure, long nanos) {
    figures.computeIfAbsent(measure, _ -> new ArrayList<>()).add(nanos / 1e9);
    System.out.printf("  %s%s: %.2f%n", measure.text, hasCaches ? "" : ", no cache", nanos / 1e9);
  }

  private String spread(Measure measure) {
    List<Double> all = figures.get(measure);
    return all == null ? "-" : new Spread(all).format("%.2f");
  }
}
