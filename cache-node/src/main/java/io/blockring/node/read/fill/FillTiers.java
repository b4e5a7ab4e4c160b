package io.blockring.node.read.fill;

import io.blockring.client.names.BlockRange;
import io.blockring.client.read.Tier;
import java.util.List;

/** Where a node looks for a block that it has to bring in, nearest first. */
public interface FillTiers {

  /** Returns the other members, often none, that should fill a block before this node does. */
  List<Tier> fillers(BlockRange block);

  /** Returns the tiers that this node asks itself. None of them waits for another member. */
  List<Tier> own(BlockRange block);

  /** Whether this node is the first that should fill a block. */
  boolean isFirst(BlockRange block);

  /** Whether this node is among the members that own a block now. */
  boolean isOwner(BlockRange block);
}
