package io.blockring.node.admin.metrics;

import io.blockring.client.read.OriginException;
import io.blockring.client.read.TierName;
import io.blockring.node.volumes.BucketHealth;
import io.blockring.node.volumes.Mirrors;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.OriginBudget;
import io.blockring.origin.OriginCounters;
import io.blockring.wire.v1.MirrorStatus;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/** What a volume's buckets were asked, and their answers. */
public final class OriginMeters {
  private OriginMeters() {}

  /**
   * Shows one bucket of a volume.
   *
   * @param tier its own bucket or the source region
   */
  public static void bind(Metrics metrics, String volume, TierName tier, OriginCounters counters) {
    String source = tier.label();
    metrics.counter(NodeMeter.ORIGIN_REQUESTS, counters.succeeded::sum, volume, source, "ok");
    metrics.counter(
        NodeMeter.ORIGIN_REQUESTS, counters.abandoned::sum, volume, source, "abandoned");
    for (OriginException.Kind kind : OriginException.Kind.values()) {
      String outcome = ReadMeters.label(kind);
      metrics.counter(
          NodeMeter.ORIGIN_REQUESTS, counters.failed(kind)::sum, volume, source, outcome);
    }
    metrics.counter(NodeMeter.ORIGIN_BYTES, counters.bytes::sum, volume, source);
    metrics.counter(NodeMeter.ORIGIN_RETRIES, counters.retries::sum, volume, source);
    metrics.counter(NodeMeter.ORIGIN_NOT_RETRIED, counters.notRetried::sum, volume, source);
    metrics.counter(NodeMeter.ORIGIN_SHED, counters.shed::sum, volume, source);
    metrics.gauge(NodeMeter.ORIGIN_IN_FLIGHT, counters.inFlight::sum, volume, source);
    metrics.gauge(NodeMeter.ORIGIN_WAITING, counters.waiting::sum, volume, source);
    metrics.gauge(NodeMeter.ORIGIN_LIMIT, counters.concurrencyLimit::get, volume, source);
  }

  /** Shows what a volume's budget allows and what is spent of it. */
  public static void bindBudget(Metrics metrics, String volume, OriginBudget budget) {
    metrics.gauge(NodeMeter.ORIGIN_BUDGET_SPENT, () -> budget.spent().bytes(), volume);
    metrics.gauge(NodeMeter.ORIGIN_BUDGET_BYTES, budget::bytesPerDay, volume);
    metrics.counter(NodeMeter.ORIGIN_BUDGET_REFUSED, budget::refused, volume);
  }

  /**
   * Shows how far the copies of a volume with a source region are, and how its buckets answer; the
   * volume may be gone and come back.
   */
  public static void bindMirror(
      Metrics metrics, Mirrors mirrors, String volume, boolean hasLocalBucket) {
    metrics.gauge(
        NodeMeter.MIRROR_LAG_OBJECTS, () -> mirrors.report(volume).getLag().getObjects(), volume);
    metrics.gauge(
        NodeMeter.MIRROR_LAG_BYTES, () -> mirrors.report(volume).getLag().getBytes(), volume);
    metrics.gauge(NodeMeter.MIRROR_LAG_SECONDS, () -> lagSeconds(mirrors.report(volume)), volume);
    // Counters show this node's own work only, so that their sum over the cluster is right.
    Supplier<MirrorStatus> own =
        () ->
            Objects.requireNonNullElse(
                mirrors.ownReport(volume), MirrorStatus.getDefaultInstance());
    metrics.counter(
        NodeMeter.MIRROR_COPIED_OBJECTS, () -> own.get().getCopied().getObjects(), volume);
    metrics.counter(NodeMeter.MIRROR_COPIED_BYTES, () -> own.get().getCopied().getBytes(), volume);
    metrics.counter(NodeMeter.MIRROR_FAILED_COPIES, () -> own.get().getFailedCopies(), volume);
    if (hasLocalBucket) {
      metrics.gauge(
          NodeMeter.MIRROR_BUCKET_LEFT_ALONE,
          () -> mirrors.isOwnLeftAlone(volume) ? 1 : 0,
          volume,
          "origin");
    }
  }

  /** Shows outages of a volume's bucket; the volume may be gone and come back. */
  public static void bindOutage(Metrics metrics, String volume, VolumeTable volumes) {
    Supplier<Optional<BucketHealth>> health =
        () -> Optional.ofNullable(volumes.byName(volume)).map(VolumeTable.Bound::health);
    for (BucketHealth.Cause cause : BucketHealth.Cause.values()) {
      metrics.gauge(
          NodeMeter.ORIGIN_OUTAGE,
          () ->
              health.get().map(BucketHealth::outage).filter(now -> now.cause() == cause).isPresent()
                  ? 1
                  : 0,
          volume,
          cause.label());
    }
    metrics.counter(
        NodeMeter.STALE_ANSWERS,
        () -> health.get().map(BucketHealth::staleAnswers).orElse(0L),
        volume);
  }

  /** How old the oldest object is that has no current copy; 0 when none is missing. */
  private static double lagSeconds(MirrorStatus report) {
    long oldest = report.getLag().getOldestEpochMillis();
    return oldest == 0 ? 0 : Math.max(0, System.currentTimeMillis() - oldest) / 1e3;
  }
}
