package io.blockring.node.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.serve.http.HostNames;
import io.blockring.node.serve.http.ReadHealth;
import io.blockring.ui.ConsoleFile;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class ConsolePagesTest {
  private final HttpClient client = HttpClient.newHttpClient();
  private AdminServer server;
  private int port;

  @BeforeEach
  void start() throws IOException {
    server =
        new AdminServer(
            null,
            new AdminAccess(ApiKeys::none, new HostNames(List.of())),
            List.of(),
            () -> "",
            _ -> {});
    port = server.start("127.0.0.1", 0, new ReadHealth(Runnable::run));
  }

  @AfterEach
  void stop() {
    server.close();
    client.close();
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path));
  }

  private HttpResponse<byte[]> send(HttpRequest.Builder request) throws Exception {
    return client.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
  }

  @Test
  void serves_every_file_with_its_type_under_a_policy_that_allows_only_them() throws Exception {
    for (ConsoleFile file : ConsoleFile.all()) {
      HttpResponse<byte[]> response = send(request("/ui/" + file.name()));
      assertThat(response.statusCode()).as(file.name()).isEqualTo(200);
      assertThat(response.body()).isEqualTo(file.bytes());
      assertThat(response.headers().firstValue("content-type")).contains(file.contentType());
      assertThat(response.headers().firstValue("x-content-type-options")).contains("nosniff");
      assertThat(response.headers().firstValue("content-security-policy").orElseThrow())
          .contains("default-src 'none'", "script-src 'self'", "frame-ancestors 'none'")
          .doesNotContain("unsafe");
    }
  }

  @Test
  void the_folder_and_the_root_lead_to_the_page() throws Exception {
    assertThat(send(request("/ui/")).body()).isEqualTo(ConsoleFile.all().getFirst().bytes());
    for (String path : List.of("/", "/ui", "/?utm_source=wiki")) {
      HttpResponse<byte[]> response = send(request(path));
      assertThat(response.statusCode()).isEqualTo(302);
      assertThat(response.headers().firstValue("location")).contains("/ui/");
    }
  }

  @Test
  void nothing_else_is_there() throws Exception {
    for (String path : List.of("/ui/nothing.js", "/ui/../status", "/ui/%2e%2e/x", "/ui//main.js")) {
      assertThat(send(request(path)).statusCode()).as(path).isEqualTo(404);
    }
    assertThat(send(request("/ui/").DELETE()).statusCode()).isEqualTo(405);
  }

  @Test
  void no_page_takes_a_turn_of_the_probes() {
    assertThat(server.routes)
        .filteredOn(route -> route.kind() == RequestKind.PROBES)
        .extracting(Route::template)
        .containsExactly("/metrics");
  }
}
