package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.ClusterStatus;
import io.blockring.demo.CountingProxy;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginFault;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A bucket is listed once, by one node; then every node answers listings while the bucket is down.
 * What an event names is known within seconds, also by a node that was away.
 */
@Timeout(600)
@Tag("long")
class ListingIndexIT {
  private static final Duration READY = Duration.ofSeconds(120);
  private static final String SECRET = "a secret of those who send events";
  private static final String CHANGED = "a";

  /** What file systems, URLs and XML make something else of. */
  private static final List<String> KEYS =
      List.of(
          CHANGED,
          "a/b",
          "a//b",
          "up/../b",
          "dot/./b",
          "folder/",
          "/leading",
          "50%2F50",
          "50%",
          "a b+c&d=e?f#g",
          "größe 大 😀",
          "<key>\"'",
          "tab\tand\u0001",
          "x".repeat(1024));

  @Test
  void every_node_answers_listings_and_learns_of_events(@TempDir Path directory) throws Exception {
    List<SampleFile> files = KEYS.stream().map(key -> SampleFile.ofBytes(key, 100, 1)).toList();
    try (GeneratedBucket bucket = GeneratedBucket.start(Stage.BUCKET, files);
        CountingProxy proxy =
            CountingProxy.start(new InetSocketAddress("127.0.0.1", bucket.endpoint().getPort()));
        LocalCluster cluster =
            LocalCluster.start(directory, plan(directory, proxy.endpoint()), 2)) {
      cluster.awaitReady(READY);
      ClusterStatus.awaitOneRing(cluster, READY);
      LocalNode first = cluster.node(1);
      assertThat(CachectlRun.at(first, "import", "/models").out())
          .contains("done: 14 objects, 1.4 KiB; 14 new, 0 changed, 0 deleted");
      awaitLine(cluster.node(2), "as of", "ls", "/models");
      assertThat(CachectlRun.at(cluster.node(2), "import", "/models").out())
          .contains("nothing changed: 14 objects");
      for (SampleFile file : files) {
        survives(first, file);
      }
      proxy.breakExceptProbes(new OriginFault.Refuse(500));
      for (LocalNode node : cluster.nodes()) {
        answersWithoutTheBucket(node);
      }
      proxy.heal();
      aNodeThatWasAwayLearnsOfAnEvent(first, cluster.node(2), bucket);
    }
  }

  private static ClusterPlan plan(Path directory, URI bucket) throws IOException {
    Path secret = Files.writeString(directory.resolve("events"), SECRET);
    Files.setPosixFilePermissions(secret, PosixFilePermissions.fromString("rw-------"));
    return ClusterPlan.ofWeights(1, 1)
        .withJvmFlags(NodeArchive.flags())
        .withVolume(
            "models", VolumePlan.bucket("s3://" + Stage.BUCKET, bucket).with("freshness", "ttl:1h"))
        .withSetting("security.eventsSecretFile", secret.toString())
        .withEnvironment(Map.of("AWS_ACCESS_KEY_ID", "any", "AWS_SECRET_ACCESS_KEY", "any"));
  }

  private static void survives(LocalNode node, SampleFile file) {
    String path = "/models/" + file.path();
    if (path.contains("/../")) {
      assertThat(CachectlRun.at(node, "cat", path).err()).contains("has a segment '..'");
      assertThat(CachectlRun.at(node, "status").out()).isNotEmpty().doesNotContain("has a segment");
      return;
    }
    assertThat(CachectlRun.at(node, "stat", path).out()).as(path).contains("(100 bytes)");
    CachectlRun read = CachectlRun.at(node, "cat", path);
    assertThat(read.bytes()).as(path + read.err()).hasSize(100);
    assertThat(file.firstDifference(0, ByteBuffer.wrap(read.bytes()))).as(path).isEqualTo(-1);
  }

  private static void answersWithoutTheBucket(LocalNode node) throws Exception {
    assertThat(paths(CachectlRun.at(node, "ls", "-r", "/models")))
        .containsExactlyInAnyOrderElementsOf(
            KEYS.stream()
                .map(key -> "/models/" + key.replace("\t", "\\t").replace("\1", "\\u0001"))
                .toList());
    assertThat(CachectlRun.at(node, "du", "/models", "--depth", "1").out())
        .contains("200 B   2 objects  /models/a/\n")
        .endsWith("1.4 KiB  14 objects  /models/\n");
    assertThat(CachectlRun.at(node, "ls", "/models", "--from", "bucket").code()).isNotZero();
    HttpResponse<String> listed =
        answer(HttpRequest.newBuilder(node.s3Endpoint().resolve("/models?list-type=2&prefix=50")));
    assertThat(listed.body()).contains("<KeyCount>2</KeyCount>", "<Key>50%2F50</Key>");
  }

  private static void aNodeThatWasAwayLearnsOfAnEvent(
      LocalNode first, LocalNode away, GeneratedBucket bucket) throws Exception {
    String path = "/models/" + CHANGED;
    assertThat(CachectlRun.at(away, "stat", path).out()).contains("(100 bytes)");
    away.pause();
    try {
      bucket.put(SampleFile.ofBytes(CHANGED, 2000, 2));
      String event =
          "{\"Records\": [{\"eventName\":\"s3:ObjectCreated:Put\",\"s3\":{\"bucket\":{\"name\":\"%s\"},\"object\":{\"key\":\"%s\"}}}]}"
              .formatted(Stage.BUCKET, URLEncoder.encode(CHANGED, StandardCharsets.UTF_8));
      assertThat(send(first, event, signature("another body")).statusCode()).isEqualTo(401);
      assertThat(send(first, event, signature(event)).body()).contains("\"taken\":1");
    } finally {
      away.resume();
    }
    awaitLine(first, "(2000 bytes)", "stat", path);
    awaitLine(away, "(2000 bytes)", "stat", path);
  }

  private static String signature(String body) throws Exception {
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(SECRET.getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
    return "sha256=" + HexFormat.of().formatHex(mac.doFinal(body.getBytes(StandardCharsets.UTF_8)));
  }

  private static HttpResponse<String> send(LocalNode node, String event, String signature)
      throws Exception {
    return answer(
        HttpRequest.newBuilder(node.adminEndpoint().resolve("/api/v1/events"))
            .header("content-type", "application/json")
            .header("x-blockring-signature", signature)
            .POST(HttpRequest.BodyPublishers.ofString(event)));
  }

  private static HttpResponse<String> answer(HttpRequest.Builder request) throws Exception {
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(request.timeout(READY).build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  private static void awaitLine(LocalNode node, String wanted, String... command)
      throws InterruptedException {
    Await.until(
        String.join(" ", command) + " at " + node.name() + " says " + wanted,
        READY,
        () -> {
          CachectlRun ended = CachectlRun.at(node, command);
          return (ended.out() + ended.err()).contains(wanted) ? null : ended.out() + ended.err();
        });
  }

  private static List<String> paths(CachectlRun ended) {
    return ended.out().lines().map(line -> line.substring(line.indexOf("/models"))).toList();
  }
}
