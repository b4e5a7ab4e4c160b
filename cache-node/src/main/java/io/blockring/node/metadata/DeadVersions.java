package io.blockring.node.metadata;

import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.metadata.PageMerge.Replaced;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.wire.v1.KeepBlocksRequest.Action;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Has the blocks of deleted and overwritten files evicted first, so that rotated checkpoints do not
 * push a data set out. Open files can read them until then. See ADR 0077.
 */
final class DeadVersions {
  /** A version waits for one to two of these, in which a rename copies its blocks. */
  private static final Duration PAUSE = Duration.ofMinutes(1);

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
  private static final int CONCURRENT_MEMBERS = 32;

  final PeriodicTask task = PeriodicTask.onVirtualThread("dead-versions", PAUSE, this::step);
  private final OwnedPages pages;
  private final MetadataClient names;
  private final VolumeTable volumes;
  private final MetadataCache.Members members;
  private List<Replaced> waiting = new ArrayList<>();

  DeadVersions(
      OwnedPages pages, MetadataClient names, VolumeTable volumes, MetadataCache.Members members) {
    this.pages = pages;
    this.names = names;
    this.volumes = volumes;
    this.members = members;
  }

  void step() throws InterruptedException {
    List<Replaced> due = waiting;
    waiting = new ArrayList<>();
    pages.replaced.drainTo(waiting);
    for (Replaced old : due) {
      Volume volume = volumes.byId(old.folder().volume());
      Version version = volume == null ? null : OriginLookups.version(volume.info(), old.fact());
      if (volume != null && version != null && isDead(volume.info(), version)) {
        demote(version, volume.info().replicas());
      }
    }
  }

  /** Asks the bucket, because the file may be back. Other names may share a content identity. */
  private boolean isDead(VolumeInfo volume, Version version) {
    ReadScope scope = ReadScope.of(TrafficClass.REPAIR, CALL_TIMEOUT);
    try {
      return !version.identity().isContent()
          && !Objects.equals(
              version, names.openAnew(volume, version.name().key(), scope).version());
    } catch (ReadException e) {
      return e.kind() == ReadException.Kind.NOT_FOUND;
    }
  }

  private void demote(Version version, int replicas) throws InterruptedException {
    BoundedThreads.forEach(
        CONCURRENT_MEMBERS,
        members.cluster().view().blocksByOwner(version, replicas).entrySet(),
        one ->
            members.tryAsk(
                one.getKey().route(),
                (control, node) ->
                    control.keepBlocks(
                        node, version, one.getValue(), Action.DEMOTE, CALL_TIMEOUT)));
  }
}
