package io.blockring.client;

import io.blockring.client.cluster.ClusterWatch;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.metadata.OwnerCalls;
import io.blockring.client.metadata.Shard;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Blocks;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerCounters;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.peer.Rereads;
import io.blockring.client.peer.WriteClient;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.CountedSink;
import io.blockring.client.read.Folders;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.Namespace.Intent;
import io.blockring.client.read.ObjectReads;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadAhead;
import io.blockring.client.read.ReadAhead.Hint;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadPath;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.Tier;
import io.blockring.client.read.TierName;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.ListRequest;
import io.blockring.wire.v1.MountReport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads a Blockring cluster from a Java process: the same read path, checks and deadlines that
 * nodes use among themselves. Asks a block's owner, then the next candidate; never the bucket.
 *
 * <p>This class is internal: applications use {@code io.blockring.client.api}. Safe for many
 * threads. Calls block; from virtual threads they cost little.
 */
public final class CacheClient implements Namespace, AutoCloseable {
  private static final int PARALLEL_BLOCKS = 8;

  private final ControlClient control;
  private final ClusterWatch cluster;
  private final PeerClient peers;
  private final Rereads rereads;
  private final ObjectReads reads;
  private final OwnerCalls owners;
  private final MetadataClient names;
  private final PeriodicTask renewals;

  private CacheClient(CacheClientSettings settings, @Nullable Path topologyFile, Duration patience)
      throws ControlException {
    this.control = new ControlClient(settings.credentials(), ControlClient.SILENCE);
    try {
      this.cluster =
          new ClusterWatch(control, settings.nodes(), settings.zone(), topologyFile, patience);
    } catch (ControlException e) {
      control.close();
      throw e;
    }
    this.peers =
        new PeerClient(
            PeerSettings.defaults(),
            settings.credentials(),
            (peer, fingerprint) -> cluster.refreshNow());
    this.rereads = new Rereads(peers, cluster);
    int largestBlock =
        volumes().stream()
            .mapToInt(VolumeInfo::blockBytes)
            .max()
            .orElse(Blocks.DEFAULT_BLOCK_BYTES);
    long inFlight = settings.bytesInFlight();
    this.reads =
        new ObjectReads(
            this::fetch,
            new ByteBudget(Math.max(inFlight, 4L * largestBlock), largestBlock),
            new ReadAhead(this, (int) (2 * inFlight / largestBlock)));
    this.owners = new OwnerCalls(cluster, peers::silentElsewhere);
    this.names =
        new MetadataClient(
            owners,
            (member, request, scope) -> control.pages(ControlAddress.of(member), request, scope),
            control::awaitRevocations,
            System::nanoTime);
    this.renewals = names.newRenewalTask();
    renewals.start();
  }

  /**
   * Learns the cluster from one of the nodes named in the settings. Slow nodes get a minute.
   *
   * @throws IOException when none of them answers; the message names them
   */
  public static CacheClient connect(CacheClientSettings settings) throws IOException {
    return new CacheClient(settings, null, Duration.ofMinutes(1));
  }

  /**
   * Connects a process that must restart at once, even while the named nodes are away.
   *
   * @param topologyFile keeps the members and volumes; a client that finds the file starts from it
   */
  public static CacheClient connect(CacheClientSettings settings, @Nullable Path topologyFile)
      throws IOException {
    return new CacheClient(settings, topologyFile, Duration.ZERO);
  }

  /** Returns the key of {@code /volume/key}. */
  public static String keyOf(String path) {
    return path.substring(path.indexOf('/', 1) + 1);
  }

  /** Returns the volume of {@code /volume/key}, or throws NOT_FOUND. */
  public VolumeInfo volumeOf(String path) throws ReadException {
    int slash = path.indexOf('/', 1);
    if (!path.startsWith("/") || slash < 0) {
      throw new IllegalArgumentException("not /volume/key: '" + path + "'");
    }
    VolumeInfo volume = volume(path.substring(1, slash));
    if (volume == null) {
      throw noSuchVolume(path.substring(1, slash));
    }
    return volume;
  }

  /**
   * Fills the rest of a buffer with bytes from {@code position} on, or fewer at the object's end.
   * Blocks are fetched concurrently, straight into their places, and verified; a direct buffer
   * saves a copy.
   *
   * @return how many bytes; 0 at the end of the object
   */
  public int read(OpenObject object, long position, ByteBuffer target, ReadScope scope)
      throws ReadException {
    if (position < 0) {
      throw new IllegalArgumentException("position " + position + " is negative");
    }
    int count = (int) Math.min(target.remaining(), Math.max(0, object.size() - position));
    if (count > 0) {
      ByteBuffer part = target.slice(target.position(), count);
      try {
        reads.bulk(version(object), position, part, PARALLEL_BLOCKS, scope);
      } catch (ReadException e) {
        names.readFailed(object, e, scope);
        throw e;
      }
      target.position(target.position() + count);
    }
    return count;
  }

  @Override
  public List<VolumeInfo> volumes() {
    return cluster.volumes();
  }

  @Override
  public @Nullable VolumeInfo volume(String name) {
    for (VolumeInfo volume : volumes()) {
      if (volume.name().equals(name)) {
        return volume;
      }
    }
    return null;
  }

  @Override
  public OpenObject open(VolumeInfo volume, String key, Intent intent, ReadScope scope)
      throws ReadException {
    OpenObject object;
    do {
      object = names.open(volume, key, intent, scope);
    } while (intent != Intent.STAT && object.pauseForIdentity(scope));
    return object;
  }

  /** Returns the names of the volumes, as a file system asks for them. */
  public Folders folders() {
    return names;
  }

  @Override
  public TierName read(OpenObject object, long offset, long length, ByteSink sink, ReadScope scope)
      throws ReadException, IOException {
    try {
      return reads.stream(version(object), offset, length, sink, scope);
    } catch (ReadException e) {
      names.readFailed(object, e, scope);
      throw e;
    }
  }

  @Override
  public Hint hint(BlockRange block, ReadScope scope) {
    return hintAll(List.of(block), scope).getFirst();
  }

  @Override
  public List<Hint> hintAll(List<BlockRange> blocks, ReadScope scope) {
    int replicas = cluster.replicasOf(blocks.getFirst().version().name().volume());
    return peers.hintAll(
        blocks, block -> cluster.candidates(block.placementHash(), replicas), scope);
  }

  @Override
  public ListPage list(VolumeInfo volume, ListPage.Query query, ReadScope scope)
      throws ReadException {
    String prefix = query.prefix();
    if (query.delimiter().equals("/")) {
      return names.list(volume, prefix, query.startAfter(), query.maxKeys(), scope).page();
    }
    // A listing across folders needs a node, because the origin may have to be asked.
    Shard shard = new Shard(Folder.ofKey(volume.id(), prefix), "", Folder.END);
    ListRequest request =
        ListRequest.newBuilder()
            .setVolumeId(volume.id().toString())
            .setVolumeName(volume.name())
            .setPrefix(prefix)
            .setDelimiter(query.delimiter())
            .setStartAfter(query.startAfter())
            .setMaxKeys(query.maxKeys())
            .build();
    try {
      return ControlWire.page(
          owners.first(
              shard, scope, member -> control.list(ControlAddress.of(member), request, scope)));
    } catch (OriginException e) {
      throw MetadataClient.refusal(volume, prefix, e);
    } finally {
      names.endLeases(); // This process must not go back behind what the listing shows.
    }
  }

  /** What this client has asked of the nodes. */
  public PeerCounters counters() {
    return peers.counters();
  }

  /**
   * Whether any member takes reads. A node that is starting answers before it does. When none does,
   * the topology is asked for again at once.
   */
  public boolean isReady() {
    boolean isReady = !cluster.candidates(0).isEmpty();
    if (!isReady) {
      cluster.refreshNow();
    }
    return isReady;
  }

  /**
   * Tells one node what a mount has counted.
   *
   * @param spread any number; it chooses the node
   * @throws IOException when that node did not take the report
   */
  public void report(MountReport report, long spread) throws IOException {
    List<Routes.Member> members = cluster.candidates(spread);
    if (members.isEmpty()) {
      throw new IOException("no member takes reads");
    }
    control.report(ControlAddress.of(members.getFirst()), report);
  }

  /**
   * Returns a client for a mount's writes.
   *
   * @param token gives the token of a writer's key; empty for nodes without keys
   */
  public WriteClient.Nodes writes(Supplier<String> token) {
    WriteClient client = new WriteClient(peers, cluster, token);
    Set<Change.Kind> commits =
        Set.of(Change.Kind.PUT, Change.Kind.DELETE, Change.Kind.COMPLETE_UPLOAD);
    return (change, bytes, progress) -> {
      if (!commits.contains(change.getKind())) {
        return client.send(change, bytes, progress);
      }
      Runnable end =
          names.beginWrite(new ObjectName(VolumeId.parse(change.getVolumeId()), change.getKey()));
      try {
        return client.send(change.toBuilder().setHolder(names.holder()).build(), bytes, progress);
      } finally {
        end.run();
      }
    };
  }

  @Override
  public void close() {
    renewals.close();
    cluster.close();
    peers.close();
    control.close();
  }

  /** Fetches from the owners, near and idle ones first, then from the other candidates. */
  private Answer fetch(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    int replicas = cluster.replicasOf(range.version().name().volume());
    List<Routes.Member> order =
        peers.inOrder(cluster.candidates(range.placementHash(), replicas), replicas, range);
    List<Tier> tiers = new ArrayList<>(peers.tiers(order, BlockWire.Kind.READ, cluster));
    if (scope.usesLocalCopies() && !order.isEmpty()) {
      tiers.addFirst(rereads.before(order.getFirst()));
    }
    CountedSink counted = CountedSink.of(sink);
    long before = counted.delivered();
    Answer answer = ReadPath.read(tiers, range, counted, scope);
    // Neither an owner nor the bucket has sent the block, but this host's node may have a copy.
    return answer instanceof Answer.OriginTrouble
            && rereads.peek(range.after((int) (counted.delivered() - before)), counted, scope)
        ? new Answer.Complete()
        : answer;
  }

  private static Version version(OpenObject object) throws ReadException {
    Version version = object.version();
    if (version == null) {
      throw new ReadException(
          ReadException.Kind.UNAVAILABLE,
          object.name()
              + " has no identity, so it cannot be cached: read it at the S3 endpoint or the"
              + " bucket");
    }
    return version;
  }
}
