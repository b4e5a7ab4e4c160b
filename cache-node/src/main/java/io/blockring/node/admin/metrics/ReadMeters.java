package io.blockring.node.admin.metrics;

import io.blockring.client.read.ReadException;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.read.ReadCounters;
import io.blockring.node.read.fill.FillCounters;
import io.blockring.node.read.fill.TierCounts;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/** Shows reads and fills by tier, and the two counters that give the hit rate. */
public final class ReadMeters {
  private ReadMeters() {}

  /** Makes the histogram of whole reads from a tier, for the {@link ReadCounters} of the node. */
  public static Consumer<Duration> latency(Metrics metrics, TierName tier) {
    return metrics.histogram(NodeMeter.READ_SECONDS, tier.label());
  }

  /** Shows what readers got and what was fetched for them. */
  public static void bind(Metrics metrics, ReadCounters reads, FillCounters fills) {
    byTierAndClass(metrics, NodeMeter.READS, reads.reads());
    byTierAndClass(metrics, NodeMeter.READ_BYTES, reads.bytes());
    byTierAndClass(metrics, NodeMeter.FILL_BYTES, fills.fetched());
    for (ReadException.Kind kind : ReadException.Kind.values()) {
      metrics.counter(NodeMeter.READ_FAILURES, () -> reads.failures(kind), label(kind));
    }
    metrics.counter(NodeMeter.DELIVERED_BYTES, () -> reads.bytes().forReaders(TierName.values()));
    metrics.counter(
        NodeMeter.READER_ORIGIN_BYTES, () -> reads.originBytesForReaders(fills.fetched()));
    metrics.counter(NodeMeter.FILLS, fills.completed::sum, "completed");
    metrics.counter(NodeMeter.FILLS, fills.failed::sum, "failed");
    metrics.counter(NodeMeter.FILLS, fills.changed::sum, "changed");
    metrics.counter(NodeMeter.FILLS, fills.shed::sum, "shed");
    metrics.counter(NodeMeter.FILL_FOLLOWERS, fills.followed::sum);
    metrics.counter(NodeMeter.FILL_DETOURS, fills.besideDisk::sum, "disk");
    metrics.counter(NodeMeter.FILL_DETOURS, fills.besideOwner::sum, "owner");
    metrics.counter(NodeMeter.FILL_UNSTORED, fills.unstored::sum);
    metrics.counter(NodeMeter.FILL_MID_BLOCK, fills.midBlock::sum);
  }

  /** Shows how many fills run. */
  public static void bindRunning(Metrics metrics, IntSupplier running) {
    metrics.gauge(NodeMeter.FILLS_RUNNING, running::getAsInt);
  }

  private static void byTierAndClass(Metrics metrics, NodeMeter meter, TierCounts counts) {
    for (TierName tier : TierName.values()) {
      for (TrafficClass trafficClass : TrafficClass.values()) {
        metrics.counter(
            meter, () -> counts.sum(tier, trafficClass), tier.label(), trafficClass.label());
      }
    }
  }

  static String label(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
