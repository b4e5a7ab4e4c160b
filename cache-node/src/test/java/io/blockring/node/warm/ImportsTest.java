package io.blockring.node.warm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.TierName;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.config.Settings;
import io.blockring.node.config.VolumeSettings;
import io.blockring.node.metadata.ListingIndexes;
import io.blockring.node.read.fill.FakeOrigin;
import io.blockring.node.volumes.BucketHealth;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import io.blockring.wire.v1.Import;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Imports of a directory on a cluster of one node, and who answers listings of it. */
@Timeout(60)
class ImportsTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final long NOW = Instant.parse("2026-12-17T12:00:00Z").toEpochMilli();
  private static final long MINUTE = 60_000;

  @TempDir Path directory;
  private Volume volume;
  private VolumeId id;
  private MemberClient client;
  private Cluster cluster;
  private ClusterState clusterState;
  private ListingIndexes indexes;
  private Imports imports;

  @BeforeEach
  void start() throws Exception {
    Path files = Files.createDirectory(directory.resolve("files"));
    Files.writeString(files.resolve("a"), "a");
    VolumeSettings settings =
        Objects.requireNonNull(
            Settings.read(
                    List.of(
                        "--volumes.models.origin.url=file://" + files,
                        "--volumes.models.freshness=immutable",
                        "--volumes.models.importSchedule=0 3 * * *"),
                    Map.of())
                .volumes()
                .get("models"));
    id = settings.id();
    Origin origin = Origins.open(OriginSettings.at("file://" + files));
    volume = TestVolumes.of(settings.info("models"), settings, origin);
    clusterState = ClusterState.open(directory.resolve("cluster-state"), "a");
    client = new MemberClient(PeerCredentials.none());
    cluster =
        new Cluster(
            new ClusterSettings("test", List.of(), 1, Duration.ofMinutes(1), 10, 20_000, 0),
            clusterState,
            new StateAlone(),
            client::exchange,
            List::of,
            SECOND,
            () -> true,
            System::nanoTime,
            System::currentTimeMillis);
    cluster.start(() -> 5, "", new MemberAddress("127.0.0.1", 1, 2, 3, 4, 0));
    VolumeTable volumes = new VolumeTable(List.of(volume));
    indexes =
        new ListingIndexes(directory.resolve("i"), 1 << 20, clusterState, volumes, cluster, client);
    imports = new Imports(indexes, volumes, cluster);
  }

  @AfterEach
  void stop() {
    imports.close();
    indexes.close();
    cluster.close();
    client.close();
  }

  private void awaitState(Import.State state) throws InterruptedException {
    while (imports.all().getFirst().getState() != state) {
      Thread.sleep(5);
    }
  }

  private List<String> listed() throws OriginException {
    long deadlineNanos = System.nanoTime() + 10 * SECOND.toNanos();
    return indexes.list(volume, "", "", "", 10, deadlineNanos).entries().stream()
        .map(ListPage.Entry::name)
        .toList();
  }

  @Test
  void readers_get_a_young_index_until_an_event_names_a_key() throws Exception {
    assertThat(imports.start(volume.info()).getNode()).isEqualTo("a");
    awaitState(Import.State.DONE);
    Files.writeString(directory.resolve("files/b"), "b");
    assertThat(listed()).containsExactly("a");
    indexes.changed(id);
    assertThat(listed()).containsExactly("a", "b");
  }

  @Test
  void a_node_that_restarted_asks_the_bucket_as_it_may_have_forgotten_an_event() throws Exception {
    imports.start(volume.info());
    awaitState(Import.State.DONE);
    Files.writeString(directory.resolve("files/b"), "b");
    indexes.close();
    VolumeTable volumes = new VolumeTable(List.of(volume));
    indexes =
        new ListingIndexes(directory.resolve("i"), 1 << 20, clusterState, volumes, cluster, client);
    indexes.copyMissing();
    assertThat(listed()).containsExactly("a", "b");
    assertThat(indexes.known(id, "", "", "", 10)).isNotNull();
  }

  @Test
  void readers_of_an_immutable_volume_get_an_index_for_a_minute() throws Exception {
    imports.start(volume.info());
    awaitState(Import.State.DONE);
    Files.writeString(directory.resolve("files/b"), "b");
    indexes.edit(
        id,
        record ->
            record.toBuilder().setAsOfEpochMillis(record.getAsOfEpochMillis() - MINUTE).build());
    indexes.use(id, indexes.record(id));
    assertThat(listed()).containsExactly("a", "b");
    ListPage known = Objects.requireNonNull(indexes.known(id, "", "", "", 10));
    assertThat(known.entries()).as("operators get it however old it is").hasSize(1);
  }

  @Test
  void an_index_from_a_member_whose_clock_is_ahead_hides_no_event() throws Exception {
    imports.start(volume.info());
    awaitState(Import.State.DONE);
    Files.writeString(directory.resolve("files/b"), "b");
    long ahead = System.currentTimeMillis() + 20 * MINUTE;
    indexes.edit(id, record -> record.toBuilder().setAsOfEpochMillis(ahead).build());
    indexes.use(id, indexes.record(id));
    indexes.changed(id);
    assertThat(listed()).containsExactly("a", "b");
  }

  @Test
  void an_interrupted_reader_leaves_the_index_open_for_the_others() throws Exception {
    imports.start(volume.info());
    awaitState(Import.State.DONE);
    Files.writeString(directory.resolve("files/b"), "b");
    Thread.currentThread().interrupt();
    indexes.known(id, "", "", "", 10);
    assertThat(Thread.interrupted()).isTrue();
    assertThat(listed()).containsExactly("a");
  }

  @Test
  void an_import_that_fails_leaves_the_index_before() throws Exception {
    imports.start(volume.info());
    awaitState(Import.State.DONE);
    String index = indexes.record(id).getSha256();
    moveAway();
    imports.start(volume.info());
    awaitState(Import.State.FAILED);
    assertThat(imports.all().getFirst().getReason()).contains("files");
    assertThat(indexes.record(id).getSha256()).isEqualTo(index);
    assertThat(listed()).containsExactly("a");
  }

  private void moveAway() throws IOException {
    Files.move(directory.resolve("files"), directory.resolve("elsewhere"));
  }

  @Test
  void an_import_whose_node_was_killed_is_started_again() throws Exception {
    Import broken =
        Import.newBuilder().setId("i-1").setNode("a").setStartedEpochMillis(NOW).build();
    indexes.edit(id, record -> record.toBuilder().setLastImport(broken).build());
    imports.look(NOW);
    awaitState(Import.State.DONE);
    assertThat(imports.all().getFirst().getId()).isEqualTo("i-1");
  }

  @Test
  void a_schedule_starts_what_was_never_listed_and_then_each_time_once() throws Exception {
    imports.look(NOW);
    awaitState(Import.State.DONE);
    String first = imports.all().getFirst().getId();
    imports.look(NOW + 14 * 60 * MINUTE);
    assertThat(imports.all().getFirst().getId()).isEqualTo(first);
    imports.look(NOW + 15 * 60 * MINUTE);
    assertThat(imports.all().getFirst().getId()).isNotEqualTo(first);
  }

  @Test
  void in_an_outage_only_a_complete_index_answers_and_it_does_right_after_a_restart()
      throws Exception {
    FakeOrigin away = new FakeOrigin();
    away.refusal = OriginException.Kind.UNAVAILABLE;
    BucketHealth health =
        new BucketHealth(
            "models",
            deadline -> away.head("probe", deadline),
            () -> 0,
            SECOND,
            Duration.ofHours(24),
            () -> 0);
    // The imports keep the working origin.
    volume = TestVolumes.of(volume.info(), away, Duration.ZERO, TierName.ORIGIN, null, health);
    assertThatThrownBy(this::listed).hasMessageContaining("UNAVAILABLE");
    imports.start(volume.info());
    while (imports.ended(Import.State.DONE) == 0) {
      Thread.sleep(5);
    }
    indexes.close();

    indexes =
        new ListingIndexes(
            directory.resolve("i"),
            1 << 20,
            clusterState,
            new VolumeTable(List.of(volume)),
            cluster,
            client);
    indexes.openStored();
    assertThat(listed()).containsExactly("a");

    indexes.use(id, indexes.record(id).toBuilder().setIsComplete(false).build());
    assertThatThrownBy(this::listed).hasMessageContaining("UNAVAILABLE");
  }
}
