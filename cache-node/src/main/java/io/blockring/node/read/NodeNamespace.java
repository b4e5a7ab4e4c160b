package io.blockring.node.read;

import io.blockring.client.cluster.ControlClient.LastAnswer;
import io.blockring.client.cluster.Opens;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.CountedSink;
import io.blockring.client.read.Namespace.Intent;
import io.blockring.client.read.ObjectReads;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.metadata.KnownVersions;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.Origin;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads the cluster's volumes through this node's read path, for the S3 port and the admin API. */
public final class NodeNamespace implements ServedObjects {
  private static final int STEP_BYTES = 64 * 1024;

  private final ReadLog log = new ReadLog();
  private final VolumeTable volumes;
  private final Opens opens;
  private final ObjectReads reads;
  private final NodeBlocks blocks;
  private final ReadCounters counters;
  private final KnownVersions versions;
  private final Supplier<ClusterView> cluster;
  private final VolumeTable.Listings listings;

  /**
   * @param versions the versions that this node knows, which are asked first
   * @param cluster gives the current view
   * @param listings says which names there are
   */
  public NodeNamespace(
      VolumeTable volumes,
      Opens opens,
      ObjectReads reads,
      NodeBlocks blocks,
      KnownVersions versions,
      Supplier<ClusterView> cluster,
      VolumeTable.Listings listings) {
    this.versions = versions;
    this.cluster = cluster;
    this.volumes = volumes;
    this.opens = opens;
    this.reads = reads;
    this.blocks = blocks;
    this.counters = blocks.counters();
    this.listings = listings;
  }

  /** Returns the same namespace with other listings. */
  public NodeNamespace with(VolumeTable.Listings others) {
    return new NodeNamespace(volumes, opens, reads, blocks, versions, cluster, others);
  }

  @Override
  public List<VolumeInfo> volumes() {
    return volumes.volumes();
  }

  @Override
  public @Nullable VolumeInfo volume(String name) {
    Volume bound = volumes.byName(name);
    return bound == null ? null : bound.info();
  }

  @Override
  public OpenObject open(VolumeInfo volume, String key, Intent intent, ReadScope scope)
      throws ReadException {
    OpenObject current = openNonBlocking(volume, key);
    if (current != null) {
      return current;
    }
    long begun = System.nanoTime();
    String failure = null;
    try {
      ClusterView now = cluster.get();
      OpenObject open = opens.open(volume, key, intent, false, scope);
      long home = open.name().placement().hash(0);
      if (now.isOwner(home) && !now.belongsToAnother(home)) {
        versions.opened(open, bound(volume).info().freshness(), now.ring());
      } else if (scope.trafficClass() == TrafficClass.READ) {
        LastAnswer answer = opens.lastAnswer(open.name());
        if (answer != null) {
          versions.reuse(volume, open.name(), answer, now.ring());
        }
      }
      return open;
    } catch (ReadException e) {
      // Otherwise any reader could raise an alert with a made-up name.
      if (!ObjectName.hasParentSegment(key)) {
        counters.onFailure(e, scope, 0);
      }
      failure = e.kind() == ReadException.Kind.NOT_FOUND ? null : e.getMessage();
      throw e;
    } finally {
      log.ended(scope, begun, "open of /" + volume.name() + "/" + key, failure);
    }
  }

  @Override
  public @Nullable OpenObject openNonBlocking(VolumeInfo volume, String key) {
    return key.isEmpty() ? null : versions.current(volume, new ObjectName(volume.id(), key));
  }

  @Override
  public @Nullable ResidentRead readNonBlocking(
      OpenObject object, long offset, long length, ReadScope scope) {
    Version version = object.version();
    return version == null || reads.needsReadAhead(version, offset, length)
        ? null
        : new ResidentRead(blocks, reads, version, offset, length, scope);
  }

  @Override
  public OpenObject openAnew(VolumeInfo volume, String key, ReadScope scope) throws ReadException {
    try {
      return opens.open(volume, key, Intent.STAT, true, scope);
    } finally {
      versions.stopReusing(new ObjectName(volume.id(), key));
    }
  }

  @Override
  public TierName read(OpenObject object, long offset, long length, ByteSink sink, ReadScope scope)
      throws ReadException, IOException {
    long begun = System.nanoTime();
    CountedSink counted = new CountedSink(sink);
    try {
      Version version = object.version();
      TierName tier =
          version == null
              ? readThrough(
                  bound(object.volume()), object, offset, length, counted, scope, counters)
              : reads.stream(version, offset, length, counted, scope);
      counters.onRead(tier, scope.trafficClass(), System.nanoTime() - begun);
      return tier;
    } catch (ReadException e) {
      counters.onFailure(e, scope, counted.delivered());
      log.ended(
          scope,
          begun,
          "read of /" + object.volume().name() + "/" + object.name().key(),
          e.getMessage());
      opens.readFailed(object, e, scope);
      versions.stopReusing(object.name());
      throw e;
    } finally {
      counters.onDelivered(counted.deepest(), scope.trafficClass(), counted.delivered());
    }
  }

  @Override
  public ListPage list(
      VolumeInfo volume,
      String prefix,
      String delimiter,
      String startAfter,
      int maxKeys,
      ReadScope scope)
      throws ReadException {
    try {
      return listings.list(
          bound(volume), prefix, delimiter, startAfter, maxKeys, scope.deadlineNanos());
    } catch (OriginException e) {
      throw Opens.refusal(volume, prefix, e);
    }
  }

  /**
   * Reads an object without identity in one request from its first byte, whatever the offset,
   * because two requests could answer from two versions.
   */
  static TierName readThrough(
      Volume volume,
      OpenObject object,
      long offset,
      long length,
      ByteSink sink,
      ReadScope scope,
      ReadCounters counters)
      throws ReadException, IOException {
    if (offset + length > Integer.MAX_VALUE) {
      throw new ReadException(
          ReadException.Kind.UNAVAILABLE,
          object.name()
              + " has no identity, so it is read in one request of at most "
              + Integer.MAX_VALUE
              + " bytes; byte "
              + (offset + length)
              + " lies beyond");
    }
    TierName tier = volume.tier();
    // The request cannot be resumed, so it gets one more second for each MiB.
    long deadlineNanos = scope.deadlineNanos() + TimeUnit.SECONDS.toNanos((offset + length) >> 20);
    try (Origin.Body body =
        volume.origin().getFirst(object.name().key(), (int) (offset + length), deadlineNanos)) {
      ObjectMetadata now = body.metadata();
      if (now.identity() != null
          || now.size() != object.size()
          || now.lastModifiedEpochMillis() != object.lastModifiedEpochMillis()
          || !now.etag().equals(object.etag())) {
        throw new ReadException(
            ReadException.Kind.CHANGED,
            object.name() + " has changed or got an identity since it was opened");
      }
      skip(body, offset);
      long left = length;
      while (left > 0) {
        int count = body.read(sink.claim((int) Math.min(left, STEP_BYTES)));
        if (count < 0) {
          throw new ReadException(
              ReadException.Kind.CHANGED, object.name() + " is shorter than it was when opened");
        }
        counters.readThrough().add(tier, scope.trafficClass(), count);
        sink.commit(count, tier);
        left -= count;
      }
      return tier;
    } catch (OriginException e) {
      throw Opens.refusal(object.volume(), object.name().key(), e);
    }
  }

  private static void skip(Origin.Body body, long bytes) throws OriginException {
    ByteBuffer scratch = ByteBuffer.allocateDirect((int) Math.min(Math.max(1, bytes), STEP_BYTES));
    long left = bytes;
    while (left > 0) {
      int count = body.read(scratch.clear().limit((int) Math.min(left, scratch.capacity())));
      if (count < 0) {
        return; // The reader meets the end with its first byte.
      }
      left -= count;
    }
  }

  private Volume bound(VolumeInfo volume) throws ReadException {
    Volume bound = volumes.byId(volume.id());
    if (bound == null) {
      throw new ReadException(
          ReadException.Kind.NOT_FOUND, "this node has no volume " + volume.name());
    }
    return bound;
  }
}
