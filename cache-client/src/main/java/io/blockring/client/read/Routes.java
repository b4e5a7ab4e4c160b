package io.blockring.client.read;

import java.util.List;
import java.util.Optional;

/**
 * Whom to ask for a block, as the ring and the liveness of its members say at this moment. Never
 * blocks.
 */
public interface Routes {

  /**
   * The most members that {@link #candidates} names. It exceeds the number that may die unnoticed
   * when a rack loses power. A long list is cheap: a dead member refuses at once, and a member that
   * hangs twice is asked last. It bounds opens, listings and clients' reads. Nodes try fewer
   * members, because they can ask the bucket.
   */
  int MAX_CANDIDATES = 8;

  /**
   * A member as a router needs it.
   *
   * @param isSelf whether it is this process
   * @param isNear whether bytes from it stay in this process's zone; true where zones are unknown
   */
  record Member(
      String id, String host, int blockPort, int controlPort, boolean isSelf, boolean isNear) {}

  /**
   * The owner first, then the next candidate, {@link #MAX_CANDIDATES} at most; members that are
   * away are left out.
   */
  default List<Member> candidates(long placementHash) {
    return candidates(placementHash, 1);
  }

  /**
   * Like {@link #candidates(long)}, with the members that keep the block in front.
   *
   * @param replicas how many members keep it
   */
  List<Member> candidates(long placementHash, int replicas);

  /** Like {@link #candidates(long)}, but a client's list goes on to the last member. */
  default List<Member> allCandidates(long placementHash) {
    return candidates(placementHash);
  }

  /** The first of the {@link #candidates}, which keep the block. The very first one fills it. */
  default List<Member> owners(long placementHash, int replicas) {
    List<Member> all = candidates(placementHash, replicas);
    return all.subList(0, Math.min(replicas, all.size()));
  }

  /** Whether this process is the first of the {@link #candidates}. */
  default boolean isFirst(long placementHash, int replicas) {
    List<Member> all = candidates(placementHash, replicas);
    return !all.isEmpty() && all.get(0).isSelf();
  }

  /**
   * Members that may still hold the block although they do not own it (any more). Without this
   * process.
   */
  default List<Member> previousOwners(long placementHash) {
    return List.of();
  }

  /** A member by its id; empty when it is unknown, away or isolated. */
  default Optional<Member> member(String id) {
    return Optional.empty();
  }

  /** Names the ring these answers come from. */
  String fingerprint();
}
