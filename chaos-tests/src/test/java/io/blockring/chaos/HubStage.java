package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.ClusterStatus;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Nodes with the volume {@code /hub}, and the clients of a Hub. */
final class HubStage implements AutoCloseable {
  static final Duration WITHIN = Duration.ofSeconds(300);

  /** Nodes and clients of a stage take a larger file for one above 50 GB. */
  static final long MAX_PLAIN_BYTES = Long.getLong("blockring.hub.maxPlainBytes", 33 << 20);

  /** The variables of the machine would hide the faults of Xet and of time-outs. */
  private static final List<String> DEFAULT_CLIENT =
      List.of(
          "env",
          "-u",
          "HF_HUB_DISABLE_XET",
          "-u",
          "HF_HUB_DOWNLOAD_TIMEOUT",
          "-u",
          "HF_HUB_ETAG_TIMEOUT",
          "-u",
          "HF_TOKEN",
          "HF_HUB_DISABLE_PROGRESS_BARS=1",
          "HF_HUB_DISABLE_TELEMETRY=1");

  final LocalCluster cluster;
  private final Path home;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  HubStage(Path home, ClusterPlan plan, VolumePlan hub) throws IOException, InterruptedException {
    this.home = home;
    this.cluster =
        LocalCluster.start(
            home,
            plan.withJvmFlags(NodeArchive.flags())
                .withJvmFlags("-Dblockring.hub.maxPlainBytes=" + MAX_PLAIN_BYTES)
                // Everything shares one machine: a node may get no processor for a while.
                .withSetting("timeouts.peer", "30s")
                .withVolume("hub", hub));
    try {
      awaitReady();
    } catch (InterruptedException | RuntimeException | AssertionError e) {
      close();
      throw e;
    }
  }

  /** Returns a volume of a fake Hub. No request is hedged, so that the counts are exact. */
  static VolumePlan volumeOf(FakeHub hub) {
    return new VolumePlan("hf://", Map.of("origin.endpoint", hub.endpoint().toString()))
        .with("origin.redirectHosts", "127.0.0.1")
        .with("origin.hedgeAfter", "10m");
  }

  private void awaitReady() throws InterruptedException {
    cluster.awaitReady(WITHIN);
    ClusterStatus.awaitOneRing(cluster, WITHIN);
  }

  /** Stops all nodes, and then starts them. */
  void restart() throws IOException, InterruptedException {
    for (LocalNode node : cluster.nodes()) {
      node.terminate(WITHIN);
    }
    for (LocalNode node : cluster.nodes()) {
      node.start();
    }
    awaitReady();
  }

  /** Returns a node's Hub endpoint. Any number names a node. */
  URI endpoint(int number) {
    LocalNode node = cluster.nodes().get(number % cluster.nodes().size());
    return URI.create("http://127.0.0.1:" + node.ports().hub());
  }

  /**
   * @param headers names and values, alternating
   */
  HttpResponse<byte[]> send(String method, URI uri, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(uri)
            .timeout(WITHIN)
            .method(method, HttpRequest.BodyPublishers.noBody());
    return http.send(
        (headers.length == 0 ? request : request.headers(headers)).build(),
        HttpResponse.BodyHandlers.ofByteArray());
  }

  MountedDirectory mount(String... options) throws IOException, InterruptedException {
    return MountedDirectory.mount(
        "/hub", Files.createTempDirectory(home, "mount"), cluster.node(1), options);
  }

  /**
   * Runs a function of {@code hub_clients.py} with an empty cache, and returns what it printed.
   *
   * @param variables as in {@code HF_ENDPOINT=…}
   */
  String python(String environment, List<String> variables, String... arguments) throws Exception {
    Path script = home.resolve("hub_clients.py");
    synchronized (this) {
      if (!Files.exists(script)) {
        try (InputStream text = HubStage.class.getResourceAsStream("/hub_clients.py")) {
          Files.copy(text, script);
        }
      }
    }
    List<String> command = new ArrayList<>(DEFAULT_CLIENT);
    command.add("HF_HOME=" + Files.createTempDirectory(home, "client"));
    command.add("MAX_PLAIN_BYTES=" + MAX_PLAIN_BYTES);
    command.addAll(variables);
    command.addAll(List.of(environment + "/bin/python", script.toString()));
    command.addAll(List.of(arguments));
    MountedDirectory.Ended ended =
        MountedDirectory.run(WITHIN.multipliedBy(4), command.toArray(String[]::new));
    assertThat(ended.status())
        .as("%s %s: %s", variables, List.of(arguments), ended.output())
        .isZero();
    return ended.output().strip();
  }

  /** Returns the configuration and the tokenizer of the model that {@code .ci/run} has fetched. */
  static Map<String, FakeHub.File> modelIn(String environment) throws IOException {
    Map<String, FakeHub.File> files = new HashMap<>();
    try (Stream<Path> model = Files.list(Path.of(environment, "model"))) {
      for (Path file : model.filter(Files::isRegularFile).toList()) {
        files.put(file.getFileName().toString(), FakeHub.File.of(Files.readAllBytes(file)));
      }
    }
    return files;
  }

  @Override
  public void close() {
    cluster.close();
    http.close();
  }
}
