package io.blockring.node;

import io.blockring.client.metadata.OwnerCalls;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.Blocks;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.MemoryTier;
import io.blockring.client.read.ObjectReads;
import io.blockring.client.read.ReadAhead;
import io.blockring.node.admin.audit.AuditLog;
import io.blockring.node.admin.metrics.Metrics;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.handoff.Handoff;
import io.blockring.node.cluster.handoff.Takeover;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterRoutes;
import io.blockring.node.cluster.membership.HazelcastGroup;
import io.blockring.node.cluster.membership.HazelcastMembership;
import io.blockring.node.cluster.membership.JoinList;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.HandoffRate;
import io.blockring.node.config.LimitSettings.Pool;
import io.blockring.node.config.MemoryPlan;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.StartException;
import io.blockring.node.config.StateDirectory;
import io.blockring.node.config.security.NodeSecurity;
import io.blockring.node.metadata.EvidenceClock;
import io.blockring.node.metadata.FirstBlocks;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.metadata.MetadataCounters;
import io.blockring.node.metadata.PathFreshness;
import io.blockring.node.read.BlockTiers;
import io.blockring.node.read.ContentNames;
import io.blockring.node.read.LocalCopies;
import io.blockring.node.read.NodeBlocks;
import io.blockring.node.read.NodeNamespace;
import io.blockring.node.read.NodeReads;
import io.blockring.node.read.ReadCounters;
import io.blockring.node.read.ReplicaCopies;
import io.blockring.node.read.fill.FillCounters;
import io.blockring.node.read.fill.Fills;
import io.blockring.node.serve.hub.Repositories;
import io.blockring.node.volumes.Budgets;
import io.blockring.node.volumes.DeclaredVolumes;
import io.blockring.node.volumes.LiveVolumes;
import io.blockring.node.volumes.Mirrors;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeFactory;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.node.warm.Background;
import io.blockring.node.warm.HashChecks;
import io.blockring.node.warm.Imports;
import io.blockring.node.warm.OwnerClient;
import io.blockring.node.warm.StoredWarmSets;
import io.blockring.node.warm.WarmSetFreshness;
import io.blockring.node.warm.Warmups;
import io.blockring.node.write.CacheOnWrite;
import io.blockring.node.write.FolderRights;
import io.blockring.node.write.PendingBlocks;
import io.blockring.node.write.Uploads;
import io.blockring.node.write.WriteMarks;
import io.blockring.node.write.WriteProgress;
import io.blockring.node.write.Writes;
import io.blockring.store.SsdBlockStore;
import io.blockring.store.disk.DiskFile;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;

/**
 * The parts of a node below its ports. The constructor is the recipe: each line makes one part from
 * the parts above that line. {@link RunningNode} starts them.
 */
final class NodeParts {

  private static final int SEGMENT_BYTES = 256 << 10;
  private static final int USUAL_CONTROL_PORT = 7072;
  private static final Duration FOLLOWER_LAG = Duration.ofSeconds(1);
  private static final Duration OFFER_DEADLINE = Duration.ofSeconds(60);

  /** A takeover ends before its offer does, so that the previous owner learns what was taken. */
  private static final Duration TAKEOVER_TIMEOUT = Duration.ofSeconds(45);

  final NodeSettings settings;
  private final Closeables closeables;
  final Metrics metrics;
  final MemoryPlan memoryPlan;
  final StateDirectory state;
  final String nodeId;
  final AuditLog audit;
  final NodeSecurity security;
  final ClusterState clusterState;
  final DeclaredVolumes declaredVolumes;
  final SsdBlockStore store;
  final ByteBudget buffers;
  final MemoryTier memory;
  final ThreadFactory background;

  final MemberClient control;
  final Cluster cluster;
  final ClusterRoutes routes;
  final PeerClient peers;
  final Budgets budgets;
  final VolumeTable volumes = new VolumeTable();

  final BlockTiers tiers;
  final ReplicaCopies replicas;
  final FillCounters fillCounters = new FillCounters();
  final Fills fills;
  final MetadataCounters metadataCounters = new MetadataCounters();
  final PathFreshness pathFreshness = new PathFreshness();
  final MetadataCache metadata;
  final Handoff handoff;

  final ReadCounters readCounters;
  final LocalCopies localCopies;
  final NodeBlocks blocks;
  final NodeNamespace namespace;

  final Mirrors mirrors;
  final LiveVolumes liveVolumes;
  final OwnerClient owners;
  final StoredWarmSets warmSets;
  final Warmups warmups;
  final Imports imports;
  final PendingBlocks pendingBlocks;
  final Writes writes;
  final Repositories repositories;

  /**
   * @param closeables gets each part that must be closed, also when a later part fails
   */
  NodeParts(NodeSettings settings, Closeables closeables) throws StartException {
    this.settings = settings;
    this.closeables = closeables;

    // Take this host's memory and disks.
    metrics = closing(new Metrics());
    memoryPlan = MemoryPlan.of(settings).requireFit();
    state = closing(StateDirectory.open(settings.node().stateDir(), settings.node().id()));
    nodeId = state.nodeId();
    audit = closing(new AuditLog(state.path().resolve("audit"), nodeId, AuditLog.FILE_BYTES));
    security = NodeSecurity.open(settings.security(), settings.advertisedHost());
    clusterState = ClusterState.open(state.path().resolve("cluster-state"), nodeId);
    declaredVolumes = new DeclaredVolumes(clusterState, settings);
    NodeSettings withDeclared = declaredVolumes.withDeclared();
    int largestBlock = largestBlock(withDeclared);
    store = closing(LocalStore.open(withDeclared));
    buffers = new ByteBudget(memoryPlan.inFlightBytes(), largestBlock, DiskFile::newBlockBuffer);
    memory = new MemoryTier(memoryPlan.keptBytes(), SEGMENT_BYTES);
    background = Background.threads(settings.limits().threads(Pool.BACKGROUND));

    // Know the other members.
    control = closing(new MemberClient(security.credentials(), settings.timeouts().peer()));
    cluster = closing(cluster());
    routes =
        new ClusterRoutes(
            cluster::view,
            () -> cluster.mayHaveBeenAway() ? settings.cluster().grace() : Duration.ZERO,
            System::nanoTime);
    budgets =
        closing(new Budgets(state.path().resolve("budgets"), () -> cluster.view().shareOfSelf()));
    peers = closing(peers());
    volumes.bypass(cluster.view().bypasses());
    cluster.onChange(view -> volumes.bypass(view.bypasses()));

    // Bring blocks in, and find the versions of names.
    tiers = new BlockTiers(routes, peers, volumes, store, buffers);
    ReplicaCopies.Asking asking =
        (node, block, scope) ->
            control.fill(node, block.version(), List.of(block.blockIndex()), false, scope, _ -> {});
    replicas = closing(new ReplicaCopies(volumes, routes, this::isHere, asking));
    fills = fills();
    metadata = closing(metadata());
    handoff = handoff();

    // Read objects.
    readCounters = new ReadCounters(tier -> NodeMeters.readTimes(metrics, tier));
    localCopies = closing(localCopies());
    blocks =
        new NodeBlocks(
            store,
            buffers,
            fills,
            volumes,
            readCounters,
            new ContentNames(volumes, metadata.client));
    namespace = namespace();

    // Keep the volumes open, warm them up, and pass writes on.
    VolumeFactory factory =
        new VolumeFactory(settings, budgets, largestBlock, metadata::originsOf, cluster::mark);
    mirrors = new Mirrors(cluster, clusterState, factory::writer, namespace);
    liveVolumes = closing(liveVolumes(factory));
    HashChecks hashes =
        new HashChecks(namespace, volumes, metadata.notes, clusterState, cluster::view, control);
    owners =
        new OwnerClient(cluster, control, namespace, metadata.listings, volumes, hashes, 1, null);
    warmSets = new StoredWarmSets(cluster, clusterState);
    closing(new WarmSetFreshness(warmSets, pathFreshness, System::currentTimeMillis).follow());
    warmups = closing(new Warmups(cluster, control, warmSets, owners));
    imports = closing(new Imports(metadata.listings, volumes, cluster, clusterState));
    pendingBlocks = closing(new PendingBlocks(store, buffers, tiers, fills));
    writes = writes();
    repositories = new Repositories(volumes, metadata);
  }

  /** Returns the part, which is closed before all parts that were made earlier. */
  <T extends AutoCloseable> T closing(T part) {
    return closeables.add(part);
  }

  private static int largestBlock(NodeSettings settings) {
    return (int)
        settings.volumes().values().stream()
            .mapToLong(volume -> volume.blockBytes().bytes())
            .max()
            .orElse(Blocks.DEFAULT_BLOCK_BYTES);
  }

  private Cluster cluster() {
    int port = settings.ports().control() == 0 ? USUAL_CONTROL_PORT : settings.ports().control();
    JoinList joinList = closing(new JoinList(settings.cluster().join(), port));
    joinList.start();
    HazelcastGroup group =
        new HazelcastGroup(
            settings.cluster().name(),
            settings.ports().host(),
            settings.advertisedHost(),
            settings.cluster().port());
    return new Cluster(
        settings.cluster(),
        clusterState,
        settings.cluster().port() > 0 ? new HazelcastMembership(group, control) : new StateAlone(),
        control::exchange,
        joinList::seeds,
        settings.timeouts().control(),
        () -> store.statistics().blocks() > 0,
        System::nanoTime,
        System::currentTimeMillis);
  }

  private PeerClient peers() {
    PeerSettings limits = PeerSettings.of(settings.timeouts().peer(), memoryPlan.inFlightBytes());
    return new PeerClient(nodeId, limits, security.credentials(), (_, _) -> cluster.mergeSoon());
  }

  private Fills fills() {
    Fills.Limits limits =
        new Fills.Limits(Duration.ofSeconds(5), NodeSettings.Timeouts.READ, FOLLOWER_LAG);
    return new Fills(buffers, store, tiers, limits, fillCounters, List.of(replicas::filled));
  }

  /** A fill runs until its block is stored, so the order of the questions misses none. */
  private boolean isHere(BlockKey key) {
    return fills.isRunning(key) || store.contains(key);
  }

  private MetadataCache metadata() {
    EvidenceClock clock = new EvidenceClock(System::nanoTime, System::currentTimeMillis);
    FirstBlocks.Blocks blocks = new FirstBlocks.Blocks(this::isHere, fills::adopt);
    return new MetadataCache(
        new MetadataCache.Limits(
            state.path().resolve("metadata"), settings.limits().metadata().bytes()),
        new MetadataCache.Members(
            cluster, clusterState, control, new OwnerCalls(routes, peers::silentElsewhere)),
        volumes,
        new FirstBlocks(blocks, cluster::view, clock, NodeSettings.Timeouts.READ),
        pathFreshness,
        clock,
        metadataCounters);
  }

  private Handoff handoff() {
    return new Handoff(
        cluster,
        store,
        volumes::volumes,
        (member, offer) -> control.offer(member.address().control(), nodeId, offer, OFFER_DEADLINE),
        metadata::handOff,
        Handoff.Limits.of(HandoffRate.of(settings)));
  }

  /** Makes the receiving end of other members' handoffs. */
  Takeover takeover() {
    return new Takeover(
        cluster,
        store,
        volumes::volumes,
        (owner, key, length, sink, scope) ->
            peers.readHeld(PeerClient.addressOf(owner), key, length, sink, scope),
        buffers,
        handoff.takenBytes,
        TAKEOVER_TIMEOUT);
  }

  private LocalCopies localCopies() {
    return new LocalCopies(
        store, buffers, memory, tiers::peekAtOwners, tiers::isOwner, System::nanoTime);
  }

  private NodeNamespace namespace() {
    NodeReads reads = new NodeReads(volumes, store, memory, tiers, fills, localCopies, buffers);
    return new NodeNamespace(
        volumes,
        metadata,
        new ObjectReads(reads, buffers, new ReadAhead(reads, buffers.buffers())),
        blocks);
  }

  private LiveVolumes liveVolumes(VolumeFactory factory) {
    Consumer<Volume> show = volume -> NodeMeters.volume(this, volume);
    Consumer<NodeSettings> keep = all -> store.keep(LocalStore.keepings(all));
    return new LiveVolumes(nodeId, declaredVolumes, factory, volumes, mirrors, keep, show);
  }

  private Writes writes() {
    state.removeObsolete("uploads"); // Version 0.3 spooled uploads there.
    Uploads uploads = new Uploads(buffers, routes, peers, pendingBlocks);
    return new Writes(
        volumes,
        new FolderRights(volumes, metadata.client, metadata.markers),
        new WriteMarks(cluster::view, metadata, WriteMarks.TIMEOUT),
        new WriteProgress.All(via -> NodeMeters.writeTimes(metrics, via)),
        closing(new CacheOnWrite(namespace, uploads, pendingBlocks, cluster::view, control)),
        namespace,
        audit::add);
  }
}
