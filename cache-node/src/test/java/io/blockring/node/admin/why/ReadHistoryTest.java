package io.blockring.node.admin.why;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.TierName;
import io.blockring.node.admin.stats.Gatherer;
import io.blockring.node.admin.stats.MountReports;
import io.blockring.node.metadata.MetadataCounters;
import io.blockring.node.serve.http.ReadTrace;
import io.blockring.node.serve.http.SendState;
import io.blockring.node.write.WriteProgress;
import io.blockring.wire.v1.BlockRead;
import io.blockring.wire.v1.MountReport;
import io.blockring.wire.v1.PathTraffic;
import io.blockring.wire.v1.ReadCause;
import io.blockring.wire.v1.ReadReport;
import io.blockring.wire.v1.ReadsQuery;
import io.blockring.wire.v1.SampledReads;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.WriteReply;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** From the traces of connections to one node's report. */
class ReadHistoryTest {
  private static final int BLOCK = 4096;
  private static final VolumeInfo VOLUME =
      new VolumeInfo(
          "models", VolumeId.of("s3://models", "", BLOCK, "auto"), BLOCK, 1, Duration.ZERO);

  private long now = 1_000_000;
  private int socketCalls;
  private final WriteProgress.All writes = new WriteProgress.All(_ -> _ -> {});
  private final SaveHistory saves = new SaveHistory(writes, () -> List.of(VOLUME));
  private final MountReports mounts = new MountReports(() -> now);
  private final MetadataCounters names = new MetadataCounters();
  private final ReadHistory history =
      new ReadHistory("a", () -> List.of(VOLUME), mounts, saves, names, () -> now);
  private final List<ReadTrace> traces = new ArrayList<>();

  private ReadTrace connect(int number) {
    InetAddress address = InetAddress.ofLiteral("10.0." + number / 256 + "." + number % 256);
    traces.add(new ReadTrace(address, this::askSocket, () -> now));
    return traces.getLast();
  }

  private SendState askSocket() {
    socketCalls++;
    return SendState.CLEAR;
  }

  private static Version file(String key) {
    return new Version(
        new ObjectName(VOLUME.id(), key), new Identity(Identity.Kind.ETAG, "1"), 3 * BLOCK, BLOCK);
  }

  private static void hit(ReadTrace trace, Version file) {
    trace.reads(file.name(), file, 0, BLOCK);
    trace.sent(BLOCK, TierName.SSD);
    trace.ended();
  }

  private void tick(@Nullable Wait wait) {
    now += Window.TICK_MILLIS;
    traces.stream()
        .map(ReadTrace::sample)
        .filter(Objects::nonNull)
        .forEach(sample -> history.add(now, sample, wait, _ -> "b"));
    history.endTick(now);
  }

  private SampledReads report(String key, long callerMillis) {
    return history.report(
        ReadsQuery.newBuilder()
            .setKey(key)
            .setNowEpochMillis(callerMillis)
            .setUntilEpochMillis(callerMillis)
            .build());
  }

  private SampledReads reportOfVolume(String key) {
    return history.report(
        ReadsQuery.newBuilder()
            .setVolume("models")
            .setKey(key)
            .setNowEpochMillis(now)
            .setUntilEpochMillis(now)
            .build());
  }

  @Test
  void small_files_are_added_up_by_folder_before_any_is_left_out() {
    ReadTrace trace = connect(1);
    for (int i = 0; i < 90; i++) {
      hit(trace, file(i < 70 ? "images/train/" + i % 30 + "/" + i : "sd/unet"));
      tick(null);
    }
    tick(null);

    assertThat(report("", now).getPathsList())
        .extracting(PathTraffic::getPath, PathTraffic::getBytes)
        .containsExactly(
            tuple("/models/images/train/", 70L * BLOCK), tuple("/models/sd/unet", 20L * BLOCK));
  }

  @Test
  void a_file_that_is_hot_at_one_node_only_joins_the_folder_that_others_report() {
    Map<String, Long> ofAllNodes =
        Map.of("/data/train/", 90L, "/data/train/a/1", 5L, "/models/sd/config.json", 1L);

    assertThat(ReadSums.hottest(ofAllNodes))
        .extracting(PathTraffic::getPath, PathTraffic::getBytes)
        .containsExactly(tuple("/data/train/", 95L), tuple("/models/sd/config.json", 1L));
  }

  @Test
  void a_mounts_last_report_goes_on_counting_only_until_the_next_one_is_due() {
    mounts.add(
        "10.0.0.7",
        MountReport.newBuilder()
            .setPath("/models/")
            .setSpanMicros(1_000_000)
            .setNamesMicros(750_000)
            .build());
    now += 500;
    assertThat(reportOfVolume("").getMounts(0).getNamesList())
        .filteredOn(share -> share > 0)
        .hasSize(15)
        .containsOnly(0.75f);
    now += 2_000;
    assertThat(reportOfVolume("").getMounts(0).getNamesList())
        .filteredOn(share -> share > 0)
        .hasSize(10);
    assertThat(reportOfVolume("").getLastReadEpochMillis()).isEqualTo(now - 2_500);
  }

  @Test
  void only_mounts_and_folders_that_overlap_the_path_are_reported() {
    for (String path : List.of("/", "/models/sd/unet/", "/models/sdxl/")) {
      mounts.add(
          "10.0.0.7", MountReport.newBuilder().setPath(path).setSpanMicros(1_000_000).build());
    }
    names.noteOverBudget("/models/sd/");
    names.noteOverBudget("/models/sdxl/");

    SampledReads reads = reportOfVolume("sd");

    assertThat(reads.getMountsList())
        .extracting(mount -> mount.getPath() + " " + mount.getIsCovered())
        .containsExactlyInAnyOrder("/ false", "/models/sd/unet/ true");
    assertThat(reads.getFoldersOverBudgetList()).containsExactly("/models/sd/");
  }

  @Test
  void an_ipv6_reader_has_one_name_on_all_nodes() {
    assertThat(ReadTrace.Reader.at(InetAddress.ofLiteral("fe80:0::7%2")).id()).isEqualTo("fe80::7");
  }

  @Test
  void a_request_in_progress_is_listed_block_by_block() {
    ReadTrace trace = connect(1);
    Version file = file("sd/unet");
    trace.reads(file.name(), file, 96, 3 * BLOCK - 96);
    now += 30;
    trace.sent(4000, TierName.SSD);
    trace.sent(10, TierName.PEER);
    tick(null);

    assertThat(report("sd", now).getBlocksList())
        .extracting(
            BlockRead::getBlock,
            BlockRead::getTier,
            BlockRead::getPeer,
            BlockRead::getMillis,
            BlockRead::getRunning)
        .containsExactly(tuple(1, "peer", "b", 100L, true), tuple(0, "ssd", "", 30L, false));
    assertThat(report("s", now).getBlocksList()).isEmpty();
  }

  @Test
  void neither_a_hit_nor_an_idle_connection_asks_the_kernel() {
    hit(connect(1), file("x"));
    assertThat(socketCalls).isZero();
    tick(null);
    tick(null);
    assertThat(socketCalls).isOne();
  }

  @ParameterizedTest
  @CsvSource({"1, 20, 50", "400, 1, 1"})
  void a_flood_is_counted_within_the_bound_and_leaves_other_readers_alone(
      int readers, int connections, int hits) {
    hit(connect(999), file("rare"));
    Version hot = file("hot");
    List<ReadTrace> flood =
        IntStream.range(0, readers * connections).mapToObj(i -> connect(i % readers)).toList();
    for (int i = 0; i < Window.TICKS; i++) {
      flood.forEach(trace -> IntStream.range(0, hits).forEach(_ -> hit(trace, hot)));
      tick(Wait.READER);
      assertThat(history.size() * ReadHistory.EVENT_BYTES).isLessThan(ReadHistory.MAX_BYTES);
    }

    long bytes = (long) Window.TICKS * flood.size() * hits * BLOCK;
    assertThat(report("hot", now).getPaths(0).getBytes()).isCloseTo(bytes, withinPercentage(5));
    assertThat(report("rare", now).getBlocksList()).hasSize(1);
  }

  @Test
  void a_node_with_a_wrong_clock_answers_on_the_callers_clock() {
    hit(connect(1), file("x"));
    tick(null);
    assertThat(report("x", 500_100).getBlocks(0).getBegunEpochMillis()).isEqualTo(500_000);
  }

  @Test
  void missed_ticks_are_stalls_and_old_reads_are_forgotten() {
    hit(connect(1), file("x"));
    tick(null);
    now += 3 * Window.TICK_MILLIS;
    tick(null);
    assertThat(BitSet.valueOf(report("x", now).getStalledTicks().toByteArray()))
        .hasToString("{97, 98, 99}");

    now += ReadHistory.KEPT.toMillis();
    tick(null);
    assertThat(history.size()).isZero();
  }

  private ReadReport why(String key) {
    ReadsQuery query =
        ReadsQuery.newBuilder()
            .setVolume("models")
            .setKey(key)
            .setNowEpochMillis(now)
            .setUntilEpochMillis(now + Window.TICK_MILLIS)
            .build();
    Stats stats = Stats.newBuilder().setReads(history.report(query)).build();
    return Reports.of(
        "/models/" + key, new Gatherer.Gathered(now, Map.of("a", stats), List.of()), 0);
  }

  private ReadCause causeAfter(int ticks) {
    for (int i = 0; i < ticks; i++) {
      tick(null);
    }
    return why("run").getCause();
  }

  @Test
  void a_save_is_explained_by_its_longest_wait() {
    WriteProgress write = new WriteProgress();
    write.begin(writes, new WriteProgress.Target("0:0:0:0:0:0:0:1", "" + VOLUME.id(), "run/a"));
    assertThat(causeAfter(2)).isEqualTo(ReadCause.NOT_SLOW);
    assertThat(causeAfter(3)).isEqualTo(ReadCause.SAVE_PERMIT);
    write.awaits(ReadCause.SAVE_NODES);
    assertThat(causeAfter(6)).isEqualTo(ReadCause.SAVE_NODES);
    write.awaits(ReadCause.SAVE_BUCKET);
    assertThat(causeAfter(7)).isEqualTo(ReadCause.SAVE_BUCKET);
    write.receives(true);
    assertThat(causeAfter(8)).isEqualTo(ReadCause.SAVE_SENDER);
    write.end(WriteReply.getDefaultInstance());
    causeAfter(20);
    saves.add(
        now,
        "::1",
        MountReport.newBuilder()
            .setStagingMicros(1_000_000)
            .addStagedPaths("/models/run/a")
            .build());

    assertThat(why("run").getVerdict())
        .isEqualTo("The saves of ::1 wait mostly for the staging disk.");
    assertThat(why("run/a").getWriters(0).getMillis()).isEqualTo(3_600);
    assertThat(why("ru").getWritersList()).isEmpty();
  }

  @Test
  void a_save_that_has_timed_out_is_named_although_each_attempt_fails_at_once() {
    saves.add(
        now,
        "::1",
        MountReport.newBuilder().setSpanMicros(1_000_000).addPendingPaths("/models/run/a").build());

    assertThat(why("run").getVerdict()).isEqualTo("A save of ::1 has failed.");
    assertThat(why("other").getWritersList()).isEmpty();
  }
}
