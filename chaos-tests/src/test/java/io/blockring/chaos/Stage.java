package io.blockring.chaos;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.Address;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Login;
import io.blockring.cachectl.admin.Request;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.ClusterStatus;
import io.blockring.demo.EmbeddedBucket;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginTraffic;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A bucket with files, served over S3 and counted, and a cluster of node processes before it. The
 * bucket is the volume {@code models}, and its keys never change unless a scenario says otherwise.
 *
 * <p>With Toxiproxy, every byte between readers and nodes, between nodes, and between nodes and
 * bucket crosses it, Hazelcast's too. A link is one port of one node (or the bucket) for all who
 * connect to it: a fault between two nodes alone takes a proxied plan without Toxiproxy, which gets
 * a {@link Firewall}.
 */
final class Stage implements AutoCloseable {
  static final String VOLUME = "models";
  static final String BUCKET = "acme-models";

  private static final Duration READY = Duration.ofSeconds(120);
  private static final Duration STILL = Duration.ofMillis(200);
  private static final Duration ANSWER = Duration.ofSeconds(60);

  private final EmbeddedBucket bucket;
  private final LocalCluster cluster;
  private final @Nullable Toxiproxy toxiproxy;
  private final Firewall firewall = new Firewall();

  private Stage(EmbeddedBucket bucket, LocalCluster cluster, @Nullable Toxiproxy toxiproxy) {
    this.bucket = bucket;
    this.cluster = cluster;
    this.toxiproxy = toxiproxy;
  }

  /** Starts everything; the nodes are ready and on one ring when it returns. */
  static Stage open(
      Path directory,
      Collection<SampleFile> files,
      UnaryOperator<ClusterPlan> changes,
      Integer... weights)
      throws IOException, InterruptedException {
    return open(null, directory, files, changes, weights);
  }

  /**
   * The same with Toxiproxy on every link.
   *
   * @param toxiproxy belongs to the stage from now on; null for none
   */
  static Stage open(
      @Nullable Toxiproxy toxiproxy,
      Path directory,
      Collection<SampleFile> files,
      UnaryOperator<ClusterPlan> changes,
      Integer... weights)
      throws IOException, InterruptedException {
    EmbeddedBucket bucket = EmbeddedBucket.start(directory.resolve("bucket"), BUCKET);
    try {
      bucket.putAll("", files, _ -> {});
      URI endpoint =
          toxiproxy == null ? bucket.endpoint() : Links.toBucket(toxiproxy, bucket.endpoint());
      VolumePlan models = VolumePlan.bucket("s3://" + bucket.name(), endpoint);
      ClusterPlan plan =
          ClusterPlan.ofWeights(weights)
              .withJvmFlags(NodeArchive.flags())
              .withVolume(VOLUME, models.with("freshness", "immutable"))
              .withEnvironment(bucket.credentials().environment());
      ClusterPlan changed = changes.apply(toxiproxy == null ? plan : plan.proxied());
      LocalCluster cluster = LocalCluster.start(directory, changed);
      try {
        Stage stage = new Stage(bucket, cluster, toxiproxy);
        if (toxiproxy != null) {
          Links.toNodes(toxiproxy, cluster.nodes());
        } else if (changed.isProxied()) {
          stage.firewall.forwardTo(cluster.nodes());
        }
        cluster.awaitReady(READY);
        stage.awaitOneRing();
        return stage;
      } catch (IOException | InterruptedException | RuntimeException e) {
        cluster.close();
        throw e;
      }
    } catch (IOException | InterruptedException | RuntimeException e) {
      bucket.close();
      throw e;
    }
  }

  @Nullable Toxiproxy toxiproxy() {
    return toxiproxy;
  }

  Firewall firewall() {
    return firewall;
  }

  EmbeddedBucket bucket() {
    return bucket;
  }

  LocalNode node(int number) {
    return cluster.node(number);
  }

  List<LocalNode> nodes() {
    return cluster.nodes();
  }

  /** One S3 reader for each node. */
  List<S3Reads> s3Readers(String volume) {
    return nodes().stream()
        .map(node -> new S3Reads("S3 of " + node.name(), volume, node.s3Endpoint()))
        .toList();
  }

  /** Returns when every node is ready and sees every other alive, on the same ring. */
  void awaitOneRing() throws InterruptedException {
    for (LocalNode node : nodes()) {
      node.awaitReady(READY);
    }
    ClusterStatus.awaitOneRing(cluster, READY);
  }

  /** Returns when no node sees an outage of a bucket. */
  void awaitBucket() throws InterruptedException {
    Await.until(
        "the probes of all nodes reach the bucket",
        READY,
        () -> {
          try {
            return sum("blockring_origin_outage") == 0 ? null : "a node sees an outage";
          } catch (IOException e) {
            return e.toString();
          }
        });
  }

  /** What a node says of itself. */
  static Json status(LocalNode node) throws CommandFailure {
    Address address = new Address(node.host().bound(), node.ports().admin(), /* isTls= */ false);
    return new AdminClient(List.of(address), ANSWER, Login.NONE).ask(Request.get("status"));
  }

  /** The sum of a metric's values, over its labels, as a node shows them now. */
  double metric(int number, String name) throws IOException, InterruptedException {
    return metric(node(number), name);
  }

  /**
   * The same of a node without a stage.
   *
   * @param name may go on with all labels of one value
   */
  static double metric(LocalNode node, String name) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(node.adminEndpoint().resolve("/metrics")).timeout(ANSWER).build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(request, HttpResponse.BodyHandlers.ofLines())
          .body()
          .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }
  }

  /** Blocks that the bucket sent again because the node that had them did not answer in time. */
  long detours() throws IOException, InterruptedException {
    return sum("blockring_fill_detours_total");
  }

  private long sum(String metric) throws IOException, InterruptedException {
    double sum = 0;
    for (int node = 1; node <= nodes().size(); node++) {
      sum += metric(node, metric);
    }
    return (long) sum;
  }

  /**
   * What the bucket was asked for, when that has come to rest: the proxy counts bytes after it has
   * passed them on.
   */
  OriginTraffic settledTraffic() throws InterruptedException {
    OriginTraffic[] last = {bucket.proxy().traffic()};
    long[] changedNanos = {System.nanoTime()};
    Await.until(
        "the bucket's counters stand still",
        ANSWER,
        () -> {
          OriginTraffic now = bucket.proxy().traffic();
          if (!now.equals(last[0])) {
            last[0] = now;
            changedNanos[0] = System.nanoTime();
          }
          return System.nanoTime() - changedNanos[0] > STILL.toNanos() ? null : "they move";
        });
    return last[0];
  }

  /** Every warning and error in the nodes' logs. */
  List<String> complaints() throws IOException {
    List<String> complaints = new ArrayList<>();
    for (LocalNode node : nodes()) {
      Files.readAllLines(node.logFile()).stream()
          .filter(line -> line.contains(" WARN ") || line.contains(" ERROR "))
          .map(line -> node.name() + " " + line)
          .forEach(complaints::add);
    }
    return complaints;
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    firewall.close();
    bucket.close();
    if (toxiproxy != null) {
      toxiproxy.close();
    }
  }
}
