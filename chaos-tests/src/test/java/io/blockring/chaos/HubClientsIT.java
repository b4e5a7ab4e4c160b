package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.chaos.FakeHub.File;
import io.blockring.chaos.FakeHub.Visibility;
import io.blockring.client.credentials.SecretFile;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.names.Digest;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.EmbeddedBucket;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The Hub's own clients, with their default settings, load from endpoints and mounts. The recipes
 * are those of docs/operate/hub.md.
 */
@Tag("long")
@Timeout(1_800)
class HubClientsIT {
  private static final @Nullable String CLIENTS = System.getenv("HUB_CLIENTS_VENV");
  private static final @Nullable String TRANSFORMERS = System.getenv("TRANSFORMERS_VENV");
  private static final String REAL_MODEL = "sentence-transformers/all-MiniLM-L6-v2";
  private static final String TOKENS = "bert [101, 7592, 2088, 102]";
  private static final File WEIGHTS = File.random(9 << 20, 1);
  private static final int LOADERS = 32;

  @TempDir private Path home;

  private static String clients() {
    assumeTrue(
        CLIENTS != null,
        "HUB_CLIENTS_VENV names no Python environment with sentence-transformers, datasets and hf_xet");
    return Objects.requireNonNull(CLIENTS);
  }

  private static Map<String, File> model() throws IOException {
    assumeTrue(TRANSFORMERS != null, "TRANSFORMERS_VENV names no transformers; .ci/run makes one");
    Map<String, File> files = HubStage.modelIn(Objects.requireNonNull(TRANSFORMERS));
    files.put("model.safetensors", WEIGHTS);
    return files;
  }

  @Test
  void old_and_new_clients_load_by_every_way_and_through_every_outage() throws Exception {
    List<String> environments = List.of(clients(), Objects.requireNonNullElse(TRANSFORMERS, ""));
    MountedDirectory.assumePermitted();
    try (FakeHub hub = new FakeHub();
        HubStage stage =
            new HubStage(
                home,
                ClusterPlan.ofWeights(1, 1, 1),
                HubStage.volumeOf(hub).with("freshness", "ttl:1s"));
        MountedDirectory mount = stage.mount()) {
      Map<String, File> files = model();
      hub.commit("acme/bert", Visibility.PUBLIC, files);
      hub.commit("acme/gated", Visibility.GATED, files);
      hub.commit(
          "datasets/acme/text",
          Visibility.PUBLIC,
          Map.of("data/train.csv", File.of("text\na\nb\n")));
      String endpoint = "HF_ENDPOINT=" + stage.endpoint(0);
      String cache = "HF_HUB_CACHE=" + mount.path("");
      List<String> online = List.of(endpoint);
      for (String python : environments) {
        for (List<String> way :
            List.of(List.of(cache, "HF_HUB_OFFLINE=1"), List.of(cache, endpoint))) {
          assertThat(show(stage.python(python, way, "tokenizer", "acme/bert"))).endsWith(TOKENS);
          assertThat(stage.python(python, way, "file", "acme/bert", "model.safetensors"))
              .endsWith(WEIGHTS.hash());
          assertThat(show(stage.python(python, way, "snapshot", "acme/bert", "model.safetensors")))
              .contains(mount.path("models--acme--bert").toString())
              .endsWith(WEIGHTS.hash());
        }
        assertThat(
                show(
                    stage.python(
                        python,
                        List.of(endpoint, "HF_TOKEN=" + FakeHub.TOKEN),
                        "tokenizer",
                        "acme/gated")))
            .endsWith(TOKENS);
        assertThat(stage.python(python, online, "command_line", "acme/bert", "model.safetensors"))
            .endsWith(WEIGHTS.hash());
        assertThat(stage.python(python, online, "file_system", "acme/bert", "model.safetensors"))
            .endsWith(
                "%d %d %s"
                    .formatted(
                        files.size(),
                        WEIGHTS.size(),
                        HexFormat.of().formatHex(WEIGHTS.bytes(), 5, 9)));
        assertThat(
                stage.python(
                    python,
                    online,
                    "errors",
                    "acme/no@main:f",
                    "acme/bert@no:f",
                    "acme/bert@main:f",
                    "acme/gated@main:f"))
            .endsWith(
                "RepositoryNotFoundError RevisionNotFoundError EntryNotFoundError GatedRepoError");
      }
      assertThat(show(stage.python(clients(), online, "data_set", "acme/text")))
          .endsWith("['a', 'b'] {'text': 'a'}");
      for (FakeHub.Weather weather :
          List.of(FakeHub.Weather.PROXY, FakeHub.Weather.THROTTLED, FakeHub.Weather.SILENT)) {
        hub.weather = weather;
        stage.restart();
        assertThat(show(stage.python(clients(), online, "tokenizer", "acme/bert")))
            .endsWith(TOKENS);
        assertThat(stage.python(clients(), online, "snapshot", "acme/bert", "model.safetensors"))
            .endsWith(WEIGHTS.hash());
        assertThat(stage.python(clients(), List.of(cache, endpoint), "tokenizer", "acme/bert"))
            .endsWith(TOKENS);
      }
      // The clients ignore a failed look-up, but each costs them the mount's whole timeout.
      assertThat(Path.of(mount.path("") + ".log")).content().doesNotContain("Lookup[");
    }
  }

  @Test
  void an_old_client_finds_its_folders_in_a_mount_that_always_asks() throws Exception {
    MountedDirectory.assumePermitted();
    try (FakeHub hub = new FakeHub();
        HubStage stage =
            new HubStage(
                home,
                ClusterPlan.ofWeights(1),
                HubStage.volumeOf(hub).with("freshness", "always"));
        MountedDirectory mount = stage.mount()) {
      hub.commit("acme/bert", Visibility.PUBLIC, model());
      List<String> way =
          List.of("HF_ENDPOINT=" + stage.endpoint(0), "HF_HUB_CACHE=" + mount.path(""));
      assertThat(
              stage.python(
                  Objects.requireNonNull(TRANSFORMERS),
                  way,
                  "file",
                  "acme/bert",
                  "model.safetensors"))
          .endsWith(WEIGHTS.hash());
      assertThat(mount.path("models--acme--none/blobs")).doesNotExist();
      // A listing also has the folders that the kernel still keeps from a look-up.
      Await.until(
          "only the model is listed",
          Duration.ofMinutes(1),
          () -> {
            String names = String.join(" ", mount.path("").toFile().list());
            return names.equals("models--acme--bert") ? null : names;
          });
    }
  }

  @Test
  void cold_loaders_at_once_cost_the_hub_each_byte_once() throws Exception {
    String python = clients();
    try (FakeHub hub = new FakeHub();
        HubStage stage =
            new HubStage(home, ClusterPlan.ofWeights(1, 1, 1), HubStage.volumeOf(hub))) {
      Map<String, File> files = model();
      hub.commit("acme/bert", Visibility.PUBLIC, files);
      hub.throttled.set(1);
      BoundedThreads.<Integer, Exception>forEach(
          LOADERS,
          IntStream.range(0, LOADERS).boxed().toList(),
          loader ->
              assertThat(
                      stage.python(
                          python,
                          List.of("HF_ENDPOINT=" + stage.endpoint(loader)),
                          "snapshot",
                          "acme/bert",
                          "model.safetensors"))
                  .endsWith(WEIGHTS.hash()));
      show(
          "%d loaders: %s bytes, %s API requests, resolves %s"
              .formatted(LOADERS, hub.sentBytes, hub.asked.size(), hub.resolves("acme/bert")));
      assertThat(hub.sentBytes).hasValue(files.values().stream().mapToLong(File::size).sum());
      assertThat(hub.resolves("acme/bert").values()).allMatch(count -> count <= 2);
    }
  }

  /** With {@code -Dblockring.hub.maxPlainBytes=50000000000} the file really has 50 GB. */
  @Test
  void a_file_that_is_too_large_for_plain_http_comes_by_xet() throws Exception {
    boolean isReal = HubStage.MAX_PLAIN_BYTES > Integer.MAX_VALUE;
    List<String> environments =
        isReal || TRANSFORMERS == null ? List.of(clients()) : List.of(clients(), TRANSFORMERS);
    byte[] part = File.random(7_000_003, 2).bytes();
    long parts = HubStage.MAX_PLAIN_BYTES / part.length + 8;
    MessageDigest sha256 = Digest.algorithm("SHA-256");
    LongStream.range(0, parts).forEach(_ -> sha256.update(part));
    File huge = new File(part, parts * part.length, HexFormat.of().formatHex(sha256.digest()));
    try (FakeHub hub = new FakeHub();
        HubStage stage = new HubStage(home, ClusterPlan.ofWeights(1), HubStage.volumeOf(hub))) {
      hub.commit("acme/open", Visibility.PUBLIC, Map.of("a b/huge", huge));
      hub.commit("acme/gated", Visibility.GATED, Map.of("a b/huge", huge));
      List<String> way = List.of("HF_ENDPOINT=" + stage.endpoint(0));
      for (String python : environments) {
        assertThat(show(stage.python(python, way, "snapshot", "acme/open", "a b/huge")))
            .endsWith(huge.hash());
        if (!isReal) {
          assertThat(
                  stage.python(
                      python,
                      List.of(way.getFirst(), "HF_TOKEN=" + FakeHub.TOKEN),
                      "snapshot",
                      "acme/gated",
                      "a b/huge"))
              .endsWith(huge.hash());
        }
      }
    }
  }

  @Test
  void a_mirror_keeps_a_model_that_the_hub_no_longer_shows() throws Exception {
    String python = clients();
    try (FakeHub hub = new FakeHub();
        EmbeddedBucket bucket = EmbeddedBucket.start(home.resolve("bucket"), "own-models")) {
      hub.commit("acme/bert", Visibility.PUBLIC, model());
      Path token = SecretFile.create(home.resolve("token"), FakeHub.EXPIRED);
      ClusterPlan plan =
          ClusterPlan.ofWeights(1).withEnvironment(bucket.credentials().environment());
      VolumePlan mirror =
          VolumePlan.bucket("s3://" + bucket.name(), bucket.endpoint())
              .with("source.url", "hf://")
              .with("source.redirectHosts", "127.0.0.1")
              .with("source.endpoint", hub.endpoint().toString())
              .with("source.credentials.tokenFile", token.toString())
              .with("mirror.interval", "1s")
              .with("origin.requestTimeout", "5m");
      try (HubStage stage =
          new HubStage(Files.createDirectory(home.resolve("first")), plan, mirror)) {
        stage.python(python, List.of("HF_ENDPOINT=" + stage.endpoint(0)), "tokenizer", "acme/bert");
        int copies = model().size() + 1;
        Await.until(
            "the ref and all files are copied",
            HubStage.WITHIN,
            () ->
                Stage.metric(stage.cluster.node(1), "blockring_mirror_copied_objects_total")
                        >= copies
                    ? null
                    : "they are not");
      }
      // The volume's token can read the new commit, but the copies alone are public.
      hub.commit("acme/bert", Visibility.PRIVATE, Map.of("config.json", File.of("secret")));
      Files.writeString(token, FakeHub.TOKEN);
      try (HubStage empty =
          new HubStage(Files.createDirectory(home.resolve("second")), plan, mirror)) {
        List<String> way = List.of("HF_ENDPOINT=" + empty.endpoint(0));
        assertThat(empty.python(python, way, "tokenizer", "acme/bert")).endsWith(TOKENS);
        assertThat(empty.python(python, way, "snapshot", "acme/bert", "model.safetensors"))
            .endsWith(WEIGHTS.hash());
      }
    }
  }

  @Test
  void share_gated_lets_the_service_token_decide_for_mounts_but_not_for_the_endpoint()
      throws Exception {
    String python = clients();
    MountedDirectory.assumePermitted();
    Path token = SecretFile.create(home.resolve("token"), FakeHub.TOKEN + "\n");
    try (FakeHub hub = new FakeHub();
        HubStage stage =
            new HubStage(
                home,
                ClusterPlan.ofWeights(1),
                HubStage.volumeOf(hub)
                    .with("origin.shareGated", "true")
                    .with("origin.credentials.tokenFile", token.toString()));
        MountedDirectory mount = stage.mount()) {
      hub.commit("acme/gated", Visibility.GATED, model());
      assertThat(
              CachectlRun.at(stage.cluster.node(1), "warmup", "hf://acme/gated", "--wait").code())
          .isZero();
      List<String> offline = List.of("HF_HUB_CACHE=" + mount.path(""), "HF_HUB_OFFLINE=1");
      assertThat(stage.python(python, offline, "tokenizer", "acme/gated")).endsWith(TOKENS);
      assertThat(
              stage.python(
                  python,
                  List.of("HF_ENDPOINT=" + stage.endpoint(0)),
                  "errors",
                  "acme/gated@main:config.json"))
          .endsWith("GatedRepoError");
      assertThat(hub.tokensAtCdn).hasValue(0);
    }
  }

  @Test
  void the_real_model_gives_the_embeddings_of_a_direct_download() throws Exception {
    String python = clients();
    MountedDirectory.assumePermitted();

    try (HubStage stage =
            new HubStage(home, ClusterPlan.ofWeights(1, 1, 1), new VolumePlan("hf://", Map.of()));
        MountedDirectory mount = stage.mount()) {
      assumeTrue(isReachable(stage), "huggingface.co does not answer for " + REAL_MODEL);
      List<String> direct =
          System.getenv().entrySet().stream()
              .filter(one -> one.getKey().startsWith("HF_HUB_"))
              .map(Object::toString)
              .toList();
      String expected =
          stage
              .python(
                  python,
                  Stream.concat(direct.stream(), Stream.of("MAX_PLAIN_BYTES=50000000000")).toList(),
                  "embedding",
                  REAL_MODEL)
              .lines()
              .toList()
              .getLast();
      assertThat(expected).startsWith("(2, 384) ");
      String endpoint = "HF_ENDPOINT=" + stage.endpoint(0);
      String cache = "HF_HUB_CACHE=" + mount.path("");
      for (List<String> way :
          List.of(
              List.of(endpoint), List.of(cache, endpoint), List.of(cache, "HF_HUB_OFFLINE=1"))) {
        assertThat(show(stage.python(python, way, "embedding", REAL_MODEL))).endsWith(expected);
      }
    }
  }

  private static boolean isReachable(HubStage stage) throws InterruptedException {
    try {
      URI config = URI.create("https://huggingface.co/" + REAL_MODEL + "/resolve/main/config.json");
      return stage.send("HEAD", config).statusCode() < 400;
    } catch (IOException e) {
      return false;
    }
  }

  /** The warnings of clients are worth a look. */
  private static String show(String output) {
    System.out.println("HubClientsIT: " + output);
    return output;
  }
}
