package io.blockring.node.admin.metrics;

import io.blockring.node.admin.stats.MountReports;
import io.blockring.node.admin.stats.UnsavedFiles;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.metadata.MetadataCounters;
import io.blockring.wire.v1.UnsavedRecord;

/** Shows the waits for names, as this node counts them and as mounts report them. */
public final class NameMeters {
  private NameMeters() {}

  /** Shows what this node has counted as an owner of names. */
  public static void bind(Metrics metrics, MetadataCounters names) {
    metrics.counter(NodeMeter.METADATA_ORIGIN_WAITS, names.originWaits::sum);
    metrics.counter(
        NodeMeter.METADATA_ORIGIN_WAIT_SECONDS, () -> names.originWaitNanos.sum() / 1e9);
    metrics.counter(NodeMeter.METADATA_CHECKS, names.checks::sum);
    metrics.counter(NodeMeter.METADATA_EVICTED_PAGES, names.evictedPages::sum);
    metrics.gauge(NodeMeter.METADATA_FOLDERS_OVER_BUDGET, () -> names.overBudget().size());
  }

  /** Shows the write protocol. */
  public static void bindWrites(Metrics metrics, MetadataCache cache, MetadataCounters names) {
    metrics.gauge(NodeMeter.WRITE_MARKED_KEYS, cache.marked::count);
    metrics.gauge(NodeMeter.WRITE_QUORUM, () -> cache.quorum.trouble() == null ? 1 : 0);
    metrics.counter(NodeMeter.WRITE_FENCES, names.fences::sum);
    metrics.counter(NodeMeter.WRITE_LEASES_WAITED_OUT, names.leasesWaitedOut::sum);
  }

  /** Shows the sums of the reports. The mounts' errors of reads count as failed reads too. */
  public static void bindMounts(Metrics metrics, MountReports mounts, UnsavedFiles unsaved) {
    metrics.counter(NodeMeter.MOUNT_REPORTS, mounts.reports::sum);
    metrics.counter(NodeMeter.MOUNT_WAIT_SECONDS, () -> mounts.namesMicros.sum() / 1e6, "names");
    metrics.counter(NodeMeter.MOUNT_WAIT_SECONDS, () -> mounts.bytesMicros.sum() / 1e6, "bytes");
    metrics.counter(NodeMeter.MOUNT_WAIT_SECONDS, () -> mounts.savesMicros.sum() / 1e6, "saves");
    metrics.counter(
        NodeMeter.MOUNT_WAIT_SECONDS, () -> mounts.stagingMicros.sum() / 1e6, "staging");
    metrics.counter(NodeMeter.MOUNT_ERRORS, mounts.ioErrors::sum, "EIO", "read");
    metrics.counter(NodeMeter.MOUNT_ERRORS, mounts.accessErrors::sum, "EACCES", "read");
    metrics.counter(NodeMeter.MOUNT_ERRORS, mounts.writeErrors::sum, "any", "write");
    metrics.gauge(
        NodeMeter.MOUNT_FAILED_COMMITS, () -> unsaved.sum(UnsavedRecord::getPending), "pending");
    metrics.gauge(
        NodeMeter.MOUNT_FAILED_COMMITS, () -> unsaved.sum(UnsavedRecord::getSetAside), "set_aside");
    metrics.counter(NodeMeter.READ_FAILURES, mounts::errors, "mount");
  }
}
