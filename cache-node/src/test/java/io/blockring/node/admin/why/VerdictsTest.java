package io.blockring.node.admin.why;

import static io.blockring.wire.v1.ReadCause.NOT_SLOW;
import static io.blockring.wire.v1.ReadCause.NOT_WARM;
import static io.blockring.wire.v1.ReadCause.NO_READS;
import static io.blockring.wire.v1.ReadCause.SLOW_BUCKET;
import static io.blockring.wire.v1.ReadCause.SLOW_DISK;
import static io.blockring.wire.v1.ReadCause.SLOW_LINK;
import static io.blockring.wire.v1.ReadCause.SLOW_NODE;
import static io.blockring.wire.v1.ReadCause.SLOW_OPENS;
import static io.blockring.wire.v1.ReadCause.SLOW_READER;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.blockring.node.admin.http.OpenApi;
import io.blockring.node.admin.stats.Gatherer;
import io.blockring.wire.v1.BlockRead;
import io.blockring.wire.v1.PathTraffic;
import io.blockring.wire.v1.ReadCause;
import io.blockring.wire.v1.ReadReport;
import io.blockring.wire.v1.SampledMount;
import io.blockring.wire.v1.SampledReader;
import io.blockring.wire.v1.SampledReads;
import io.blockring.wire.v1.SampledWait;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.TimeShare;
import io.blockring.wire.v1.Unanswered;
import java.io.IOException;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Which samples of the nodes a and b lead to which verdict. */
class VerdictsTest {
  private static final String JOB = "10.0.0.7";

  private final Stats.Builder a = Stats.newBuilder().setReads(SampledReads.getDefaultInstance());
  private final Stats.Builder b = a.clone();
  private long ageMillis;

  private static ByteString ticks(int from, int to) {
    BitSet ticks = new BitSet();
    ticks.set(from, to);
    return Window.wire(ticks);
  }

  /** A reader that got 10 MiB in the whole window. */
  private static SampledReader.Builder reader(Stats.Builder node, String client) {
    return node.getReadsBuilder()
        .addReadersBuilder()
        .setClient(client)
        .setIsMember(!client.contains("."))
        .setBytes(10 << 20)
        .setActiveTicks(ticks(0, 100));
  }

  /** A wait for 80 % of the window. */
  private static SampledWait.Builder waiting(ReadCause cause, String node) {
    return SampledWait.newBuilder()
        .setCause(cause)
        .setNode(node)
        .setTicks(ticks(0, 80))
        .setReadMillis(200);
  }

  private ReadReport report(Unanswered... unanswered) {
    Map<String, Stats> byNode = Map.of("a", a.build(), "b", b.build());
    return Reports.of(
        "/models/sd", new Gatherer.Gathered(0, byNode, List.of(unanswered)), ageMillis);
  }

  private ReadCause cause() {
    return report().getCause();
  }

  /** The job's mount, which reports to b the same shares for the whole window. */
  private SampledMount.Builder mount(float names, float bytes) {
    return b.getReadsBuilder()
        .clearMounts()
        .addMountsBuilder()
        .setClient(JOB)
        .setPath("/models/")
        .addAllNames(Collections.nCopies(Window.TICKS, names))
        .addAllBytes(Collections.nCopies(Window.TICKS, bytes));
  }

  @Test
  void a_reader_that_mostly_waits_for_its_mount_is_not_slow_itself() {
    reader(a, JOB);
    mount(0.9f, 0.05f);
    assertThat(cause()).isEqualTo(SLOW_OPENS);
    assertThat(report().getEvidence(0)).startsWith("For 90 % of the time").contains("its mount");
    mount(0.25f, 0.35f);
    assertThat(cause()).isEqualTo(ReadCause.SLOW_MOUNT);
    mount(0.1f, 0.1f);
    assertThat(cause()).isEqualTo(SLOW_READER);
  }

  @Test
  void a_wait_that_a_node_and_the_mount_both_saw_counts_once() {
    reader(a, JOB).addWaits(waiting(SLOW_DISK, "a"));
    mount(0, 0.9f);
    assertThat(report().getReaders(0).getSharesList())
        .extracting(TimeShare::getPercent)
        .containsExactly(80.0, 10.0, 10.0);
    assertThat(cause()).isEqualTo(SLOW_DISK);
  }

  @Test
  void a_mount_that_no_node_saw_is_a_reader_only_of_a_path_that_covers_it() {
    SampledMount.Builder mount = mount(1, 0);
    assertThat(cause()).isEqualTo(NO_READS);
    mount.setIsCovered(true);
    assertThat(cause()).isEqualTo(SLOW_OPENS);
  }

  @Test
  void a_folder_over_its_budget_is_named_with_the_setting() {
    reader(a, JOB).addWaits(waiting(SLOW_OPENS, "b"));
    b.getReadsBuilder().addFoldersOverBudget("/models/sd/a b/");
    assertThat(report().getEvidenceList()).anyMatch(line -> line.contains("/models/sd/a b/"));
    assertThat(report().getNextStep())
        .contains("volumes.models.checksPerSecond", "warmup '/models/sd/a b/' --freshness");
  }

  @Test
  void members_are_no_readers() {
    reader(b, "a").addWaits(waiting(SLOW_DISK, "b"));
    assertThat(cause()).isEqualTo(NO_READS);
  }

  @Test
  void a_high_rate_is_not_slow_whatever_limits_it() {
    reader(a, JOB).setBytes(5L << 30).addWaits(waiting(SLOW_LINK, "a"));
    assertThat(report().getVerdict()).isEqualTo("Nothing is slow.");
  }

  @Test
  void a_reader_that_polls_is_not_slow_but_one_that_takes_no_bytes_is() {
    SampledReader.Builder job = reader(a, JOB).setBytes(4096);
    assertThat(cause()).isEqualTo(NOT_SLOW);

    job.addWaits(waiting(SLOW_READER, ""));
    assertThat(cause()).isEqualTo(SLOW_READER);
  }

  @Test
  void a_reader_at_its_own_pace_does_not_hide_a_slow_disk() {
    reader(a, "10.0.0.1");
    reader(a, JOB).setBytes(200 << 20).addWaits(waiting(SLOW_DISK, "a"));
    assertThat(cause()).isEqualTo(SLOW_DISK);
  }

  @Test
  void the_only_node_is_not_to_be_isolated() {
    reader(a, JOB).addWaits(waiting(SLOW_DISK, "a"));
    var alone = new Gatherer.Gathered(0, Map.of("a", a.build()), List.of());
    assertThat(Reports.of("", alone, 0).getNextStep()).isEqualTo("Run `iostat -x 1` on a.");
  }

  @Test
  void a_node_of_an_earlier_release_is_not_to_be_isolated_on_a_guess() {
    reader(a, JOB).addWaits(waiting(SLOW_NODE, "b"));
    assertThat(report().getNextStep()).contains("isolate");

    b.clearReads();
    assertThat(report().getNextStep()).doesNotContain("isolate");
  }

  @Test
  void the_next_step_is_safe_to_paste() {
    reader(a, JOB).setPath("/m/a';b").addWaits(waiting(NOT_WARM, ""));
    var gathered = new Gatherer.Gathered(0, Map.of("a", a.build()), List.of());
    assertThat(Reports.of("", gathered, 0).getNextStep()).contains("warmup '/m/a'\\'';b' --wait");
  }

  @Test
  void many_quick_small_reads_are_not_slow() {
    reader(a, JOB).setBlockReads(10_000);
    assertThat(cause()).isEqualTo(NOT_SLOW);
  }

  @Test
  void a_short_pause_is_the_readers_time_and_a_long_one_is_nobodys() {
    reader(a, JOB).setActiveTicks(ticks(0, 1));
    SampledReader.Builder later = reader(b, JOB).setActiveTicks(ticks(30, 31));
    assertThat(cause()).isEqualTo(SLOW_READER);

    later.setActiveTicks(ticks(90, 91));
    assertThat(cause()).isEqualTo(NOT_SLOW);
  }

  @Test
  void a_volume_that_waits_at_one_node_is_not_idle_because_of_the_others() {
    reader(a, JOB);
    reader(b, JOB).addWaits(waiting(SLOW_LINK, "b").setDetail(JOB));
    assertThat(report().getVerdict()).isEqualTo("The network from b to 10.0.0.7 is slow.");
    assertThat(report().getReaders(0).getSharesList())
        .extracting(TimeShare::getPercent)
        .containsExactly(80.0, 20.0);
  }

  @Test
  void a_cause_in_several_places_counts_as_one() {
    reader(a, JOB).addWaits(waiting(SLOW_LINK, "a").setTicks(ticks(0, 60)));
    reader(b, JOB).addWaits(waiting(SLOW_LINK, "b").setTicks(ticks(0, 60)));
    assertThat(cause()).isEqualTo(SLOW_LINK);
  }

  @Test
  void a_peer_is_slow_only_if_its_own_samples_do_not_explain_the_wait() {
    reader(a, JOB).addWaits(waiting(SLOW_NODE, "b"));
    reader(b, "c").addWaits(waiting(SLOW_LINK, "b"));
    assertThat(report().getVerdict()).isEqualTo("The node b is slow.");

    reader(b, "a").addWaits(waiting(SLOW_DISK, "b").setDetail("/ssd1"));
    assertThat(report().getVerdict()).isEqualTo("The disk /ssd1 of b is slow.");
  }

  @Test
  void a_peer_that_has_taken_its_disk_out_of_use_has_a_slow_disk() {
    reader(a, JOB).addWaits(waiting(SLOW_NODE, "b"));
    b.addProblemsBuilder().setCode("disk_suspect").setSubject("b").setMessage("/ssd1 hangs");
    assertThat(cause()).isEqualTo(SLOW_DISK);
    assertThat(report().getEvidenceList()).contains("b: /ssd1 hangs (disk_suspect)");
  }

  @Test
  void a_detour_around_a_peer_has_the_cause_that_made_the_peer_slow() {
    reader(a, JOB).addWaits(waiting(SLOW_NODE, "b").setDetail(Wait.DETOUR).setTicks(ticks(20, 99)));
    assertThat(cause()).isEqualTo(SLOW_NODE);

    reader(b, "a").addWaits(waiting(SLOW_DISK, "b").setTicks(ticks(0, 10)));
    assertThat(cause()).isEqualTo(SLOW_DISK);
  }

  @Test
  void peers_that_name_each_other_end_the_search() {
    reader(a, JOB).addWaits(waiting(SLOW_NODE, "b"));
    reader(b, "a").addWaits(waiting(SLOW_NODE, "a"));
    reader(a, "b").addWaits(waiting(SLOW_NODE, "b"));
    assertThat(cause()).isEqualTo(SLOW_NODE);
  }

  @Test
  void a_node_that_stood_still_does_not_blame_its_reader() {
    reader(b, JOB);
    b.getReadsBuilder().setStalledTicks(ticks(10, 90));
    assertThat(cause()).isEqualTo(SLOW_NODE);
    assertThat(report().getEvidenceList()).contains("The process of b stood still for 8000 ms.");
  }

  @Test
  void a_node_without_an_answer_is_named() {
    reader(a, JOB).addWaits(waiting(SLOW_OPENS, "c"));
    ReadReport report = report(Unanswered.newBuilder().setNode("c").build());
    assertThat(report.getVerdict()).isEqualTo("The node c is slow.");
    assertThat(report.getUnansweredList()).extracting(Unanswered::getNode).containsExactly("c");
  }

  @Test
  void a_volume_that_failed_over_from_a_silent_node_is_not_blamed_for_its_pauses() {
    reader(a, JOB).addWaits(waiting(SLOW_NODE, "c").setTicks(ticks(0, 10)));
    reader(b, JOB);
    assertThat(report().getVerdict()).isEqualTo("The node c is slow.");

    ageMillis = 180_000;
    assertThat(cause()).as("c may have fallen silent after these reads").isEqualTo(SLOW_READER);
  }

  @Test
  void the_time_of_a_block_tells_a_slow_bucket_from_a_cold_file() {
    SampledReader.Builder job = reader(a, JOB).addWaits(waiting(NOT_WARM, "").setReadMillis(1_000));
    assertThat(cause()).isEqualTo(SLOW_BUCKET);

    job.setWaits(0, waiting(NOT_WARM, "")).setBytes(5L << 30);
    assertThat(cause()).as("even at a high rate").isEqualTo(NOT_WARM);
  }

  @Test
  void opens_of_cold_files_are_waits_for_the_bucket() {
    SampledReader.Builder job = reader(a, JOB).addWaits(waiting(SLOW_OPENS, "b"));
    assertThat(cause()).isEqualTo(SLOW_OPENS);

    job.setBucketBytes(job.getBytes());
    assertThat(cause()).isEqualTo(NOT_WARM);
  }

  @Test
  void the_slowest_reader_is_explained_in_the_fields_of_the_openapi_file() throws IOException {
    reader(a, "10.0.0.1").setBytes(1 << 30);
    reader(a, JOB).addWaits(waiting(SLOW_DISK, "a"));
    a.getReadsBuilder()
        .addBlocks(BlockRead.getDefaultInstance())
        .addPaths(PathTraffic.getDefaultInstance());
    assertThat(cause()).isEqualTo(SLOW_DISK);
    OpenApi.assertAnswer("/api/v1/reads", report());
  }
}
