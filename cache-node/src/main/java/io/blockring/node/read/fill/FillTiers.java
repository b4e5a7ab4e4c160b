package io.blockring.node.read.fill;

import io.blockring.client.names.BlockRange;
import io.blockring.client.read.Tier;
import java.util.List;

/** Where a node looks for a block that it has to bring in, nearest first. */
public interface FillTiers {

  /** The other members that should fill a block before this node does; often none. */
  List<Tier> fillers(BlockRange block);

  /** Where this node looks itself. None of them waits for another member. */
  List<Tier> own(BlockRange block);

  /** Whether this node is the first that should fill a block. */
  boolean isFirst(BlockRange block);

  /** Whether this node is among the members that own a block now. */
  boolean isOwner(BlockRange block);
}
