package io.blockring.node.read;

import io.blockring.client.metadata.MetadataClient;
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
import io.blockring.node.metadata.Listings;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.Origin;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Reads the cluster's volumes through this node's read path, for the S3 port and the admin API. */
public final class NodeNamespace implements ServedObjects {
  private static final int STEP_BYTES = 64 * 1024;

  private final ReadLog log = new ReadLog();
  private final VolumeTable volumes;
  private final MetadataClient names;
  private final Listings listings;
  private final ObjectReads reads;
  private final NodeBlocks blocks;
  private final ReadCounters counters;

  public NodeNamespace(
      VolumeTable volumes, MetadataCache metadata, ObjectReads reads, NodeBlocks blocks) {
    this.volumes = volumes;
    this.names = metadata.client;
    this.listings = metadata.listings;
    this.reads = reads;
    this.blocks = blocks;
    this.counters = blocks.counters();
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
    boolean mayUseCopy = intent != Intent.BIND && scope.trafficClass().isForReader();
    OpenObject current = mayUseCopy ? openNonBlocking(volume, key) : null;
    if (current != null) {
      return current;
    }
    long begun = System.nanoTime();
    String failure = null;
    try {
      return names.open(volume, key, intent, scope);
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
    return names.openNonBlocking(volume, key);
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
    return names.openAnew(volume, key, scope);
  }

  @Override
  public TierName read(OpenObject object, long offset, long length, ByteSink sink, ReadScope scope)
      throws ReadException, IOException {
    long begun = System.nanoTime();
    CountedSink counted = new CountedSink(sink);
    try {
      Version version = object.version();
      TierName tier;
      if (version == null) {
        Volume volume = volumes.require(object.volume());
        tier = readThrough(volume, object, offset, length, counted, scope, counters);
      } else {
        tier = reads.stream(version, offset, length, counted, scope);
      }
      counters.onRead(tier, scope.trafficClass(), System.nanoTime() - begun);
      return tier;
    } catch (ReadException e) {
      counters.onFailure(e, scope, counted.delivered());
      log.ended(
          scope,
          begun,
          "read of /" + object.volume().name() + "/" + object.name().key(),
          e.getMessage());
      names.readFailed(object, e, scope);
      throw e;
    } finally {
      counters.bytes.add(counted.deepest(), scope.trafficClass(), counted.delivered());
    }
  }

  @Override
  public ListPage list(VolumeInfo volume, ListPage.Query query, ReadScope scope)
      throws ReadException {
    return listings.list(volume, query, scope);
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
          "%s has no identity, so it is read in one request of at most %s bytes; byte %s lies beyond"
              .formatted(object.name(), Integer.MAX_VALUE, offset + length));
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
      ByteBuffer skipped = ByteBuffer.allocateDirect((int) Math.min(offset, STEP_BYTES));
      for (long at = 0; at < offset + length; ) {
        int step = (int) Math.min((at < offset ? offset : offset + length) - at, STEP_BYTES);
        int count = body.read(at < offset ? skipped.clear().limit(step) : sink.claim(step));
        if (count < 0) {
          throw new ReadException(
              ReadException.Kind.CHANGED, object.name() + " is shorter than it was when opened");
        }
        if (at >= offset) {
          counters.readThrough.add(tier, scope.trafficClass(), count);
          sink.commit(count, tier);
        }
        at += count;
      }
      return tier;
    } catch (OriginException e) {
      throw MetadataClient.refusal(object.volume(), object.name().key(), e);
    }
  }
}
