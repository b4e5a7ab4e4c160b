package io.blockring.node.admin.stats;

import io.blockring.node.cluster.handoff.Handoff;
import io.blockring.store.BlockStore;
import io.blockring.store.StoreStatistics;
import io.blockring.wire.v1.DiskStatus;
import io.blockring.wire.v1.ReadsQuery;
import io.blockring.wire.v1.SampledReads;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsRequest;
import io.blockring.wire.v1.Warmup;
import java.time.Duration;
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
    Function<ReadsQuery, SampledReads> reads,
    long startedNanos) {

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
        .setUptimeMillis((System.nanoTime() - startedNanos) / 1_000_000)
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

  /** Returns the version of the jar that this node runs from. */
  public static String version() {
    String version = LocalStats.class.getPackage().getImplementationVersion();
    return version == null ? "development" : version;
  }
}
