package io.blockring.node.cluster.handoff;

import io.blockring.client.names.VolumeInfo;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.ring.Ring;
import io.blockring.ring.RingMember;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Decides who should have a block. The sender and the receiver of an offer both use it. */
public final class Targets {
  private Targets() {}

  /** Whether this node keeps the block: as an owner, or in place of an owner that is away. */
  static boolean isOwn(ClusterView view, long placementHash, int replicas) {
    return ownsSlot(view, view.ring().slotOf(placementHash), replicas)
        || view.owners(placementHash, replicas).stream().anyMatch(Member::isSelf);
  }

  /** Whether the ring names this node as an owner, no matter which members are alive. */
  static boolean ownsSlot(ClusterView view, int slot, int replicas) {
    return owners(view.ring(), slot, replicas).contains(view.selfId());
  }

  /**
   * Returns the members to which this node offers a block. A block of a member that is away waits
   * for its return. Only if this node is leaving does the next candidate take it.
   */
  static List<Member> of(ClusterView view, long placementHash, int replicas) {
    List<String> owners = owners(view.ring(), view.ring().slotOf(placementHash), replicas);
    boolean isLeaving = isLeaving(view);
    return view.owners(placementHash, replicas).stream()
        .filter(member -> !member.isSelf() && (isLeaving || owners.contains(member.id())))
        .toList();
  }

  /** Returns the ids of a slot's owners in the ring's order, including those that are away. */
  public static List<String> owners(Ring ring, int slot, int replicas) {
    return replicas == 1
        ? ring.ownerOf(slot).map(RingMember::id).stream().toList()
        : ring.owners(slot, replicas).stream().map(RingMember::id).toList();
  }

  /** Whether this node drains, so that its blocks may soon be gone. */
  static boolean isLeaving(ClusterView view) {
    return view.self().map(Member::isDraining).orElse(false);
  }

  /** This node's volumes. An offered block names its volume by the first 8 bytes of the id. */
  record Volumes(Supplier<List<VolumeInfo>> all) {

    /** Returns null when this node has no such volume. */
    @Nullable VolumeInfo of(long firstBytes) {
      return all.get().stream()
          .filter(volume -> volume.id().digest().high() == firstBytes)
          .findFirst()
          .orElse(null);
    }

    /** Returns how many members keep each block, or 1 when this node has no such volume. */
    int replicasOf(long firstBytes) {
      VolumeInfo volume = of(firstBytes);
      return volume == null ? 1 : volume.replicas();
    }

    /** Returns the replica count of each volume that has more than one, by name. */
    Map<String, Integer> replicated() {
      return all.get().stream()
          .filter(volume -> volume.replicas() > 1)
          .collect(Collectors.toMap(VolumeInfo::name, VolumeInfo::replicas, Math::max));
    }
  }
}
