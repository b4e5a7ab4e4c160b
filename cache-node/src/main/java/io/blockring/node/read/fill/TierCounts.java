package io.blockring.node.read.fill;

import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import java.util.Arrays;
import java.util.concurrent.atomic.LongAdder;

/**
 * A counter for each tier and class of traffic. Only grows; reading it costs nobody else anything.
 */
public final class TierCounts {

  private final LongAdder[][] counts =
      new LongAdder[TierName.values().length][TrafficClass.values().length];

  public TierCounts() {
    for (LongAdder[] ofTier : counts) {
      Arrays.setAll(ofTier, trafficClass -> new LongAdder());
    }
  }

  public void add(TierName tier, TrafficClass trafficClass, long count) {
    counts[tier.ordinal()][trafficClass.ordinal()].add(count);
  }

  public long sum(TierName tier, TrafficClass trafficClass) {
    return counts[tier.ordinal()][trafficClass.ordinal()].sum();
  }
}
