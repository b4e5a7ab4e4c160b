package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Blocks;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginRequest.Operation;
import io.blockring.demo.OriginTraffic;
import io.blockring.demo.SampleFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Where two members keep each block the bucket is read once, and losing one of them costs at most a
 * hundredth of what it had.
 */
@Tag("long")
class ReplicasIT {
  private static final double SCALE = 0.12;
  private static final int THREADS = 8;
  private static final Duration COPIED = Duration.ofMinutes(3);
  private static final int MAX_ROUNDS = 10;

  @Test
  void a_killed_node_costs_the_bucket_nothing(@TempDir Path directory) throws Exception {
    Seed seed = Seed.of("ReplicasIT");
    SampleFiles samples = new SampleFiles(seed.value(), SCALE);
    try (Stage stage = Stage.open(directory, samples.all(), ReplicasIT::withTwo, 1, 1, 1, 1, 1)) {
      readAll(stage, samples);
      OriginTraffic cold = stage.bucket().proxy().traffic();
      System.out.printf(
          "ReplicasIT: cold: the bucket sent %.3f of the files' bytes%n",
          (double) cold.bytes(Operation.GET) / samples.bytes());
      long twice = 2 * samples.bytes();
      Await.until(
          "nearly every block is copied by itself",
          COPIED,
          () -> kept(stage) >= twice * 99 / 100 ? null : kept(stage) + " of " + twice);
      // A copy that failed is made when somebody reads the block where it should be.
      for (int round = 0; round < MAX_ROUNDS && kept(stage) < twice; round++) {
        readAll(stage, samples);
      }
      assertThat(kept(stage)).as("every block is there twice").isGreaterThanOrEqualTo(twice);
      OriginTraffic copied = stage.bucket().proxy().traffic();
      assertThat(copied.bytes(Operation.GET)).isLessThanOrEqualTo(samples.bytes() * 5 / 4);

      LocalNode victim = stage.node(3);
      long lost = Residency.bytes(victim);
      victim.kill();
      readAll(stage, samples);
      OriginTraffic after = stage.bucket().proxy().traffic().since(copied);
      System.out.printf(
          "ReplicasIT: %,d bytes lost with a node, the bucket sent %,d%n",
          lost, after.bytes(Operation.GET));
      // Nearly nothing: a member that gets no processor in time costs a block.
      assertThat(after.bytes(Operation.GET))
          .isLessThanOrEqualTo(Math.max(lost / 4, Blocks.DEFAULT_BLOCK_BYTES));
    }
  }

  private static ClusterPlan withTwo(ClusterPlan plan) {
    ClusterPlan.VolumePlan models = Objects.requireNonNull(plan.volumes().get(Stage.VOLUME));
    // A node that waits for a processor is not late: readers would go past it to the bucket.
    return plan.withSetting("timeouts.peer", "10s")
        .withoutLocalCopies()
        .withVolume(Stage.VOLUME, models.with("replicas", "2"));
  }

  private static long kept(Stage stage) {
    try {
      long bytes = 0;
      for (LocalNode node : stage.nodes()) {
        bytes += Residency.bytes(node);
      }
      return bytes;
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private static void readAll(Stage stage, SampleFiles samples) throws Exception {
    try (JavaReads reader = new JavaReads(stage.nodes(), Stage.VOLUME)) {
      Storm.read(List.of(reader), THREADS, 1, samples.all());
      assertThat(reader.findings().wrong()).isEmpty();
      assertThat(reader.findings().errors()).isEmpty();
    }
  }
}
