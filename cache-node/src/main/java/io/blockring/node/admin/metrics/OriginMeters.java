package io.blockring.node.admin.metrics;

import io.blockring.client.read.OriginException;
import io.blockring.client.read.TierName;
import io.blockring.node.volumes.BucketHealth;
import io.blockring.node.volumes.Budgets;
import io.blockring.node.volumes.Mirrors;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.OriginBudget;
import io.blockring.origin.OriginCounters;
import io.blockring.wire.v1.MirrorStatus;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Shows what the origins of the volumes were asked, and how they answered. */
public final class OriginMeters {
  private final Metrics metrics;
  private final VolumeTable volumes;
  private final Budgets budgets;
  private final Mirrors mirrors;

  /** A volume may be opened many times, but a meter is registered only once. */
  private final Set<String> shown = ConcurrentHashMap.newKeySet();

  public OriginMeters(Metrics metrics, VolumeTable volumes, Budgets budgets, Mirrors mirrors) {
    this.metrics = metrics;
    this.volumes = volumes;
    this.budgets = budgets;
    this.mirrors = mirrors;
  }

  /** Shows a volume that was opened. Its meters stay when the volume is removed. */
  public void show(Volume volume) {
    String name = volume.name();
    if (shown.add(name)) {
      showBudget(name, budgets.of(name));
      showOutage(name);
    }
    showRequests(name, volume.tier());
    if (volume.localBucket() != null) {
      showRequests(name, TierName.ORIGIN);
    }
    if (volume.settings().isMirror() && shown.add(name + "/mirror")) {
      showMirror(name, volume.localBucket() != null);
    }
  }

  private void showRequests(String volume, TierName tier) {
    if (!shown.add(volume + "/" + tier)) {
      return;
    }
    OriginCounters counters = budgets.counters(volume, tier);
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
    metrics.gauge(
        NodeMeter.ORIGIN_CONCURRENCY_LIMIT, counters.concurrencyLimit::get, volume, source);
  }

  private void showBudget(String volume, OriginBudget budget) {
    metrics.gauge(NodeMeter.ORIGIN_BUDGET_SPENT_BYTES, () -> budget.spent().bytes(), volume);
    metrics.gauge(NodeMeter.ORIGIN_BUDGET_BYTES, budget::bytesPerDay, volume);
    metrics.counter(NodeMeter.ORIGIN_BUDGET_REFUSED, budget::refused, volume);
  }

  private void showMirror(String volume, boolean hasLocalBucket) {
    metrics.gauge(
        NodeMeter.MIRROR_LAG_OBJECTS, () -> mirrors.report(volume).getLag().getObjects(), volume);
    metrics.gauge(
        NodeMeter.MIRROR_LAG_BYTES, () -> mirrors.report(volume).getLag().getBytes(), volume);
    metrics.gauge(NodeMeter.MIRROR_LAG_SECONDS, () -> lagSeconds(mirrors.report(volume)), volume);
    // Counters show this node's own work only, so that their sum over the cluster is right.
    Supplier<MirrorStatus> own =
        () ->
            Objects.requireNonNullElse(
                mirrors.localReport(volume), MirrorStatus.getDefaultInstance());
    metrics.counter(
        NodeMeter.MIRROR_COPIED_OBJECTS, () -> own.get().getCopied().getObjects(), volume);
    metrics.counter(NodeMeter.MIRROR_COPIED_BYTES, () -> own.get().getCopied().getBytes(), volume);
    metrics.counter(NodeMeter.MIRROR_FAILED_COPIES, () -> own.get().getFailedCopies(), volume);
    if (hasLocalBucket) {
      metrics.gauge(
          NodeMeter.MIRROR_BUCKET_LEFT_ALONE,
          () -> mirrors.isLocalBucketAvoided(volume) ? 1 : 0,
          volume,
          "origin");
    }
  }

  private void showOutage(String volume) {
    Supplier<Optional<BucketHealth>> health =
        () -> Optional.ofNullable(volumes.byName(volume)).map(Volume::health);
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

  /** Returns the age of the oldest object without a current copy; 0 if there is none. */
  private static double lagSeconds(MirrorStatus report) {
    long oldest = report.getLag().getOldestEpochMillis();
    return oldest == 0 ? 0 : Math.max(0, System.currentTimeMillis() - oldest) / 1e3;
  }
}
