package io.blockring.origin.hub;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginContext;
import io.blockring.origin.OriginContract;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginOptions;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract in one commit of a Hub, behind a proxy with a path that leaves links unchanged. */
class HubOriginTest extends OriginContract {
  private static final String BASE = "/repository/hf";
  private static final String MAIN = "a".repeat(40);
  private static final String EARLIER = "b".repeat(40);
  private static final Repository MODEL = new Repository(false, "acme/model");

  private record File(String hash, byte[] bytes) {}

  private final Map<String, File> files = new ConcurrentHashMap<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final List<String> resolves = new CopyOnWriteArrayList<>();
  private final HttpServer hub = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 64);
  private final CompletableFuture<Boolean> refsAnswer = new CompletableFuture<>();
  private volatile String storeHost = "127.0.0.1";
  private volatile boolean isPrivate;
  private volatile String removedToken = "";

  HubOriginTest() throws IOException {
    hub.setExecutor(Thread::startVirtualThread);
    hub.createContext(BASE, this::answer);
    hub.start();
  }

  @AfterEach
  void stop() {
    refsAnswer.complete(true);
    hub.stop(0);
  }

  @Override
  protected OriginSettings settings() {
    return OriginSettings.at("hf://", address("127.0.0.1") + "/", Map.of());
  }

  @Override
  protected OriginSettings missingSettings() {
    return OriginSettings.at("hf://", address("127.0.0.1").replace(BASE, "/nowhere"), Map.of());
  }

  @Override
  protected String key(String name) {
    return MODEL.snapshot(MAIN) + name;
  }

  @Override
  protected void put(String name, byte[] bytes) {
    files.put(
        name, new File(HexFormat.of().formatHex(Digest.algorithm("SHA-256").digest(bytes)), bytes));
  }

  @Override
  protected void delete(String name) {
    files.remove(name);
  }

  @Override
  protected boolean allowsLineBreaks() {
    return false;
  }

  @Override
  protected int requestsForHeadAndFirst() {
    return requests.size();
  }

  /** A file of the Hub always has its hash, so the mode is refused. */
  @Test
  @Override
  protected void identity_mode_none_gives_no_identity() {
    assertThatThrownBy(() -> settings().withIdentityMode(IdentityMode.NONE))
        .hasMessageContaining("identity");
  }

  /** A proxy's 404 for everything is an outage, so that cached models still load. */
  @Test
  @Override
  protected void a_missing_bucket_is_not_a_missing_key() {
    try (Origin nowhere = Origins.open(missingSettings(), new OriginCounters())) {
      assertFails(Kind.UNAVAILABLE, () -> nowhere.head(key("key"), in(60_000)), "nowhere");
    }
  }

  @Test
  void only_the_commits_of_one_main_branch_share_a_file() throws Exception {
    assertThat(weights(MODEL, MAIN))
        .isEqualTo(weights(MODEL, EARLIER))
        .isNotEqualTo(weights(MODEL, "c".repeat(40)))
        .isNotEqualTo(weights(new Repository(false, "evil/model"), MAIN));
  }

  @Test
  void no_byte_of_a_small_file_is_given_unless_all_match_its_hash() throws Exception {
    put("right", new byte[] {1, 2, 3});
    files.put("wrong", new File(requireNonNull(files.get("right")).hash(), new byte[] {1, 2, 4}));
    Identity identity = identity(origin.head(key("right"), in(60_000)));
    try (Origin.Body body = origin.getRange(key("right"), identity, 3, 1, 1, in(60_000))) {
      assertThat(readAll(body)).containsExactly(2);
    }
    for (int length : new int[] {1, 3}) {
      try (Origin.Body body = origin.getFirst(key("wrong"), length, in(60_000))) {
        assertFails(Kind.BROKEN, () -> body.read(ByteBuffer.allocate(3)), "have the hash");
      }
    }
  }

  @Test
  void a_redirect_reaches_an_internal_host_only_if_the_operator_has_named_it() throws Exception {
    storeHost = "localhost";
    put("small", new byte[1]);
    for (String key : List.of(key("small"), key("model.safetensors"))) {
      assertFails(
          Kind.BROKEN, () -> origin.getFirst(key, 1, in(60_000)), "localhost", "redirectHosts");
    }
    assertThat(requests).noneMatch(path -> path.contains("/blob/"));
    try (Origin allowed =
            Origins.open(
                OriginSettings.at(
                    "hf://", settings().endpoint(), Map.of("redirectHosts", "localhost")),
                new OriginCounters());
        Origin.Body body = allowed.getFirst(key("small"), 1, in(60_000))) {
      assertThat(readAll(body)).hasSize(1);
    }
  }

  @Test
  void a_large_file_is_located_by_one_get_without_a_range() throws Exception {
    put("large", new byte[5 << 20]);
    origin.getFirst(key("large"), 1, in(60_000)).close();
    assertThat(resolves).containsExactly("GET null");
  }

  @Test
  void invented_documents_are_refused_instead_of_queued() throws Exception {
    HubOrigin open = Objects.requireNonNull(origin.unwrap(HubOrigin.class));
    var refusals = new ExecutorCompletionService<Boolean>(Thread::startVirtualThread);
    for (int i = 0; i < 3 * Keeper.MAX_RELAYS; i++) {
      String target = "/refs?include_prs=" + i;
      refusals.submit(() -> open.document(MODEL, target, "", "", true, in(60_000)) == null);
    }
    assertThat(refusals.poll(20, TimeUnit.SECONDS))
        .succeedsWithin(0, TimeUnit.SECONDS)
        .isEqualTo(true);
  }

  @Test
  void the_limit_of_a_kept_document_counts_bytes() {
    List<ListPage.Entry> kept = new CopyOnWriteArrayList<>();
    var members =
        new OriginContext.Members() {
          @Override
          public byte[] ask(String folder, byte[] question, long deadlineNanos) {
            return question;
          }

          @Override
          public void keep(Digest shelf, List<ListPage.Entry> entries) {
            kept.addAll(entries);
          }
        };
    for (String letter : List.of("a", "語")) {
      new Document(200, letter.repeat(90_000), "", 0)
          .keep(members, new Question.Relay(MODEL.folder(), "/refs", "", ""));
    }
    assertThat(kept.size()).isOne();
  }

  @Test
  void a_reader_of_a_ref_does_not_wait_until_the_description_is_kept() throws Exception {
    var members =
        new OriginContext.Members() {
          @Override
          public byte @Nullable [] ask(String folder, byte[] question, long deadlineNanos) {
            return null;
          }

          @Override
          public void keep(Digest shelf, List<ListPage.Entry> entries) {
            refsAnswer.join();
          }
        };
    try (var slow = new HubOrigin(settings(), counters, new OriginContext(members, () -> null))) {
      assertThat(slow.head(MODEL.refs() + "main", in(20_000)).etag()).contains(MAIN);
    }
  }

  /** Loaders look for it before each file, and in an outage a mount would wait each time. */
  @Test
  void the_ref_of_a_commit_is_missing_without_the_hub() throws Exception {
    hub.stop(0);
    String ref = MODEL.refs() + MAIN;

    assertThatThrownBy(() -> origin.head(ref, in(20_000)))
        .isInstanceOfSatisfying(
            OriginException.class, e -> assertThat(e.kind()).isEqualTo(Kind.NOT_FOUND));
    assertThat(
            origin
                .list(new ListPage.Query(ref + "/", ListPage.ANY_NAME, "", 1), in(20_000))
                .entries())
        .isEmpty();
  }

  @Test
  void no_file_has_the_name_of_a_symbolic_link() throws Exception {
    String link = "README.md" + ObjectName.LINK_SUFFIX;
    put(link, "/home/ann/.cache/huggingface/token".getBytes(StandardCharsets.UTF_8));

    assertFails(Kind.NOT_FOUND, () -> origin.head(key(link), in(60_000)), link);
    assertThat(origin.list(new ListPage.Query(key("README"), "", "", 9), in(60_000)).entries())
        .isEmpty();
  }

  @Test
  void the_volumes_token_fetches_no_new_commit_of_a_repository_that_has_closed(@TempDir Path folder)
      throws Exception {
    Path token = Files.writeString(folder.resolve("token"), "hf_volume");
    Files.setPosixFilePermissions(token, PosixFilePermissions.fromString("rw-------"));
    var credentials = new OriginOptions(Map.of("tokenFile", token.toString()));
    String file = "model.safetensors";
    try (Origin open = Origins.open(settings().withCredentials(credentials), counters)) {
      open.head(key(file), in(60_000));
      assertThat(requests).containsOnlyOnce(BASE + MODEL.api());
      open.head(MODEL.snapshot(EARLIER) + file, in(60_000));

      isPrivate = true;

      String secret = MODEL.snapshot("c".repeat(40)) + file;
      assertFails(Kind.DENIED, () -> open.head(secret, in(60_000)), "no longer public");
      assertFails(Kind.NOT_FOUND, () -> open.head(secret, in(60_000)), secret);
    }
  }

  @Test
  void a_removed_reader_hides_no_branch_of_a_private_repository_from_the_others() throws Exception {
    isPrivate = true;
    HubOrigin open = requireNonNull(origin.unwrap(HubOrigin.class));
    for (String token : List.of("hf_bob", "hf_alice")) {
      assertThat(open.access(MODEL, token, in(60_000))).isEqualTo(Access.GRANTED);
    }

    removedToken = "hf_alice";

    assertThat(open.restricted().head(MODEL.refs() + "main", in(60_000)).etag()).contains(MAIN);
    assertThat(open.access(MODEL, "hf_alice", in(60_000))).isEqualTo(Access.NOT_FOUND);
  }

  private Identity weights(Repository repository, String commit) throws Exception {
    return identity(origin.head(repository.snapshot(commit) + "model.safetensors", in(60_000)));
  }

  private String address(String host) {
    return "http://" + host + ":" + hub.getAddress().getPort() + BASE;
  }

  private void answer(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    requests.add(path);
    if (path.contains("/resolve/")) {
      resolves.add(exchange.getRequestMethod() + " " + exchange.getRequestHeaders().get("Range"));
    }
    // On a kept connection, each answer of this server would wait for a delayed ACK.
    exchange.getResponseHeaders().set("Connection", "close");
    try (exchange) {
      if (("Bearer " + removedToken)
          .equals(exchange.getRequestHeaders().getFirst("Authorization"))) {
        exchange.getResponseHeaders().set("X-Error-Code", "RepoNotFound");
        exchange.sendResponseHeaders(404, -1);
      } else if (path.contains("/resolve/")) {
        String hash = requireNonNull(files.get(path.split(MAIN + "/", 2)[1])).hash();
        String name = exchange.getRequestURI().getRawPath().split(MAIN, 2)[1];
        exchange
            .getResponseHeaders()
            .set("Location", address(storeHost) + "/blob" + name + "?" + hash);
        exchange.sendResponseHeaders(302, -1);
      } else if (path.contains("/blob/")) {
        send(exchange, requireNonNull(files.get(path.split("/blob/", 2)[1])));
      } else {
        byte[] json = HubClient.JSON.writeValueAsBytes(document(exchange, path));
        exchange.sendResponseHeaders(200, json.length);
        exchange.getResponseBody().write(json);
      }
    }
  }

  private Object document(HttpExchange exchange, String path) {
    if (path.endsWith("/refs")) {
      return refsAnswer.join();
    }
    if (path.endsWith("/commits/main")) {
      return List.of(Map.of("id", MAIN), Map.of("id", EARLIER));
    }
    if (!path.contains("/tree/")) {
      return Map.of("sha", MAIN, "private", isPrivate);
    }
    if (!exchange.getRequestURI().getQuery().equals("cursor=2")) {
      exchange.getResponseHeaders().set("Link", "<http://127.0.0.1:1/x?cursor=2>; rel=\"next\"");
      return List.of();
    }
    return files.entrySet().stream()
        .map(one ->
            Map.of(
                "type",
                "file",
                "path",
                one.getKey(),
                "size",
                one.getValue().bytes().length,
                "oid",
                one.getValue().hash()))
        .toList();
  }

  private static void send(HttpExchange exchange, File file) throws IOException {
    if (!file.hash().equals(exchange.getRequestURI().getQuery())) {
      exchange.sendResponseHeaders(403, -1);
      return;
    }
    int size = file.bytes().length;
    String range = exchange.getRequestHeaders().getFirst("Range");
    int from = range == null ? 0 : Integer.parseInt(range.replaceAll("bytes=|-.*", ""));
    int last = range == null ? size - 1 : Integer.parseInt(range.replaceFirst(".*-", ""));
    exchange
        .getResponseHeaders()
        .set("Content-Range", "bytes %d-%d/%d".formatted(from, last, size));
    exchange.sendResponseHeaders(range == null ? 200 : 206, last + 1L - from);
    exchange.getResponseBody().write(file.bytes(), from, last + 1 - from);
  }
}
