package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.nio.file.ExtendedOpenOption;
import io.blockring.demo.LocalNode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A bit that turns over on a node's disk, under the running node or while it is down, never reaches
 * a reader: the block is counted, dropped and fetched again.
 */
@OnSharedStage
@Tag("long")
class FlippedBitsIT {
  private static final int EVERY_BYTES = 512 * 1024;
  private static final int PAGE = 4096;
  private static final Duration STOP = Duration.ofSeconds(60);

  @Test
  void a_flipped_bit_is_found_and_the_block_fetched_again(Stage stage) throws Exception {
    LocalNode stopped = stage.node(2);
    try (Scenario scenario =
        Scenario.on(
            stage,
            "FlippedBits",
            "a bit in each 512 kB of two disks, of node-2's while it is down")) {
      scenario.giveSecondEndpoint(stopped, stage.node(1));
      RandomGenerator choices = scenario.choices();
      double before = corrupt(stage);
      Outcome outcome =
          scenario.play(
              () -> flipOnDevice(stage.node(1), choices),
              new Fault(
                  () -> {
                    stopped.terminate(STOP);
                    flip(stopped, choices);
                    stopped.start();
                  },
                  () -> {}));
      double found = corrupt(stage) - before;
      System.out.println("FlippedBits: blocks found corrupt: " + (long) found);
      assertThat(found).as("corrupt blocks that were counted").isPositive();
      assertThat(outcome.hitErrors()).as("errors of hits").isEmpty();
      assertThat(outcome.coldErrors()).as("errors of fills").isEmpty();
      assertThat(outcome.longestWait()).isLessThan(Duration.ofSeconds(30));
    }
  }

  private static double corrupt(Stage stage) throws Exception {
    double blocks = 0;
    for (int node = 1; node <= stage.nodes().size(); node++) {
      blocks += stage.metric(node, "blockring_store_corrupt_blocks_total");
    }
    return blocks;
  }

  private static void flip(LocalNode node, RandomGenerator choices) throws IOException {
    List<Path> files;
    try (var all = Files.walk(node.directory().resolve("blocks"))) {
      // A damaged format file would make the disk start empty, with no block left to verify.
      files =
          all.filter(file -> file.getFileName().toString().startsWith("segment-"))
              .sorted()
              .toList();
    }
    for (Path file : files) {
      try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
        for (long at = 0; at < bytes.length(); at += EVERY_BYTES) {
          long where = at + choices.nextLong(Math.min(EVERY_BYTES, bytes.length() - at));
          bytes.seek(where);
          int old = bytes.read();
          bytes.seek(where);
          bytes.write(old ^ 1 << choices.nextInt(8));
        }
      }
    }
  }

  /** Writes past the page cache, which drops the page: a node trusts the pages that it verified. */
  private static void flipOnDevice(LocalNode node, RandomGenerator choices) {
    ByteBuffer page = ByteBuffer.allocateDirect(2 * PAGE).alignedSlice(PAGE).slice(0, PAGE);
    try (var segments = Files.newDirectoryStream(node.directory().resolve("blocks"), "segment-*")) {
      if (!Set.of("ext4", "xfs").contains(Files.getFileStore(node.directory()).type())) {
        System.out.println("FlippedBits: no flips under a running node: they need ext4 or XFS");
        return;
      }
      for (Path segment : segments) {
        try (FileChannel file =
            FileChannel.open(
                segment,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                ExtendedOpenOption.DIRECT)) {
          for (long at = 0; at + EVERY_BYTES <= file.size(); at += EVERY_BYTES) {
            long where = at + PAGE * choices.nextLong(EVERY_BYTES / PAGE);
            int index = choices.nextInt(PAGE);
            // A zero is mostly part of a hole.
            if (file.read(page.clear(), where) == PAGE && page.get(index) != 0) {
              file.write(page.put(index, (byte) (page.get(index) ^ 1)).flip(), where);
            }
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
