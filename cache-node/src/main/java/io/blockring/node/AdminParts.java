package io.blockring.node;

import io.blockring.client.credentials.WatchedFiles;
import io.blockring.client.flow.Permits;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.TierName;
import io.blockring.node.admin.api.BlocksHandler;
import io.blockring.node.admin.api.DeclaredObjects;
import io.blockring.node.admin.api.EventsHandler;
import io.blockring.node.admin.api.ListingHandler;
import io.blockring.node.admin.api.NodesHandler;
import io.blockring.node.admin.api.RingHandler;
import io.blockring.node.admin.api.StatusHandler;
import io.blockring.node.admin.api.VolumesHandler;
import io.blockring.node.admin.api.WarmupsHandler;
import io.blockring.node.admin.audit.AuditHandler;
import io.blockring.node.admin.doctor.BucketChecks;
import io.blockring.node.admin.doctor.CertificateChecks;
import io.blockring.node.admin.doctor.DiskChecks;
import io.blockring.node.admin.doctor.DoctorHandler;
import io.blockring.node.admin.doctor.HostChecks;
import io.blockring.node.admin.doctor.LocalChecks;
import io.blockring.node.admin.doctor.PortChecks;
import io.blockring.node.admin.http.AdminServer;
import io.blockring.node.admin.http.Route;
import io.blockring.node.admin.stats.Gatherer;
import io.blockring.node.admin.stats.LocalProblems;
import io.blockring.node.admin.stats.LocalStats;
import io.blockring.node.admin.stats.MountReports;
import io.blockring.node.admin.stats.OverBudget;
import io.blockring.node.admin.stats.SampleHistory;
import io.blockring.node.admin.stats.UnsavedFiles;
import io.blockring.node.admin.why.BlockWaits;
import io.blockring.node.admin.why.ReadHistory;
import io.blockring.node.admin.why.ReadSampler;
import io.blockring.node.admin.why.ReadsHandler;
import io.blockring.node.admin.why.SaveHistory;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.Problems;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.read.Outcomes;
import io.blockring.node.read.Outcomes.Outcome;
import io.blockring.node.read.ReadCounters;
import io.blockring.node.read.fill.TierCounts;
import io.blockring.node.serve.http.ConnectionLimit;
import io.blockring.node.warm.DeclaredWarmSets;
import io.blockring.node.write.WriteProgress;
import io.blockring.store.StoreStatistics;
import io.blockring.wire.v1.DeclaredObject.Kind;
import io.blockring.wire.v1.Finding;
import io.blockring.wire.v1.MountReport;
import io.blockring.wire.v1.Problem;
import io.blockring.wire.v1.StatsRequest;
import io.blockring.wire.v1.StatsSample;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The parts that look at a node and its cluster: stats, meters, checks and the admin API. */
final class AdminParts {
  private final NodeParts node;
  final Outcomes hub;
  private final UnsavedFiles unsaved;
  private final SaveHistory saves;
  private final MountReports mounts = new MountReports(System::currentTimeMillis);
  final SampleHistory history;
  final ReadSampler sampler;
  final LocalStats stats;
  private final DeclaredObjects declared;
  private final List<Supplier<@Nullable String>> shortages = new CopyOnWriteArrayList<>();

  AdminParts(NodeParts node) {
    this.node = node;
    this.hub = NodeMeters.newHubRequests(node.metrics);
    unsaved = new UnsavedFiles(node.clusterState, System::nanoTime);
    saves = new SaveHistory(node.writes.progress(), node.volumes::volumes);
    history = node.closing(history());
    ReadHistory reads =
        new ReadHistory(
            node.nodeId,
            node.volumes::volumes,
            mounts,
            saves,
            node.metadataCounters,
            System::currentTimeMillis);
    BlockWaits waits =
        new BlockWaits(node.nodeId, node.store, node.fills, node.tiers, node.routes, node.volumes);
    sampler = node.closing(new ReadSampler(reads, waits));
    stats =
        new LocalStats(
            node.store,
            history,
            problems(),
            node.handoff,
            node.warmups::runningHere,
            reads::report,
            System.nanoTime());
    DeclaredWarmSets warmSets = new DeclaredWarmSets(node.warmSets);
    declared =
        new DeclaredObjects(
            node.clusterState, Map.of(Kind.VOLUME, node.declaredVolumes, Kind.WARM_SET, warmSets));
    NodeMeters.show(node, mounts, unsaved, declared::drifted);
    node.buffers.pools().forEach(this::watch);
  }

  /** Takes a mount's report. */
  void take(String client, MountReport sent) {
    MountReport report = UnsavedFiles.believed(sent, node.security.keys().get());
    mounts.add(client, report);
    unsaved.add(client, report);
    saves.add(System.currentTimeMillis(), client, report);
  }

  private SampleHistory history() {
    // The samples carry the time of day, but must not follow a step of the clock.
    long epochMillis = System.currentTimeMillis() - System.nanoTime() / 1_000_000;
    return new SampleHistory(this::sample, () -> epochMillis + System.nanoTime() / 1_000_000);
  }

  /** Takes a sample of what readers got, what the store holds, saves and the Hub endpoint. */
  private StatsSample sample(long epochMillis) {
    ReadCounters reads = node.readCounters;
    WriteProgress.All writes = node.writes.progress();
    StoreStatistics stored = node.store.statistics();
    TierCounts bytes = reads.bytes;
    long mountErrors = mounts.errors();
    long failed =
        Arrays.stream(ReadException.Kind.values())
            .filter(
                kind -> kind != ReadException.Kind.NOT_FOUND && kind != ReadException.Kind.CHANGED)
            .mapToLong(reads::failures)
            .sum();
    long failedWrites = writes.ofMounts.count(Outcome.FAILED) + writes.ofS3.count(Outcome.FAILED);
    return StatsSample.newBuilder()
        .setEpochMillis(epochMillis)
        .setDeliveredBytes(bytes.forReaders(TierName.values()))
        .setMemoryBytes(bytes.forReaders(TierName.MEMORY))
        .setSsdBytes(bytes.forReaders(TierName.SSD))
        .setPeerBytes(bytes.forReaders(TierName.PEER))
        .setOriginBytes(bytes.forReaders(TierName.ORIGIN))
        .setSourceRegionBytes(bytes.forReaders(TierName.SOURCE_REGION))
        .setOriginBytesForReaders(reads.originBytesForReaders(node.fillCounters.fetched))
        .setStoreBlocks(stored.blocks())
        .setStoreBytes(stored.bytes())
        .setStoreCapacityBytes(stored.capacityBytes())
        .setStoreUsedBytes(stored.usedBytes())
        .setStoreCopyBytes(stored.copyBytes())
        .setStorePinnedBytes(stored.pinnedBytes())
        .setOriginNameWaits(node.metadataCounters.originWaits.sum())
        .setOriginNameWaitMillis(node.metadataCounters.originWaitNanos.sum() / 1_000_000)
        .setFailedReads(failed + mountErrors)
        .setMountErrors(mountErrors)
        .setWrites(writes.ofMounts.count() + writes.ofS3.count())
        .setWriteMicros(writes.ofMounts.micros.sum() + writes.ofS3.micros.sum())
        .setWrittenBytes(writes.ofMounts.bytes.sum() + writes.ofS3.bytes.sum())
        .setFailedWrites(failedWrites + mounts.writeErrors.sum())
        .setUnsavedFiles(unsaved.sum(one -> one.getPending() + one.getSetAside()))
        .setHubRequests(hub.count())
        .setHubMicros(hub.micros.sum())
        .setFailedHubRequests(hub.count(Outcome.FAILED))
        .build();
  }

  private LocalProblems problems() {
    LocalProblems problems =
        new LocalProblems(
            node.nodeId,
            node.store,
            node.readCounters,
            at -> node.volumes.all().stream().anyMatch(one -> one.health().hasRecoveredSince(at)),
            node.budgets::spent,
            node.peers.health(),
            this::problemsOfParts);
    node.cluster.onChange(view -> problems.follow(view.members(), System.nanoTime()));
    return problems;
  }

  private List<Problem> problemsOfParts() {
    List<Problem> all = new ArrayList<>(node.liveVolumes.problems());
    all.addAll(mounts.problems());
    Stream<String> ofPools = shortages.stream().flatMap(one -> Stream.ofNullable(one.get()));
    Stream.concat(ofPools, node.budgets.shortages())
        .forEach(message -> all.add(Problems.degraded("pool_full", node.nodeId, message)));
    String why = node.metadata.quorum.trouble();
    if (why != null) {
      String message = "each read of a writable volume asks the bucket, because " + why;
      all.add(Problems.degraded("no_quorum", node.nodeId, message));
    }
    if (node.security.keys() instanceof WatchedFiles<?> file && file.isOutdated()) {
      String message = "security.keysFile cannot be used, so its old keys stay; the log says why";
      all.add(Problems.degraded("keys_outdated", node.nodeId, message));
    }
    all.addAll(OverBudget.problems(node.metadataCounters.overBudget()));
    return all;
  }

  /** Shows the pools of a port in metrics, and in status who holds a full one. */
  void watch(ConnectionLimit connections, List<Permits> pools) {
    shortages.add(connections::shortage);
    pools.forEach(this::watch);
  }

  private void watch(Permits pool) {
    shortages.add(pool::shortage);
    NodeMeters.pool(node.metrics, pool);
  }

  /** Returns what this node examines for {@code cachectl doctor}. */
  LocalChecks checks() {
    String host = node.settings.advertisedHost();
    Map<String, Callable<List<Finding>>> checks = new HashMap<>();
    checks.put(
        "problems",
        () -> LocalChecks.known(stats.stats(StatsRequest.getDefaultInstance()).getProblemsList()));
    checks.put("disks", () -> DiskChecks.run(node.store.statistics(), node.state.path()));
    checks.put(
        "limits", () -> HostChecks.limits(node.declaredVolumes.withDeclared(), node.memoryPlan));
    checks.put("kernel", HostChecks::kernel);
    checks.put("ports", () -> PortChecks.run(node.cluster));
    checks.put("buckets", new BucketChecks(node.volumes, node.settings, node.cluster::mark));
    checks.put("certificates", () -> CertificateChecks.run(node.security, host, Instant.now()));
    return new LocalChecks(checks);
  }

  /** Returns every endpoint of the admin port. */
  List<Route> routes(BooleanSupplier isReady) {
    NodeSettings settings = node.settings;
    Cluster cluster = node.cluster;
    Namespace namespace = node.namespace;
    Gatherer gatherer = new Gatherer(() -> cluster.view().members(), node.control::stats);
    EventsHandler events =
        new EventsHandler(node.security.events(), node.volumes, node.metadata::question);
    DoctorHandler doctor =
        new DoctorHandler(
            gatherer, (other, deadline) -> node.control.examine(other.control(), deadline));
    AuditHandler audit =
        new AuditHandler(
            gatherer, query -> (other, left) -> node.control.audit(other.control(), query, left));
    RingHandler ring =
        new RingHandler(cluster, gatherer, node.handoff.usualRate(), node.metadata.quorum::needs);
    List<Supplier<List<Problem>>> problems =
        List.of(node.mirrors::problems, node.warmups::problems, unsaved::problems);
    String name = settings.cluster().name();
    return Stream.of(
            new StatusHandler(name, cluster, gatherer, history::now, problems, stats.startedNanos())
                .routes(),
            new NodesHandler(cluster, gatherer, ring).routes(),
            ring.routes(),
            List.of(StatusHandler.forgetting(unsaved), events.route()),
            List.of(doctor.route(), audit.route(), AdminServer.readiness(isReady)),
            new ReadsHandler(gatherer, namespace).routes(),
            new VolumesHandler(cluster, node.volumes, node.mirrors).routes(),
            declared.routes(),
            new BlocksHandler(
                    cluster, namespace, node.control, node.owners, node.metadata, node.volumes)
                .routes(),
            new ListingHandler(
                    node.metadata.listings, node.imports, namespace, node.repositories::pathOf)
                .routes(),
            new WarmupsHandler(node.warmups, namespace, node.repositories::pathOf).routes())
        .flatMap(List::stream)
        .toList();
  }
}
