package io.blockring.node.admin.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.Digest;
import io.blockring.client.read.ReadException;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.node.serve.http.ReadHealth;
import io.blockring.node.volumes.OperationException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class AdminServerTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String OBJECT = "/api/v1/object?path=/models/sd/unet.safetensors";
  private static HttpClient client;

  @TempDir private Path folder;
  private final CountDownLatch interrupted = new CountDownLatch(1);
  private LoneNode node;
  private FakeNamespace namespace;
  private AdminServer server;
  private int port;

  @BeforeAll
  static void startClient() {
    client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  }

  @AfterAll
  static void stopClient() {
    client.close();
  }

  @BeforeEach
  void start() throws Exception {
    node = new LoneNode(folder);
    namespace = node.namespace;
    server =
        node.server(
            Route.of("GET", "stuck", call -> awaitInterrupt()),
            Route.of("GET", "fails/{kind}", AdminServerTest::fail));
    port = server.start("127.0.0.1", 0, new ReadHealth(Runnable::run));
  }

  @AfterEach
  void stop() {
    server.close();
    node.close();
  }

  private Object awaitInterrupt() throws InterruptedException {
    try {
      new CountDownLatch(1).await();
      throw new AssertionError("nobody counts it down");
    } finally {
      interrupted.countDown();
    }
  }

  private static Object fail(Call call) throws OperationException {
    throw new OperationException(
        OperationException.Kind.valueOf(call.variable("kind")), "because of 42");
  }

  private HttpRequest.Builder request(String pathAndQuery) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + pathAndQuery));
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private HttpResponse<String> get(String pathAndQuery) throws Exception {
    return send(request(pathAndQuery));
  }

  private HttpResponse<String> post(String path, String body) throws Exception {
    return send("POST", path, body);
  }

  private HttpResponse<String> send(String method, String path, String body) throws Exception {
    return send(
        request(path)
            .header("content-type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(body)));
  }

  private static JsonNode error(HttpResponse<String> response, int status, String code)
      throws Exception {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    JsonNode body = JSON.readTree(response.body());
    assertThat(OpenApi.violations(OpenApi.FILE.at("/components/schemas/Error"), body)).isEmpty();
    JsonNode error = body.path("error");
    assertThat(error.path("code").asText()).isEqualTo(code);
    assertThat(error.path("message").asText()).isNotEmpty();
    assertThat(error.path("traceId").asText())
        .isEqualTo(response.headers().firstValue("x-blockring-trace-id").orElseThrow());
    return error;
  }

  @Test
  void an_estimate_lists_only_its_own_directory() throws Exception {
    // The namespace has names only for the prefix with the slash.
    JsonNode estimate = JSON.readTree(get("/api/v1/residency?path=/models/sd").body());
    assertThat(estimate.path("sizeBytes").asLong()).isEqualTo(namespace.size);
  }

  @Test
  void what_operators_change_about_a_node_is_so_at_once() throws Exception {
    String at = "/api/v1/nodes/gpu-01/";
    JsonNode changed = JSON.readTree(post(at + "weight", "{\"weight\": 7}").body());
    assertThat(changed.path("weight").asInt()).isEqualTo(7);
    assertThat(changed.path("weightIsPinned").asBoolean()).isTrue();
    changed = JSON.readTree(post(at + "isolate", "{\"because\": \"its disk lies\"}").body());
    assertThat(changed.path("isolatedBecause").asText()).isEqualTo("its disk lies");
    assertThat(JSON.readTree(post(at + "readmit", "{}").body()).path("isolated").asBoolean())
        .isFalse();
    long before = System.currentTimeMillis();
    changed = JSON.readTree(post(at + "maintenance", "{\"forSeconds\": 1800}").body());
    assertThat(changed.path("maintenanceUntilEpochMillis").asLong() - before)
        .isGreaterThanOrEqualTo(1_800_000);
    changed = JSON.readTree(post(at + "drain", "{\"bytesPerSecond\": 1000}").body());
    assertThat(changed.path("draining").asBoolean()).isTrue();
    assertThat(node.cluster.view().member("gpu-01").orElseThrow().drainRateBytes()).isEqualTo(1000);
    post(at + "undrain", "{}");
    assertThat(get("/api/v1/ring/plan?drain=gpu-01").body()).doesNotContain("no save");
    node.writesNeedIt = true;
    JsonNode forecast = JSON.readTree(get("/api/v1/ring/plan?drain=gpu-01").body());
    assertThat(forecast.path("refusal").asText()).startsWith("no save would work without gpu-01");
    assertThat(post(at + "drain", "{}").body()).contains("no save would work without gpu-01");
    assertThat(node.cluster.view().member("gpu-01").orElseThrow().isDraining()).isFalse();
    assertThat(post(at + "drain", "{\"force\": true}").statusCode()).isEqualTo(200);
    node.writesNeedIt = false;
    post(at + "undrain", "{}");
    error(post(at + "remove", "{\"force\": true}"), 409, "conflict");
    error(post("/api/v1/nodes/gpu-07/weight", "{\"weight\": 7}"), 404, "not_found");
  }

  @Test
  void a_change_that_leaves_no_owner_is_refused_unless_it_is_forced() throws Exception {
    post("/api/v1/nodes/gpu-03/weight", "{\"weight\": 0}");
    String weight = "/api/v1/nodes/gpu-01/weight";
    assertThat(error(post(weight, "{\"weight\": 0}"), 409, "conflict").path("message").asText())
        .startsWith("no member would have weight");
    assertThat(post(weight, "{\"weight\": 0, \"force\": true}").statusCode()).isEqualTo(200);
  }

  @Test
  void a_declaration_is_refused_with_the_keys_that_are_wrong() throws Exception {
    JsonNode error =
        error(
            put("/api/v1/volumes/models", "{\"settings\": {\"replicas\": [2]}}"), 400, "bad_input");
    assertThat(error.path("input").asText()).isEqualTo("settings.replicas");
    error(
        put("/api/v1/volumes/models", "{\"owner\": \"a b\", \"settings\": {}}"), 400, "bad_input");
    error(put("/api/v1/volumes/models?dry-run=yes", "{\"settings\": {}}"), 400, "bad_input");
    error(put("/api/v1/volumes/models", "{\"settings\": {\"replicas\": 9}}"), 400, "invalid");
  }

  private HttpResponse<String> put(String path, String body) throws Exception {
    return send("PUT", path, body);
  }

  @Test
  void where_nothing_was_imported_the_bucket_is_asked() throws Exception {
    JsonNode found = JSON.readTree(get("/api/v1/list?path=/models/sd/&from=index").body());
    assertThat(found.path("asOfEpochMillis").asLong()).isZero();
    assertThat(found.path("entries").findValuesAsText("path"))
        .containsExactly("/models/sd/text/", "/models/sd/unet.safetensors");
    JsonNode usage = JSON.readTree(get("/api/v1/usage?path=/models/sd/&from=index").body());
    assertThat(usage.path("objects").asLong()).isPositive();
    assertThat(usage.path("asOfEpochMillis").asLong()).isZero();
    error(get("/api/v1/list?path=/models/&from=memory"), 400, "bad_input");
  }

  @Test
  void events_need_the_right_signature_where_there_is_a_secret() throws Exception {
    String event =
        """
        {"Records": [
          {"eventName": "s3:ObjectRemoved:Delete",
           "s3": {"bucket": {"name": "acme-models"}, "object": {"key": "a%2Fb+c%252F"}}},
          {"eventName": "s3:ObjectAccessed:Head",
           "s3": {"bucket": {"name": "b"}, "object": {"key": "x"}}}]}\
        """;
    error(post("/api/v1/events", event), 401, "unauthorized");
    error(signed(event, "sha256=00"), 401, "unauthorized");
    assertThat(node.questioned).isEmpty();
    byte[] hmac =
        Digest.hmac(
            LoneNode.EVENT_SECRET.getBytes(StandardCharsets.UTF_8),
            event.getBytes(StandardCharsets.UTF_8));
    JsonNode taken =
        JSON.readTree(signed(event, "sha256=" + HexFormat.of().formatHex(hmac)).body());
    assertThat(taken.path("taken").asInt()).isEqualTo(1);
    assertThat(taken.path("ignored").asInt()).isEqualTo(1);
    assertThat(node.questioned).containsExactly("a/b c%2F");
  }

  @Test
  void senders_that_cannot_sign_show_the_secret_as_a_password_or_in_the_address() throws Exception {
    String event = "{\"Event\": \"s3:TestEvent\"}";
    var sns =
        request("/api/v1/events")
            .header("content-type", "text/plain; charset=UTF-8")
            .POST(HttpRequest.BodyPublishers.ofString(event));
    error(send(sns), 415, "not_json");
    sns.header("x-amz-sns-message-type", "Notification");
    assertThat(send(sns).headers().allValues("www-authenticate"))
        .containsExactly("Basic realm=\"blockring\"");
    error(send(sns.setHeader("authorization", "Basic !")), 401, "unauthorized");
    byte[] login = ("sns:" + LoneNode.EVENT_SECRET).getBytes(StandardCharsets.UTF_8);
    sns.setHeader("authorization", "Basic " + Base64.getEncoder().encodeToString(login));
    assertThat(send(sns).statusCode()).isEqualTo(200);
    error(post("/api/v1/events?token=wrong", event), 401, "unauthorized");
    assertThat(post("/api/v1/events?token=" + LoneNode.EVENT_SECRET, event).statusCode())
        .isEqualTo(200);
    error(post("/api/v1/events?token=" + LoneNode.EVENT_SECRET, "{}"), 400, "bad_input");
  }

  private HttpResponse<String> signed(String event, String signature) throws Exception {
    return send(
        request("/api/v1/events")
            .header("content-type", "application/json")
            .header("x-blockring-signature", signature)
            .POST(HttpRequest.BodyPublishers.ofString(event)));
  }

  @Test
  void bad_input_names_the_input_its_value_and_the_limit() throws Exception {
    JsonNode weight =
        error(post("/api/v1/nodes/gpu-01/weight", "{\"weight\":-1}"), 400, "bad_input");
    assertThat(weight.path("input").asText()).isEqualTo("weight");
    assertThat(weight.path("value").asText()).isEqualTo("-1");
    assertThat(weight.path("limit").asText()).isEqualTo("a whole number from 0 to 1000000");
    for (String body :
        List.of(
            "",
            "{",
            "[]",
            "{}",
            "{\"weight\":1.5}",
            "{\"weight\":\"1\"}",
            "{\"weight\":1000001}",
            "{\"weight\":1,\"wait\":2}",
            "{\"weight\":99999999999}")) {
      error(post("/api/v1/nodes/gpu-01/weight", body), 400, "bad_input");
    }
  }

  @Test
  void refuses_times_paths_and_parameters_that_are_out_of_range() throws Exception {
    error(post("/api/v1/volumes/models/bypass", "{\"on\":true}"), 400, "bad_input");
    error(
        post("/api/v1/volumes/models/bypass", "{\"on\":true,\"forSeconds\":0}"), 400, "bad_input");
    error(post("/api/v1/nodes/gpu-01/maintenance", "{\"forSeconds\":604801}"), 400, "bad_input");
    error(post("/api/v1/warmups", "{\"paths\":[]}"), 400, "invalid");
    error(post("/api/v1/warmups", "{\"paths\":[\"models\"]}"), 400, "bad_input");
    error(post("/api/v1/warmups", "{\"paths\":[\"/nowhere/x\"]}"), 404, "not_found");
    for (String field : List.of("\"bytesPerSecond\":-1", "\"copies\":2")) {
      error(
          post("/api/v1/warmups", "{\"paths\":[\"/models/sd\"]," + field + "}"), 400, "bad_input");
    }
    error(post("/api/v1/warmups", "{\"paths\":[\"/models/sd\"],\"replicas\":4}"), 400, "invalid");
    error(get("/api/v1/list?path=/models/&limit=10001"), 400, "bad_input");
    error(get("/api/v1/list?path=/models/&limit=x"), 400, "bad_input");
    error(get("/api/v1/list"), 400, "bad_input");
    error(get("/api/v1/list?path=/models/&lmit=3"), 400, "bad_input");
    error(get("/api/v1/stat?path=/models"), 400, "bad_input");
    for (String change :
        List.of("add=x", "add=:1", "add=x:-1", "add=x:1,", "weight=x", "weight=x=1000001")) {
      error(get("/api/v1/ring/plan?" + change), 400, "bad_input");
    }
    error(get("/api/v1/stat?path=/" + "x".repeat(1200)), 400, "bad_input");
    error(
        send(request("/api/v1/status").header("x-blockring-deadline-millis", "0")),
        400,
        "bad_input");
  }

  @Test
  void an_unknown_volume_is_told_with_those_that_are_known() throws Exception {
    JsonNode error = error(get("/api/v1/stat?path=/modles/x"), 404, "not_found");
    assertThat(error.path("message").asText())
        .isEqualTo("no volume is called 'modles'; there is: models");
  }

  @Test
  void unknown_endpoints_methods_and_types_are_told_apart() throws Exception {
    error(get("/api/v1/statsu"), 404, "not_found");
    error(get("/api/v1/nodes/gpu-01/weight"), 405, "method_not_allowed");
    error(
        send(request("/api/v1/warmups").POST(HttpRequest.BodyPublishers.ofString("{}"))),
        415,
        "not_json");
  }

  @Test
  void a_body_beyond_the_limit_is_refused() throws Exception {
    String body = "{\"paths\":[\"/models/" + "x".repeat(AdminLimits.MAX_BODY_BYTES) + "\"]}";
    error(post("/api/v1/warmups", body), 413, "too_large");
  }

  @Test
  void each_kind_of_failure_has_its_status_and_code() throws Exception {
    for (OperationException.Kind kind : OperationException.Kind.values()) {
      HttpResponse<String> response = get("/api/v1/fails/" + kind);
      assertThat(error(response, Reply.status(kind), kind.code()).path("message").asText())
          .isEqualTo("because of 42");
      assertThat(response.headers().firstValue("retry-after").isPresent())
          .isEqualTo(kind == OperationException.Kind.BUSY);
    }
  }

  @Test
  void a_path_keeps_its_awkward_characters() throws Exception {
    String key = "sd/ü + 100%/#?&.bin";
    String encoded = URLEncoder.encode("/models/" + key, StandardCharsets.UTF_8);
    JsonNode error = error(get("/api/v1/stat?path=" + encoded), 404, "not_found");
    assertThat(error.path("message").asText()).isEqualTo("no such key: /models/" + key);
    error = error(send(request("/api/v1/warmups/a%2Fb+c").DELETE()), 404, "not_found");
    assertThat(error.path("message").asText()).contains("'a/b+c'");
  }

  @Test
  void a_poll_may_wait_for_the_end_of_a_warm_up() throws Exception {
    post("/api/v1/warmups", "{\"name\": \"awaited\", \"paths\": [\"/models/sd\"]}");
    var poll = new FutureTask<>(() -> get("/api/v1/warmups/awaited?waitMillis=15000").body());
    Thread.startVirtualThread(poll);
    assertThat(get("/api/v1/warmups/awaited?waitMillis=200").body()).contains("waiting");

    post("/api/v1/warmups/awaited/cancel", "");

    assertThat(JSON.readTree(poll.get()).path("state").asText()).isEqualTo("cancelled");
  }

  @Test
  void a_warm_up_is_paused_resumed_and_told_with_its_runs() throws Exception {
    post("/api/v1/warmups", "{\"name\": \"sd\", \"paths\": [\"/models/sd\"]}");
    assertThat(JSON.readTree(post("/api/v1/warmups/sd/pause", "").body()).path("state").asText())
        .isEqualTo("paused");
    assertThat(JSON.readTree(post("/api/v1/warmups/sd/resume", "").body()).path("state").asText())
        .isEqualTo("waiting");
    assertThat(JSON.readTree(get("/api/v1/warmups/sd/history").body()).path("runs")).hasSize(1);
  }

  @Test
  void a_warm_up_with_a_freshness_replaces_the_same_one_and_a_dry_run_sets_none() throws Exception {
    String body = "{\"paths\": [\"/models/%s\"], \"freshness\": \"%s\", \"dryRun\": %s}";
    List<JsonNode> sets = new ArrayList<>();
    for (String sent :
        List.of(
            body.formatted("a", "24h", false),
            body.formatted("a/", "immutable", false),
            body.formatted("b", "24h", false),
            body.formatted("a", "1h", true))) {
      sets.add(JSON.readTree(post("/api/v1/warmups", sent).body()).path("set"));
    }
    assertThat(sets)
        .extracting(set -> set.path("freshness").asText())
        .containsExactly("1d", "immutable", "1d", "");
    assertThat(sets.get(0).path("name").asText())
        .isEqualTo(sets.get(1).path("name").asText())
        .isNotEqualTo(sets.get(2).path("name").asText())
        .isNotEqualTo(sets.get(3).path("name").asText());
  }

  @Test
  void a_warm_set_is_shown_as_it_was_sent() throws Exception {
    String body =
        """
        {"name": "sd", "paths": ["/models", "/models/sd"], "include": ["*.safetensors"], "pin": true, "keep": true,
         "ttlSeconds": 604800, "priority": "high", "bytesPerSecond": 5000000000, "maxOriginRequests": 64,
         "schedule": "0 3 * * *", "dryRun": false}
        """;
    JsonNode taken = JSON.readTree(post("/api/v1/warmups", body).body()).path("set");
    assertThat(taken.path("paths").toString()).isEqualTo("[\"/models/\",\"/models/sd\"]");
    for (var field : JSON.readTree(body).properties()) {
      if (!field.getKey().equals("paths")) {
        assertThat(taken.path(field.getKey())).as(field.getKey()).isEqualTo(field.getValue());
      }
    }
  }

  @Test
  void gives_the_objects_bytes_whole_and_by_range() throws Exception {
    namespace.size = 40_000_001;
    HttpResponse<byte[]> whole = bytes(request(OBJECT));
    assertThat(whole.statusCode()).isEqualTo(200);
    assertThat(whole.body()).isEqualTo(FakeNamespace.bytes(0, 40_000_001));
    assertThat(whole.headers().firstValue("x-cache")).contains("peer");
    assertThat(whole.headers().firstValue("etag")).contains("\"9b2cf5\"");

    HttpResponse<byte[]> part = bytes(request(OBJECT).header("range", "bytes=5000000-5999999"));
    assertThat(part.statusCode()).isEqualTo(206);
    assertThat(part.body()).isEqualTo(FakeNamespace.bytes(5_000_000, 1_000_000));
    assertThat(part.headers().firstValue("content-range"))
        .contains("bytes 5000000-5999999/40000001");

    assertThat(bytes(request(OBJECT).header("range", "bytes=-7")).body())
        .isEqualTo(FakeNamespace.bytes(39_999_994, 7));
    assertThat(bytes(request(OBJECT).header("range", "bytes=39999999-99999999")).body())
        .isEqualTo(FakeNamespace.bytes(39_999_999, 2));
  }

  private static HttpResponse<byte[]> bytes(HttpRequest.Builder request) throws Exception {
    return client.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
  }

  @Test
  void an_empty_object_has_an_empty_body_and_no_range() throws Exception {
    namespace.size = 0;
    HttpResponse<byte[]> response = bytes(request(OBJECT));
    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(response.headers().firstValue("content-length")).contains("0");
    error(send(request(OBJECT).header("range", "bytes=0-")), 416, "range");
  }

  @Test
  void ranges_that_cannot_be_answered_are_refused() throws Exception {
    for (String range : List.of("bytes=10485760-", "bytes=-0")) {
      error(send(request(OBJECT).header("range", range)), 416, "range");
    }
    for (String range :
        List.of("bytes=a-b", "bytes=-", "bytes=0-1,3-4", "rows=1-2", "bytes=1", "bytes=9-8")) {
      error(send(request(OBJECT).header("range", range)), 400, "bad_input");
    }
  }

  @Test
  void a_failure_before_the_first_chunk_has_its_own_status() throws Exception {
    namespace.failsAt = 100;
    namespace.failure = ReadException.Kind.CHANGED;
    error(get(OBJECT), 409, "changed");
    namespace.failure = ReadException.Kind.BUSY;
    error(get(OBJECT), 503, "busy");
  }

  @Test
  void a_failure_in_the_middle_breaks_the_connection_after_right_bytes() throws Exception {
    namespace.failsAt = 6_000_000;
    HttpResponse<InputStream> response =
        client.send(request(OBJECT).build(), HttpResponse.BodyHandlers.ofInputStream());
    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(response.headers().firstValue("content-length")).contains("10485760");
    byte[] got = new byte[10_485_760];
    int[] count = new int[1];
    assertThatThrownBy(
            () -> {
              InputStream in = response.body();
              for (int n = 0; n >= 0; n = in.read(got, count[0], got.length - count[0])) {
                count[0] += n;
              }
            })
        .isInstanceOf(IOException.class);
    assertThat(count[0]).isLessThanOrEqualTo(6_000_000);
    assertThat(java.util.Arrays.copyOf(got, count[0])).isEqualTo(FakeNamespace.bytes(0, count[0]));
  }

  @Test
  void a_reader_that_stops_reading_stops_the_reads_behind_it() throws Exception {
    namespace.size = 1L << 34;
    try (Socket socket = new Socket("127.0.0.1", port)) {
      socket.setReceiveBufferSize(64 * 1024);
      socket
          .getOutputStream()
          .write(
              ("GET " + OBJECT + " HTTP/1.1\r\nhost: x\r\n\r\n")
                  .getBytes(StandardCharsets.US_ASCII));
      socket.getInputStream().readNBytes(1000);
      awaitStandstill();
      // Two chunks of ours, and what the two sockets buffer.
      assertThat(namespace.committed.get()).isLessThan(64L << 20);
    }
    awaitNothingUnderWay();
  }

  @Test
  void stalled_downloads_make_room_for_another_address() throws Exception {
    namespace.size = 1L << 34;
    List<Socket> sockets = new ArrayList<>();
    try {
      // Without keys all callers have one credential, whose share is all but one.
      for (int i = 0; i < RequestKind.OBJECTS.limit; i++) {
        Socket socket = new Socket();
        sockets.add(socket);
        socket.setReceiveBufferSize(4096);
        socket.bind(new InetSocketAddress(i < 14 ? "127.0.0.1" : "127.0.0.2", 0));
        socket.connect(new InetSocketAddress("127.0.0.1", port));
        socket
            .getOutputStream()
            .write(
                ("GET " + OBJECT + " HTTP/1.1\r\nhost: x\r\n\r\n")
                    .getBytes(StandardCharsets.US_ASCII));
        assertThat(socket.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 200");
      }
      assertThat(server.pools().stream().mapToLong(pool -> pool.stats().evicted()).sum()).isOne();
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
    awaitNothingUnderWay();
  }

  private void awaitStandstill() {
    long before = -1;
    for (int same = 0; same < 5; ) {
      long now = namespace.committed.get();
      same = now == before ? same + 1 : 0;
      before = now;
      java.util.concurrent.locks.LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(40));
    }
  }

  private void awaitNothingUnderWay() {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
    while (server.pools().stream().anyMatch(pool -> pool.stats().inUse() > 0)) {
      assertThat(System.nanoTime()).as("requests are still under way").isLessThan(deadline);
      Thread.onSpinWait();
    }
  }

  @Test
  void an_operation_that_never_ends_is_answered_at_the_deadline_and_interrupted() throws Exception {
    HttpResponse<String> response =
        send(request("/api/v1/stuck").header("x-blockring-deadline-millis", "50"));
    assertThat(error(response, 504, "deadline").path("message").asText())
        .isEqualTo("no answer within the deadline of 50 ms");
    assertThat(interrupted.await(60, TimeUnit.SECONDS)).isTrue();
    awaitNothingUnderWay();
  }

  @Test
  void requests_beyond_a_share_wait_until_their_deadline_and_metrics_do_not() throws Exception {
    var waiting =
        java.util.stream.IntStream.range(0, RequestKind.REQUESTS.limit)
            .mapToObj(i ->
                client.sendAsync(
                    request("/api/v1/stuck").build(), HttpResponse.BodyHandlers.ofString()))
            .toList();
    Permits requests = server.pools().getFirst();
    Eventually.within(
        Duration.ofSeconds(20), () -> requests.stats().waiting() == 8, requests::stats);
    HttpResponse<String> refused =
        send(request("/api/v1/nodes").header("x-blockring-deadline-millis", "500"));
    error(refused, 503, "busy");
    assertThat(refused.headers().firstValue("retry-after")).contains("1");
    var patient =
        client.sendAsync(request("/api/v1/nodes").build(), HttpResponse.BodyHandlers.ofString());
    Eventually.within(
        Duration.ofSeconds(20),
        () -> requests.stats().equals(new Permits.Stats(56, 9, 1, 0)),
        requests::stats);
    assertThat(get("/metrics").body()).isEqualTo("reads_total 42\n");
    waiting.forEach(future -> future.cancel(true));
    assertThat(patient.get().statusCode()).isEqualTo(200);
    awaitNothingUnderWay();
  }

  @Test
  void health_and_readiness_say_what_they_are_for() throws Exception {
    assertThat(get("/healthz").body()).isEqualTo("ok\n");
    assertThat(get("/readyz").body()).isEqualTo("{\"ready\":true}");
  }

  @Test
  void an_object_without_identity_is_shown_as_never_stored() throws Exception {
    namespace.isWithoutIdentity = true;
    JsonNode stat = JSON.readTree(get("/api/v1/stat?path=/models/sd/unet.safetensors").body());
    assertThat(stat.path("identity").asText()).isEmpty();
    assertThat(stat.path("residentPercent").asDouble()).isZero();
  }

  @Test
  void the_root_lists_the_volumes() throws Exception {
    JsonNode listing = JSON.readTree(get("/api/v1/list?path=/").body());
    assertThat(listing.path("entries").get(0).path("path").asText()).isEqualTo("/models/");
  }

  @Test
  void a_port_in_use_is_named() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      try (AdminServer blocked = node.server()) {
        assertThatThrownBy(() ->
                blocked.start("127.0.0.1", taken.getLocalPort(), new ReadHealth(Runnable::run)))
            .isInstanceOf(IOException.class)
            .hasMessageStartingWith(
                "admin port " + taken.getLocalPort() + " on 127.0.0.1 cannot be opened: ");
      }
    }
  }

  @Test
  void a_stalled_download_does_not_hold_up_the_end() throws Exception {
    namespace.size = 1L << 34;
    try (Socket socket = new Socket("127.0.0.1", port)) {
      String request = "GET " + OBJECT + " HTTP/1.1\r\nhost: x\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      socket.getInputStream().readNBytes(1000);
      awaitStandstill();
      server.close();
      awaitNothingUnderWay();
    }
  }

  @Test
  void usage_adds_up_each_directory_down_to_the_depth() throws Exception {
    Files.createDirectories(folder.resolve("bucket/a/b/c"));
    for (String key : List.of("x", "a/x", "a/b/x", "a/b/c/x")) {
      Files.writeString(folder.resolve("bucket/" + key), key);
    }
    JsonNode usage = JSON.readTree(get("/api/v1/usage?path=/models/&depth=2").body());
    assertThat(usage.path("objects").asInt()).isEqualTo(4);
    assertThat(usage.path("sizeBytes").asInt()).isEqualTo(16);
    assertThat(usage.path("directories").toString().replace("\"", ""))
        .isEqualTo(
            "[{path:/models/a/,objects:3,sizeBytes:15},{path:/models/a/b/,objects:2,sizeBytes:12}]");
  }
}
