package io.blockring.node.read.fill;

import io.blockring.client.names.BlockRange;
import io.blockring.client.read.Tier;
import java.util.List;

/** The same tiers for every block. A node that asks nobody first is the first. */
public record FixedTiers(List<Tier> fillers, List<Tier> own) implements FillTiers {

  @Override
  public List<Tier> fillers(BlockRange block) {
    return fillers;
  }

  @Override
  public List<Tier> own(BlockRange block) {
    return own;
  }

  @Override
  public boolean isFirst(BlockRange block) {
    return fillers.isEmpty();
  }

  @Override
  public boolean isOwner(BlockRange block) {
    return true;
  }
}
