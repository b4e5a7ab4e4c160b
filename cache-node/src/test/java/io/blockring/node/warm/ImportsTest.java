package io.blockring.node.warm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.node.TestMetadata;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.config.Settings;
import io.blockring.node.config.VolumeSettings;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.read.fill.FakeOrigin;
import io.blockring.node.volumes.BucketHealth;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import io.blockring.wire.v1.Import;
import io.blockring.wire.v1.PageData;
import io.blockring.wire.v1.PageOffer;
import io.blockring.wire.v1.PageRequest;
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
  private static final ListPage.Query ALL = new ListPage.Query("", "", "", 10);

  @TempDir Path directory;
  private Volume volume;
  private VolumeId id;
  private MemberClient client;
  private Cluster cluster;
  private ClusterState clusterState;
  private MetadataCache metadata;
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
                        "--volumes.models.freshness=immutable"),
                    Map.of(),
                    _ -> {})
                .volumes()
                .get("models"));
    id = settings.id();
    Origin origin =
        Origins.open(OriginSettings.at("file://" + files, "", Map.of()), new OriginCounters());
    volume = TestVolumes.of(settings.info("models"), settings, origin);
    clusterState = ClusterState.open(directory.resolve("cluster-state"), "a");
    client = new MemberClient(PeerCredentials.none(), ControlClient.SILENCE);
    cluster =
        new Cluster(
            new ClusterSettings("test", List.of(), 1, Duration.ofMinutes(1), 10),
            clusterState,
            new StateAlone(),
            client::exchange,
            List::of,
            SECOND,
            () -> true,
            System::nanoTime,
            System::currentTimeMillis);
    cluster.start(() -> 5, "", new MemberAddress("127.0.0.1", 1, 2, 3, 4, 0));
    openParts();
  }

  private void openParts() {
    VolumeTable volumes = TestVolumes.table(List.of(volume));
    metadata =
        new TestMetadata(cluster, clusterState, client)
            .open(directory.resolve("metadata"), volumes);
    imports = new Imports(metadata.listings, volumes, cluster, clusterState);
  }

  private void restart() {
    imports.close();
    metadata.close();
    openParts();
  }

  @AfterEach
  void stop() {
    imports.close();
    metadata.close();
    cluster.close();
    client.close();
  }

  private void awaitState(Import.State state) throws InterruptedException {
    while (imports.all().getFirst().getState() != state) {
      Thread.sleep(5);
    }
  }

  private List<String> listed() throws ReadException {
    return names(metadata.listings.list(volume.info(), ALL, ReadScope.forReader(30_000)));
  }

  private List<String> known() throws ReadException {
    return names(
        Objects.requireNonNull(
            metadata.listings.known(volume.info(), ALL, ReadScope.forReader(30_000))));
  }

  private static List<String> names(ListPage page) {
    return page.entries().stream().map(ListPage.Entry::name).toList();
  }

  /** The file b comes after the import. */
  private void importThenAdd() throws Exception {
    assertThat(imports.start(volume.info()).getNode()).isEqualTo("a");
    awaitState(Import.State.DONE);
    Files.writeString(directory.resolve("files/b"), "b");
  }

  private void eventAbout(String key) {
    metadata.question(List.of(new ObjectName(id, key)));
  }

  @Test
  void readers_get_the_imported_names_until_an_event_names_a_key() throws Exception {
    importThenAdd();
    assertThat(listed()).containsExactly("a");
    eventAbout("b");
    assertThat(listed()).containsExactly("a", "b");
  }

  @Test
  void a_node_that_restarted_remembers_the_import_and_the_event() throws Exception {
    importThenAdd();
    restart();
    assertThat(listed()).containsExactly("a");
    eventAbout("b");
    restart();
    assertThat(listed()).containsExactly("a", "b");
  }

  @Test
  void readers_get_the_names_only_while_they_are_fresh_and_operators_at_any_age() throws Exception {
    volume = TestVolumes.of(volume.info(), volume.origin(), Duration.ZERO);
    restart();
    importThenAdd();
    assertThat(known()).containsExactly("a");
    assertThat(listed()).containsExactly("a", "b");
  }

  @Test
  void a_listing_from_a_member_whose_clock_is_ahead_hides_no_event() throws Exception {
    long ahead = (System.currentTimeMillis() + 20 * MINUTE) * 1_000;
    PageData empty =
        PageData.newBuilder()
            .setVolumeId(id.toString())
            .setSent(ahead)
            .setAnswered(ahead)
            .setLatest(ahead)
            .build();
    metadata.pages.take(PageOffer.newBuilder().addPages(empty).setNow(ahead).build());
    assertThat(listed()).isEmpty();
    eventAbout("a");
    assertThat(listed()).containsExactly("a");
  }

  @Test
  void an_interrupted_reader_leaves_the_store_open_for_the_others() throws Exception {
    importThenAdd();
    restart();
    Thread.currentThread().interrupt();
    metadata.resolver.answer(
        PageRequest.newBuilder().setVolumeId(id.toString()).setName("a").build(),
        ReadScope.forReader(30_000));
    assertThat(Thread.interrupted()).isTrue();
    assertThat(listed()).containsExactly("a");
  }

  @Test
  void an_import_that_fails_leaves_the_names_before() throws Exception {
    importThenAdd();
    moveAway();
    imports.start(volume.info());
    awaitState(Import.State.FAILED);
    assertThat(imports.all().getFirst().getReason()).contains("files");
    assertThat(imports.record(id).getIsImported()).isTrue();
    assertThat(listed()).containsExactly("a");
  }

  private void moveAway() throws IOException {
    Files.move(directory.resolve("files"), directory.resolve("elsewhere"));
  }

  @Test
  void an_import_whose_node_was_killed_is_started_again() throws Exception {
    Import broken =
        Import.newBuilder().setId("i-1").setNode("a").setStartedEpochMillis(NOW).build();
    imports.edit(id, record -> record.toBuilder().setLastImport(broken).build());
    imports.look();
    awaitState(Import.State.DONE);
    assertThat(imports.all().getFirst().getId()).isEqualTo("i-1");
  }

  @Test
  void in_an_outage_only_imported_names_answer_and_they_do_right_after_a_restart()
      throws Exception {
    Volume working = volume;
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
    Volume down = TestVolumes.of(volume.info(), away, Duration.ZERO, TierName.ORIGIN, null, health);
    volume = down;
    restart();
    assertThatThrownBy(this::listed).hasMessageContaining("UNAVAILABLE");

    volume = working;
    restart();
    importThenAdd();

    volume = down;
    restart();
    assertThat(listed()).containsExactly("a");
  }
}
