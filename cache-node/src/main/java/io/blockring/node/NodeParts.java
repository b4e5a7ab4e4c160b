package io.blockring.node;

import com.sun.management.OperatingSystemMXBean;
import io.blockring.client.cluster.Opens;
import io.blockring.client.names.Blocks;
import io.blockring.client.names.ObjectName;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.MemoryTier;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ObjectReads;
import io.blockring.node.admin.api.BlocksHandler;
import io.blockring.node.admin.api.DeclaredObjects;
import io.blockring.node.admin.api.ListingHandler;
import io.blockring.node.admin.api.NodeListings;
import io.blockring.node.admin.api.NodesHandler;
import io.blockring.node.admin.api.RingHandler;
import io.blockring.node.admin.api.StatusHandler;
import io.blockring.node.admin.api.VolumesHandler;
import io.blockring.node.admin.api.WarmupsHandler;
import io.blockring.node.admin.doctor.BucketChecks;
import io.blockring.node.admin.doctor.CertificateChecks;
import io.blockring.node.admin.doctor.DiskChecks;
import io.blockring.node.admin.doctor.DoctorHandler;
import io.blockring.node.admin.doctor.HostChecks;
import io.blockring.node.admin.doctor.LocalChecks;
import io.blockring.node.admin.doctor.PortChecks;
import io.blockring.node.admin.http.AdminServer;
import io.blockring.node.admin.http.Route;
import io.blockring.node.admin.metrics.ClusterMeters;
import io.blockring.node.admin.metrics.EdgeMeters;
import io.blockring.node.admin.metrics.Metrics;
import io.blockring.node.admin.metrics.OriginMeters;
import io.blockring.node.admin.metrics.PeerMeters;
import io.blockring.node.admin.metrics.ReadMeters;
import io.blockring.node.admin.metrics.StoreMeters;
import io.blockring.node.admin.metrics.WarmupMeters;
import io.blockring.node.admin.stats.Gatherer;
import io.blockring.node.admin.stats.LocalProblems;
import io.blockring.node.admin.stats.LocalStats;
import io.blockring.node.admin.stats.SampleHistory;
import io.blockring.node.admin.why.BlockWaits;
import io.blockring.node.admin.why.ReadHistory;
import io.blockring.node.admin.why.ReadSampler;
import io.blockring.node.admin.why.ReadsHandler;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.handoff.Handoff;
import io.blockring.node.cluster.handoff.Takeover;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterRoutes;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.HazelcastGroup;
import io.blockring.node.cluster.membership.HazelcastMembership;
import io.blockring.node.cluster.membership.JoinList;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.AllowedOrigins;
import io.blockring.node.config.LimitSettings.Pool;
import io.blockring.node.config.MemoryPlan;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.PeriodicSave;
import io.blockring.node.config.StartException;
import io.blockring.node.config.StateDirectory;
import io.blockring.node.config.security.NodeSecurity;
import io.blockring.node.metadata.KnownVersions;
import io.blockring.node.metadata.ListingIndexes;
import io.blockring.node.metadata.LocalResolver;
import io.blockring.node.metadata.Resolver;
import io.blockring.node.metadata.VersionHandover;
import io.blockring.node.read.BlockTiers;
import io.blockring.node.read.LocalCopies;
import io.blockring.node.read.NodeBlocks;
import io.blockring.node.read.NodeNamespace;
import io.blockring.node.read.NodeReads;
import io.blockring.node.read.ReadCounters;
import io.blockring.node.read.ReplicaCopies;
import io.blockring.node.read.fill.FillCounters;
import io.blockring.node.read.fill.Fills;
import io.blockring.node.serve.control.BlockService;
import io.blockring.node.serve.control.ControlService;
import io.blockring.node.serve.control.DoctorService;
import io.blockring.node.serve.control.ListingService;
import io.blockring.node.serve.http.LibraryLogs;
import io.blockring.node.serve.http.ReadHealth;
import io.blockring.node.serve.s3.S3Endpoint;
import io.blockring.node.volumes.Budgets;
import io.blockring.node.volumes.DeclaredVolumes;
import io.blockring.node.volumes.LiveVolumes;
import io.blockring.node.volumes.Mirrors;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeFactory;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.node.warm.Background;
import io.blockring.node.warm.ChecksumComparison;
import io.blockring.node.warm.DeclaredWarmSets;
import io.blockring.node.warm.Imports;
import io.blockring.node.warm.OwnerClient;
import io.blockring.node.warm.StoredWarmSets;
import io.blockring.node.warm.Warmups;
import io.blockring.node.write.CacheOnWrite;
import io.blockring.node.write.UploadSpool;
import io.blockring.node.write.WriteMarks;
import io.blockring.node.write.Writes;
import io.blockring.store.BlockStore;
import io.blockring.store.SsdBlockStore;
import io.blockring.wire.v1.DeclaredObject;
import io.blockring.wire.v1.Finding;
import io.blockring.wire.v1.StatsRequest;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running node, put together: each part is made from its own settings and the parts it needs,
 * from the disk up to the ports. Closed in the opposite order, so that no part is used after those
 * below it are gone.
 */
final class NodeParts implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(NodeParts.class);
  private static final int READ_AHEAD_BLOCKS = 4;

  /** Members find each other before the first warm set is run. */
  private static final Duration SETTLING = Duration.ofSeconds(5);

  private static final int USUAL_CONTROL_PORT = 7072;
  private static final int PARALLEL_BLOCKS = 8;
  private static final Duration FOLLOWER_LAG = Duration.ofSeconds(1);
  private static final Duration OFFER_DEADLINE = Duration.ofSeconds(60);

  /** Shorter, so that its previous owner learns what was taken. */
  private static final Duration TAKEOVER_TIMEOUT = Duration.ofSeconds(45);

  private final NodeSettings settings;
  private final Metrics metrics = new Metrics();
  private final Closeables closeables = new Closeables();
  private final AtomicBoolean isReady = new AtomicBoolean();
  private String greeting = "";

  private NodeParts(NodeSettings settings) {
    this.settings = settings;
  }

  /** Starts a node; when it cannot, what was started is stopped again. */
  static NodeParts start(NodeSettings settings) throws StartException {
    NodeParts parts = new NodeParts(settings);
    try {
      parts.assemble();
      return parts;
    } catch (StartException | RuntimeException e) {
      parts.close();
      throw e;
    }
  }

  /** Where it listens, in one line. */
  String greeting() {
    return greeting;
  }

  private void assemble() throws StartException {
    closing(metrics);
    warnOfOpenDoors();
    Base base = base();
    Mounted mounted = volumes(base);
    Filling filling = filling(base, mounted);
    Reading reading = reading(base, mounted, filling);
    ReadHistory reads =
        new ReadHistory(base.state.nodeId(), mounted.table::volumes, System::currentTimeMillis);
    Operating operating = operating(base, mounted, filling, reading, reads);
    Writes writes = writes(base, filling, reading, operating);
    reading.indexes.openStored();
    reading.versions.start();
    ReadSampler sampler = sampler(base, mounted, filling, reads);
    MemberAddress address = openPorts(base, mounted, reading, operating, writes, sampler);
    sampler.start();
    base.cluster.start(LocalWeight.of(settings, base.store), settings.node().zone(), address);
    operating.mirrors.start();
    operating.warmups.start(SETTLING, reading.background);
    operating.imports.start();

    closing(reading.handoff).start();
    if (base.declared.withDeclared().volumes().isEmpty()) {
      log.warn(
          "this node has no volume yet, so it serves no files: start it with"
              + " --volumes.NAME.origin.url=s3://BUCKET, or declare a volume for the whole cluster"
              + " with `cachectl apply -f FILE`");
    }
    greeting = greeting(base, address);
    isReady.set(true);
  }

  /** What is on this machine, and who else there is. */
  private record Base(
      StateDirectory state,
      NodeSecurity security,
      ClusterState clusterState,
      DeclaredVolumes declared,
      MemoryPlan memory,
      int largestBlock,
      SsdBlockStore store,
      MemberClient control,
      Cluster cluster) {}

  private Base base() throws StartException {
    MemoryPlan plan = memoryPlan();
    StateDirectory state =
        closing(StateDirectory.open(settings.node().stateDir(), settings.node().id()));
    NodeSecurity security = NodeSecurity.open(settings.security(), settings.advertisedHost());
    ClusterState clusterState =
        ClusterState.open(state.path().resolve("cluster-state"), state.nodeId());
    DeclaredVolumes declared = new DeclaredVolumes(clusterState, settings);
    NodeSettings withDeclared = declared.withDeclared();
    SsdBlockStore store = closing(LocalStore.open(withDeclared));
    MemberClient control =
        closing(new MemberClient(security.credentials(), settings.timeouts().peer()));
    Cluster cluster = closing(cluster(store, clusterState, control));
    ClusterMeters.bindNode(
        metrics, state.nodeId(), settings.node().zone(), StatusHandler.version());
    StoreMeters.bind(metrics, store::statistics);
    return new Base(
        state,
        security,
        clusterState,
        declared,
        plan,
        largestBlock(withDeclared),
        store,
        control,
        cluster);
  }

  /** The buckets, and what they may be asked for. */
  private record Mounted(Budgets budgets, VolumeFactory bindings, VolumeTable table) {}

  private Mounted volumes(Base base) throws StartException {
    Cluster cluster = base.cluster;
    Budgets budgets =
        closing(
            new Budgets(base.state.path().resolve("budgets"), () -> cluster.view().shareOfSelf()));
    VolumeFactory bindings = new VolumeFactory(settings, budgets, base.largestBlock);
    VolumeTable table = new VolumeTable(List.of());
    table.bypass(cluster.view().bypasses());
    cluster.onChange(view -> table.bypass(view.bypasses()));
    return new Mounted(budgets, bindings, table);
  }

  /** How blocks come in: from other members and from the buckets. */
  private record Filling(
      ClusterRoutes routes,
      PeerClient peers,
      ByteBudget buffers,
      BlockTiers tiers,
      FillCounters counters,
      Fills fills) {}

  private Filling filling(Base base, Mounted mounted) {
    Cluster cluster = base.cluster;
    ClusterRoutes routes =
        new ClusterRoutes(cluster::view, settings.cluster().grace(), System::nanoTime);
    PeerClient peers =
        closing(
            PeerClient.ofMember(
                base.state.nodeId(),
                PeerSettings.of(settings.timeouts().peer()),
                base.security.credentials(),
                (peer, ring) -> cluster.mergeSoon()));
    PeerMeters.bind(metrics, peers);
    ByteBudget buffers = new ByteBudget(base.memory.inFlightBytes(), base.largestBlock);
    BlockTiers tiers = new BlockTiers(routes, peers, mounted.table, base.store);
    ReplicaCopies replicas = closing(new ReplicaCopies(mounted.table, routes, base.control::fill));

    PeerMeters.bindReplicas(metrics, replicas);
    FillCounters counters = new FillCounters();
    Fills fills =
        new Fills(
            buffers,
            base.store,
            tiers,
            fillLimits(buffers, base.largestBlock),
            counters,
            List.of(replicas::filled));
    ReadMeters.bindRunning(metrics, fills::inFlight);
    return new Filling(routes, peers, buffers, tiers, counters, fills);
  }

  /** What readers get, those of this node and other members. */
  private record Reading(
      ReadCounters counters,
      NodeBlocks blocks,
      Resolver resolver,
      Handoff handoff,
      ThreadFactory background,
      VersionHandover versions,
      ListingIndexes indexes,
      LocalResolver keys,
      BlockService held,
      NodeNamespace namespace) {}

  private Reading reading(Base base, Mounted mounted, Filling filling) throws StartException {
    Cluster cluster = base.cluster;
    VolumeTable volumes = mounted.table;
    MemoryTier memory =
        new MemoryTier(base.memory.keptBytes(), (int) settings.memory().segment().bytes());
    StoreMeters.bindMemory(metrics, memory, filling.buffers);
    ReadCounters counters = new ReadCounters(tier -> ReadMeters.latency(metrics, tier));
    ReadMeters.bind(metrics, counters, filling.counters);
    ListingIndexes indexes =
        closing(
            new ListingIndexes(
                base.state.path().resolve("listing-indexes"),
                settings.limits().listingIndex().bytes(),
                base.clusterState,
                volumes,
                cluster,
                base.control));
    Resolver resolver = resolver(base, filling.fills, indexes);
    VersionHandover versions =
        closing(new VersionHandover(resolver.versions(), volumes, base.control, cluster::view));
    cluster.onChange(versions::follow);
    Handoff handoff = handoff(cluster, base.store, volumes, base.control, versions);
    Takeover takeover =
        new Takeover(
            cluster::view,
            base.store,
            volumes::volumes,
            (previousOwner, key, length, sink, scope) ->
                filling.peers.readHeld(
                    PeerClient.addressOf(previousOwner), key, length, sink, scope),
            filling.buffers,
            handoff.counters(),
            TAKEOVER_TIMEOUT);
    ThreadFactory background = new Background(settings.limits().threads(Pool.BACKGROUND)).threads();
    LocalResolver keys = new LocalResolver(volumes, resolver, cluster::view);
    BlockService held =
        new BlockService(keys, base.store, filling.fills, memory, takeover, background);
    LocalCopies copies =
        closing(
            new LocalCopies(
                base.store,
                filling.buffers,
                memory,
                filling.tiers::peekAtOwners,
                filling.tiers::isOwner,
                System::nanoTime));
    PeerMeters.bindCopies(metrics, copies);
    NodeReads reads =
        new NodeReads(volumes, base.store, memory, filling.tiers, filling.fills, copies);
    NodeBlocks blocks = new NodeBlocks(base.store, filling.fills, volumes, counters);
    NodeNamespace namespace =
        new NodeNamespace(
            volumes,
            new Opens(filling.routes, base.control, keys::resolve, filling.peers.health()),
            new ObjectReads(reads, filling.buffers, READ_AHEAD_BLOCKS, PARALLEL_BLOCKS),
            blocks,
            resolver.versions(),
            cluster::view,
            Volume::list);
    return new Reading(
        counters, blocks, resolver, handoff, background, versions, indexes, keys, held, namespace);
  }

  private Resolver resolver(Base base, Fills fills, ListingIndexes indexes) {
    Cluster cluster = base.cluster;
    KnownVersions versions = new KnownVersions(indexes::changed, System::nanoTime);
    versions.follow(cluster.view().ring());
    cluster.onChange(view -> versions.follow(view.ring()));
    closing(
        new PeriodicSave(
            base.state.path().resolve("versions"),
            versions::restore,
            versions::snapshot,
            "each key costs one more request to its bucket"));
    return new Resolver(
        versions,
        name -> indexes.known(name.volume(), name.key(), "", "", 1),
        fills::adopt,
        settings.timeouts().read(),
        name -> mayBeHeld(cluster.view(), name),
        System::nanoTime);
  }

  /** What people do with the cluster, and what it says of itself. */
  private record Operating(
      Mirrors mirrors,
      VolumeTable table,
      LocalStats stats,
      OwnerClient owners,
      Warmups warmups,
      Imports imports,
      DeclaredObjects declared,
      SampleHistory history,
      Gatherer gatherer) {}

  private Operating operating(
      Base base, Mounted mounted, Filling filling, Reading reading, ReadHistory reads)
      throws StartException {
    String nodeId = base.state.nodeId();
    Cluster cluster = base.cluster;
    Mirrors mirrors =
        new Mirrors(cluster, base.clusterState, mounted.bindings::writer, reading.namespace);
    LiveVolumes live =
        closing(
            new LiveVolumes(
                nodeId,
                base.declared,
                mounted.bindings,
                mounted.table,
                mirrors,
                all -> base.store.keep(LocalStore.keepings(all)),
                new OriginMeters(metrics, mounted.table, mounted.budgets, mirrors)::show));
    live.start();
    long epochMillis = System.currentTimeMillis() - System.nanoTime() / 1_000_000;
    SampleHistory history =
        closing(
            new SampleHistory(
                at -> LocalStats.counted(at, base.store, reading.counters, filling.counters),
                () -> epochMillis + System.nanoTime() / 1_000_000));
    history.start();
    LocalProblems problems =
        new LocalProblems(
            nodeId,
            base.store,
            reading.counters,
            at -> mounted.table.all().stream().anyMatch(one -> one.health().hasRecoveredSince(at)),
            mounted.budgets::spent,
            filling.peers.health(),
            live::problems);
    cluster.onChange(view -> problems.follow(view.members(), System.nanoTime()));
    Gatherer gatherer = Gatherer.of(cluster, base.control);
    OwnerClient owners =
        new OwnerClient(
            cluster,
            base.control,
            reading.namespace,
            new ChecksumComparison(reading.namespace, mounted.table));
    StoredWarmSets warmSets = new StoredWarmSets(cluster, base.clusterState);
    OwnerClient forGates = owners.with(reading.namespace.with(reading.indexes::listAnew));
    Warmups warmups = closing(new Warmups(cluster, base.control, warmSets, owners, forGates));
    WarmupMeters.bind(metrics, warmups);
    Imports imports = closing(new Imports(reading.indexes, mounted.table, cluster));

    WarmupMeters.bindListings(metrics, reading.indexes, imports, reading.versions);
    DeclaredObjects declared =
        new DeclaredObjects(
            base.clusterState,
            Map.of(
                DeclaredObject.Kind.VOLUME,
                base.declared,
                DeclaredObject.Kind.WARM_SET,
                new DeclaredWarmSets(warmSets)));
    ClusterMeters.bindDrift(metrics, declared::drifted);
    return new Operating(
        mirrors,
        mounted.table,
        new LocalStats(
            base.store,
            history,
            problems,
            reading.handoff::progress,
            warmups::runningHere,
            reads::report),
        owners,
        warmups,
        imports,
        declared,
        history,
        gatherer);
  }

  private Writes writes(Base base, Filling filling, Reading reading, Operating operating)
      throws StartException {
    Supplier<ClusterView> view = base.cluster::view;
    KnownVersions versions = reading.resolver.versions();
    long spoolBytes = settings.limits().uploadSpool().bytes();
    UploadSpool spool = closing(new UploadSpool(base.state.path().resolve("uploads"), spoolBytes));
    CacheOnWrite cache =
        closing(
            new CacheOnWrite(reading.namespace, base.store, filling.buffers, view, base.control));
    EdgeMeters.bindWrites(metrics, versions::markedKeys, spool::bytes, cache::failures);
    WriteMarks marks = new WriteMarks(view, base.control, versions, settings.timeouts().control());
    return new Writes(reading.keys.volumes(), marks, spool, cache);
  }

  private ReadSampler sampler(Base base, Mounted mounted, Filling filling, ReadHistory reads) {
    BlockWaits waits =
        new BlockWaits(
            base.state.nodeId(),
            base.store,
            filling.fills,
            filling.tiers,
            filling.routes,
            mounted.table);
    return closing(new ReadSampler(reads, waits));
  }

  private MemberAddress openPorts(
      Base base,
      Mounted mounted,
      Reading reading,
      Operating operating,
      Writes writes,
      ReadSampler sampler)
      throws StartException {
    NodeSecurity security = base.security;
    Cluster cluster = base.cluster;
    LibraryLogs.limit();
    ReadHealth health = closing(new ReadHealth(Thread::startVirtualThread));
    Listeners ports = new Listeners(settings, metrics, closeables, health, sampler);
    VolumeTable.Listings listings =
        writes.listings(reading.indexes::list, reading.resolver.versions());
    int controlPort =
        ports.startControl(
            security.admission(),
            base.control,
            new ControlService(
                settings.cluster().name(),
                cluster,
                reading.keys,
                reading.versions,
                operating.stats::stats,
                listings,
                operating.warmups::checkGate),
            reading.held,
            new ListingService(reading.indexes),
            new DoctorService(localChecks(base, operating)::examine));
    int blockPort = ports.startBlockPort(security.admission(), reading.blocks, cluster);
    S3Endpoint s3 = ports.s3(security, reading.namespace.with(listings), mounted.table, writes);
    int s3Port = ports.startS3(s3);
    int adminPort = ports.startAdmin(security, adminApi(base, mounted, reading, operating));
    closeables.add((AutoCloseable) () -> drainReaders(s3));
    return new MemberAddress(
        settings.advertisedHost(), blockPort, controlPort, s3Port, adminPort, hazelcastPort());
  }

  private LocalChecks localChecks(Base base, Operating operating) {
    Map<String, Callable<List<Finding>>> checks = new HashMap<>();
    checks.put(
        "problems",
        () ->
            LocalChecks.known(
                operating.stats.stats(StatsRequest.getDefaultInstance()).getProblemsList()));
    checks.put("disks", () -> DiskChecks.run(base.store.statistics(), base.state.path()));
    checks.put("limits", () -> HostChecks.limits(base.declared.withDeclared(), base.memory));
    checks.put("kernel", HostChecks::kernel);
    checks.put("ports", () -> PortChecks.run(base.cluster));
    checks.put("buckets", new BucketChecks(operating.table, settings));
    checks.put(
        "certificates",
        () -> CertificateChecks.run(base.security, settings.advertisedHost(), Instant.now()));
    return new LocalChecks(checks);
  }

  /** Lets load balancers send the readers elsewhere while all ports still answer. */
  private void drainReaders(S3Endpoint s3) throws InterruptedException {
    s3.endKeepAlive();
    if (isReady.getAndSet(false)) {
      Duration delay = settings.timeouts().shutdownDelay();
      log.info("not ready any more; serving for {} ms (timeouts.shutdownDelay)", delay.toMillis());
      Thread.sleep(delay);
    }
    s3.close(settings.timeouts().shutdown());
  }

  /** Every endpoint of the admin port, by what it is about. */
  private List<Route> adminApi(Base base, Mounted mounted, Reading reading, Operating operating) {
    Cluster cluster = base.cluster;
    Namespace namespace = reading.namespace;
    Gatherer gatherer = operating.gatherer;
    OwnerClient owners = operating.owners;
    NodeListings listings =
        new NodeListings(
            reading.indexes,
            operating.imports,
            mounted.table,
            reading.resolver.versions(),
            base.security.events());
    DoctorHandler doctor =
        new DoctorHandler(
            gatherer, (node, deadline) -> base.control.examine(node.address(), deadline));
    RingHandler ring = new RingHandler(cluster, gatherer, settings.handoff().rate().bytes());
    return Stream.of(
            new StatusHandler(
                    settings.cluster().name(),
                    cluster,
                    gatherer,
                    operating.history::now,
                    List.of(operating.mirrors::problems, operating.warmups::problems))
                .routes(),
            new NodesHandler(cluster, gatherer, ring).routes(),
            ring.routes(),
            List.of(doctor.route()),
            new ReadsHandler(gatherer, namespace).routes(),
            new VolumesHandler(
                    cluster, mounted.table, operating.mirrors, new AllowedOrigins(settings))
                .routes(),
            List.of(AdminServer.readiness(isReady::get)),
            operating.declared.routes(),
            new BlocksHandler(cluster, namespace, base.control, owners, listings).routes(),
            new ListingHandler(listings, namespace).routes(),
            new WarmupsHandler(operating.warmups, namespace).routes())
        .flatMap(List::stream)
        .toList();
  }

  private String greeting(Base base, MemberAddress address) {
    return "node %s of cluster %s is up: S3 %s://%s:%d, blocks %d, control %d, admin %s://%s:%d"
        .formatted(
            base.state.nodeId(),
            settings.cluster().name(),
            base.security.scheme(),
            address.host(),
            address.s3Port(),
            address.blockPort(),
            address.controlPort(),
            base.security.scheme(),
            address.host(),
            address.adminPort());
  }

  private Handoff handoff(
      Cluster cluster,
      BlockStore store,
      VolumeTable volumes,
      MemberClient control,
      VersionHandover versions) {
    Handoff handoff =
        new Handoff(
            cluster,
            store,
            volumes::volumes,
            (member, blocks) ->
                control.offer(
                    member.address().control(), cluster.view().selfId(), blocks, OFFER_DEADLINE),
            versions::send,
            Handoff.Limits.of(settings.handoff().rate().bytes()));
    ClusterMeters.bindHandoff(metrics, handoff);
    return handoff;
  }

  /** Also what others ask this node for that by its own ring is none of its. */
  private static boolean mayBeHeld(ClusterView view, ObjectName name) {
    long hash = name.placement().hash(0);
    return !view.isOwner(hash) || !view.previousOwners(hash).isEmpty();
  }

  private MemoryPlan memoryPlan() throws StartException {
    return MemoryPlan.divide(
        settings.limits(),
        settings.memory(),
        // Of this host, or of the container: the JVM knows of cgroups of both versions.
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize(),
        Runtime.getRuntime().maxMemory());
  }

  private void warnOfOpenDoors() {
    if (!settings.ports().isLoopback() && settings.security().insecure()) {
      log.warn(
          "--insecure: anyone who reaches {} may do what the ports can do without credentials",
          settings.ports().host());
    }
  }

  private Cluster cluster(BlockStore store, ClusterState clusterState, MemberClient control) {
    int ownPort = settings.ports().control();
    JoinList joinList =
        closing(
            new JoinList(settings.cluster().join(), ownPort == 0 ? USUAL_CONTROL_PORT : ownPort));
    joinList.start();
    HazelcastGroup group =
        new HazelcastGroup(
            settings.cluster().name(),
            settings.ports().host(),
            settings.advertisedHost(),
            settings.cluster().port());
    Cluster cluster =
        new Cluster(
            settings.cluster(),
            clusterState,
            hazelcastPort() > 0 ? new HazelcastMembership(group, control) : new StateAlone(),
            control::exchange,
            joinList::seeds,
            settings.timeouts().control(),
            () -> store.statistics().blocks() > 0,
            System::nanoTime,
            System::currentTimeMillis);
    ClusterMeters.bind(metrics, cluster, clusterState);
    return cluster;
  }

  /** 0 for none. Hazelcast has no TLS, so it runs only where nobody takes over connections. */
  private int hazelcastPort() {
    boolean isSafe = settings.ports().isLoopback() || settings.security().isNetworkTrusted();
    return isSafe ? settings.cluster().port() : 0;
  }

  private Fills.Limits fillLimits(ByteBudget budget, int largestBlock) {
    int buffers = (int) (budget.totalBytes() / largestBlock);
    return new Fills.Limits(
        4 * buffers, Duration.ofSeconds(5), settings.timeouts().read(), FOLLOWER_LAG);
  }

  private static int largestBlock(NodeSettings settings) {
    return (int)
        settings.volumes().values().stream()
            .mapToLong(volume -> volume.blockBytes().bytes())
            .max()
            .orElse(Blocks.DEFAULT_BLOCK_BYTES);
  }

  private <T extends AutoCloseable> T closing(T part) {
    return closeables.add(part);
  }

  /** Stops serving, then lets go of disks. */
  @Override
  public void close() {
    closeables.close();
  }
}
