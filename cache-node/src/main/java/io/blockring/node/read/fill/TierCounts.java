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

  /** Returns what these tiers counted for readers, without warm-ups and other background work. */
  public long forReaders(TierName... tiers) {
    return Arrays.stream(tiers)
        .mapToLong(tier -> sum(tier, TrafficClass.READ) + sum(tier, TrafficClass.READ_AHEAD))
        .sum();
  }
}
