package io.blockring.client.read;

/**
 * One place on the read path that may have a block.
 *
 * @param name what messages call it: {@code own SSD}, a member's id, {@code bucket}
 * @param isMember whether it is another member, which does its own counting of bytes by tier
 */
public record Tier(String name, boolean isMember, BlockSource source) {

  /** Creates a tier that is not another member. */
  public Tier(String name, BlockSource source) {
    this(name, false, source);
  }
}
