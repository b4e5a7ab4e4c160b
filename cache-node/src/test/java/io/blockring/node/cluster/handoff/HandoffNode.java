package io.blockring.node.cluster.handoff;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.PeerAddress;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.client.read.TierName;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.HastyClock;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.read.ReadCounters;
import io.blockring.node.read.ServedBlocks;
import io.blockring.node.read.fill.Filling;
import io.blockring.node.serve.blocks.BlockPort;
import io.blockring.node.serve.control.ControlServer;
import io.blockring.node.serve.control.FakeMember;
import io.blockring.node.serve.http.TestSettings;
import io.blockring.store.BlockLease;
import io.blockring.store.BlockStore;
import io.blockring.store.BlockWalk;
import io.blockring.store.SsdBlockStore;
import io.blockring.store.StoreSettings;
import io.blockring.store.VolumeKeeping;
import io.blockring.wire.v1.WriteReply;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * What of a node moves blocks, all real: store, cluster state, cluster, both ports and the two ends
 * of the handoff. It has no bucket at all.
 */
final class HandoffNode implements AutoCloseable {
  static final int BLOCK_BYTES = 4 << 20;
  static final VolumeId VOLUME = VolumeId.of("s3://b/p", "", BLOCK_BYTES, "etag");
  static final VolumeId TWICE = VolumeId.of("s3://b/twice", "", BLOCK_BYTES, "etag");
  static final VolumeId PACKING = VolumeId.of("s3://b/packed", "", BLOCK_BYTES, "etag");

  /**
   * What a test makes of a node.
   *
   * @param room for so many blocks that other nodes give it
   */
  record Plan(String id, int weight, long bytesPerSecond, int room) {
    static Plan of(String id, int weight) {
      return new Plan(id, weight, 1L << 32, Integer.MAX_VALUE);
    }
  }

  volatile List<VolumeInfo> volumes = volumes();
  final Plan plan;
  final SsdBlockStore store;
  final FakeMember service = new FakeMember();
  final HastyClock clock = new HastyClock();
  final Cluster cluster;
  final Handoff handoff;

  /** The blocks whose headers the handoff has asked its store to read. */
  final AtomicInteger walkedBlocks = new AtomicInteger();

  final AtomicInteger walks = new AtomicInteger();

  private final Path folder;
  private final List<AutoCloseable> parts = new CopyOnWriteArrayList<>();
  private final ControlServer server;

  /**
   * @param seeds control addresses of all nodes; its own is added
   */
  HandoffNode(Plan plan, Path parent, Collection<ControlAddress> seeds) throws Exception {
    this.plan = plan;
    this.folder = Files.createDirectories(parent.resolve(plan.id()));
    store = SsdBlockStore.open(storeSettings());
    MemberClient client = new MemberClient(PeerCredentials.none(), ControlClient.SILENCE);
    PeerClient peers =
        new PeerClient(
            plan.id(), PeerSettings.defaults(), PeerCredentials.none(), (peer, ring) -> {});
    BlockPort port =
        new BlockPort(
            TestSettings.BLOCKS,
            new PeerAdmission.Everyone(),
            new HeldBlocks(store),
            (_, _, _) -> WriteReply.getDefaultInstance(),
            () -> "",
            ring -> {});
    int blockPort = port.listen("127.0.0.1", 0);
    cluster =
        new Cluster(
            new ClusterSettings("test", List.of(), 1, Duration.ofMinutes(10), 12),
            ClusterState.open(folder.resolve("cluster-state"), plan.id()),
            new StateAlone(),
            client::exchange,
            () -> seeds,
            Duration.ofSeconds(2),
            () -> true,
            clock,
            System::currentTimeMillis);
    handoff =
        new Handoff(
            cluster,
            countingWalks(),
            () -> volumes,
            (member, blocks) ->
                client.offer(member.address().control(), plan.id(), blocks, Duration.ofSeconds(10)),
            () -> {},
            new Handoff.Limits(
                plan.bytesPerSecond(), Duration.ofMillis(50), Duration.ofMillis(200)));
    Takeover takeover =
        new Takeover(
            cluster,
            withRoom(store, plan.room()),
            () -> volumes,
            (previousOwner, key, length, sink, scope) ->
                peers.readHeld(
                    new PeerAddress(previousOwner.host(), previousOwner.blockPort()),
                    key,
                    length,
                    sink,
                    scope),
            new ByteBudget(16L * BLOCK_BYTES, BLOCK_BYTES),
            handoff.takenBytes,
            Duration.ofSeconds(8));
    service.taking = takeover::take;
    server = service.server(cluster, 0);
    int controlPort = server.start();
    seeds.add(new ControlAddress("127.0.0.1", controlPort));
    cluster.start(
        plan::weight, "", new MemberAddress("127.0.0.1", blockPort, controlPort, 1, 1, 0));
    handoff.start();
    parts.addAll(List.of(handoff, cluster, server, port, peers, client, store));
  }

  private StoreSettings storeSettings() {
    return StoreSettings.of(
            List.of(new StoreSettings.DiskSettings(folder.resolve("disk"), _ -> 256L << 20, 0)),
            4,
            2,
            0.25,
            512L << 20)
        .withVolumes(
            Map.of(PACKING, VolumeKeeping.DEFAULT.withCompression(VolumeKeeping.Compression.LZ4)));
  }

  private BlockStore countingWalks() {
    return (BlockStore)
        Proxy.newProxyInstance(
            BlockStore.class.getClassLoader(),
            new Class<?>[] {BlockStore.class},
            (proxy, method, arguments) ->
                method.getName().equals("walk")
                    ? store.walk(counting((BlockWalk.Filter) arguments[0]))
                    : method.invoke(store, arguments));
  }

  private BlockWalk.Filter counting(BlockWalk.Filter filter) {
    walks.incrementAndGet();
    return (first, last, isCopy) -> {
      boolean isWanted = filter.isWanted(first, last, isCopy);
      walkedBlocks.addAndGet(isWanted ? 1 : 0);
      return isWanted;
    };
  }

  /** A store that takes so many blocks, then none. */
  private static BlockStore withRoom(BlockStore store, int room) {
    AtomicInteger left = new AtomicInteger(room);
    return (BlockStore)
        Proxy.newProxyInstance(
            BlockStore.class.getClassLoader(),
            new Class<?>[] {BlockStore.class},
            (proxy, method, arguments) ->
                method.getName().equals("reserve") && left.getAndDecrement() <= 0
                    ? null
                    : method.invoke(store, arguments));
  }

  static List<VolumeInfo> volumes() {
    return List.of(
        new VolumeInfo("plain", VOLUME, BLOCK_BYTES, 1, Duration.ZERO),
        new VolumeInfo("packing", PACKING, BLOCK_BYTES, 1, Duration.ZERO),
        new VolumeInfo("twice", TWICE, BLOCK_BYTES, 2, Duration.ZERO));
  }

  String id() {
    return plan.id();
  }

  /** As kill -9 does it, but for what the store has not flushed. */
  @Override
  public void close() throws Exception {
    for (AutoCloseable part : parts) {
      part.close();
    }
    parts.clear();
  }

  /** Serves what its store holds, to whoever takes it over. */
  private record HeldBlocks(BlockStore store) implements ServedBlocks {
    @Override
    public @Nullable BlockLease lease(BlockRange range) {
      return store.lease(range.key());
    }

    @Override
    public int blockBytes(VolumeId volume) {
      return -1;
    }

    @Override
    public Filling fill(BlockRange wanted, ReadScope scope, BlockWire.Kind kind) {
      throw new AssertionError("no handoff fills: " + wanted);
    }

    @Override
    public @Nullable CompletionStage<Optional<Answer>> checkName(Version version, ReadScope scope) {
      return null;
    }

    @Override
    public CompletableFuture<Loaded> load(
        BlockLease lease, int offset, int length, boolean isVerified, ReadScope scope) {
      return lease.load(offset, length, isVerified, null);
    }

    @Override
    public TierName tierOfResident(BlockKey key) {
      return TierName.SSD;
    }

    @Override
    public void suspect(BlockKey key) {}

    @Override
    public ReadCounters counters() {
      return new ReadCounters(_ -> _ -> {});
    }
  }
}
