package io.blockring.node.serve.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.blockring.node.TestedNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A bucket sends blanks while it completes an upload, and goes on only when the client has them.
 */
@Timeout(180)
class SlowCompletionTest {
  private static final String END = "";

  private final BlockingQueue<String> fromBucket = new LinkedBlockingQueue<>();

  @Test
  void the_client_gets_each_keep_alive_and_then_one_document(@TempDir Path folder)
      throws Exception {
    HttpServer bucket =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    bucket.setExecutor(Thread::startVirtualThread);
    bucket.createContext("/", this::answer);
    bucket.start();
    try (TestedNode node =
            new TestedNode(
                folder,
                "--store.disks.0.path=" + folder.resolve("disk"),
                "--store.disks.0.budget=64MiB",
                "--store.disks.0.freeSpaceFloor=0",
                "--timeouts.peer=30s",
                "--volumes.data.writable=true",
                "--volumes.data.origin.url=s3://bucket/prod",
                "--volumes.data.origin.pathStyle=true",
                "--volumes.data.origin.credentials.entry=anonymous",
                "--volumes.data.origin.endpoint=http://127.0.0.1:"
                    + bucket.getAddress().getPort());
        HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      URI upload = URI.create("http://127.0.0.1:" + node.address.s3Port() + "/data/k?uploadId=u");
      String result = "CompleteMultipartUploadResult";

      assertThat(complete(http, upload, "<%1$s><Key>prod/k</Key></%1$s>".formatted(result)))
          .matches("<%1$s [^>]*><Key>k</Key></%1$s>".formatted(result));
      assertThat(complete(http, upload, "<Error><Code>InvalidPart</Code></Error>"))
          .isEqualTo("<Error><Code>InvalidPart</Code></Error>");
      assertThat(complete(http, upload, "<" + result))
          .startsWith("<Error><Code>ServiceUnavailable<")
          .contains("may have happened");
    } finally {
      bucket.stop(0);
    }
  }

  /** Returns what the client gets after the declaration and the blanks. */
  private String complete(HttpClient http, URI upload, String document) throws Exception {
    fromBucket.add(" ");
    var request = HttpRequest.newBuilder(upload).POST(HttpRequest.BodyPublishers.ofString("<C/>"));
    var answer = http.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
    try (InputStream body = answer.body()) {
      assertThat(answer.statusCode()).isEqualTo(200);
      assertThat(answer.headers().firstValue("x-amz-version-id")).hasValue("7");
      assertThat(body.readNBytes(Xml.DECLARATION.length())).asString().isEqualTo(Xml.DECLARATION);
      for (int i = 0; i < 10; i++) {
        fromBucket.add(" ");
        assertThat(body.read()).isEqualTo(' ');
      }
      fromBucket.add(Xml.DECLARATION + document);
      fromBucket.add(END);
      return new String(body.readAllBytes(), UTF_8).strip();
    }
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      exchange.getRequestBody().readAllBytes();
      exchange.getResponseHeaders().add("x-amz-request-id", "1");
      if (!exchange.getRequestMethod().equals("POST")) {
        boolean isKey = exchange.getRequestURI().getPath().startsWith("/bucket/prod/");
        exchange.sendResponseHeaders(isKey ? 404 : 200, -1);
        return;
      }
      exchange.getResponseHeaders().add("x-amz-version-id", "7");
      exchange.sendResponseHeaders(200, 0);
      for (String piece; !(piece = fromBucket.take()).equals(END); ) {
        exchange.getResponseBody().write(piece.getBytes(UTF_8));
        exchange.getResponseBody().flush();
      }
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }
}
