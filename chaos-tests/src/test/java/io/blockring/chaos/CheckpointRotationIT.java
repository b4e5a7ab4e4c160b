package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.cachectl.CommandFailure;
import io.blockring.demo.Await;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** ADR 0077: a trainer saves, renames and deletes more than the cache holds. */
@Tag("long") // Nodes wait for up to two minutes before they demote a block.
@Timeout(900)
class CheckpointRotationIT {
  private static final int CHECKPOINT_BYTES = 32 << 20;

  @TempDir private Path home;

  @Test
  void rotated_checkpoints_leave_a_warm_data_set_in_the_cache() throws Exception {
    MountedDirectory.assumePermitted();
    try (Stage stage =
            Stage.open(
                home,
                List.of(SampleFile.ofBytes("data/set", 64L << 20, 1)),
                // The first five saves must fit, however unevenly the ring spreads their blocks.
                plan ->
                    plan.withStoreBudget("336MiB")
                        .withVolume(
                            Stage.VOLUME,
                            Objects.requireNonNull(plan.volumes().get(Stage.VOLUME))
                                .with("writable", "true")),
                1,
                1);
        MountedDirectory writer =
            mount(stage, "writer", "--writable", "--staging-dir=" + home.resolve("staging"));
        MountedDirectory reader = mount(stage, "reader")) {
      CachectlRun.at(stage.node(1), "warmup", "/models/data", "--wait").assertSuccess();
      save(writer, 0);

      try (InputStream opened = Files.newInputStream(reader.path("step-0"))) {
        for (int step = 1; step < 5; step++) {
          save(writer, step);
        }
        // Nine names are dead. A busy node may have left some of their blocks out.
        Await.until(
            "the dead blocks are demoted",
            Duration.ofMinutes(5),
            () -> copyBytes(stage) >= 7L * CHECKPOINT_BYTES ? null : copyBytes(stage) + " bytes");
        assertThat(opened.readAllBytes()).isEqualTo(bytesOf(0));
      }
      // While the second node fills, the first could use up its dead blocks.
      for (int step = 5; !hasEvicted(stage, 1) && !hasEvicted(stage, 2); step++) {
        assertThat(step).as("a node is full by now").isLessThan(20);
        save(writer, step);
      }

      CachectlRun.at(stage.node(1), "gate", "/models/data", "--once").assertSuccess();
    }
  }

  private MountedDirectory mount(Stage stage, String name, String... options) throws Exception {
    Path directory = Files.createDirectory(home.resolve(name));
    return MountedDirectory.mount("/models", directory, stage.node(1), options);
  }

  private static void save(MountedDirectory mount, int step) throws IOException {
    Files.move(Files.write(mount.path("part"), bytesOf(step)), mount.path("step-" + step));
    Files.deleteIfExists(mount.path("step-" + (step - 1)));
  }

  private static byte[] bytesOf(int step) {
    byte[] bytes = new byte[CHECKPOINT_BYTES];
    new Random(step).nextBytes(bytes);
    return bytes;
  }

  private static boolean hasEvicted(Stage stage, int node) throws Exception {
    return stage.metric(node, "blockring_store_evicted_bytes_total") > 0;
  }

  private static long copyBytes(Stage stage) {
    try {
      return Stage.status(stage.node(1)).object("clusterStats").number("storeCopyBytes");
    } catch (CommandFailure e) {
      throw new AssertionError(e);
    }
  }
}
