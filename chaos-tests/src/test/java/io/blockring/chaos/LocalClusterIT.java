package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import io.blockring.demo.SampleFile;
import io.blockring.demo.SampleFiles;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class LocalClusterIT {
  private static final Duration READY = Duration.ofSeconds(120);

  @Test
  void a_node_can_be_killed_restarted_paused_and_stopped(@TempDir Path directory) throws Exception {
    Path data = directory.resolve("data");
    new SampleFiles(4, 0.001).writeTo(data);
    ClusterPlan plan =
        ClusterPlan.ofWeights(1)
            .withVolume("data", new VolumePlan("file://" + data, Map.of()))
            .withStoreBudget("256MiB")
            .withJvmFlags(NodeArchive.flags());
    try (LocalCluster cluster = LocalCluster.start(directory, plan)) {
      LocalNode node = cluster.node(1);
      node.awaitReady(READY);
      assertThat(node.rssBytes()).isBetween(20L << 20, 4L << 30);
      assertThat(node.cpuTime()).isPositive();
      readsRight(node);

      node.kill();
      assertThat(node.isRunning()).isFalse();
      assertThatThrownBy(node::rssBytes).hasMessage("node-1 does not run");
      node.start();
      node.awaitReady(READY);
      readsRight(node);

      node.pause();
      // On a busy machine, some threads run on for a moment after the signal.
      Await.until(
          "the node is silent",
          READY,
          () -> {
            Throwable silence = catchThrowable(() -> node.awaitReady(Duration.ofMillis(1)));
            return String.valueOf(silence).contains("/readyz does not answer")
                ? null
                : "it answers";
          });
      node.resume();
      node.awaitReady(READY);

      assertThat(node.terminate(READY)).isIn(0, 143);
    }
  }

  @Test
  void a_node_sizes_its_pools_for_the_host_that_its_jvm_sees(@TempDir Path directory)
      throws Exception {
    ClusterPlan plan =
        ClusterPlan.ofWeights(1)
            .withVolume(
                "data",
                new VolumePlan("s3://data", Map.of("origin.endpoint", "http://127.0.0.1:1")))
            .withStoreBudget("256MiB")
            .withSetting("limits.bytesInFlight", "auto")
            .withSetting("limits.connections", "2048")
            .withJvmFlags(NodeArchive.flags())
            .withJvmFlags("-XX:ActiveProcessorCount=128", "-XX:MaxRAM=2t");
    try (LocalCluster cluster = LocalCluster.start(directory, plan);
        HttpClient http = HttpClient.newHttpClient()) {
      cluster.awaitReady(READY);
      HttpRequest scrape =
          HttpRequest.newBuilder(cluster.node(1).adminEndpoint().resolve("/metrics"))
              .timeout(READY)
              .build();
      assertThat(http.send(scrape, HttpResponse.BodyHandlers.ofString()).body())
          .containsPattern("pool_limit.*\"buffers-spare\".* 768\\.0")
          .containsPattern("pool_limit.*\"s3-reads\".* 512\\.0")
          .containsPattern("pool_limit.*\"block-sends\".* 64\\.0")
          .containsPattern("origin_concurrency_limit.* 1024\\.0");
    }
  }

  @Test
  void a_node_that_cannot_start_says_why_in_the_message(@TempDir Path directory) throws Exception {
    ClusterPlan plan =
        ClusterPlan.ofWeights(1)
            .withJvmFlags(NodeArchive.flags())
            .withSetting("memory.sise", "1MiB");
    try (LocalCluster cluster = LocalCluster.start(directory, plan)) {
      assertThatThrownBy(() -> cluster.awaitReady(READY))
          .hasMessageContaining("node-1 ended with status")
          .hasMessageContaining("memory.size");
    }
  }

  private static void readsRight(LocalNode node) throws Exception {
    SampleFiles samples = new SampleFiles(4, 0.001);
    SampleFile file = samples.under("datasets/").getFirst();
    try (S3Reads reader = new S3Reads(node.name(), "data", node.s3Endpoint())) {
      assertThat(reader.read(file, 0, (int) file.size())).isNull();
      assertThat(reader.findings().wrong()).isEmpty();
    }
  }
}
