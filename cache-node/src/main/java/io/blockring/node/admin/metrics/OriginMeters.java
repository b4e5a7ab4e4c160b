package io.blockring.node.admin.metrics;

import io.blockring.client.read.OriginException;
import io.blockring.client.read.TierName;
import io.blockring.node.volumes.BucketHealth;
import io.blockring.node.volumes.Mirrors;
import io.blockring.node.volumes.MountTable;
import io.blockring.origin.OriginBudget;
import io.blockring.origin.OriginCounters;
import io.blockring.wire.v1.MirrorStatus;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/** What a mount's buckets were asked, and their answers. */
public final class OriginMeters {
  private OriginMeters() {}

  /**
   * Shows one bucket of a mount.
   *
   * @param tier its own bucket or the source region
   */
  public static void bind(Metrics metrics, String mount, TierName tier, OriginCounters counters) {
    String source = tier.label();
    metrics.counter(NodeMeter.ORIGIN_REQUESTS, counters.succeeded::sum, mount, source, "ok");
    metrics.counter(NodeMeter.ORIGIN_REQUESTS, counters.abandoned::sum, mount, source, "abandoned");
    for (OriginException.Kind kind : OriginException.Kind.values()) {
      String outcome = ReadMeters.label(kind);
      metrics.counter(
          NodeMeter.ORIGIN_REQUESTS, counters.failed(kind)::sum, mount, source, outcome);
    }
    metrics.counter(NodeMeter.ORIGIN_BYTES, counters.bytes::sum, mount, source);
    metrics.counter(NodeMeter.ORIGIN_RETRIES, counters.retries::sum, mount, source);
    metrics.counter(NodeMeter.ORIGIN_NOT_RETRIED, counters.notRetried::sum, mount, source);
    metrics.counter(NodeMeter.ORIGIN_SHED, counters.shed::sum, mount, source);
    metrics.gauge(NodeMeter.ORIGIN_IN_FLIGHT, counters.inFlight::sum, mount, source);
    metrics.gauge(NodeMeter.ORIGIN_WAITING, counters.waiting::sum, mount, source);
    metrics.gauge(NodeMeter.ORIGIN_LIMIT, counters.concurrencyLimit::get, mount, source);
  }

  /** Shows what a mount's budget allows and what is spent of it. */
  public static void bindBudget(Metrics metrics, String mount, OriginBudget budget) {
    metrics.gauge(NodeMeter.ORIGIN_BUDGET_SPENT, () -> budget.spent().bytes(), mount);
    metrics.gauge(NodeMeter.ORIGIN_BUDGET_BYTES, budget::bytesPerDay, mount);
    metrics.counter(NodeMeter.ORIGIN_BUDGET_REFUSED, budget::refused, mount);
  }

  /**
   * Shows how far the copies of a mount with a source region are, and how its buckets answer; the
   * mount may be gone and come back.
   */
  public static void bindMirror(
      Metrics metrics, Mirrors mirrors, String mount, boolean hasOwnBucket) {
    metrics.gauge(
        NodeMeter.MIRROR_LAG_OBJECTS, () -> mirrors.report(mount).getLag().getObjects(), mount);
    metrics.gauge(
        NodeMeter.MIRROR_LAG_BYTES, () -> mirrors.report(mount).getLag().getBytes(), mount);
    metrics.gauge(NodeMeter.MIRROR_LAG_SECONDS, () -> lagSeconds(mirrors.report(mount)), mount);
    // Counters show this node's own work only, so that their sum over the cluster is right.
    Supplier<MirrorStatus> own =
        () ->
            Objects.requireNonNullElse(mirrors.ownReport(mount), MirrorStatus.getDefaultInstance());
    metrics.counter(
        NodeMeter.MIRROR_COPIED_OBJECTS, () -> own.get().getCopied().getObjects(), mount);
    metrics.counter(NodeMeter.MIRROR_COPIED_BYTES, () -> own.get().getCopied().getBytes(), mount);
    metrics.counter(NodeMeter.MIRROR_FAILED_COPIES, () -> own.get().getFailedCopies(), mount);
    if (hasOwnBucket) {
      metrics.gauge(
          NodeMeter.MIRROR_BUCKET_LEFT_ALONE,
          () -> mirrors.isOwnLeftAlone(mount) ? 1 : 0,
          mount,
          "origin");
    }
  }

  /** Shows outages of a mount's bucket; the mount may be gone and come back. */
  public static void bindOutage(Metrics metrics, String mount, MountTable mounts) {
    Supplier<Optional<BucketHealth>> health =
        () -> Optional.ofNullable(mounts.byName(mount)).map(MountTable.Bound::health);
    for (BucketHealth.Cause cause : BucketHealth.Cause.values()) {
      metrics.gauge(
          NodeMeter.ORIGIN_OUTAGE,
          () ->
              health.get().map(BucketHealth::outage).filter(now -> now.cause() == cause).isPresent()
                  ? 1
                  : 0,
          mount,
          cause.label());
    }
    metrics.counter(
        NodeMeter.STALE_ANSWERS,
        () -> health.get().map(BucketHealth::staleAnswers).orElse(0L),
        mount);
  }

  /** How old the oldest object is that has no current copy; 0 when none is missing. */
  private static double lagSeconds(MirrorStatus report) {
    long oldest = report.getLag().getOldestEpochMillis();
    return oldest == 0 ? 0 : Math.max(0, System.currentTimeMillis() - oldest) / 1e3;
  }
}
