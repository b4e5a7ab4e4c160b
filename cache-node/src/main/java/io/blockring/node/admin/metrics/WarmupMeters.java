package io.blockring.node.admin.metrics;

import io.blockring.node.metadata.PageStore;
import io.blockring.node.warm.Imports;
import io.blockring.node.warm.Warmups;
import io.blockring.warmup.WarmSets;
import io.blockring.wire.v1.Import;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.WarmupAmount;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Shows the warm sets that run at this node, and its pages of the metadata cache, and its imports.
 */
public final class WarmupMeters {
  private WarmupMeters() {}

  public static void bind(Metrics metrics, Warmups warmups) {
    metrics.gauge(NodeMeter.WARMUPS_RUNNING, () -> warmups.runningHere().size());
    metrics.gauge(NodeMeter.WARM_SETS_INCOMPLETE, () -> warmups.problems().size());
    for (Warmup.State state : Warmup.State.values()) {
      if (WarmSets.isEnd(state) && state != Warmup.State.PARTIAL) {
        metrics.counter(NodeMeter.WARMUPS, () -> warmups.ended(state), ReadMeters.label(state));
      }
    }
    bytes(metrics, warmups, "total", WarmupAmount::getTotal);
    bytes(metrics, warmups, "resident", WarmupAmount::getResident);
    bytes(metrics, warmups, "failed", WarmupAmount::getFailed);
  }

  private static void bytes(
      Metrics metrics, Warmups warmups, String part, ToLongFunction<WarmupAmount> amount) {
    metrics.gauge(
        NodeMeter.WARMUP_RUNNING_BYTES,
        () -> warmups.runningHere().stream().map(Warmup::getBytes).mapToLong(amount).sum(),
        part);
  }

  /** Shows the pages and the imports of this node. */
  public static void bindListings(Metrics metrics, PageStore pages, Imports imports) {
    metrics.gauge(NodeMeter.METADATA_BYTES, pages::bytes);
    metrics.gauge(NodeMeter.METADATA_PAGES_UNSENT, pages::unsentRanges);
    for (Import.State state :
        List.of(Import.State.DONE, Import.State.FAILED, Import.State.CANCELLED)) {
      metrics.counter(NodeMeter.IMPORTS, () -> imports.ended(state), ReadMeters.label(state));
    }
  }
}
