package io.blockring.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A proxy that answers in place of the store causes an outage, and deletes nothing. */
@Timeout(180)
@Tag("long")
class ProxiedBucketTest {
  private static final String CONTENT = "weights";
  private static final String LISTING =
      """
      <ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>file</Key><Size>7</Size>\
      <ETag>"1"</ETag><LastModified>2015-10-21T07:28:00Z</LastModified></Contents>\
      </ListBucketResult>\
      """;

  @TempDir Path folder;

  /** The status of the proxy's page, or 0 while the store answers. */
  private final AtomicInteger proxyStatus = new AtomicInteger();

  @ParameterizedTest
  @ValueSource(ints = {404, 403})
  void a_cached_file_stays_readable(int status) throws Exception {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    HttpServer proxy = HttpServer.create(address, 0, "/", this::answer);
    proxy.start();
    try (TestedNode node =
        new TestedNode(
            folder,
            "--volumes.models.origin.credentials.entry=anonymous",
            "--volumes.models.origin.url=s3://bucket",
            "--volumes.models.origin.endpoint=http://127.0.0.1:" + proxy.getAddress().getPort(),
            "--volumes.models.origin.pathStyle=true",
            "--volumes.models.freshness=ttl:1s")) {
      assertThat(read(node, "file")).isEqualTo(CONTENT);

      proxyStatus.set(status);
      do {
        assertThat(read(node, "file")).isEqualTo(CONTENT);
        Thread.sleep(50);
      } while (!node.admin("status").contains("not the store's own answer"));
      assertThat(read(node, "file")).isEqualTo(CONTENT);
    } finally {
      proxy.stop(0);
    }
  }

  private static String read(TestedNode node, String key) throws IOException {
    return new String(node.get(node.address.s3Port(), "/models/" + key), StandardCharsets.UTF_8);
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      var headers = exchange.getResponseHeaders();
      int status = proxyStatus.get();
      if (status != 0) {
        headers.set("Content-Type", "text/html");
        send(exchange, status, "<html><body>No backend</body></html>");
        return;
      }
      headers.set("x-amz-request-id", "1");
      String target = exchange.getRequestURI().toString();
      if (target.contains("list-type")) {
        boolean hasFile = target.matches(".*[?&]prefix(=|=file)?(&.*)?");
        send(exchange, 200, hasFile ? LISTING : LISTING.replaceAll("<Contents>.*</Contents>", ""));
      } else if (target.equals("/bucket/file")) {
        boolean isRange = exchange.getRequestHeaders().containsKey("Range");
        headers.set("ETag", "\"1\"");
        headers.set("Last-Modified", "Wed, 21 Oct 2015 07:28:00 GMT");
        if (isRange) {
          headers.set("Content-Range", "bytes 0-6/7");
        }
        send(exchange, isRange ? 206 : 200, CONTENT);
      } else {
        send(exchange, 404, "<Error><Code>NoSuchKey</Code></Error>");
      }
    }
  }

  private static void send(HttpExchange exchange, int status, String body) throws IOException {
    exchange.getResponseHeaders().set("Connection", "close");
    if (exchange.getRequestMethod().equals("HEAD")) {
      exchange.getResponseHeaders().set("Content-Length", String.valueOf(body.length()));
      exchange.sendResponseHeaders(status, -1);
    } else {
      exchange.sendResponseHeaders(status, body.length());
      exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
    }
  }
}
