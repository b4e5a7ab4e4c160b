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

/**
 * Who should have a block. The previous owner asks when it offers, the other one when it is
 * offered.
 */
final class Targets {
  private Targets() {}

  /**
   * Whether this node keeps the block for itself: as one of its owners, or while one of them is
   * away.
   */
  static boolean isOwn(ClusterView view, long placementHash, int replicas) {
    return isOwnByRing(view, placementHash, replicas)
        || view.owners(placementHash, replicas).stream().anyMatch(Member::isSelf);
  }

  /** Whether the ring names this node as an owner, no matter which members are alive. */
  static boolean isOwnByRing(ClusterView view, long placementHash, int replicas) {
    return owners(view.ring(), view.ring().slotOf(placementHash), replicas).contains(view.selfId());
  }

  /**
   * To whom this node offers a block; none while nobody may be asked. What belongs to an away
   * member waits for its return, unless this node is about to leave: then the next candidate takes
   * it.
   */
  static List<Member> of(ClusterView view, long placementHash, int replicas) {
    List<String> owners = owners(view.ring(), view.ring().slotOf(placementHash), replicas);
    boolean isLeaving = isLeaving(view);
    return view.owners(placementHash, replicas).stream()
        .filter(member -> !member.isSelf() && (isLeaving || owners.contains(member.id())))
        .toList();
  }

  /** The ids of the members that keep a slot's blocks, be they away, the first owner first. */
  static List<String> owners(Ring ring, int slot, int replicas) {
    return replicas == 1
        ? ring.ownerOf(slot).map(RingMember::id).stream().toList()
        : ring.owners(slot, replicas).stream().map(RingMember::id).toList();
  }

  /** Whether this node is drained: what it has may soon be nowhere else. */
  static boolean isLeaving(ClusterView view) {
    return view.member(view.selfId()).map(Member::isDraining).orElse(false);
  }

  /** This node's volumes, as far as blocks on their way know them. */
  record Volumes(Supplier<List<VolumeInfo>> all) {

    /** By the first 8 bytes of its id; null when this node has no such volume. */
    @Nullable VolumeInfo of(long firstBytes) {
      for (VolumeInfo volume : all.get()) {
        if (volume.id().digest().high() == firstBytes) {
          return volume;
        }
      }
      return null;
    }

    /** How many members keep a block of it; 1 when this node has no such volume. */
    int replicasOf(long firstBytes) {
      VolumeInfo volume = of(firstBytes);
      return volume == null ? 1 : volume.replicas();
    }

    /** The replicas of the volumes that have more than one, by name. */
    Map<String, Integer> replicated() {
      return all.get().stream()
          .filter(volume -> volume.replicas() > 1)
          .collect(Collectors.toMap(VolumeInfo::name, VolumeInfo::replicas, Math::max));
    }
  }
}
