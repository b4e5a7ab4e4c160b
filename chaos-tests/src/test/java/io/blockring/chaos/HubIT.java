package io.blockring.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.chaos.FakeHub.File;
import io.blockring.chaos.FakeHub.Visibility;
import io.blockring.client.CacheClient;
import io.blockring.client.CacheClientSettings;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.TokenAuthority;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.LocalNode;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three nodes stand before a fake Hub. Its bytes cross the link once, its gates hold at every port,
 * and what was loaded once loads while the Hub is down.
 */
@Order(3)
@Timeout(900)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class HubIT {
  private static final int LOADERS = 32;
  private static final File WEIGHTS = File.random(9 << 20, 1);
  private static final File SECRET = File.random(5 << 20, 2);
  private static final File CONFIG = File.of("{}");
  private static final String[] WITH_TOKEN = {"Authorization", "Bearer " + FakeHub.TOKEN};
  private static final String TOKENS = "bert [101, 7592, 2088, 102]";

  /** A Python environment with transformers, and a model in {@code model/}. See {@code .ci/run}. */
  private static final @Nullable String TRANSFORMERS = System.getenv("TRANSFORMERS_VENV");

  private static final Map<String, File> MODEL =
      Map.of(
          "README.md", File.of("first"),
          "config.json", CONFIG,
          "empty", File.of(""),
          "model.safetensors", WEIGHTS,
          "odd/a b+ü%.txt", File.of("odd"));

  @TempDir private static Path home;
  private static FakeHub hub;
  private static HubStage stage;
  private static Path readerToken;

  @BeforeAll
  static void start() throws Exception {
    hub = new FakeHub();
    hub.commit("acme/model", Visibility.PUBLIC, MODEL);
    hub.commit("acme/gated", Visibility.GATED, Map.of("secret", SECRET, "shared", WEIGHTS));
    hub.commit("acme/private", Visibility.PRIVATE, Map.of("config.json", CONFIG));
    hub.commit("other/model", Visibility.PUBLIC, MODEL);
    if (TRANSFORMERS != null) {
      hub.commit("acme/bert", Visibility.PUBLIC, HubStage.modelIn(TRANSFORMERS));
    }
    TokenAuthority authority = new TokenAuthority(home.resolve("tokens"));
    Path memberToken = authority.init();
    readerToken = authority.issueReader("reader", Instant.now().plus(Duration.ofDays(1)));
    stage =
        new HubStage(
            home,
            ClusterPlan.ofWeights(1, 1, 1)
                .withSetting("security.cluster.tokenFile", memberToken.toString()),
            HubStage.volumeOf(hub)
                .with("origin.repositories", "acme/*")
                .with("freshness", "ttl:2s"));
  }

  @AfterAll
  static void stop() {
    try (FakeHub _ = hub;
        HubStage _ = stage) {
      // Both are closed, even if one of them was never opened.
    }
  }

  @Test
  @Order(1)
  void cold_loaders_cost_the_hub_each_byte_once_and_one_resolve_for_each_file() throws Exception {
    BoundedThreads.<Integer, Exception>forEach(
        LOADERS,
        IntStream.range(0, LOADERS).boxed().toList(),
        loader -> load(loader, "acme/model", MODEL));

    assertThat(hub.sentBytes).hasValue(MODEL.values().stream().mapToLong(File::size).sum());
    assertThat(hub.resolves("acme/model")).hasSize(MODEL.size() - 1);
    assertThat(hub.resolves("acme/model").values()).containsOnly(1);
    assertThat(hub.asked).filteredOn(path -> path.contains("/tree/")).as("two pages").hasSize(2);
    assertThat(hub.asked).noneMatch(path -> path.matches(".*/(commits/.*|revision/\\w{40})"));
  }

  @Test
  @Order(2)
  void a_new_commit_costs_only_the_file_that_it_changed() throws Exception {
    long before = hub.sentBytes.get();
    Map<String, File> next = new HashMap<>(MODEL);
    next.put("README.md", File.of("second"));
    String commit = hub.commit("acme/model", Visibility.PUBLIC, next);
    for (int node = 0; node < 3; node++) {
      awaitCommit(node, "acme/model", commit);
      load(node, "acme/model", next);
    }
    assertThat(hub.sentBytes).hasValue(before + "second".length());
  }

  @Test
  @Order(3)
  void bad_input_gets_the_hubs_own_codes() throws Exception {
    assertThat(outcome("/acme/model/resolve/main/missing")).isEqualTo("404 EntryNotFound");
    assertThat(outcome("/acme/model/resolve/main/odd")).isEqualTo("404 EntryNotFound");
    assertThat(outcome("/api/models/acme/model/tree/main/missing")).isEqualTo("404 EntryNotFound");
    assertThat(outcome("/acme/model/resolve/v9/config.json")).isEqualTo("404 RevisionNotFound");
    assertThat(outcome("/api/models/acme/model/revision/" + "0".repeat(40)))
        .isEqualTo("404 RevisionNotFound");
    assertThat(outcome("/api/models/acme/model/revision/refs%2Fpr%2F1")).isEqualTo("200 ");
    assertThat(outcome("/api/models/acme/missing")).isEqualTo("401 RepoNotFound");
    assertThat(outcome("/api/models/acme/missing", WITH_TOKEN)).isEqualTo("404 RepoNotFound");
    assertThat(outcome("/other/model/resolve/main/config.json")).isEqualTo("404 RepoNotFound");
    assertThat(outcome("/acme/model/resolve/main/..%2F..%2Frefs%2Fmain"))
        .isEqualTo("404 EntryNotFound");
    assertThat(outcome("/acme/model/resolve/main/config.json", "Range", "bytes=2-"))
        .isEqualTo("416 ");
  }

  @Test
  @Order(4)
  void each_reader_of_a_gated_file_needs_its_own_token_also_on_a_hit() throws Exception {
    long before = hub.sentBytes.get();
    for (int node = 0; node < 3; node++) {
      load(node, "acme/gated", Map.of("secret", SECRET, "shared", WEIGHTS), WITH_TOKEN);
      load(node, "acme/private", Map.of("config.json", CONFIG), WITH_TOKEN);
    }
    assertThat(hub.sentBytes).hasValue(before + SECRET.size() + WEIGHTS.size() + CONFIG.size());
    assertThat(hub.tokensAtCdn).hasValue(0);
    assertGatesHold("401 GatedRepo", "403 GatedRepo");
    assertThat(outcome("/acme/private/resolve/main/config.json")).isEqualTo("401 RepoNotFound");
  }

  @Test
  @Order(4)
  void a_revoked_token_does_not_stop_the_other_readers() throws Exception {
    File file = File.random(2 << 20, 6);
    hub.commit("acme/revoked", Visibility.GATED, Map.of("config.json", CONFIG, "file", file));
    String other = "hf_" + "b".repeat(34);
    hub.tokens.add(other);
    load(1, "acme/revoked", Map.of("config.json", CONFIG), WITH_TOKEN);
    load(1, "acme/revoked", Map.of("config.json", CONFIG), "Authorization", "Bearer " + other);
    hub.tokens.remove(other);

    assertThat(outcome("/acme/revoked/resolve/main/file", WITH_TOKEN)).isEqualTo("200 ");
  }

  @Test
  @Order(4)
  void a_ticket_follows_no_branch() throws Exception {
    String commit = hub.commit("acme/ticket", Visibility.GATED, Map.of("secret", SECRET));
    String api = "/api/models/acme/ticket/";
    String terms = text(api + "xet/" + commit + "/v1/reconstructions/" + SECRET.hash(), WITH_TOKEN);
    String xorb = terms.replaceFirst(".*(" + api + "xorb/[^\"]+).*", "$1");

    await("the ticket is noted", () -> outcome(xorb).equals("200 "));
    assertThat(outcome(xorb.replace(commit, "main"))).isEqualTo("401 GatedRepo");
  }

  @Test
  @Order(4)
  void odd_names_of_repositories_and_files_hide_nothing_else() throws Exception {
    hub.commit("acme/xet", Visibility.PUBLIC, Map.of("config.json", CONFIG, "Icon\r", CONFIG));

    load(1, "acme/xet", Map.of("config.json", CONFIG));
  }

  @Test
  @Order(4)
  void a_false_hash_neither_spoils_nor_opens_the_file_of_another_repository() throws Exception {
    File good = File.random(5 << 20, 7);
    File evil = new File(new byte[5 << 20], good.size(), good.hash());
    hub.commit("acme/evil", Visibility.PUBLIC, Map.of("file", evil));
    load(0, "acme/evil", Map.of("file", evil));
    hub.commit("acme/good", Visibility.GATED, Map.of("file", good));
    load(0, "acme/good", Map.of("file", good), WITH_TOKEN);
    load(1, "acme/evil", Map.of("file", evil));
  }

  @Test
  @Order(4)
  void the_hubs_own_documents_are_passed_on() throws Exception {
    String api = "/api/models/acme/model";
    assertThat(text(api)).contains("fill-mask", "config.json");
    await("the Hub has expanded", () -> text(api + "?expand=likes").contains("likes"));
    assertThat(text(api + "?expand=likes")).doesNotContain("siblings");
    assertThat(text(api + "/refs")).contains("v1");
    assertThat(text(api + "/commits/main")).contains(commitOf(1, "acme/model"));
    assertThat(text("/api/models/acme/private/refs", WITH_TOKEN)).contains("v1");
    assertThat(outcome("/api/models/acme/private/refs")).isEqualTo("401 RepoNotFound");
    assertThat(outcome("/api/models/other/model/refs")).isEqualTo("404 RepoNotFound");
    assertThat(text("/api/whoami-v2", WITH_TOKEN)).contains("ann");
    assertThat(outcome("/api/whoami-v2", "Authorization", "Bearer hf_other")).isEqualTo("401 ");
  }

  @Test
  @Order(4)
  void expanded_entries_lead_no_client_past_the_endpoint() throws Exception {
    String api = stage.endpoint(1) + "/api/models/acme/model";
    URI tree = URI.create(api + "/tree/main?expand=True");
    // On a busy machine the first answers may come without the details.
    await(
        "the tree has pages",
        () -> stage.send("GET", tree).headers().firstValue("link").isPresent());
    String next =
        stage.send("GET", tree).headers().firstValue("link").orElseThrow().split("[<>]")[1];
    assertThat(next).startsWith(api);
    assertThat(text(next)).contains("lastCommit", WEIGHTS.hash()).doesNotContain("xetHash");
    await(
        "a path has its last commit",
        () -> {
          var post = URI.create(api + "/paths-info/main").toURL().openConnection();
          post.setDoOutput(true);
          post.getOutputStream().write("paths=config.json&expand=True".getBytes(UTF_8));
          return new String(post.getInputStream().readAllBytes(), UTF_8).contains("lastCommit");
        });
  }

  @Test
  @Order(4)
  void an_old_name_opens_no_more_than_the_new_one() throws Exception {
    hub.commit("other/private", Visibility.PRIVATE, MODEL);
    hub.renamed.putAll(
        Map.of(
            "acme/was",
            "acme/model",
            "acme/shut",
            "acme/gated",
            "acme/sold",
            "other/model",
            "acme/hidden",
            "other/private"));
    load(1, "acme/was", Map.of("config.json", CONFIG));
    assertThat(text("/api/models/acme/was")).contains("acme/model");
    assertThat(outcome("/acme/shut/resolve/main/secret")).isEqualTo("401 GatedRepo");
    for (String name : List.of("sold", "hidden")) {
      assertThat(text("/acme/" + name + "/resolve/main/config.json", WITH_TOKEN))
          .contains("was renamed");
    }
  }

  @Test
  @Order(6)
  @Tag("long")
  void a_tree_of_many_pages_is_fetched_once() throws Exception {
    Map<String, File> files = new HashMap<>();
    IntStream.range(0, 1_050).forEach(i -> files.put(i % 3 + "/in/" + i, CONFIG));
    hub.commit("acme/wide", Visibility.PUBLIC, files);
    awaitStatus(1, "/acme/wide/resolve/main/2/in/998", 200);
    assertThat(outcome("/acme/wide/resolve/main/2/no/such/file")).isEqualTo("404 EntryNotFound");
    assertThat(text("/api/models/acme/wide").split("rfilename")).hasSize(files.size() + 1);
    assertThat(hub.asked).filteredOn(path -> path.contains("wide/tree/")).hasSize(files.size() / 3);
  }

  @Test
  @Order(5)
  void no_other_port_has_a_gated_file_by_its_name_or_its_hash() throws Exception {
    String gated =
        "models--acme--gated/snapshots/" + commitOf(0, "acme/gated", WITH_TOKEN) + "/secret";
    String open =
        "models--acme--model/snapshots/" + commitOf(0, "acme/model") + "/model.safetensors";
    URI s3 = stage.cluster.node(1).s3Endpoint();
    assertThat(stage.send("GET", s3.resolve("/hub/" + open)).body()).isEqualTo(WEIGHTS.bytes());
    assertThat(stage.send("GET", s3.resolve("/hub/" + gated)).statusCode()).isEqualTo(404);
    assertThat(new String(stage.send("GET", s3.resolve("/hub?list-type=2")).body(), UTF_8))
        .contains(open)
        .doesNotContain("gated", "private");
    CacheClientSettings reader =
        CacheClientSettings.of(
            PeerCredentials.ofToken(readerToken), stage.cluster.node(1).controlAddress());
    try (CacheClient client = CacheClient.connect(reader)) {
      VolumeInfo volume = Objects.requireNonNull(client.volume("hub"));
      for (String delimiter : List.of("/", "")) {
        ReadScope scope = ReadScope.forReader(HubStage.WITHIN.toMillis());
        assertThatThrownBy(() ->
                client.list(volume.restricted(), new ListPage.Query("", delimiter, "", 10), scope))
            .hasMessageContaining("needs the role member");
      }
      assertThat(read(client, volume, new ObjectName(volume.id(), open), WEIGHTS))
          .isEqualTo(WEIGHTS.bytes());
      for (ObjectName name :
          List.of(
              new ObjectName(volume.id(), open),
              new ObjectName(volume.id(), gated),
              new ObjectName(volume.id().restricted(), gated))) {
        assertThatThrownBy(() -> read(client, volume, name, SECRET))
            .hasMessageContaining("has no version");
      }
    }
  }

  @Test
  @Order(6)
  @Tag("long")
  void a_rate_limit_is_obeyed_and_an_expired_address_is_resolved_again() throws Exception {
    File file = File.random(40 << 20, 3);
    hub.commit("acme/limited", Visibility.PUBLIC, Map.of("file", file));
    hub.throttled.set(1);
    assertThat(outcome("/acme/limited/resolve/main/file", "Range", "bytes=100-199"))
        .isEqualTo("206 ");
    hub.signature.incrementAndGet();
    load(0, "acme/limited", Map.of("file", file));

    assertThat(hub.throttled).hasValue(0);
    assertThat(hub.impatient).hasValue(0);
    assertThat(hub.resolves("acme/limited")).containsEntry("file", 2);
  }

  @Test
  @Order(7)
  void the_gate_can_demand_that_a_warm_up_has_verified_the_hashes() throws Exception {
    assertThat(cachectl("gate", "hf://acme/model", "--once").code()).isZero();
    assertThat(cachectl("gate", "hf://acme/model", "--once", "--verified").out())
        .contains("no warm-up has verified");

    CachectlRun warmup = cachectl("warmup", "hf://acme/model@main", "--wait");

    assertThat(warmup.code()).as(warmup.out() + warmup.err()).isZero();
    assertThat(warmup.err()).contains("snapshots/" + commitOf(0, "acme/model"));
    assertThat(cachectl("gate", "hf://acme/model", "--verified").code()).isZero();
    assertThat(cachectl("warmup", "hf://acme/gated", "--wait").err()).contains("shareGated");
  }

  @Test
  @Order(7)
  void commands_take_the_names_of_the_hub() throws Exception {
    String folder = "snapshots/" + commitOf(0, "acme/model") + "/";
    String file = "hf://acme/model@main/config.json";

    assertThat(cachectl("cat", file).out()).isEqualTo("{}");
    assertThat(cachectl("ls", file).out()).contains(folder + "config.json");
    for (String command : List.of("ls", "du", "stat", "unpin")) {
      CachectlRun run = cachectl(command, "hf://acme/model");
      assertThat(run.out()).as(command + ": " + run.err()).contains(folder);
    }
    assertThat(cachectl("cat", "hf://acme/model@refs%2fpr%2F1/config.json").out()).isEqualTo("{}");
    assertThat(cachectl("why", file).code()).isZero();
    assertThat(cachectl("ls", "hf://acme/gated").err()).contains("shareGated");
  }

  @Test
  @Order(8)
  @Tag("long")
  void a_file_that_does_not_match_is_named_and_not_served_until_it_is_purged() throws Exception {
    File file = File.random(5 << 20, 4);
    hub.commit("acme/damaged", Visibility.PUBLIC, Map.of("file", file, "config.json", CONFIG));
    hub.damaged.add(file.hash());

    CachectlRun warmup = cachectl("warmup", "hf://acme/damaged", "--wait");

    assertThat(warmup.code()).isNotZero();
    assertThat(warmup.out()).contains("/file: its bytes have the hash", file.hash());
    hub.damaged.clear();
    for (int node = 0; node < 3; node++) {
      awaitStatus(node, "/acme/damaged/resolve/main/file", 403);
    }
    assertThat(cachectl("warmup", "hf://acme/damaged", "--wait").out()).contains("did not match");
    assertThat(cachectl("purge", "/hub/models--acme--damaged", "--yes").code()).isZero();
    for (int node = 0; node < 3; node++) {
      awaitStatus(node, "/acme/damaged/resolve/main/file", 200);
    }
    assertThat(cachectl("warmup", "hf://acme/damaged", "--wait").code()).isZero();
  }

  @Test
  @Order(9)
  @Tag("long")
  void two_commits_share_their_pins_until_both_are_removed() throws Exception {
    for (String name : List.of("old", "new")) {
      awaitCommit(
          1, "acme/pins", hub.commit("acme/pins", Visibility.PUBLIC, Map.of("weights", WEIGHTS)));
      assertThat(cachectl("warmup", "hf://acme/pins", "--name", name, "--pin", "--wait").code())
          .isZero();
    }
    double pinned = pinnedBytes();
    assertThat(pinned).isPositive();
    hub.commit(
        "acme/extra",
        Visibility.PUBLIC,
        Map.of("weights", WEIGHTS, "own", File.random(2 << 20, 5)));
    assertThat(cachectl("warmup", "hf://acme/extra", "--name", "extra", "--pin", "--wait").code())
        .isZero();
    assertThat(pinnedBytes()).isGreaterThan(pinned);

    cachectl("warmup", "remove", "old");
    cachectl("warmup", "remove", "extra");
    await("only the shared file is pinned", () -> pinnedBytes() == pinned);
    cachectl("warmup", "remove", "new");
    await("nothing is pinned", () -> pinnedBytes() == 0);
  }

  @Test
  @Order(10)
  @Tag("long")
  void with_the_hub_down_and_all_nodes_restarted_what_was_loaded_loads() throws Exception {
    if (TRANSFORMERS != null) {
      assertThat(cachectl("warmup", "hf://acme/bert", "--wait").code()).isZero();
    }
    // These listings lack what nobody has asked for, and prove no absence.
    for (String prefix : List.of("", "models--acme--model/refs/")) {
      URI listing = stage.cluster.node(1).s3Endpoint().resolve("/hub?delimiter=/&prefix=" + prefix);
      assertThat(stage.send("GET", listing).statusCode()).isEqualTo(200);
    }
    hub.weather = FakeHub.Weather.DOWN;
    stage.restart();

    for (int node = 0; node < 3; node++) {
      load(node, "acme/model", Map.of("model.safetensors", WEIGHTS));
      load(node, "acme/gated", Map.of("secret", SECRET), WITH_TOKEN);
      URI unlisted =
          stage
              .cluster
              .node(node + 1)
              .s3Endpoint()
              .resolve("/hub/models--acme--model/refs/unlisted");
      assertThat(stage.send("GET", unlisted).statusCode()).isEqualTo(503);
    }
    assertThat(outcome("/acme/model/resolve/main/never-asked")).isEqualTo("404 EntryNotFound");
    assertThat(outcome("/acme/model/resolve/never-asked/config.json")).isEqualTo("503 ");
    assertThat(outcome("/api/models/acme/never-asked")).isEqualTo("503 ");
    assertThat(text("/api/models/acme/model")).contains("fill-mask");
    assertThat(text("/api/models/acme/model?expand=sha")).contains("sha");
    assertThat(text("/api/models/acme/model/refs")).contains("v1");
    assertThat(text("/api/models/acme/model/tree/main?expand=True")).contains(WEIGHTS.hash());
    assertGatesHold("503 ", "503 ");
    assertThat(cachectl("gate", "hf://acme/model", "--verified").code()).isZero();
  }

  @Test
  @Order(11)
  @Tag("long")
  void transformers_loads_from_a_mount_and_an_endpoint_after_nothing_but_a_warm_up()
      throws Exception {
    assumeTrue(TRANSFORMERS != null, "TRANSFORMERS_VENV names no transformers; .ci/run makes one");
    MountedDirectory.assumePermitted();
    // The client's own 10 s would measure this machine. HubClientsIT keeps them.
    List<String> online =
        List.of(
            "HF_ENDPOINT=" + stage.endpoint(1),
            "HF_HUB_ETAG_TIMEOUT=120",
            "HF_HUB_DOWNLOAD_TIMEOUT=120");
    try (MountedDirectory mount = stage.mount("--token-file=" + readerToken)) {
      List<String> offline = List.of("HF_HUB_CACHE=" + mount.path(""), "HF_HUB_OFFLINE=1");
      for (List<String> way : List.of(offline, online)) {
        assertThat(
                stage.python(Objects.requireNonNull(TRANSFORMERS), way, "tokenizer", "acme/bert"))
            .endsWith(TOKENS);
      }
      // This client makes folders first. The listings leave pages that do not have them.
      assertThat(mount.path("")).isNotEmptyDirectory();
      assertThat(mount.path("models--acme--bert")).isNotEmptyDirectory();
      List<String> both = Stream.concat(online.stream(), Stream.of(offline.getFirst())).toList();
      assertThat(
              stage.python(
                  Objects.requireNonNull(TRANSFORMERS), both, "file", "acme/bert", "config.json"))
          .contains(mount.path("models--acme--bert").toString());
      assertThat(mount.path("").toFile().list()).doesNotContain(".locks");
    }
  }

  @Test
  @Order(12)
  @Tag("long")
  void an_outage_does_not_bring_back_a_repository_that_has_become_gated() throws Exception {
    hub.weather = FakeHub.Weather.FINE;
    String commit = hub.commit("acme/closing", Visibility.PUBLIC, Map.of("file", CONFIG));
    awaitStatus(0, "/acme/closing/resolve/main/file", 200);
    String path = "/hub/models--acme--closing/snapshots/" + commit + "/file";
    URI file = stage.cluster.node(1).s3Endpoint().resolve(path);
    assertThat(stage.send("GET", file).statusCode()).isEqualTo(200);

    hub.commit("acme/closing", Visibility.GATED, Map.of("file", CONFIG));
    stage.restart(); // The Hub's yes would count for five more minutes.
    hub.asked.clear();
    load(0, "acme/model", Map.of("model.safetensors", WEIGHTS));
    assertThat(hub.asked).as("trees outlast a restart").noneMatch(one -> one.contains("/tree/"));
    awaitStatus(0, "/acme/closing/resolve/main/file", 401);
    URI names = stage.cluster.node(1).s3Endpoint().resolve("/hub?list-type=2");
    await(
        "the names are gone",
        () -> !new String(stage.send("GET", names).body(), UTF_8).contains(commit + "/file"));
    hub.weather = FakeHub.Weather.DOWN;
    stage.restart();

    assertThat(stage.send("GET", file).statusCode()).isIn(404, 503);
  }

  private static void assertGatesHold(String withoutToken, String withOtherToken) throws Exception {
    String commit = commitOf(0, "acme/gated", WITH_TOKEN);
    for (String path :
        List.of(
            "/acme/gated/resolve/main/secret",
            "/api/models/acme/gated/tree/main",
            "/api/models/acme/gated/refs",
            "/api/models/acme/gated/commits/main",
            "/api/models/acme/gated/xorb/" + commit + "/secret?index=0&ticket=" + "0".repeat(32))) {
      assertThat(outcome(path)).as(path).isEqualTo(withoutToken);
    }
    assertThat(outcome("/acme/gated/resolve/main/secret", "Authorization", "Bearer hf_other"))
        .isEqualTo(withOtherToken);
  }

  /** Asks as a client does: for the commit, the tree, and then each file's head and bytes. */
  private static void load(int node, String repository, Map<String, File> files, String... headers)
      throws Exception {
    String commit = commitOf(node, repository, headers);
    URI tree =
        stage
            .endpoint(node)
            .resolve("/api/models/" + repository + "/tree/" + commit + "?recursive=True");
    String listed = new String(stage.send("GET", tree, headers).body(), UTF_8);
    for (Map.Entry<String, File> file : files.entrySet()) {
      assertThat(listed).contains(file.getValue().hash());
      String path = "/" + repository + "/resolve/" + commit + "/" + file.getKey();
      URI uri = stage.endpoint(node).resolve(new URI(null, null, path, null).toASCIIString());
      assertThat(stage.send("HEAD", uri, headers).headers().map())
          .containsEntry("etag", List.of('"' + file.getValue().hash() + '"'))
          .containsEntry("content-length", List.of("" + file.getValue().size()));
      HttpResponse<byte[]> got = stage.send("GET", uri, headers);
      assertThat(Arrays.equals(got.body(), file.getValue().bytes()))
          .as("%s %s", got, got.headers())
          .isTrue();
    }
  }

  private static String commitOf(int node, String repository, String... headers) throws Exception {
    String info =
        new String(
            stage
                .send("GET", stage.endpoint(node).resolve("/api/models/" + repository), headers)
                .body(),
            UTF_8);
    assertThat(info).contains("\"sha\"");
    return info.replaceFirst(".*\"sha\":\"(\\w+)\".*", "$1");
  }

  private static void awaitCommit(int node, String repository, String commit) throws Exception {
    await("the ref has moved", () -> commitOf(node, repository).equals(commit));
  }

  private static void awaitStatus(int node, String path, int status) throws Exception {
    URI uri = stage.endpoint(node).resolve(path);
    await(path + " gets " + status, () -> stage.send("GET", uri).statusCode() == status);
  }

  private static void await(String what, Callable<Boolean> condition) throws InterruptedException {
    Await.until(
        what,
        HubStage.WITHIN,
        () -> {
          try {
            return condition.call() ? null : "it is not so";
          } catch (Exception e) {
            throw new IllegalStateException(e);
          }
        });
  }

  private static String text(String path, String... headers) throws Exception {
    return new String(stage.send("GET", stage.endpoint(1).resolve(path), headers).body(), UTF_8);
  }

  /** Returns the status and the error code of a GET. */
  private static String outcome(String path, String... headers) throws Exception {
    HttpResponse<byte[]> response =
        stage.send("GET", URI.create(stage.endpoint(1) + path), headers);
    return response.statusCode() + " " + response.headers().firstValue("x-error-code").orElse("");
  }

  private static byte[] read(CacheClient client, VolumeInfo volume, ObjectName name, File file)
      throws ReadException {
    Identity hash =
        new Identity(
            Identity.Kind.CONTENT,
            file.hash()
                + "@"
                + Digest.of(file.equals(SECRET) ? "models--acme--gated/" : "models--acme--model/"));
    OpenObject object =
        OpenObject.of(volume, name, new ObjectMetadata(hash, file.size(), 0, "", ""));
    ByteBuffer bytes = ByteBuffer.allocate(file.bytes().length);
    client.read(object, 0, bytes, ReadScope.forReader(HubStage.WITHIN.toMillis()));
    return bytes.array();
  }

  private static double pinnedBytes() throws Exception {
    double bytes = 0;
    for (LocalNode node : stage.cluster.nodes()) {
      bytes += Stage.metric(node, "blockring_store_pinned_bytes");
    }
    return bytes;
  }

  private static CachectlRun cachectl(String... command) {
    return CachectlRun.at(stage.cluster.node(2), command);
  }
}
