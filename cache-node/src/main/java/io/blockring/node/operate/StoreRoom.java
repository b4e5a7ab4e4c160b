package io.blockring.node.operate;

import io.blockring.client.Namespace;
import io.blockring.client.ReadException;
import io.blockring.node.figures.ClusterSeries;
import io.blockring.node.figures.Gatherer;
import io.blockring.node.http.admin.MountPath;
import io.blockring.node.membership.Cluster;
import io.blockring.node.membership.Member;
import io.blockring.node.store.BlockStore;
import io.blockring.node.store.BlockStore.KeepAction;
import io.blockring.node.store.StoreStatistics;
import io.blockring.wire.v1.Figures;
import java.util.List;
import java.util.Map;

/** Whether the owners' stores have room for a warm set, from what they say of themselves. */
public final class StoreRoom {
  private final Cluster cluster;
  private final Namespace namespace;
  private final Gatherer gatherer;
  private final BlockStore store;

  /**
   * @param store of this node
   */
  public StoreRoom(Cluster cluster, Namespace namespace, Gatherer gatherer, BlockStore store) {
    this.store = store;
    this.cluster = cluster;
    this.namespace = namespace;
    this.gatherer = gatherer;
  }

  /**
   * Why a warm set does not fit, with the arithmetic; empty when it does, or a store does not say
   * what it has.
   *
   * @param bytesByPath that have to find room, below each path
   * @param replicas that there are to be, unless the mount has more
   * @param isPinned whether they are to be pinned
   */
  String refusal(Map<String, Long> bytesByPath, int replicas, boolean isPinned) {
    List<Member> owners =
        cluster.view().members().stream()
            .filter(member -> member.isAsked() && member.ringWeight() > 0)
            .toList();
    long needed = 0;
    for (Map.Entry<String, Long> path : bytesByPath.entrySet()) {
      needed += path.getValue() * Math.min(copies(path.getKey(), replicas), owners.size());
    }
    StoreStatistics own = store.statistics();
    boolean isOwner = owners.stream().anyMatch(Member::isSelf);
    if (isOwner && needed <= unpinned(own.budgetBytes(), own.pinnedBytes(), isPinned)) {
      return ""; // Whatever the others have.
    }
    Map<String, Figures> figures = figures();
    long unpinned = 0;
    for (Member member : owners) {
      Figures said = figures.get(member.id());
      long budget = said == null ? 0 : ClusterSeries.latest(said).getStoreBudgetBytes();
      if (said == null || budget == 0) {
        return "";
      }
      unpinned += unpinned(budget, said.getStorePinnedBytes(), isPinned);
    }
    return owners.isEmpty() || needed <= unpinned
        ? ""
        : "needs %s with all copies, the cluster has %s unpinned: short by %s"
            .formatted(
                Forecast.words(needed),
                Forecast.words(unpinned),
                Forecast.words(needed - unpinned));
  }

  /** What a store may use for a set, or pin of it. */
  private static long unpinned(long budget, long pinned, boolean isPinned) {
    long usable = isPinned ? budget - budget / KeepAction.LEAST_UNPINNED_SHARE : budget;
    return Math.max(0, usable - pinned);
  }

  private Map<String, Figures> figures() {
    try {
      return gatherer.recent().byNode();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Map.of();
    }
  }

  private int copies(String path, int replicas) {
    try {
      Namespace.Mount mount = MountPath.of(namespace, path).mount();
      return Math.max(replicas, mount.replicas());
    } catch (ReadException e) {
      return replicas; // its mount went away; whoever opens its objects will say so
    }
  }
}
