package io.blockring.node.cluster.membership;

import io.blockring.client.names.Version;
import io.blockring.client.read.Routes;
import io.blockring.ring.Ring;
import io.blockring.ring.RingMember;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.roaringbitmap.RoaringBitmap;

/**
 * The cluster at one moment, as this node sees it: the ring that the members' records make, and who
 * is alive. It is immutable. A request takes one view and keeps it.
 *
 * @param epoch the number of this ring in this process. Other nodes count differently
 * @param previousRings the rings that were replaced seconds ago
 * @param heldSlots the slots that each member does not own but may have blocks of. They stay the
 *     same object while nothing changes, so that views compare quickly. Do not change them
 * @param bypasses the volumes whose reads bypass the cache, each with the time of day when that
 *     ends
 */
public record ClusterView(
    String selfId,
    Ring ring,
    long epoch,
    List<Ring> previousRings,
    Map<String, RoaringBitmap> heldSlots,
    SequencedMap<String, Member> byId,
    Map<String, Long> bypasses) {
  /** Returns all members that have a record, ordered by id. */
  public List<Member> members() {
    return List.copyOf(byId.values());
  }

  /** Returns this node's share of all weight, from 0 to 1. It is 1 while nobody has weight. */
  public double shareOfSelf() {
    long all = weightOf(_ -> true);
    return all == 0 ? 1 : (double) weightOf(Member::isSelf) / all;
  }

  /** Returns the weight that some members have in the ring together. */
  public long weightOf(Predicate<Member> isCounted) {
    return byId.values().stream().filter(isCounted).mapToLong(Member::ringWeight).sum();
  }

  /** Returns the ids of the members that have weight but may not be asked, in order. */
  public List<String> absentOwners() {
    return byId.values().stream()
        .filter(member -> member.ringWeight() > 0 && !member.isAsked())
        .map(Member::id)
        .toList();
  }

  public Optional<Member> member(String id) {
    return Optional.ofNullable(byId.get(id));
  }

  /** Returns this node, unless it has no record. */
  public Optional<Member> self() {
    return member(selfId);
  }

  /**
   * Returns the members to send a {@code read} to: the slot's owner, then its failover walk.
   * Members that are away or isolated are left out, so the list may be empty. It has at most {@link
   * Routes#MAX_CANDIDATES} members.
   *
   * @param placementHash see {@link io.blockring.client.names.ObjectName.Placement#hash}
   */
  public List<Member> candidates(long placementHash) {
    List<Member> alive = new ArrayList<>(Routes.MAX_CANDIDATES);
    for (RingMember next : ring.failoverWalk(ring.slotOf(placementHash))) {
      addIfAsked(next.id(), alive);
      if (alive.size() == Routes.MAX_CANDIDATES) {
        break;
      }
    }
    return alive;
  }

  /**
   * Returns the candidates for a volume with replicas. The {@link Ring#owners} come first, and the
   * first of them fills the block.
   */
  public List<Member> candidates(long placementHash, int replicas) {
    if (replicas == 1) {
      return candidates(placementHash);
    }
    Set<Member> candidates = new LinkedHashSet<>();
    for (RingMember owner : ring.owners(ring.slotOf(placementHash), replicas)) {
      addIfAsked(owner.id(), candidates);
    }
    candidates.addAll(candidates(placementHash));
    return candidates.stream().limit(Routes.MAX_CANDIDATES).toList();
  }

  /** Whether the slot's owner by the ring is another member, even one that is away. */
  public boolean belongsToAnother(long placementHash) {
    Optional<RingMember> first = ring.ownerOf(ring.slotOf(placementHash));
    return first.isPresent() && !first.get().id().equals(selfId);
  }

  /** Whether bytes from a member stay in this node's zone. */
  boolean isNear(Member member) {
    Member self = byId.get(selfId);
    return self == null || self.zone().equals(member.zone());
  }

  /** Returns the first candidate, which fills this block or answers for this key now. */
  public Optional<Member> owner(long placementHash) {
    Optional<RingMember> first = ring.ownerOf(ring.slotOf(placementHash));
    Member owner = first.isEmpty() ? null : byId.get(first.get().id());
    return owner != null && owner.isAsked()
        ? Optional.of(owner)
        : candidates(placementHash).stream().findFirst();
  }

  /** Returns the members that keep a block now: the first {@code replicas} candidates. */
  public List<Member> owners(long placementHash, int replicas) {
    return replicas == 1
        ? owner(placementHash).stream().toList()
        : candidates(placementHash, replicas).stream().limit(replicas).toList();
  }

  /** Returns the blocks of a version by their {@link #owners}, in the order of the first blocks. */
  public Map<Member, RoaringBitmap> blocksByOwner(Version version, int replicas) {
    Map<Member, RoaringBitmap> byOwner = new LinkedHashMap<>();
    for (int block = 0; block < version.blockCount(); block++) {
      for (Member owner : owners(version.placement().hash(block), replicas)) {
        byOwner.computeIfAbsent(owner, _ -> new RoaringBitmap()).add(block);
      }
    }
    return byOwner;
  }

  /** Whether this node is the {@link #owner}. */
  public boolean isOwner(long placementHash) {
    return owner(placementHash).map(Member::isSelf).orElse(false);
  }

  /**
   * Returns the live members, other than this node, to {@code peek} at before the origin is asked.
   * First come those that say they still hold the slot. Then come those that owned it seconds ago
   * and may not have said so yet.
   */
  public List<Member> previousOwners(long placementHash) {
    Set<Member> previousOwners = new LinkedHashSet<>();
    int slot = ring.slotOf(placementHash);
    heldSlots.forEach((id, slots) -> {
      if (slots.contains(slot)) {
        addIfAsked(id, previousOwners);
      }
    });
    for (Ring previous : previousRings) {
      previous.ownerOf(slot).ifPresent(owner -> addIfAsked(owner.id(), previousOwners));
    }
    previousOwners.removeIf(Member::isSelf);
    return List.copyOf(previousOwners);
  }

  private void addIfAsked(String id, Collection<Member> asked) {
    Member member = byId.get(id);
    if (member != null && member.isAsked()) {
      asked.add(member);
    }
  }

  /** Returns the ids of the members that may be asked for blocks, including this node. */
  public Set<String> asked() {
    return byId.values().stream()
        .filter(Member::isAsked)
        .map(Member::id)
        .collect(Collectors.toUnmodifiableSet());
  }
}
