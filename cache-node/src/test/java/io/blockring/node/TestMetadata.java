package io.blockring.node;

import io.blockring.client.metadata.OwnerCalls;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterRoutes;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.metadata.EvidenceClock;
import io.blockring.node.metadata.FirstBlocks;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.metadata.MetadataCounters;
import io.blockring.node.metadata.PathFreshness;
import io.blockring.node.volumes.VolumeTable;
import java.nio.file.Path;
import java.time.Duration;

/** Builds a node's metadata cache with the real clock, for tests of the parts that use it. */
public record TestMetadata(Cluster cluster, ClusterState state, MemberClient control) {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  /** The node seems to have every first block, so it asks about keys with a HEAD. */
  public MetadataCache open(Path file, VolumeTable volumes) {
    return open(file, volumes, new FirstBlocks.Blocks(_ -> true, (_, _, _, _) -> {}));
  }

  /** The cache is not started: it checks no names by itself. */
  public MetadataCache open(Path file, VolumeTable volumes, FirstBlocks.Blocks blocks) {
    EvidenceClock clock = new EvidenceClock(System::nanoTime, System::currentTimeMillis);
    OwnerCalls calls =
        new OwnerCalls(new ClusterRoutes(cluster::view, () -> MINUTE, System::nanoTime), _ -> {});
    return new MetadataCache(
        new MetadataCache.Limits(file, 16 << 20),
        new MetadataCache.Members(cluster, state, control, calls),
        volumes,
        new FirstBlocks(blocks, cluster::view, clock, MINUTE),
        new PathFreshness(),
        clock,
        new MetadataCounters());
  }
}
