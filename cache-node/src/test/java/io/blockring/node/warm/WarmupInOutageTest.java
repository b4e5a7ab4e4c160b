package io.blockring.node.warm;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.TestedNode;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import org.gaul.s3proxy.S3Proxy;
import org.gaul.s3proxy.nio2blob.TransientNio2BlobStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A whole node warms paths up, and again after its bucket has stopped. */
@Timeout(180)
@Tag("long")
class WarmupInOutageTest {
  @Test
  void warm_folders_and_files_are_complete(@TempDir Path folder) throws Exception {
    TransientNio2BlobStore store = new TransientNio2BlobStore();
    store.createContainer("bucket");
    S3Proxy bucket =
        S3Proxy.builder().blobStore(store).endpoint(URI.create("http://127.0.0.1:0")).build();
    bucket.start();
    for (String key : new String[] {"sd/a", "sd/in/b", "sd/large", "alone/c"}) {
      send(
          "PUT",
          bucket.getPort(),
          "/bucket/" + key,
          "x".repeat(key.endsWith("large") ? 300_000 : 9));
    }
    try (TestedNode node =
        new TestedNode(
            folder,
            "--volumes.m.origin.url=s3://bucket",
            "--volumes.m.origin.endpoint=http://127.0.0.1:" + bucket.getPort(),
            "--volumes.m.origin.pathStyle=true",
            "--volumes.m.origin.credentials.entry=anonymous",
            "--volumes.m.blockBytes=256KiB",
            "--volumes.m.freshness=ttl:1ms")) {
      warm(node, "/m/sd");
      warm(node, "/m/alone/c");
      bucket.stop();
      for (String path : new String[] {"/m/sd", "/m/sd/in/", "/m/alone/c", "/m/sd/a"}) {
        warm(node, path);
      }
    } finally {
      bucket.stop();
    }
  }

  private static void warm(TestedNode node, String path) throws Exception {
    String set = "{\"name\": \"w\", \"paths\": [\"" + path + "\"]}";
    String now = send("POST", node.address.adminPort(), "/api/v1/warmups", set);
    while (now.matches("(?s).*\"(waiting|listing|fetching|checking)\".*")) {
      Thread.sleep(50);
      now = node.admin("warmups/w");
    }
    assertThat(now).as(path).contains("\"complete\"");
  }

  private static String send(String method, int port, String path, String body) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .version(HttpClient.Version.HTTP_1_1)
            .header("content-type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }
  }
}
