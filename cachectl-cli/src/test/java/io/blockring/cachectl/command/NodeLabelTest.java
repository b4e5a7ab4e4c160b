package io.blockring.cachectl.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeLabelTest {
  private static final String SET = "{\"metadata\":{\"labels\":{\"a.io/sd\":\"warm\"}}}";
  private static final String REMOVE = "{\"metadata\":{\"labels\":{\"a.io/sd\":null}}}";

  private final List<String> patches = new CopyOnWriteArrayList<>();
  private volatile int status = 200;

  @Test
  void writes_changes_repeats_failures_and_removes_the_label_at_the_end(@TempDir Path home)
      throws Exception {
    HttpServer api = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0, "/", this::answer);
    api.start();
    try (HttpClient http = HttpClient.newHttpClient()) {
      URI url = URI.create("http://127.0.0.1:" + api.getAddress().getPort() + "/");
      KubernetesNode node =
          new KubernetesNode(http, url, Files.writeString(home.resolve("t"), "t"));
      NodeLabel label =
          new NodeLabel(node, "a.io/sd", new PrintStream(OutputStream.nullOutputStream()));

      label.update(false); // A killed process may have left the label.
      label.update(true);
      label.update(true);
      assertThat(patches).containsExactly(REMOVE, SET);

      patches.clear();
      status = 503;
      label.update(false);
      status = 403;
      assertThatThrownBy(() -> label.update(false)).hasMessage("Kubernetes refuses: no role");
      status = 200;
      label.update(true);
      label.close();
      label.update(true);
      assertThat(patches).containsExactly(REMOVE, REMOVE, SET, REMOVE);
    } finally {
      api.stop(0);
    }
  }

  @Test
  @Tag("long")
  void a_call_ends_when_the_body_of_its_answer_stalls(@TempDir Path home) throws Exception {
    var address = new InetSocketAddress("127.0.0.1", 0);
    HttpHandler stalls =
        exchange -> {
          exchange.sendResponseHeaders(200, 100);
          exchange.getResponseBody().write('{');
          exchange.getResponseBody().flush();
        };
    HttpServer api = HttpServer.create(address, 0, "/", stalls);
    api.start();
    try (HttpClient http = HttpClient.newHttpClient()) {
      URI url = URI.create("http://127.0.0.1:" + api.getAddress().getPort() + "/");
      var node = new KubernetesNode(http, url, Files.writeString(home.resolve("t"), "t"));

      assertThatThrownBy(() -> node.send("GET", "")).hasMessage("10 s have passed");
    } finally {
      api.stop(0);
    }
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      patches.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
      exchange.sendResponseHeaders(status, 0);
      exchange.getResponseBody().write("{\"message\":\"no role\"}".getBytes(UTF_8));
    }
  }
}
