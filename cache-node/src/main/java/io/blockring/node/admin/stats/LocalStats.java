package io.blockring.node.admin.stats;

import io.blockring.client.read.ReadException;
import io.blockring.client.read.TierName;
import io.blockring.node.cluster.handoff.Handoff;
import io.blockring.node.metadata.MetadataCounters;
import io.blockring.node.read.Outcomes;
import io.blockring.node.read.Outcomes.Outcome;
import io.blockring.node.read.ReadCounters;
import io.blockring.node.read.fill.FillCounters;
import io.blockring.node.read.fill.TierCounts;
import io.blockring.node.write.WriteProgress;
import io.blockring.store.BlockStore;
import io.blockring.store.StoreStatistics;
import io.blockring.wire.v1.DiskStatus;
import io.blockring.wire.v1.ReadsQuery;
import io.blockring.wire.v1.SampledReads;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsRequest;
import io.blockring.wire.v1.StatsSample;
import io.blockring.wire.v1.Warmup;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Collects the stats of this node for the member that shows the cluster.
 *
 * @param warmups supplies the runs that are under way here
 */
public record LocalStats(
    BlockStore store,
    SampleHistory history,
    LocalProblems problems,
    Handoff handoff,
    Supplier<List<Warmup>> warmups,
    Function<ReadsQuery, SampledReads> reads) {

  /** Returns the counters, problems and warm-ups, and the recent reads if the request asks. */
  public Stats stats(StatsRequest request) {
    // Whatever was sent, the window is not negative, and the history bounds it.
    Duration window = Duration.ofMillis(Integer.toUnsignedLong(request.getWindowMillis()));
    Stats.Builder stats = Stats.newBuilder();
    if (request.hasReads()) {
      stats.setReads(reads.apply(request.getReads()));
    }
    return stats
        .addAllSamples(history.last(window))
        .addAllProblems(problems.at(System.nanoTime()))
        .addAllWarmups(warmups.get())
        .setHandoff(handoff.progress())
        .setHandoffBytesPerSecond(handoff.usualRate())
        .addAllDisks(store.statistics().disks().stream().map(LocalStats::status).toList())
        .setVersion(version())
        .build();
  }

  private static DiskStatus status(StoreStatistics.Disk disk) {
    return DiskStatus.newBuilder()
        .setPath(disk.path())
        .setState(
            switch (disk.state()) {
              case HEALTHY -> DiskStatus.State.HEALTHY;
              case READ_ONLY -> DiskStatus.State.READ_ONLY;
              case SUSPECT -> DiskStatus.State.SUSPECT;
              case DOWN -> DiskStatus.State.DOWN;
            })
        .setTrouble(disk.trouble())
        .setStoreBytes(disk.bytes())
        .setBudgetBytes(disk.budgetBytes())
        .setFreeBytes(disk.freeBytes())
        .setIsFull(disk.isFull())
        .build();
  }

  /** Takes a sample of what readers got from this node and of what its store holds. */
  public static StatsSample counted(
      long epochMillis,
      BlockStore store,
      ReadCounters reads,
      FillCounters fills,
      MetadataCounters names,
      MountReports mounts) {
    StoreStatistics stored = store.statistics();
    TierCounts bytes = reads.bytes();
    long mountErrors = mounts.errors();
    long failed =
        Arrays.stream(ReadException.Kind.values())
            .filter(
                kind -> kind != ReadException.Kind.NOT_FOUND && kind != ReadException.Kind.CHANGED)
            .mapToLong(reads::failures)
            .sum();
    return StatsSample.newBuilder()
        .setEpochMillis(epochMillis)
        .setDeliveredBytes(bytes.forReaders(TierName.values()))
        .setMemoryBytes(bytes.forReaders(TierName.MEMORY))
        .setSsdBytes(bytes.forReaders(TierName.SSD))
        .setPeerBytes(bytes.forReaders(TierName.PEER))
        .setOriginBytes(bytes.forReaders(TierName.ORIGIN))
        .setSourceRegionBytes(bytes.forReaders(TierName.SOURCE_REGION))
        .setOriginBytesForReaders(reads.originBytesForReaders(fills.fetched()))
        .setStoreBlocks(stored.blocks())
        .setStoreBytes(stored.bytes())
        .setStoreCapacityBytes(stored.capacityBytes())
        .setStoreUsedBytes(stored.usedBytes())
        .setStoreCopyBytes(stored.copyBytes())
        .setStorePinnedBytes(stored.pinnedBytes())
        .setOriginNameWaits(names.originWaits.sum())
        .setOriginNameWaitMillis(names.originWaitNanos.sum() / 1_000_000)
        .setFailedReads(failed + mountErrors)
        .setMountErrors(mountErrors)
        .build();
  }

  /** Adds saves and the Hub endpoint to a sample. */
  public static StatsSample withRequests(
      StatsSample sample,
      WriteProgress.All writes,
      MountReports mounts,
      UnsavedFiles unsaved,
      Outcomes hub) {
    return sample.toBuilder()
        .setWrites(writes.ofMounts.count() + writes.ofS3.count())
        .setWriteMicros(writes.ofMounts.micros.sum() + writes.ofS3.micros.sum())
        .setWrittenBytes(writes.ofMounts.bytes.sum() + writes.ofS3.bytes.sum())
        .setFailedWrites(
            writes.ofMounts.count(Outcome.FAILED)
                + writes.ofS3.count(Outcome.FAILED)
                + mounts.writeErrors.sum())
        .setUnsavedFiles(unsaved.sum(one -> one.getPending() + one.getSetAside()))
        .setHubRequests(hub.count())
        .setHubMicros(hub.micros.sum())
        .setFailedHubRequests(hub.count(Outcome.FAILED))
        .build();
  }

  /** Returns the version of the jar that this node runs from. */
  public static String version() {
    String version = LocalStats.class.getPackage().getImplementationVersion();
    return version == null ? "development" : version;
  }
}
