package io.blockring.ring;

import java.util.List;

/**
 * A member's part of the ring.
 *
 * @param member with weight or without
 * @param slots how many slots it is the first owner of
 * @param cap the most slots the parameters let it own; 0 without weight
 * @param exactShare the slots it would own if slots could be divided: slots × weight ÷ total weight
 */
record MemberLoad(RingMember member, int slots, int cap, double exactShare) {
  static List<MemberLoad> of(Ring ring) {
    List<RingMember> owners = ring.owningMembers();
    int slots = ring.parameters().slotCount();
    int[] weights = owners.stream().mapToInt(RingMember::weight).toArray();
    long total = owners.stream().mapToLong(RingMember::weight).sum();
    int[] caps =
        owners.isEmpty() ? weights : Matching.caps(slots, ring.parameters().epsilonPpm(), weights);
    return ring.members().stream()
        .map(one ->
            new MemberLoad(
                one,
                ring.loadOf(one.id()),
                one.weight() == 0 ? 0 : caps[owners.indexOf(one)],
                (double) slots * one.weight() / Math.max(1, total)))
        .toList();
  }
}
