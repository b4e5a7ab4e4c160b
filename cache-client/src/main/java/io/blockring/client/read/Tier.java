package io.blockring.client.read;

/**
 * One place on the read path that may have a block.
 *
 * @param name what messages call it: {@code own SSD}, a member's id, {@code bucket}
 */
public record Tier(String name, BlockSource source) {}
