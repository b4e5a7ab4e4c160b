package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.demo.SampleFiles;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A full disk costs no reader a byte or an error: what cannot be kept is read through, and
 * reported.
 */
@Tag("long")
class FullDiskIT {
  private static final double SCALE = 0.2;
  private static final int THREADS = 6;

  @Test
  void reads_go_on_when_the_disk_is_full(@TempDir Path directory) throws Exception {
    try (SmallDisk disk = SmallDisk.at(directory.resolve("node-1/blocks"), "96m")) {
      SampleFiles samples = new SampleFiles(Seed.of("FullDiskIT").value(), SCALE);
      try (Stage stage = Stage.open(directory, samples.all(), plan -> plan, 1)) {
        readEverything(stage, samples);
        disk.fill();
        readEverything(stage, samples);
        double unkept =
            stage.metric(1, "blockring_fill_unstored_total")
                + stage.metric(1, "blockring_store_refused_blocks_total");
        System.out.println("FullDiskIT: blocks not kept: " + (long) unkept);
        stage.complaints().forEach(line -> System.out.println("FullDiskIT: " + line));
        assertThat(unkept).as("blocks that were not kept, as the metrics tell").isPositive();
        assertThat(stage.complaints()).as("errors in the log").noneMatch(FullDiskIT::isError);
      }
    }
  }

  @Test
  void a_node_does_not_start_without_room_for_its_state(@TempDir Path directory) throws Exception {
    try (SmallDisk disk = SmallDisk.at(directory.resolve("full"), "64k")) {
      disk.fill();
      NodeRun run =
          NodeRun.refused(
              directory.resolve("node"), "", "--node.stateDir=" + disk.path().resolve("state"));
      ErrorsPage.read().assertTells("full state directory", run.output(), "exit " + run.status());
    }
  }

  private static void readEverything(Stage stage, SampleFiles samples) throws Exception {
    List<S3Reads> readers = stage.s3Readers(Stage.VOLUME);
    Storm.read(readers, THREADS, 1, samples.all());
    for (S3Reads reader : readers) {
      assertThat(reader.findings().wrong()).as("wrong bytes").isEmpty();
      assertThat(reader.findings().errors()).as("errors").isEmpty();
      reader.close();
    }
  }

  private static boolean isError(String logLine) {
    return logLine.contains(" ERROR ");
  }
}
