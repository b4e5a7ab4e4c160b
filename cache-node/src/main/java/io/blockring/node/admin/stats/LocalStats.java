package io.blockring.node.admin.stats;

import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.admin.api.StatusHandler;
import io.blockring.node.read.ReadCounters;
import io.blockring.node.read.fill.FillCounters;
import io.blockring.node.read.fill.TierCounts;
import io.blockring.store.BlockStore;
import io.blockring.store.StoreStatistics;
import io.blockring.wire.v1.DiskStatus;
import io.blockring.wire.v1.FigureSample;
import io.blockring.wire.v1.HandoffProgress;
import io.blockring.wire.v1.ReadsQuery;
import io.blockring.wire.v1.SampledReads;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsRequest;
import io.blockring.wire.v1.Warmup;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/** The stats of this node, for the member that shows the cluster. */
public final class LocalStats {
  private final BlockStore store;
  private final SampleHistory history;
  private final LocalProblems problems;
  private final Supplier<HandoffProgress> handoff;
  private final Supplier<List<Warmup>> warmups;
  private final Function<ReadsQuery, SampledReads> reads;

  /**
   * @param warmups that run here
   */
  public LocalStats(
      BlockStore store,
      SampleHistory history,
      LocalProblems problems,
      Supplier<HandoffProgress> handoff,
      Supplier<List<Warmup>> warmups,
      Function<ReadsQuery, SampledReads> reads) {
    this.reads = reads;
    this.store = store;
    this.warmups = warmups;
    this.handoff = handoff;
    this.history = history;
    this.problems = problems;
  }

  /**
   * Counters, problems and warm-ups of this node. Has its recent reads where the request asks for
   * them.
   */
  public Stats stats(StatsRequest request) {
    // Not negative and bounded by what is kept, whatever was sent.
    Duration window = Duration.ofMillis(Integer.toUnsignedLong(request.getWindowMillis()));
    Stats.Builder stats = Stats.newBuilder();
    if (request.hasReads()) {
      stats.setReads(reads.apply(request.getReads()));
    }
    return stats
        .addAllSamples(history.last(window))
        .addAllProblems(problems.at(System.nanoTime()))
        .addAllWarmups(warmups.get())
        .setHandoff(handoff.get())
        .addAllDisks(store.statistics().disks().stream().map(LocalStats::status).toList())
        .setVersion(StatusHandler.version())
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

  /** What readers got from this node and what its store holds, as of now. */
  public static FigureSample counted(
      long epochMillis, BlockStore store, ReadCounters reads, FillCounters fills) {
    StoreStatistics stored = store.statistics();
    TierCounts bytes = reads.bytes();
    return FigureSample.newBuilder()
        .setEpochMillis(epochMillis)
        .setDeliveredBytes(
            Arrays.stream(TierName.values()).mapToLong(tier -> forReaders(tier, bytes)).sum())
        .setMemoryBytes(forReaders(TierName.MEMORY, bytes))
        .setSsdBytes(forReaders(TierName.SSD, bytes))
        .setPeerBytes(forReaders(TierName.PEER, bytes))
        .setOriginBytes(forReaders(TierName.ORIGIN, bytes))
        .setSourceRegionBytes(forReaders(TierName.SOURCE_REGION, bytes))
        .setOriginBytesForReaders(reads.originBytesForReaders(fills.fetched()))
        .setStoreBlocks(stored.blocks())
        .setStoreBytes(stored.bytes())
        .setStoreCapacityBytes(stored.capacityBytes())
        .setStoreUsedBytes(stored.usedBytes())
        .setStoreCopyBytes(stored.copyBytes())
        .setStorePinnedBytes(stored.pinnedBytes())
        .build();
  }

  private static long forReaders(TierName tier, TierCounts counts) {
    return counts.sum(tier, TrafficClass.READ) + counts.sum(tier, TrafficClass.READ_AHEAD);
  }
}
