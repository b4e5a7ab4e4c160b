package io.blockring.node.admin.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.VolumeId;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.MemoryTier;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.TestMetadata;
import io.blockring.node.admin.api.EmptyCluster;
import io.blockring.node.admin.stats.MountReports;
import io.blockring.node.admin.stats.UnsavedFiles;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.handoff.Handoff;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterRoutes;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.Settings;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.metadata.MetadataCounters;
import io.blockring.node.read.LocalCopies;
import io.blockring.node.read.ReadCounters;
import io.blockring.node.read.ReplicaCopies;
import io.blockring.node.read.ServedBlocks;
import io.blockring.node.read.fill.FakeStore;
import io.blockring.node.read.fill.FillCounters;
import io.blockring.node.read.fill.Filling;
import io.blockring.node.serve.blocks.BlockPort;
import io.blockring.node.serve.control.ControlServer;
import io.blockring.node.serve.control.FakeMember;
import io.blockring.node.serve.http.PortCounters;
import io.blockring.node.serve.http.TestSettings;
import io.blockring.node.volumes.Budgets;
import io.blockring.node.volumes.DeclaredVolumes;
import io.blockring.node.volumes.LiveVolumes;
import io.blockring.node.volumes.Mirrors;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.VolumeFactory;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.node.warm.Imports;
import io.blockring.node.warm.StoredWarmSets;
import io.blockring.node.warm.Warmups;
import io.blockring.origin.OriginContext;
import io.blockring.store.BlockLease;
import io.blockring.store.StoreCounters;
import io.blockring.store.StoreStatistics;
import io.blockring.store.StoreStatistics.DiskState;
import io.blockring.wire.v1.BlockOfferReply;
import io.blockring.wire.v1.WriteReply;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MetricsTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  @TempDir Path directory;
  private final Metrics metrics = new Metrics();

  @Test
  void shows_exactly_what_the_list_says_when_every_room_is_bound() throws Exception {
    FillCounters fills = new FillCounters();
    ReadMeters.bind(metrics, new ReadCounters(tier -> ReadMeters.latency(metrics, tier)), fills);
    StoreMeters.bind(metrics, storeCounters(), MetricsTest::store);
    StoreMeters.bindMemory(
        metrics, new MemoryTier(1 << 20, 1 << 16), new ByteBudget(1 << 20, 1 << 16));
    ReadMeters.bindRunning(metrics, () -> 0);
    ClusterMeters.bindNode(metrics, "a", "", "1");
    EdgeMeters.bindAudit(metrics, () -> 0);
    EdgeMeters.bindS3(metrics, new PortCounters());
    EdgeMeters.newHubRequests(metrics);
    EdgeMeters.bindWrites(metrics, EdgeMeters.newWrites(metrics), () -> 0, () -> 0);
    EdgeMeters.bindPool(metrics, adminRequests());
    try (MemberClient client = new MemberClient(PeerCredentials.none());
        PeerClient peers =
            new PeerClient(PeerSettings.defaults(), PeerCredentials.none(), (peer, ring) -> {});
        BlockPort port =
            new BlockPort(
                TestSettings.BLOCKS,
                new PeerAdmission.Everyone(),
                new NoBlocks(),
                (_, _, _) -> WriteReply.getDefaultInstance(),
                () -> "",
                ring -> {})) {
      PeerMeters.bind(metrics, peers);
      PeerMeters.bindPort(metrics, port.counters());
      ClusterState clusterState = ClusterState.open(directory.resolve("cluster-state"), "a");
      try (Cluster cluster = cluster(clusterState, client);
          ControlServer server = new FakeMember().server(cluster, 0);
          MetadataCache metadata =
              new TestMetadata(cluster, clusterState, client)
                  .open(directory.resolve("metadata"), new VolumeTable(List.of()))) {
        ClusterMeters.bind(metrics, cluster, clusterState);
        ClusterMeters.bindControl(metrics, server);
        ClusterMeters.bindHandoff(
            metrics,
            new Handoff(
                cluster,
                new FakeStore(),
                List::of,
                (member, blocks) -> BlockOfferReply.getDefaultInstance(),
                () -> {},
                Handoff.Limits.of(1 << 20)));
        ClusterMeters.bindDrift(metrics, () -> 0);
        NameMeters.bindWrites(metrics, metadata, new MetadataCounters());
        bindListings(metadata, clusterState, cluster);
        bindVolumes(cluster, clusterState);
        WarmupMeters.bind(
            metrics,
            new Warmups(
                cluster, client, new StoredWarmSets(cluster, clusterState), new EmptyCluster()));
        ClusterRoutes routes = new ClusterRoutes(cluster::view, () -> SECOND, System::nanoTime);
        try (ReplicaCopies copies =
            new ReplicaCopies(new VolumeTable(List.of()), routes, client::fill)) {
          PeerMeters.bindReplicas(metrics, copies);
        }
        try (LocalCopies copies =
            new LocalCopies(
                new FakeStore(),
                new ByteBudget(4, 1),
                new MemoryTier(0, 4096),
                (_, _, _) -> new Answer.Absent(""),
                _ -> false,
                System::nanoTime)) {
          PeerMeters.bindCopies(metrics, copies);
        }

        assertThat(families(metrics.scrape())).isEqualTo(listed());
      }
    }
  }

  private void bindVolumes(Cluster cluster, ClusterState clusterState) throws Exception {
    NameMeters.bind(metrics, new MetadataCounters());
    NameMeters.bindMounts(
        metrics, new MountReports(() -> 0), new UnsavedFiles(clusterState, () -> 0));
    NodeSettings settings =
        Settings.read(
            List.of(
                "--volumes.models.source.url=file://" + directory,
                "--volumes.models.origin.url=s3://near",
                "--volumes.models.origin.region=us-east-1",
                "--volumes.models.origin.credentials.entry=anonymous"),
            Map.of());
    VolumeTable table = new VolumeTable(List.of());
    Mirrors mirrors = TestVolumes.mirrors(cluster, clusterState);
    try (Budgets budgets = new Budgets(directory.resolve("budgets"), () -> 1);
        LiveVolumes live =
            new LiveVolumes(
                "a",
                new DeclaredVolumes(clusterState, settings),
                new VolumeFactory(
                    settings, budgets, 4 << 20, _ -> OriginContext.ALONE.members(), () -> ""),
                table,
                mirrors,
                _ -> {},
                new OriginMeters(metrics, table, budgets, mirrors)::show)) {
      live.start();
    }
  }

  private void bindListings(MetadataCache metadata, ClusterState clusterState, Cluster cluster) {
    Imports imports =
        new Imports(metadata.listings, new VolumeTable(List.of()), cluster, clusterState);
    WarmupMeters.bindListings(metrics, metadata.store, imports);
  }

  @Test
  void sums_the_two_figures_of_the_hit_rate_over_readers_classes_only() {
    FillCounters fills = new FillCounters();
    ReadMeters.bind(metrics, new ReadCounters(tier -> ReadMeters.latency(metrics, tier)), fills);
    fills.fetched().add(TierName.ORIGIN, TrafficClass.READ, 5);
    fills.fetched().add(TierName.SOURCE_REGION, TrafficClass.READ_AHEAD, 7);
    fills.fetched().add(TierName.ORIGIN, TrafficClass.WARM_UP, 1000);
    fills.fetched().add(TierName.PEER, TrafficClass.READ, 2000);

    assertThat(value("blockring_reader_origin_bytes_total")).isEqualTo(12);
    assertThat(value("blockring_fill_bytes_total{class=\"warm-up\",tier=\"origin\"}"))
        .isEqualTo(1000);
  }

  @Test
  void counts_a_read_under_the_bounds_it_took() {
    metrics.histogram(NodeMeter.READ_SECONDS, "ssd").accept(Duration.ofMillis(3));

    assertThat(value("blockring_read_seconds_bucket{tier=\"ssd\",le=\"0.0025\"}")).isZero();
    assertThat(value("blockring_read_seconds_bucket{tier=\"ssd\",le=\"0.005\"}")).isEqualTo(1);
    assertThat(value("blockring_read_seconds_count{tier=\"ssd\"}")).isEqualTo(1);
  }

  @Test
  void shows_each_disk_and_survives_garbage_collection() {
    StoreMeters.bind(metrics, storeCounters(), MetricsTest::store);
    System.gc();
    assertThat(value("blockring_disk_healthy{disk=\"/disk0\"}")).isEqualTo(1);
    assertThat(value("blockring_disk_healthy{disk=\"/disk1\"}")).isZero();
    assertThat(value("blockring_store_evicted_blocks_total")).isEqualTo(4);
  }

  @Test
  void shows_each_kind_of_the_admin_port() {
    EdgeMeters.bindPool(metrics, adminRequests());
    assertThat(value("blockring_pool_in_use{pool=\"admin-probes\"}")).isEqualTo(2);
    assertThat(value("blockring_pool_limit{pool=\"admin-probes\"}")).isEqualTo(2);
    assertThat(value("blockring_pool_waiting{pool=\"admin-probes\"}")).isEqualTo(1);
    assertThat(value("blockring_pool_refused_total{pool=\"admin-probes\"}")).isEqualTo(3);
  }

  @Test
  void refuses_a_meter_used_against_its_declaration() {
    assertThatThrownBy(() -> metrics.gauge(NodeMeter.READS, () -> 1, "ssd", "read"))
        .hasMessageContaining("READS is a COUNTER");
    assertThatThrownBy(() -> metrics.counter(NodeMeter.READS, () -> 1, "ssd"))
        .hasMessageContaining("labels [tier, class]");
  }

  private double value(String series) {
    return metrics
        .scrape()
        .lines()
        .filter(line -> line.startsWith(series + " "))
        .map(line -> Double.parseDouble(line.substring(series.length() + 1)))
        .findFirst()
        .orElseThrow(() -> new AssertionError(series + " is not in\n" + metrics.scrape()));
  }

  private static Set<String> families(String page) {
    return page.lines()
        .filter(line -> line.startsWith("# TYPE "))
        .map(line -> line.split(" ")[2] + " " + line.split(" ")[3])
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static Set<String> listed() {
    Set<String> listed =
        Arrays.stream(NodeMeter.values())
            .map(
                meter ->
                    meter.exposedName()
                        + " "
                        + meter.type().name().toLowerCase(java.util.Locale.ROOT))
            .collect(Collectors.toCollection(TreeSet::new));
    Stream.of(NodeMeter.values())
        .filter(meter -> meter.type() == NodeMeter.Type.HISTOGRAM)
        .forEach(meter -> listed.add(meter.exposedName() + "_max gauge"));
    return listed;
  }

  private static StoreCounters storeCounters() {
    StoreCounters counters = new StoreCounters();
    counters.evictedBlocks.add(4);
    return counters;
  }

  private static StoreStatistics store() {
    return new StoreStatistics(
        1,
        2,
        3,
        4,
        5,
        6,
        7,
        8,
        9,
        List.of(
            new StoreStatistics.Disk(
                "/disk0", DiskState.HEALTHY, "", 1, 2, 3, 0, false, false, 4, 5),
            new StoreStatistics.Disk(
                "/disk1", DiskState.DOWN, "EIO", 1, 2, 3, 0, false, false, 4, 5)));
  }

  private static Permits adminRequests() {
    Permits probes = new Permits("admin-probes", 2);
    List<Permits.Permit> permits =
        Stream.generate(() -> probes.request(new Permits.Holder("key", "host"), 1))
            .limit(6)
            .toList();
    permits.subList(3, 6).forEach(Permits.Permit::close);
    return probes;
  }

  private static Cluster cluster(ClusterState clusterState, MemberClient client) {
    ClusterSettings settings = new ClusterSettings("test", List.of(), 1, Duration.ofMinutes(1), 10);
    Cluster cluster =
        new Cluster(
            settings,
            clusterState,
            new StateAlone(),
            client::exchange,
            List::of,
            SECOND,
            () -> true,
            System::nanoTime,
            System::currentTimeMillis);
    cluster.start(() -> 5, "", new MemberAddress("127.0.0.1", 1, 2, 3, 4, 0));
    return cluster;
  }

  /** A node without blocks. */
  private static final class NoBlocks implements ServedBlocks {
    @Override
    public int blockBytes(VolumeId volume) {
      return -1;
    }

    @Override
    public @Nullable BlockLease lease(BlockRange range) {
      return null;
    }

    @Override
    public void delivered(TierName tier, TrafficClass trafficClass, long bytes) {}

    @Override
    public Filling fill(BlockRange wanted, ReadScope scope, BlockWire.Kind kind) {
      throw new AssertionError("nobody asks for blocks here");
    }

    @Override
    public void suspect(BlockKey key) {}
  }
}
