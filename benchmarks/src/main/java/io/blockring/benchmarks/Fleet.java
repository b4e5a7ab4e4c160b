package io.blockring.benchmarks;

import io.blockring.client.CacheClient;
import io.blockring.client.CacheClientSettings;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.ClusterStatus;
import io.blockring.demo.CountedBucket;
import io.blockring.demo.EmbeddedBucket;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginTraffic;
import io.blockring.demo.Programs;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/** Node processes in front of a counted bucket, and what operators do to them with cachectl. */
public final class Fleet implements AutoCloseable {
  public static final int BLOCK = 4 << 20;
  public static final String VOLUME = "models";

  private static final Duration READY = Duration.ofMinutes(3);
  private static final int MAX_TRIES = 20;
  private static final Duration ANSWER = Duration.ofSeconds(5);

  private final Path folder;
  private final CountedBucket bucket;
  private final LocalCluster cluster;
  private final List<SampleFile> files;
  private final HttpClient http = HttpClient.newHttpClient();
  private final List<LocalNode> up;

  private Fleet(
      Path folder, CountedBucket bucket, LocalCluster cluster, List<SampleFile> files, int up) {
    this.folder = folder;
    this.bucket = bucket;
    this.cluster = cluster;
    this.files = files;
    this.up = new ArrayList<>(cluster.nodes().subList(0, up));
  }

  /** Nodes of equal weight that keep blocks on their disks alone. */
  public static ClusterPlan nodes(int count) {
    return ClusterPlan.ofWeights(Collections.nCopies(count, 10).toArray(Integer[]::new))
        .withSetting("memory.size", "0")
        .withoutLocalCopies()
        .withStoreBudget("1GiB");
  }

  /** Puts files into a bucket of its own, and starts nodes in front of it. */
  public static Fleet open(Path folder, List<SampleFile> files, ClusterPlan plan)
      throws IOException, InterruptedException {
    return open(folder, files, plan, bucketWith(folder, files), plan.weights().size());
  }

  /** An embedded bucket that has these files. */
  public static EmbeddedBucket bucketWith(Path folder, List<SampleFile> files)
      throws IOException, InterruptedException {
    EmbeddedBucket bucket = EmbeddedBucket.start(folder.resolve("bucket"), "bench");
    bucket.putAll("", files, _ -> {});
    return bucket;
  }

  /**
   * Starts nodes in front of the bucket of {@link #VOLUME}, and returns when they are one ring.
   *
   * @param files that the bucket has
   * @param bucket closed with the fleet, or when it does not start
   * @param started of the plan's nodes; the others join through {@link #join}
   */
  public static Fleet open(
      Path folder, List<SampleFile> files, ClusterPlan plan, CountedBucket bucket, int started)
      throws IOException, InterruptedException {
    VolumePlan models =
        VolumePlan.bucket("s3://" + bucket.name(), bucket.endpoint())
            .with("freshness", "immutable");
    try {
      ClusterPlan withBucket =
          plan.withVolume(VOLUME, plan.volumes().getOrDefault(VOLUME, models))
              .withEnvironment(bucket.environment());
      LocalCluster cluster = LocalCluster.start(folder, withBucket, started);
      Fleet fleet = new Fleet(folder, bucket, cluster, files, started);
      fleet.awaitOneRing(started);
      return fleet;
    } catch (IOException | InterruptedException | RuntimeException e) {
      bucket.close(); // The nodes end with this process.
      throw e;
    }
  }

  public List<SampleFile> files() {
    return files;
  }

  /** What the bucket was asked and has sent. */
  public OriginTraffic traffic() {
    return bucket.traffic();
  }

  public LocalNode node(int number) {
    return cluster.node(number);
  }

  /** Nodes that run and are members. */
  public List<LocalNode> up() {
    return up;
  }

  /** The process ids of the nodes that are up. */
  public List<Long> pids() {
    return up.stream().map(LocalNode::pid).toList();
  }

  /** A client of its own, as a process that reads would have. */
  public CacheClient connect() throws IOException {
    return connect(
        CacheClientSettings.of(
            PeerCredentials.none(),
            up.stream().map(LocalNode::controlAddress).toArray(ControlAddress[]::new)));
  }

  /** On a busy machine a node that has just started may miss the first call's deadline. */
  public static CacheClient connect(CacheClientSettings settings) throws IOException {
    for (int tries = 1; ; tries++) {
      try {
        return CacheClient.connect(settings);
      } catch (IOException e) {
        if (tries == MAX_TRIES) {
          throw e;
        }
      }
    }
  }

  /** Starts a node that was laid out, and returns when all see it. */
  public void join(int number) throws IOException, InterruptedException {
    node(number).start();
    up.add(node(number));
    awaitOneRing(up.size());
  }

  /** Returns when all running nodes see this number of nodes alive on one ring. */
  public void awaitOneRing(int alive) throws InterruptedException {
    for (LocalNode node : up) {
      node.awaitReady(READY);
    }
    ClusterStatus.awaitOneRing(up, alive, READY);
  }

  /** Throws unless the bytes are those of the file. */
  public static void check(SampleFile file, long offset, ByteBuffer bytes) throws IOException {
    int wrong = file.firstDifference(offset, bytes);
    if (wrong >= 0) {
      throw new IOException("byte " + (offset + wrong) + " of " + file.path() + " is wrong");
    }
  }

  /** Brings every file in, by its owners. */
  public void warmUp() throws IOException, InterruptedException {
    cachectl("warmup", "/" + VOLUME, "--wait").orFail();
  }

  /**
   * What a command said.
   *
   * @param out standard output
   */
  public record Said(List<String> command, int exit, String out, String err, double seconds) {
    public Said orFail() throws IOException {
      if (exit != 0) {
        throw new IOException(command + " ended with " + exit + ": " + out + err);
      }
      return this;
    }
  }

  /** Runs cachectl as a process, as an operator does. */
  public Said cachectl(String... arguments) throws IOException, InterruptedException {
    return cachectl(0, arguments);
  }

  /**
   * The same.
   *
   * @param nice 19 leaves it what the nodes and their readers leave of the processors, as if it ran
   *     on another computer
   */
  public Said cachectl(int nice, String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("nice", "-n", "" + nice));
    command.addAll(
        Programs.java(
            List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"),
            "io.blockring.cachectl.command.Cachectl",
            "--address=" + node(1).host().bound() + ":" + node(1).ports().admin()));
    command.addAll(List.of(arguments));
    Path out = Files.createTempFile(folder, "cachectl", ".out");
    Path err = Files.createTempFile(folder, "cachectl", ".err");
    long begun = System.nanoTime();
    int exit =
        new ProcessBuilder(command)
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start()
            .waitFor();
    double seconds = (System.nanoTime() - begun) / 1e9;
    return new Said(
        List.of(arguments), exit, Files.readString(out), Files.readString(err), seconds);
  }

  /** The sum of a metric's values over its labels, unless the name gives them. */
  public double metric(LocalNode node, String name) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(node.adminEndpoint().resolve("/metrics")).timeout(ANSWER).build();
    try (Stream<String> lines = http.send(request, HttpResponse.BodyHandlers.ofLines()).body()) {
      return lines
          .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }
  }

  /** The same over the nodes that are up. */
  public double metric(String name) throws IOException, InterruptedException {
    double sum = 0;
    for (LocalNode node : up) {
      sum += metric(node, name);
    }
    return sum;
  }

  /** Returns when a metric of the nodes has not changed for three seconds. */
  public void awaitStill(String name) throws InterruptedException {
    double[] last = {-1};
    long[] changed = {System.nanoTime()};
    Await.until(
        name + " stands still",
        READY,
        () -> {
          double now = metric(name);
          if (now != last[0]) {
            last[0] = now;
            changed[0] = System.nanoTime();
          }
          return System.nanoTime() - changed[0] > 3e9 ? null : "it is " + last[0];
        });
  }

  /** Processor time of the nodes that are up. */
  public double cpuSeconds() {
    return up.stream().mapToDouble(node -> node.cpuTime().toMillis() / 1e3).sum();
  }

  @Override
  public void close() throws IOException {
    http.close();
    cluster.close();
    bucket.close();
  }
}
