package io.blockring.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.cluster.membership.Eventually;
import java.io.IOException;
import java.io.InputStream;
import java.net.BindException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnClusterTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  @TempDir Path folder;

  @Test
  void tells_a_reader_at_once_that_the_bucket_is_the_node_itself() throws Exception {
    int port = freePort();
    try (TestedNode _ = readerOf(port, "--ports.s3=" + port)) {
      assertThat(error(port, "/data/file")).contains(refusal(port));
    }
  }

  @Test
  void reports_without_a_reader_that_the_bucket_is_another_member() throws Exception {
    try (TestedNode other = new TestedNode(folder.resolve("other"), "--node.id=gpu-02");
        TestedNode node =
            readerOf(
                other.address.s3Port(),
                "--cluster.join=127.0.0.1:" + other.address.controlPort())) {
      awaitProblem(node, other.address.s3Port());
    }
  }

  /** The node has no volume called "other", so a request without the mark gets NoSuchBucket. */
  @Test
  void the_doctor_says_that_the_bucket_is_the_node_itself() throws Exception {
    int port = freePort();
    String endpoint = "http://127.0.0.1:" + port;
    try (TestedNode node =
        new TestedNode(
            folder,
            "--ports.s3=" + port,
            "--volumes.data.origin.credentials.anonymous=true",
            "--volumes.data.origin.url=s3://other/part",
            "--volumes.data.origin.pathStyle=true",
            "--volumes.data.origin.endpoint=" + endpoint)) {
      assertThat(post(node, "doctor", "{}"))
          .containsPattern("cannot list /data[^\"]*" + refusal(port));
    }
  }

  @Test
  void reports_that_the_hub_is_the_node_itself() throws Exception {
    int port = freePort();
    try (TestedNode node =
        new TestedNode(
            folder,
            "--ports.hub=" + port,
            "--volumes.hub.origin.url=hf://",
            "--volumes.hub.origin.endpoint=http://127.0.0.1:" + port)) {
      assertThat(error(port, "/api/models/acme/bert")).contains(refusal(port));
      awaitProblem(node, port);
    }
  }

  @Test
  void reads_from_another_cluster_with_the_same_name_and_node_id() throws Exception {
    Path files = Files.createDirectory(folder.resolve("files"));
    Files.writeString(files.resolve("file"), "bytes");
    try (TestedNode other =
            new TestedNode(folder.resolve("other"), "--volumes.data.origin.url=file://" + files);
        TestedNode node = readerOf(other.address.s3Port())) {
      assertThat(node.get(node.address.s3Port(), "/data/file")).asString(UTF_8).isEqualTo("bytes");
    }
  }

  private TestedNode readerOf(int port, String... flags) throws Exception {
    Stream<String> volume =
        Stream.of(
                "url=s3://data",
                "endpoint=http://127.0.0.1:" + port,
                "pathStyle=true",
                "credentials.entry=anonymous")
            .map(key -> "--volumes.data.origin." + key);
    return new TestedNode(folder, Stream.concat(volume, Stream.of(flags)).toArray(String[]::new));
  }

  private static void awaitProblem(TestedNode node, int port) throws InterruptedException {
    Eventually.within(PATIENCE, () -> status(node).contains(refusal(port)), () -> status(node));
  }

  private static String status(TestedNode node) {
    try {
      return node.admin("status");
    } catch (IOException e) {
      return e.toString();
    }
  }

  private static String refusal(int port) {
    return "http://127.0.0.1:" + port + ", from the setting endpoint, leads to this cluster";
  }

  private static String error(int port, String path) throws IOException {
    URI uri = URI.create("http://127.0.0.1:" + port + path);
    var connection = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
    assertThat(connection.getResponseCode()).isEqualTo(503);
    try (InputStream body = connection.getErrorStream()) {
      return new String(body.readAllBytes(), UTF_8);
    }
  }

  private static String post(TestedNode node, String endpoint, String json) throws IOException {
    URI uri = URI.create("http://127.0.0.1:" + node.address.adminPort() + "/api/v1/" + endpoint);
    var connection = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
    connection.setRequestProperty("Content-Type", "application/json");
    connection.setDoOutput(true);
    connection.getOutputStream().write(json.getBytes(UTF_8));
    try (InputStream body = connection.getInputStream()) {
      return new String(body.readAllBytes(), UTF_8);
    }
  }

  /** The kernel gives these ports to nobody who does not ask for them. */
  private static int freePort() throws IOException {
    for (int port = ThreadLocalRandom.current().nextInt(10_000, 14_000); ; port++) {
      try (ServerSocket _ = new ServerSocket(port)) {
        return port;
      } catch (BindException _) {
        // The next one may be free.
      }
    }
  }
}
