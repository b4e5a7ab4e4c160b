package io.blockring.benchmarks.dataset;

import com.google.errorprone.annotations.FormatMethod;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.ClusterStatus;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import io.blockring.demo.Programs;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalDouble;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Three nodes and one mount of all volumes, started by a release's launcher with default settings,
 * and their buckets. Only the ports, the folders and the volumes are configured.
 */
final class Release implements AutoCloseable {
  static final Duration BUCKET_DELAY = Duration.ofMillis(40);

  private static final Duration DEFAULT_FRESHNESS = Duration.ofSeconds(30);
  private static final Duration WAIT = Duration.ofMinutes(3);

  /** Where readers read. */
  enum Port {
    S3,
    MOUNT;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * What all rows share.
   *
   * @param launcher the release's {@code bin/cachectl}
   * @param period the freshness of the volumes that are not immutable
   */
  record Setup(String launcher, Duration period, List<Port> ports) {}

  private final Path folder;
  private final Setup setup;
  private final Map<String, GeneratedBucket> buckets = new LinkedHashMap<>();
  private final HttpClient http = HttpClient.newHttpClient();
  private ClusterPlan plan =
      new ClusterPlan(List.of(10, 10, 10), Map.of(), Map.of(), Map.of(), "10GiB", List.of(), false);
  private @Nullable LocalCluster cluster;
  private @Nullable MountedBy mount;

  Release(Path folder, Setup setup) {
    this.folder = folder;
    this.setup = setup;
  }

  /** Prints a line of progress with the time of day. */
  @FormatMethod
  static void say(String format, Object... arguments) {
    String text = String.format(Locale.ROOT, format, arguments);
    System.out.printf("%tT %s%n", LocalTime.now(ZoneId.systemDefault()), text);
  }

  /**
   * Starts a bucket, before the nodes start. Its volume has the bucket's name.
   *
   * @param isImmutable otherwise the volume has the setup's freshness
   */
  GeneratedBucket addBucket(String name, ImageNames files, boolean isImmutable) throws IOException {
    GeneratedBucket bucket = GeneratedBucket.start(name, List.of());
    buckets.put(name, bucket);
    bucket.generate(files);
    bucket.answerAfter(BUCKET_DELAY);
    VolumePlan volume =
        new VolumePlan("s3://" + name, Map.of("origin.endpoint", "" + bucket.endpoint()))
            .with("origin.pathStyle", "true");
    if (isImmutable) {
      volume = volume.with("freshness", "immutable");
    } else if (!setup.period().equals(DEFAULT_FRESHNESS)) {
      volume = volume.with("freshness", "ttl:" + setup.period().toSeconds() + "s");
    }
    plan = plan.withVolume(name, volume).withEnvironment(bucket.environment());

    return bucket;
  }

  /** Starts the nodes, and the mount if it is one of the ports. Returns when they answer. */
  void start() throws IOException, InterruptedException {
    if (cluster == null) {
      cluster = LocalCluster.start(folder, plan, 0);
    }
    for (LocalNode node : nodes()) {
      node.start(List.of(setup.launcher(), "serve"));
    }
    for (LocalNode node : nodes()) {
      node.awaitReady(WAIT);
    }
    ClusterStatus.awaitOneRing(nodes(), nodes().size(), WAIT);
    if (setup.ports().contains(Port.MOUNT)) {
      String command = " mount / DIRECTORY --foreground --node ";
      mount =
          new MountedBy(
              folder, "mount", setup.launcher() + command + nodes().getFirst().controlAddress());
    }
    say("the cluster is up");
  }

  /** Stops the mount and all nodes in order, and starts them again. */
  void restart() throws IOException, InterruptedException {
    unmount();
    nodes().forEach(node -> ProcessHandle.of(node.pid()).ifPresent(ProcessHandle::destroy));
    Await.until(
        "all nodes have stopped",
        WAIT,
        () -> nodes().stream().anyMatch(LocalNode::isRunning) ? "one still runs" : null);
    start();
  }

  List<LocalNode> nodes() {
    return Objects.requireNonNull(cluster).nodes();
  }

  MountedBy mount() {
    return Objects.requireNonNull(mount);
  }

  Supplier<Reader> readers(Port port, String volume) {
    return switch (port) {
      case S3 ->
          () -> new Reader.OfS3(nodes().stream().map(LocalNode::s3Endpoint).toList(), volume);
      case MOUNT -> () -> new Reader.OfMount(mount().file(volume));
    };
  }

  /** Runs a command to its end, and returns the seconds that it took. */
  double cachectl(String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(setup.launcher()));
    command.addAll(List.of(arguments));
    command.add("--address=" + nodes().getFirst().adminEndpoint());
    say("cachectl %s", String.join(" ", arguments));
    long start = System.nanoTime();
    String printed = Programs.run(command.toArray(String[]::new)).strip();
    double seconds = (System.nanoTime() - start) / 1e9;
    say("  after %.1f s: %s", seconds, printed.substring(printed.lastIndexOf('\n') + 1));
    return seconds;
  }

  /** Returns the sum of a metric over nodes and labels. It is empty if no node has the metric. */
  OptionalDouble metric(String name) throws IOException, InterruptedException {
    List<String> lines = new ArrayList<>();
    for (LocalNode node : nodes()) {
      HttpRequest request =
          HttpRequest.newBuilder(node.adminEndpoint().resolve("/metrics")).timeout(WAIT).build();
      lines.addAll(http.send(request, BodyHandlers.ofString()).body().lines().toList());
    }
    return lines.stream()
        .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .reduce(Double::sum);
  }

  private void unmount() throws IOException, InterruptedException {
    if (mount != null) {
      mount.close();
      mount = null;
    }
  }

  @Override
  public void close() throws IOException, InterruptedException {
    unmount();
    if (cluster != null) {
      cluster.close();
    }
    http.close();
    for (GeneratedBucket bucket : buckets.values()) {
      bucket.close();
    }
  }
}
