package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.chaos.MountedDirectory.Ended;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterStatus;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginFault;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * What a warm-up brought needs no bucket. A folder is warmed, and one file is written into it. Then
 * the bucket goes away, all three nodes stop, and only two start again. Real programs still see
 * every file, although no table in memory holds more than a tenth of the names.
 */
@Order(2)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class WarmOutageIT {
  private static final Duration WITHIN = Duration.ofSeconds(180);
  private static final String WARM = "team/warm/";
  private static final String COLD = "cold/";
  private static final SampleFile WRITTEN = SampleFile.ofBytes(WARM + "new/run/written", 3000, 2);

  /** A Python environment with transformers, and a model in {@code model/}. See {@code .ci/run}. */
  private static final @Nullable String TRANSFORMERS = System.getenv("TRANSFORMERS_VENV");

  private static final String LOAD_MODEL =
      """
      import os, sys
      os.environ.update(HF_HUB_OFFLINE="1", TRANSFORMERS_VERBOSITY="error")
      from transformers import AutoConfig, AutoTokenizer
      config = AutoConfig.from_pretrained(sys.argv[1])
      tokenizer = AutoTokenizer.from_pretrained(sys.argv[1])
      print(config.model_type, config.hidden_size, tokenizer("hello world")["input_ids"])
      """;

  private static final String GLOB =
      """
      import glob, os, sys
      for path in glob.glob(sys.argv[1] + "/**", recursive=True):
          if os.path.isfile(path):
              print(path)
      """;

  @TempDir private static Path home;

  /** The files below {@link #WARM}. */
  private static List<SampleFile> files;

  private static Stage stage;
  private static MountedDirectory mounted;

  @BeforeAll
  static void warmUpAndLoseTheBucket() throws Exception {
    MountedDirectory.assumePermitted();
    files = warmFiles();
    List<SampleFile> all = new ArrayList<>(files);
    all.add(SampleFile.ofBytes(COLD + "file", 100, 1));
    stage = Stage.open(home, all, WarmOutageIT::plan, 1, 1, 1);
    CachectlRun warmup =
        CachectlRun.at(stage.node(1), "warmup", "/" + Stage.VOLUME + "/" + WARM, "--wait");
    assertThat(warmup.code())
        .as("%s%s%.5000s", warmup.out(), warmup.err(), stage.complaints())
        .isZero();
    write(stage.node(3));
    awaitTwoCopiesOfEachFile();

    stage.bucket().proxy().breakWith(_ -> new OriginFault.Refuse(502));
    stage.node(3).kill();
    List<LocalNode> survivors = stage.nodes().subList(0, 2);
    for (LocalNode node : survivors) {
      node.terminate(WITHIN);
    }
    for (LocalNode node : survivors) {
      node.start();
    }
    awaitOutage(survivors);
    mounted =
        MountedDirectory.mount(
            List.of(SmallTables.flags(files.size())),
            "/" + Stage.VOLUME,
            Files.createDirectory(home.resolve("mount")),
            stage.node(1),
            "--timeout=20s");
  }

  @AfterAll
  static void stop() throws Exception {
    try (Stage _ = stage;
        MountedDirectory _ = mounted) {
      // Both are closed, even if one of them fails or was never opened.
    }
  }

  @Test
  @Order(1)
  @Tag("long")
  void transformers_loads_a_configuration_and_a_tokenizer_from_the_mount() throws Exception {
    assumeTrue(TRANSFORMERS != null, "TRANSFORMERS_VENV names no transformers; .ci/run makes one");
    String model = mounted.path(WARM + "model").toString();
    assertThat(output(TRANSFORMERS + "/bin/python", "-c", LOAD_MODEL, model))
        .endsWith("bert 384 [101, 7592, 2088, 102]");
  }

  @Test
  @Order(2)
  void glob_finds_every_file() throws Exception {
    assumeInstalled("python3");
    String found = output("python3", "-c", GLOB, mounted.path(WARM).toString());
    assertAreAllFiles(found.lines().map(Path::of).toList(), mounted.path(WARM));
  }

  @Test
  @Order(3)
  void ls_shows_every_file() throws Exception {
    List<Path> shown = new ArrayList<>();
    Path folder = mounted.path(WARM);
    for (String line : output("ls", "-Rp", folder.toString()).lines().toList()) {
      if (line.endsWith(":")) {
        folder = Path.of(line.substring(0, line.length() - 1));
      } else if (!line.isEmpty() && !line.endsWith("/")) {
        shown.add(folder.resolve(line));
      }
    }
    assertAreAllFiles(shown, mounted.path(WARM));
    assertHasItsBytes(WRITTEN, mounted.path(WRITTEN.path()));
  }

  @Test
  @Order(4)
  void aws_s3_sync_copies_every_file() throws Exception {
    assumeInstalled("aws");
    Path copy = home.resolve("copy");
    output(
        "env",
        "AWS_CONFIG_FILE=/dev/null",
        "AWS_MAX_ATTEMPTS=1",
        "NO_PROXY=*",
        "aws",
        "--no-sign-request",
        "--region=us-east-1",
        "--endpoint-url=" + stage.node(2).s3Endpoint(),
        "s3",
        "sync",
        "--only-show-errors",
        "s3://" + Stage.VOLUME + "/" + WARM,
        copy.toString());
    try (Stream<Path> copied = Files.walk(copy)) {
      assertAreAllFiles(copied.filter(Files::isRegularFile).toList(), copy);
    }
    for (SampleFile file : files) {
      assertHasItsBytes(file, below(copy, file));
    }
  }

  @Test
  @Order(5)
  void a_name_that_the_warm_up_did_not_find_is_missing() throws Exception {
    for (String name : List.of("missing", "large/0500-missing", "tree/1/missing/file")) {
      assertThat(inEnglish("stat", mounted.path(WARM + name)).output())
          .contains("No such file or directory");
      for (LocalNode node : stage.nodes().subList(0, 2)) {
        HttpResponse<String> answer = get(node, "/" + WARM + name);
        assertThat(answer.statusCode()).as(name + ": " + answer.body()).isEqualTo(404);
      }
    }
  }

  @Test
  @Order(6)
  void a_folder_that_nobody_listed_is_an_error() throws Exception {
    for (String target :
        List.of(
            "?list-type=2&prefix=" + COLD,
            "?list-type=2&delimiter=/&prefix=" + COLD,
            "/" + COLD + "file")) {
      HttpResponse<String> answer = get(stage.node(2), target);
      assertThat(answer.statusCode()).as(target + ": " + answer.body()).isEqualTo(503);
    }
    assertThat(inEnglish("ls", mounted.path(COLD)).output()).contains("Input/output error");
  }

  @Test
  @Order(7)
  void a_warm_up_of_a_warm_folder_and_a_warm_file_succeeds() throws Exception {
    String warm = "/" + Stage.VOLUME + "/" + WARM;
    CachectlRun.at(stage.node(1), "warmup", warm + "tree", warm + "large/0001", "--wait")
        .assertSuccess();
  }

  private static List<SampleFile> warmFiles() throws IOException {
    List<SampleFile> warm = new ArrayList<>();
    int divisor = Boolean.getBoolean("long") ? 1 : 10;
    for (int i = 0; i < 1050 / divisor; i++) {
      warm.add(SampleFile.ofBytes(WARM + "large/%04d".formatted(i), 40, 1));
    }
    for (int i = 0; i < 250 / divisor; i++) {
      warm.add(SampleFile.ofBytes(WARM + "tree/%d/%d/%03d".formatted(i % 4, i % 5, i), 50, 1));
    }
    if (TRANSFORMERS != null) {
      try (Stream<Path> model = Files.list(Path.of(TRANSFORMERS, "model"))) {
        for (Path file : model.filter(Files::isRegularFile).toList()) {
          String key = WARM + "model/" + file.getFileName();
          warm.add(SampleFile.ofContent(key, Files.readAllBytes(file)));
        }
      }
    }
    return warm;
  }

  /** A restart takes longer than this freshness, so every name has expired in the outage. */
  private static ClusterPlan plan(ClusterPlan plan) {
    return plan.withJvmFlags(SmallTables.flags(files.size()))
        .withoutLocalCopies()
        .withVolume(
            Stage.VOLUME,
            Objects.requireNonNull(plan.volumes().get(Stage.VOLUME))
                .with("freshness", "ttl:1s")
                .with("replicas", "2")
                .with("writable", "cached"));
  }

  private static void write(LocalNode node) throws Exception {
    try (InputStream content = WRITTEN.open()) {
      HttpResponse<String> answer =
          send(
              request(node, "/" + WRITTEN.path())
                  .PUT(HttpRequest.BodyPublishers.ofByteArray(content.readAllBytes())));
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    }
    files.add(WRITTEN);
  }

  /** Reads metrics only, because a question about a name would teach the cluster that name. */
  private static void awaitTwoCopiesOfEachFile() throws InterruptedException {
    Await.until(
        "the nodes have two copies of each of " + files.size() + " files",
        WITHIN,
        () -> {
          double blocks = 0;
          for (LocalNode node : stage.nodes()) {
            blocks += Stage.metric(node, "blockring_store_blocks");
          }
          return blocks >= 2 * files.size() ? null : "they have " + blocks + " blocks";
        });
  }

  private static void awaitOutage(List<LocalNode> nodes) throws InterruptedException {
    for (LocalNode node : nodes) {
      node.awaitReady(WITHIN);
      Await.until(
          node.name() + " sees the outage",
          WITHIN,
          () -> Stage.metric(node, "blockring_origin_outage") > 0 ? null : "it sees none");
    }
    ClusterStatus.awaitOneRing(nodes, nodes.size(), WITHIN);
  }

  /** Names only a few differences, because there may be thousands. */
  private static void assertAreAllFiles(List<Path> found, Path root) {
    Set<Path> distinct = new HashSet<>(found);
    Stream<Path> wanted = files.stream().map(file -> below(root, file));
    assertThat(wanted.filter(file -> !distinct.remove(file)).toList().stream().limit(10))
        .as("the first missing files; %d of %d were found", found.size(), files.size())
        .isEmpty();
    assertThat(found.size()).as("files; unexpected are %s", distinct).isEqualTo(files.size());
  }

  private static Path below(Path root, SampleFile file) {
    return root.resolve(file.path().substring(WARM.length()));
  }

  private static void assertHasItsBytes(SampleFile file, Path path) throws IOException {
    byte[] bytes = Files.readAllBytes(path);
    assertThat((long) bytes.length).as("the size of %s", path).isEqualTo(file.size());
    assertThat(file.firstDifference(0, ByteBuffer.wrap(bytes))).as("%s", path).isEqualTo(-1);
  }

  private static void assumeInstalled(String program) throws Exception {
    Ended found = MountedDirectory.run("sh", "-c", "command -v " + program);
    assumeTrue(found.status() == 0, "not installed here: " + program);
  }

  /** Runs a program that must succeed. */
  private static String output(String... command) throws Exception {
    Ended ended = MountedDirectory.run(WITHIN, command);
    assertThat(ended.status()).as("%.3000s", ended.output()).isZero();
    return ended.output();
  }

  private static Ended inEnglish(String program, Path path) throws Exception {
    return MountedDirectory.run(WITHIN, "env", "LC_ALL=C", program, path.toString());
  }

  private static HttpResponse<String> get(LocalNode node, String target) throws Exception {
    return send(request(node, target));
  }

  private static HttpRequest.Builder request(LocalNode node, String target) {
    return HttpRequest.newBuilder(node.s3Endpoint().resolve("/" + Stage.VOLUME + target));
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(request.timeout(WITHIN).build(), HttpResponse.BodyHandlers.ofString());
    }
  }
}
