package io.blockring.node.metadata;

import io.blockring.client.cluster.ControlClient.LastAnswer;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the current versions of the keys that this node resolves, also for an absent member. It
 * never asks another node.
 */
public record LocalResolver(VolumeTable volumes, Resolver resolver, Supplier<ClusterView> view) {

  /**
   * Returns the current version of a key of one of this node's volumes.
   *
   * @param isFresh whether the bucket is asked whatever the freshness says
   * @throws OriginException with the bucket's error, NOT_FOUND included
   */
  public ObjectMetadata resolve(
      ObjectName name,
      Namespace.Intent intent,
      boolean isFresh,
      @Nullable LastAnswer last,
      ReadScope scope)
      throws OriginException {
    Volume volume = volumes.byId(name.volume());
    if (volume == null) {
      throw new OriginException(
          OriginException.Kind.NO_BUCKET, "this node has no volume " + name.volume());
    }
    // With replicas, a node that stands in for the owner need not fetch the first block with the
    // version: that block is here or at another owner.
    boolean isKept =
        volume.info().replicas() > 1 && view.get().belongsToAnother(name.placement().hash(0));
    Namespace.Intent needed = isKept ? Namespace.Intent.STAT : intent;
    return resolver.resolve(name, volume, needed, isFresh, last, scope);
  }
}
