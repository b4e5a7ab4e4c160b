package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.demo.Await;
import io.blockring.demo.LocalNode;
import io.blockring.demo.SampleFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A volume that is declared is read through every node within seconds, changes and goes without a
 * restart, and is there again after one.
 */
@Tag("long")
class DeclareIT {
  private static final Duration SOON = Duration.ofSeconds(60);
  private static final Duration STOP = Duration.ofSeconds(60);
  private static final SampleFile FILE = SampleFile.ofBytes("a.bin", 5_000_000, 7);

  @Test
  void declared_volumes_come_change_and_go_while_nodes_run(@TempDir Path directory)
      throws Exception {
    Path file = directory.resolve("cluster.yaml");
    try (Stage stage = Stage.open(directory, List.of(), plan -> plan, 1, 1)) {
      stage.bucket().put("sets/" + FILE.path(), FILE);
      String endpoint = stage.bucket().endpoint().toString();
      Files.writeString(file, document(endpoint, "s3://acme-models/sets", "1GiB"));
      CachectlRun created = run(stage, "apply", "-f", file.toString());
      assertThat(created.err()).isEmpty();
      assertThat(created.out()).contains("created");
      long begun = System.nanoTime();
      for (LocalNode node : stage.nodes()) {
        awaitRead(node, null);
      }
      System.out.printf(
          "DeclareIT: read through all nodes %d ms after apply%n",
          (System.nanoTime() - begun) / 1_000_000);
      assertThat(run(stage, "diff", "-f", file.toString()).code()).isZero();
      String exported = run(stage, "export").out();
      assertThat(exported).contains("sets:").contains("everything:");
      Path again = Files.writeString(directory.resolve("exported.yaml"), exported);
      assertThat(run(stage, "diff", "-f", again.toString()).code()).isZero();

      Files.writeString(file, document(endpoint, "s3://acme-models/sets", "1000000"));
      assertThat(run(stage, "diff", "-f", file.toString()).code()).isEqualTo(1);
      assertThat(run(stage, "apply", "-f", file.toString()).out()).contains("budget.bytesPerDay");
      assertThat(run(stage, "apply", "-f", file.toString()).out()).contains("unchanged");
      Await.until(
          "the budget holds",
          SOON,
          () -> budgets(stage) <= 1_000_000 ? null : budgets(stage) + " bytes a day");

      LocalNode restarted = stage.node(2);
      assertThat(restarted.terminate(STOP)).isZero();
      restarted.start();
      stage.awaitOneRing();
      awaitRead(restarted, null);

      Files.writeString(file, "owner: platform\n");
      assertThat(run(stage, "apply", "-f", file.toString()).out()).doesNotContain("removed");
      assertThat(run(stage, "apply", "--prune", "-f", file.toString()).out()).contains("removed");
      for (LocalNode node : stage.nodes()) {
        awaitRead(node, "S3: 404 NoSuchBucket");
      }
      assertThat(run(stage, "export").out()).isEqualTo("owner: by-hand\n");
    }
  }

  private static String document(String endpoint, String url, String bytesPerDay) {
    return """
    owner: platform
    volumes:
      sets:
        origin: {url: %s, endpoint: "%s", pathStyle: true}
        budget: {bytesPerDay: %s}
    warmSets:
      everything:
        paths: [/sets]
    """
        .formatted(url, endpoint, bytesPerDay);
  }

  private static double budgets(Stage stage) {
    try {
      return stage.metric(1, "blockring_origin_budget_bytes")
          + stage.metric(2, "blockring_origin_budget_bytes");
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * @param refusal null when the file is to be read, and right
   */
  private static void awaitRead(LocalNode node, @Nullable String refusal)
      throws InterruptedException {
    try (S3Reads reads = new S3Reads(node.name(), "sets", node.s3Endpoint())) {
      Await.until(
          node.name() + " answers " + (refusal == null ? "with the file" : refusal),
          SOON,
          () -> {
            String answer = reads.read(FILE, 0, (int) FILE.size());
            return Objects.equals(answer, refusal) ? null : String.valueOf(answer);
          });
      assertThat(reads.findings().wrong()).isEmpty();
    }
  }

  private static CachectlRun run(Stage stage, String... arguments) {
    return CachectlRun.at(stage.node(1), arguments);
  }
}
