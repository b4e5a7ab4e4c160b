package io.blockring.cachectl.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.cachectl.admin.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BenchLimitsTest {
  @TempDir Path root;

  @ParameterizedTest
  @CsvSource({"3, 0", "62, 10"})
  void the_last_free_bytes_of_a_node_are_no_room(long freeMib, long roomMib) throws Exception {
    String node = "{\"weight\": 1, \"stats\": {\"storeCapacityBytes\": %d, \"storeUsedBytes\": 0}}";
    Json cluster = Json.parse("{\"nodes\": [" + node.formatted(freeMib << 20) + "]}");
    assertThat(BenchCommand.room(cluster)).isEqualTo(roomMib << 20);
  }

  @ParameterizedTest
  @CsvSource({"COLD", "WARM"})
  void a_file_that_a_job_deletes_does_not_end_the_run(BenchStream.Work work) throws Exception {
    CompletableFuture<String> stop = new CompletableFuture<>();
    List<BenchStream.Piece> gone = List.of(new BenchStream.Piece(root.resolve("gone"), 0, 1));
    new BenchStream(work, gone, Duration.ofDays(1), stop).run();
    assertThat(stop).isNotDone();
  }

  /** The file is deleted after the first read, so a second open would find nothing. */
  @ParameterizedTest
  @CsvSource({"1048576, 2", "4096, 1"})
  void only_a_small_file_is_opened_for_each_piece(int bytes, int read) throws Exception {
    Path file = Files.write(root.resolve("file"), new byte[2 * bytes]);
    var stop =
        new CompletableFuture<String>() {
          @Nullable BenchStream watched;

          @Override
          public boolean isDone() {
            if (watched != null && watched.done > 0) {
              file.toFile().delete();
            }
            return super.isDone();
          }
        };
    List<BenchStream.Piece> pieces =
        List.of(new BenchStream.Piece(file, 0, bytes), new BenchStream.Piece(file, bytes, bytes));
    BenchStream stream = new BenchStream(BenchStream.Work.COLD, pieces, Duration.ofDays(1), stop);
    stop.watched = stream;

    stream.run();

    assertThat(stop.getNow("no failure")).isEqualTo("no failure");
    assertThat(stream.done).isEqualTo(read);
  }

  /** Each second, eth1 receives 180 Gb, and a quarter of the processors work. */
  private void countersAfter(long seconds) throws IOException {
    Files.createDirectories(root.resolve("proc/net"));
    Files.writeString(
        root.resolve("proc/stat"),
        "cpu  %1$d 0 %1$d %2$d %2$d 0 0 0 0 0\n".formatted(seconds, 3 * seconds));
    Files.writeString(
        root.resolve("proc/vmstat"), "pgpgin %1$d\npgpgout %1$d\n".formatted(seconds));
    Files.writeString(
        root.resolve("proc/net/dev"),
        """
        Inter-|   Receive |  Transmit
            lo: %1$d0 0 0 0 0 0 0 0 %1$d0 0
          eth0: %2$d 0 0 0 0 0 0 0 %2$d 0
          eth1: %1$d 0 0 0 0 0 0 0 %2$d 0
        """
            .formatted(seconds * 22_500_000_000L, seconds));
  }

  private Map<String, Object> tenSeconds(String speed, String mark) throws IOException {
    Path link = Files.createDirectories(root.resolve("sys/class/net/eth1"));
    Files.writeString(link.resolve("speed"), speed + "\n");
    Files.createFile(link.resolve(mark));
    countersAfter(7);
    HostLoad load = HostLoad.read(root);
    countersAfter(17);
    Map<String, Object> row = new HashMap<>();
    load.addTo(row, 10_000);
    return row;
  }

  @Test
  void the_load_is_what_the_kernel_has_counted_during_the_row() throws IOException {
    assertThat(tenSeconds("200000", "device"))
        .containsEntry("cpuPercent", 25L)
        .containsEntry("diskBytes", 20_480L)
        .containsEntry("link", "eth1")
        .containsEntry("linkPercent", 90L);
  }

  @ParameterizedTest
  @CsvSource({"-1, device", "10000, bridge"})
  void a_link_without_a_true_speed_is_never_full(String speed, String mark) throws IOException {
    assertThat(tenSeconds(speed, mark)).containsKey("linkBytes").doesNotContainKey("linkPercent");
  }

  @ParameterizedTest
  @CsvSource({
    "85, 99, slow_disk, link",
    "84, 85, slow_disk, cpu",
    "84, 84, slow_disk, disk",
    "0, 0, not_warm, bucket",
    "0, 0, save_bucket, bucket"
  })
  void what_is_full_binds_and_else_the_longest_wait_of_all_nodes(
      long link, long cpu, String cause, String limit) throws Exception {
    Json atOneNode = Json.parse(Json.object("cause", cause, "percent", 30));
    Json other = Json.parse(Json.object("cause", "slow_mount", "percent", 40));
    Map<String, Object> row = new HashMap<>(Map.of("linkPercent", link, "cpuPercent", cpu));

    assertThat(BenchCommand.limit(row, List.of(other, atOneNode, atOneNode))).isEqualTo(limit);
  }

  @Test
  void the_sum_of_two_waits_has_one_decimal() throws Exception {
    Map<String, Object> row = new HashMap<>();
    BenchCommand.limit(
        row,
        List.of(
            Json.parse(Json.object("cause", "slow_node", "percent", 0.1)),
            Json.parse(Json.object("cause", "slow_node", "percent", 0.2))));
    assertThat(row).containsEntry("waitPercent", Map.of("node", 0.3));
  }

  @Test
  void without_samples_no_limit_is_guessed() throws Exception {
    assertThat(BenchCommand.limit(new HashMap<>(), List.of())).startsWith("unknown: ");
  }
}
