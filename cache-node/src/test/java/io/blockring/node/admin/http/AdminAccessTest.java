package io.blockring.node.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.blockring.client.credentials.PeerAuthority;
import io.blockring.client.credentials.TlsIdentity;
import io.blockring.node.cluster.membership.Problems;
import io.blockring.node.config.KeysFileSettings.Key.RoleName;
import io.blockring.node.config.Secret;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.config.security.Certificates;
import io.blockring.node.serve.http.FailedLogins;
import io.blockring.node.serve.http.HostNames;
import io.blockring.node.serve.http.ReadHealth;
import io.blockring.wire.v1.AuditEntry;
import io.blockring.wire.v1.Problem.Health;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Who may ask what, at a port with keys and at one without. */
@Timeout(120)
class AdminAccessTest {
  private static final ApiKey READER = key("reader", RoleName.READER, List.of());
  private static final ApiKey OPERATOR = key("operator", RoleName.OPERATOR, List.of());
  private static final ApiKey LIMITED = key("limited", RoleName.READER, List.of("/models/sd"));

  @TempDir private Path folder;
  private final List<AuditEntry.Builder> recorded = new CopyOnWriteArrayList<>();
  private LoneNode node;
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private volatile ApiKeys keys = new ApiKeys(List.of(READER, OPERATOR, LIMITED));
  private @Nullable TlsIdentity tls;
  private AdminServer server;
  private int port;
  private final ReadHealth health = new ReadHealth(Runnable::run);

  private static ApiKey key(String name, RoleName role, List<String> paths) {
    return new ApiKey(name, role, "", new Secret(""), new Secret(name + "'s-token"), paths);
  }

  @BeforeEach
  void open() throws Exception {
    node = new LoneNode(folder);
    start();
  }

  private void start() throws IOException {
    server =
        new AdminServer(
            tls,
            new AdminAccess(() -> keys, new HostNames(List.of("cache.example.org"))),
            node.routes,
            () -> "reads_total 42\n",
            recorded::add);
    port = server.start("127.0.0.1", 0, health);
  }

  @AfterEach
  void stop() {
    server.close();
    node.close();
    client.close();
  }

  private HttpResponse<String> ask(String method, String path, String... headers) throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .header("content-type", "application/json");
    for (int i = 0; i < headers.length; i += 2) {
      request.header(headers[i], headers[i + 1]);
    }
    HttpRequest.BodyPublisher body =
        method.equals("POST")
            ? HttpRequest.BodyPublishers.ofString("{\"weight\":0}")
            : HttpRequest.BodyPublishers.noBody();
    return client.send(request.method(method, body).build(), HttpResponse.BodyHandlers.ofString());
  }

  private HttpResponse<String> as(ApiKey asker, String method, String path) throws Exception {
    return ask(method, path, "authorization", "Bearer " + asker.token().reveal());
  }

  private static void assertRefused(HttpResponse<String> response, int status, String code)
      throws Exception {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    assertThat(new ObjectMapper().readTree(response.body()).path("error").path("code").asText())
        .isEqualTo(code);
  }

  /** The status line of a request whose Host header is this. */
  private String withHost(String host) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", port)) {
      socket
          .getOutputStream()
          .write(
              ("GET /api/v1/nodes HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n")
                  .getBytes(StandardCharsets.US_ASCII));
      InputStream in = socket.getInputStream();
      return new String(in.readAllBytes(), StandardCharsets.US_ASCII)
          .lines()
          .findFirst()
          .orElse("");
    }
  }

  @Test
  void every_endpoint_wants_a_token_but_health() throws Exception {
    for (Route route : server.routes) {
      String path = route.template().replaceAll("\\{.*?}", "x");
      if (path.matches("/|/ui.*|/readyz")) {
        continue;
      }
      for (String token : List.of("", "Bearer ", "Bearer nobody's-token", "Basic cmVhZGVyOg==")) {
        HttpResponse<String> response =
            token.isEmpty()
                ? ask(route.method(), path)
                : ask(route.method(), path, "authorization", token);
        assertThat(response.statusCode()).as(route + " " + token).isIn(401, 429);
        assertThat(response.body()).startsWith("{\"error\":").doesNotContain("reads_total");
      }
    }
    assertThat(ask("GET", "/healthz").statusCode()).isEqualTo(200);
    assertThat(ask("GET", "/readyz").statusCode()).isIn(200, 503);
  }

  @Test
  void the_secret_of_events_stands_in_for_a_key_only_there() throws Exception {
    String events = "/api/v1/events";
    String basic =
        "Basic "
            + Base64.getEncoder()
                .encodeToString(("sns:" + LoneNode.EVENT_SECRET).getBytes(StandardCharsets.UTF_8));
    int admitted = as(OPERATOR, "POST", events).statusCode();

    assertThat(admitted).isNotIn(401, 403);
    assertThat(ask("POST", events, "authorization", basic).statusCode()).isEqualTo(admitted);
    assertThat(
            ask(
                    "POST",
                    events
                        + "?token="
                        + URLEncoder.encode(LoneNode.EVENT_SECRET, StandardCharsets.UTF_8))
                .statusCode())
        .isEqualTo(admitted);
    assertThat(
            ask("POST", events, AdminAccess.SIGNATURE_HEADER, "secret=" + LoneNode.EVENT_SECRET)
                .statusCode())
        .isEqualTo(admitted);
    assertRefused(ask("POST", events + "?token=wrong"), 401, "unauthorized");
    assertRefused(ask("GET", "/api/v1/nodes", "authorization", basic), 401, "unauthorized");
    assertThat(as(READER, "POST", events).body()).contains("the role operator");
  }

  @Test
  void the_refusal_says_how_to_log_in() throws Exception {
    HttpResponse<String> response = ask("GET", "/api/v1/status");
    assertRefused(response, 401, "unauthorized");
    assertThat(response.headers().firstValue("www-authenticate"))
        .hasValue("Bearer realm=\"blockring\"");
  }

  @Test
  void a_reader_looks_and_an_operator_changes() throws Exception {
    assertThat(as(READER, "GET", "/api/v1/status").statusCode()).isEqualTo(200);
    assertThat(as(READER, "GET", "/metrics").body()).isEqualTo("reads_total 42\n");
    assertRefused(as(READER, "POST", "/api/v1/nodes/gpu-01/weight"), 403, "forbidden");
    assertRefused(as(READER, "DELETE", "/api/v1/warmups/w-1"), 403, "forbidden");
    assertThat(isWeightPinned()).isFalse();
    assertThat(as(OPERATOR, "POST", "/api/v1/nodes/gpu-01/weight").statusCode()).isEqualTo(200);
    assertThat(isWeightPinned()).isTrue();
  }

  @Test
  void a_monitor_sees_figures_and_residency_but_no_bytes() throws Exception {
    ApiKey monitor = key("monitor", RoleName.MONITOR, List.of());
    keys = new ApiKeys(List.of(monitor));
    String file = "?path=/models/sd/unet.safetensors";

    for (String path : List.of("/metrics", "/api/v1/status", "/api/v1/stat" + file)) {
      assertThat(as(monitor, "GET", path).statusCode()).as(path).isEqualTo(200);
    }
    assertRefused(as(monitor, "GET", "/api/v1/object" + file), 403, "forbidden");
    assertRefused(as(monitor, "POST", "/api/v1/nodes/gpu-01/weight"), 403, "forbidden");
    assertRefused(warm(monitor, "{\"paths\":[\"/models\"]}"), 403, "forbidden");
    assertThat(monitor.mayWrite()).isFalse();
  }

  @Test
  void a_job_warms_its_own_paths_once_and_cancels_no_warm_up() throws Exception {
    String own = "{\"paths\":[\"/models/sd\"]%s}";
    String foreign = nameOf(warm(OPERATOR, "{\"paths\":[\"/models\"]}"));
    String ofOperator = nameOf(warm(OPERATOR, "{\"paths\":[\"/models/sd/\"]}"));
    String name = nameOf(warm(LIMITED, own.formatted("")));

    assertThat(as(LIMITED, "GET", "/api/v1/warmups").body())
        .contains(name, ofOperator)
        .doesNotContain(foreign);
    assertRefused(as(LIMITED, "GET", "/api/v1/warmups/" + foreign), 404, "not_found");
    assertRefused(as(LIMITED, "GET", "/api/v1/warmups/" + foreign + "/history"), 404, "not_found");
    assertRefused(
        as(LIMITED, "POST", "/api/v1/warmups/" + ofOperator + "/cancel"), 403, "forbidden");
    assertRefused(as(READER, "POST", "/api/v1/warmups/" + name + "/cancel"), 403, "forbidden");
    assertRefused(as(LIMITED, "POST", "/api/v1/warmups/" + name + "/resume"), 403, "forbidden");
    assertRefused(as(LIMITED, "POST", "/api/v1/warmups/" + name + "/cancel"), 403, "forbidden");
    assertThat(as(OPERATOR, "POST", "/api/v1/warmups/" + name + "/cancel").statusCode())
        .isEqualTo(200);
    assertRefused(warm(LIMITED, "{\"paths\":[\"/models/sd/../x\"]}"), 403, "forbidden");
    assertRefused(warm(LIMITED, "{\"paths\":[\"/models/sd\",\"/models\"]}"), 403, "forbidden");
    for (String more :
        List.of("'pin':true", "'name':'sd'", "'freshness':'immutable'", "'priority':'high'")) {
      assertRefused(warm(READER, own.formatted("," + more.replace('\'', '"'))), 403, "forbidden");
    }
    assertThat(warm(READER, own.formatted(",\"name\":\"w-1\",\"pin\":true")).body())
        .contains("may not set pin of");
  }

  private HttpResponse<String> warm(ApiKey asker, String set) throws Exception {
    return client.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v1/warmups"))
            .header("content-type", "application/json")
            .header("authorization", "Bearer " + asker.token().reveal())
            .POST(HttpRequest.BodyPublishers.ofString(set))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static String nameOf(HttpResponse<String> warmup) throws Exception {
    assertThat(warmup.statusCode()).as(warmup.body()).isEqualTo(201);
    return new ObjectMapper().readTree(warmup.body()).at("/set/name").asText();
  }

  private boolean isWeightPinned() {
    return node.cluster.view().member("gpu-01").orElseThrow().isWeightPinned();
  }

  @Test
  void a_key_with_paths_sees_these_only() throws Exception {
    assertThat(as(LIMITED, "GET", "/api/v1/list?path=/models/sd/").statusCode()).isEqualTo(200);
    assertThat(as(LIMITED, "GET", "/api/v1/residency?path=/models/sd").statusCode()).isEqualTo(200);
    assertThat(as(LIMITED, "GET", "/api/v1/stat?path=/models/sd/unet.safetensors").statusCode())
        .isEqualTo(200);
    for (String path :
        List.of(
            "/api/v1/list?path=/models",
            "/api/v1/list?path=/models/",
            "/api/v1/list?path=/models/sd",
            "/api/v1/list?path=/nowhere",
            "/api/v1/stat?path=/models/sdxl/unet.safetensors",
            "/api/v1/object?path=/models/other.bin",
            "/api/v1/residency?path=/models",
            "/metrics")) {
      assertRefused(as(LIMITED, "GET", path), 403, "forbidden");
    }
  }

  @Test
  void a_key_with_paths_is_told_no_names_outside_of_them() throws Exception {
    node.problems.addAll(
        List.of(
            Problems.of(Health.READERS_AFFECTED, "reads_failing", "gpu-01", "/hidden/secret.bin"),
            Problems.of(Health.DEGRADED, "volume_bypassed", "hidden", "for 5 s more"),
            Problems.of(Health.DEGRADED, "volume_bypassed", "models", "for 5 s more")));
    assertThat(as(READER, "GET", "/api/v1/status").body()).contains("/hidden/secret.bin");
    JsonNode told = new ObjectMapper().readTree(as(LIMITED, "GET", "/api/v1/status").body());
    assertThat(told.toString()).doesNotContain("hidden").doesNotContain("5 s");
    assertThat(told.path("health").asText()).isEqualTo("readers_affected");
    assertThat(told.path("problems").findValuesAsText("code"))
        .endsWith("reads_failing", "volume_bypassed", "volume_bypassed");
    assertThat(told.path("problems").findValuesAsText("subject")).endsWith("", "", "models");

    keys = new ApiKeys(List.of(READER, key("limited", RoleName.READER, List.of("/gone/a"))));
    HttpResponse<String> nowhere = as(LIMITED, "GET", "/api/v1/list?path=/gone/a/");
    assertRefused(nowhere, 404, "not_found");
    assertThat(nowhere.body()).contains("there is: none").doesNotContain("models");
    assertThat(as(READER, "GET", "/api/v1/list?path=/gone/a/").body()).contains("models");
  }

  @Test
  void a_key_with_paths_is_told_no_notes_and_no_inner_addresses() throws Exception {
    node.cluster.edit("gpu-03", its -> its.setIsolated(true).setIsolatedBecause("ticket 4711"));
    assertThat(as(READER, "GET", "/api/v1/nodes").body()).contains("ticket 4711", ".1:7071");
    assertThat(as(LIMITED, "GET", "/api/v1/nodes").body())
        .contains(".1:7070")
        .doesNotContain("ticket 4711", ".1:7071", ".1:7073");
  }

  @Test
  void health_fails_when_reads_find_no_thread() throws Exception {
    health.watch("S3", List.of(_ -> {}));
    for (int i = 0; i < 10; i++) {
      health.check();
    }
    HttpResponse<String> response = ask("GET", "/healthz");
    assertThat(response.statusCode()).isEqualTo(503);
    assertThat(response.body()).contains("S3 port");
  }

  @Test
  void probes_are_answered_when_a_key_holds_every_connection() throws Exception {
    byte[] request =
        "GET /api/v1/volumes HTTP/1.1\r\nhost: x\r\nauthorization: Bearer reader's-token\r\n\r\n"
            .getBytes(StandardCharsets.US_ASCII);
    List<Socket> held = new ArrayList<>();
    try {
      while (held.size() < AdminLimits.MAX_CONNECTIONS) {
        held.add(new Socket("127.0.0.1", port));
        held.getLast().getOutputStream().write(request);
        assertThat(held.getLast().getInputStream().read()).isPositive();
      }
      assertRefused(as(READER, "GET", "/api/v1/volumes"), 503, "busy");
      assertThat(ask("GET", "/healthz").statusCode()).isEqualTo(200);
      assertThat(as(READER, "GET", "/metrics").statusCode()).isEqualTo(200);
    } finally {
      for (Socket socket : held) {
        socket.close();
      }
    }
  }

  @Test
  void an_operators_request_does_not_run_on_the_carriers_of_readers() throws Exception {
    server.close();
    server = node.server(Route.of("GET", "is-virtual", _ -> Thread.currentThread().isVirtual()));
    port = server.start("127.0.0.1", 0, health);
    assertThat(ask("GET", "/api/v1/is-virtual").body()).isEqualTo("false");
  }

  @Test
  void keys_that_change_count_from_the_next_request_on() throws Exception {
    assertThat(as(READER, "GET", "/api/v1/status").statusCode()).isEqualTo(200);
    keys = new ApiKeys(List.of(OPERATOR));
    assertRefused(as(READER, "GET", "/api/v1/status"), 401, "unauthorized");
  }

  @Test
  void guessing_is_slowed_down() throws Exception {
    for (int i = 0; i < FailedLogins.MAX_BURST; i++) {
      assertRefused(
          ask("GET", "/api/v1/status", "authorization", "Bearer guess-" + i), 401, "unauthorized");
    }
    HttpResponse<String> slowed =
        ask("GET", "/api/v1/status", "authorization", "Bearer one-more-guess");
    assertRefused(slowed, 429, "too_many_logins");
    assertThat(Long.parseLong(slowed.headers().firstValue("retry-after").orElse("0")))
        .isBetween(1L, FailedLogins.ONE_PER.toSeconds() + 1);
    assertThat(ask("GET", "/api/v1/status").statusCode()).as("no guess").isEqualTo(401);
    assertThat(as(READER, "GET", "/api/v1/status").statusCode())
        .as("a right token from where the guesses come")
        .isEqualTo(200);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"127.0.0.1:7073", "[::1]:7073", "localhost", "gpu-01:7073", "cache.example.org"})
  void without_keys_our_own_names_are_answered(String host) throws IOException {
    keys = ApiKeys.none();
    assertThat(withHost(host)).contains(" 200 ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"evil.example.com", "evil.example.com:7073", "127.0.0.1.nip.io", "a.b"})
  void without_keys_a_name_that_was_made_to_lead_here_is_not(String host) throws IOException {
    keys = ApiKeys.none();
    assertThat(withHost(host)).contains(" 421 ");
  }

  @Test
  void pages_of_other_sites_change_nothing() throws Exception {
    keys = ApiKeys.none();
    String path = "/api/v1/nodes/gpu-01/weight";
    for (String origin : List.of("https://evil.example.com", "null", "http://127.0.0.1:1")) {
      assertRefused(ask("POST", path, "origin", origin), 403, "forbidden");
    }
    assertThat(isWeightPinned()).isFalse();
    assertThat(ask("POST", path, "origin", "http://127.0.0.1:" + port).statusCode()).isEqualTo(200);
  }

  @Test
  void over_tls_the_certificate_is_what_its_file_holds_now(@TempDir Path directory)
      throws Exception {
    server.close();
    Certificates certificates = new Certificates(directory);
    Path certificate = certificates.issue("first");
    Path key = certificates.key("first");
    tls = TlsIdentity.open(certificate, key);
    start();
    PeerAuthority authority = PeerAuthority.open(certificates.ca);
    assertThat(nameShown(authority)).isEqualTo("CN=first,OU=member");

    Path second = certificates.issue("second");
    Files.move(second, certificate, StandardCopyOption.REPLACE_EXISTING);
    Files.move(certificates.key("second"), key, StandardCopyOption.REPLACE_EXISTING);
    long until = System.nanoTime() + 20_000_000_000L;
    while (!nameShown(authority).equals("CN=second,OU=member")) {
      assertThat(System.nanoTime() - until).as("the new certificate in use").isNegative();
    }
    try (HttpClient trusting = HttpClient.newBuilder().sslContext(context(authority)).build()) {
      HttpRequest status =
          HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + "/api/v1/status"))
              .header("authorization", "Bearer " + READER.token().reveal())
              .build();
      assertThat(trusting.send(status, HttpResponse.BodyHandlers.ofString()).statusCode())
          .isEqualTo(200);
    }
  }

  private static SSLContext context(PeerAuthority authority) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, new TrustManager[] {authority}, null);
    return context;
  }

  /** A new session each time: one that goes on keeps its certificate. */
  private String nameShown(PeerAuthority authority) throws Exception {
    try (SSLSocket socket =
        (SSLSocket) context(authority).getSocketFactory().createSocket("127.0.0.1", port)) {
      return socket.getSession().getPeerPrincipal().getName();
    }
  }

  @Test
  void changes_and_their_refusals_are_recorded_without_secrets() throws Exception {
    as(OPERATOR, "GET", "/api/v1/nodes");
    as(OPERATOR, "DELETE", "/api/v1/volumes/old?dry-run=true");
    as(READER, "POST", "/api/v1/nodes/gpu-02/weight");
    as(OPERATOR, "POST", "/api/v1/nodes/gpu-03/weight");
    as(OPERATOR, "DELETE", "/api/v1/volumes/own?owner=a-token");

    assertThat(recorded)
        .extracting(one -> one.getKey() + " " + one.getOutcome() + " " + one.getPath())
        .containsExactly("reader refused /", "operator done /", "operator refused /own");
    assertThat(recorded.get(1).getDetail())
        .startsWith("200 POST /api/v1/nodes/gpu-03/weight weight=0");
    assertThat(recorded.toString()).doesNotContain("token");
  }
}
