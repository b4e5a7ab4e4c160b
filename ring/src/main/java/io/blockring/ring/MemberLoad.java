package io.blockring.ring;

/**
 * A member's part of the ring.
 *
 * @param member with weight or without
 * @param slots how many slots it is the first owner of
 */
public record MemberLoad(RingMember member, int slots) {}
