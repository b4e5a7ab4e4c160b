package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.cachectl.admin.Address;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Login;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.read.TierName;
import io.blockring.demo.Await;
import io.blockring.demo.LocalNode;
import io.blockring.demo.S3Reader;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URLConnection;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A file that was read through a node comes from that node's own SSD the next time. */
@OnSharedStage
class LocalCopiesIT {
  private static final int BLOCK = 1 << 20;
  private static final int BLOCKS = 12;
  private static final String SKIPPED = "blockring_local_copies_skipped_total";
  private static final Duration WITHIN = Duration.ofSeconds(60);

  @ParameterizedTest
  @CsvSource({"4194304, evict", "393216, purge"})
  void the_second_read_is_local_until_the_file_is_removed(
      int requestBytes, String removal, Stage stage) throws Exception {
    SampleFile file = copyByReading(stage, "LocalCopies/" + removal, requestBytes);
    String path = "/" + Stage.VOLUME + "/" + file.path();
    LocalNode node = stage.node(1);
    AdminClient admin =
        new AdminClient(
            List.of(new Address(node.host().bound(), node.ports().admin(), /* isTls= */ false)),
            WITHIN,
            Login.NONE);

    Json stat = admin.ask(Request.get("stat").with("path", path));
    assertThat(stat.objects("nodes").getFirst().number("blocks"))
        .as("blocks that node-1 owns")
        .isLessThan(BLOCKS);

    Json removed = admin.ask(Request.post(Json.object("path", path), "blocks", removal));
    assertThat(removed.objects("nodes").getFirst().number("done"))
        .as("blocks that node-1 removed")
        .isEqualTo(BLOCKS);
    stage.bucket().delete(file.path());
  }

  /**
   * Returns a new file whose second read through node-1 was local. A block that was filled past a
   * late owner gets no copy, so a second file is tried if node-1 has counted a skipped copy.
   */
  private static SampleFile copyByReading(Stage stage, String name, int requestBytes)
      throws Exception {
    for (int attempt = 1; ; attempt++) {
      SampleFile file = SampleFile.ofBytes(name + attempt, BLOCKS * BLOCK, requestBytes);
      stage.bucket().putAll("", List.of(file), _ -> {});
      double skipped = stage.metric(1, SKIPPED);
      read(stage.node(1), file, requestBytes);
      awaitStored(stage);
      if (attempt == 2 || stage.metric(1, SKIPPED) == skipped) {
        assertThat(read(stage.node(1), file, BLOCK)).containsExactly(TierName.SSD);
        return file;
      }
    }
  }

  @Test
  void the_reader_s_node_and_an_owner_log_the_same_trace(Stage stage) throws Exception {
    SampleFile file = SampleFile.ofBytes("LocalCopies/traced", BLOCKS * BLOCK, 1);
    stage.bucket().putAll("", List.of(file), _ -> {});
    readWithTrace(stage.node(1), file, "debug-7");
    Await.until(
        "the trace is logged",
        WITHIN,
        () ->
            log(stage, 1).contains("trace debug-7: open of")
                    && log(stage, 1).contains("trace debug-7: bytes")
                    && (log(stage, 2) + log(stage, 3)).contains("trace debug-7: fill of block")
                ? null
                : "not yet");
    stage.bucket().delete(file.path());
  }

  /** A node logs each open of a debug trace that it could not answer from its memory. */
  @Test
  void every_node_answers_a_repeated_open_without_asking_the_owner(Stage stage) throws Exception {
    SampleFile file = SampleFile.ofBytes("LocalCopies/reopened", 100, 1);
    stage.bucket().putAll("", List.of(file), _ -> {});
    AtomicInteger traces = new AtomicInteger();
    for (int number = 1; number <= stage.nodes().size(); number++) {
      int node = number;
      readWithTrace(stage.node(node), file, "debug-first");
      assertThat(log(stage, node)).contains("trace debug-first: open of");
      Await.until(
          "node-" + node + " reuses a version",
          WITHIN,
          () -> {
            String trace = "debug-again-" + traces.incrementAndGet();
            readWithTrace(stage.node(node), file, "before");
            readWithTrace(stage.node(node), file, trace);
            return log(stage, node).contains("trace " + trace + ": open of") ? "it asked" : null;
          });
    }
    stage.bucket().delete(file.path());
  }

  private static void readWithTrace(LocalNode node, SampleFile file, String trace)
      throws IOException {
    URLConnection get =
        node.s3Endpoint().resolve("/" + Stage.VOLUME + "/" + file.path()).toURL().openConnection();
    get.setReadTimeout((int) WITHIN.toMillis());
    get.setRequestProperty("x-blockring-trace", trace);
    try (InputStream body = get.getInputStream()) {
      body.skipNBytes(file.size());
    }
  }

  private static String log(Stage stage, int node) {
    try {
      return Files.readString(stage.node(node).logFile());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Reads the file from its end to its start, and returns the tiers that answered. */
  private static Set<TierName> read(LocalNode node, SampleFile file, int step) throws IOException {
    Findings findings = new Findings(node.name());
    Set<TierName> tiers = new HashSet<>();
    for (long at = file.size() - step; at >= 0; at -= step) {
      S3Reader.Read read =
          new S3Reader(node.s3Endpoint()).read(Stage.VOLUME, file.path(), at, step);
      findings.check(file, at, read.bytes());
      tiers.add(read.tier());
    }
    assertThat(findings.wrong()).isEmpty();
    return tiers;
  }

  /** In this order: a request starts its copy before it ends. */
  private static void awaitStored(Stage stage) throws InterruptedException {
    for (String gauge :
        List.of(
            "blockring_s3_in_flight",
            "blockring_fills_running",
            "blockring_local_copies_pending")) {
      Await.until(
          gauge + " is 0",
          WITHIN,
          () -> {
            try {
              return stage.metric(1, gauge) == 0 ? null : "not yet";
            } catch (IOException e) {
              return e.toString();
            }
          });
    }
  }
}
