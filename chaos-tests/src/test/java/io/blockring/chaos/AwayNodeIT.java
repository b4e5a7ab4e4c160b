package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.demo.ClusterPlan;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginRequest.Operation;
import io.blockring.demo.OriginTraffic;
import io.blockring.demo.SampleFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node that is killed under load, and one that is stopped, cost no reader an error or a wrong
 * byte, and return with their slots and blocks.
 *
 * <p>Readers that know only that node's S3 endpoint have nobody to ask meanwhile; those that were
 * given a second one go on there.
 */
class AwayNodeIT {
  private static final double SCALE = 0.06;
  private static final int THREADS_EACH = 1;
  private static final int READS = 25;
  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final Duration WITHIN = Duration.ofSeconds(90);
  private static final Duration STOP = Duration.ofSeconds(60);

  @Test
  void nobody_notices_a_killed_or_stopped_node(@TempDir Path directory) throws Exception {
    Seed seed = Seed.of("AwayNodeIT");
    SampleFiles samples = new SampleFiles(seed.value(), SCALE);
    try (Stage stage =
        Stage.open(directory, samples.all(), ClusterPlan::withoutLocalCopies, 1, 2, 3)) {
      Residency.readAndSettle(stage, samples);
      LocalNode killed = stage.node(3);
      LocalNode stopped = stage.node(2);
      Residency ofKilled = Residency.of(stage, killed, samples);
      Residency ofStopped = Residency.of(stage, stopped, samples);
      List<S3Reads> withTwoEndpoints = List.of(between(killed, stage), between(stopped, stage));
      List<RangeReader> readers =
          List.of(
              new JavaReads(stage.nodes(), Stage.MOUNT),
              new S3Reads("S3 of node-1", Stage.MOUNT, stage.node(1).s3Endpoint()),
              withTwoEndpoints.getFirst(),
              withTwoEndpoints.getLast());
      try (Load load = Load.start(readers, THREADS_EACH, List.copyOf(samples.all()), seed, PAUSE)) {
        load.awaitMore(READS, WITHIN);
        readWhileAway(stage, load, killed, killed::kill);
        readWhileAway(stage, load, stopped, () -> terminate(stopped));
        load.stop();
      }
      assertThat(withTwoEndpoints).as("it was felt").allMatch(reader -> reader.switches() > 0);
      for (RangeReader reader : readers) {
        System.out.println("AwayNodeIT: " + reader.findings());
        assertThat(reader.findings().wrong()).as("wrong bytes").isEmpty();
        assertThat(reader.findings().errors()).as("errors").isEmpty();
        reader.close();
      }
      assertThat(Residency.of(stage, killed, samples)).as("slots and blocks").isEqualTo(ofKilled);
      assertThat(Residency.of(stage, stopped, samples)).as("slots and blocks").isEqualTo(ofStopped);
      Residency.assertAllIsThere(stage, samples, "AwayNodeIT");
    }
  }

  private static S3Reads between(LocalNode node, Stage stage) {
    return new S3Reads(
        "S3 of " + node.name() + ", then node-1",
        Stage.MOUNT,
        node.s3Endpoint(),
        stage.node(1).s3Endpoint());
  }

  private static void readWhileAway(Stage stage, Load load, LocalNode node, Fault.Step end)
      throws Exception {
    OriginTraffic before = stage.bucket().proxy().traffic();
    end.run();
    load.awaitMore(READS, WITHIN);
    OriginTraffic absence = stage.bucket().proxy().traffic().since(before);
    System.out.printf(
        "AwayNodeIT: while %s is away: %,d bytes from the bucket in %,d GETs%n",
        node.name(), absence.bytes(Operation.GET), absence.requests(Operation.GET));
    node.start();
    stage.awaitOneRing();
    load.awaitMore(READS, WITHIN);
  }

  private static void terminate(LocalNode node) throws Exception {
    long start = System.nanoTime();
    int status = node.terminate(STOP);
    long millis = (System.nanoTime() - start) / 1_000_000;
    System.out.println("AwayNodeIT: ended with status " + status + " after " + millis + " ms");
    assertThat(status).as("exit status after SIGTERM").isZero();
  }
}
