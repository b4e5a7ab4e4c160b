package io.blockring.node.admin.metrics;

import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.MemoryTier;
import io.blockring.store.StoreCounters;
import io.blockring.store.StoreStatistics;
import java.util.List;
import java.util.function.Supplier;

/** Shows the blocks on disks and in memory, and the bytes in flight. */
public final class StoreMeters {
  private StoreMeters() {}

  /**
   * Shows a store and its disks.
   *
   * @param statistics is asked several times at every scrape, and always returns the same disks
   */
  public static void bind(
      Metrics metrics, StoreCounters counters, Supplier<StoreStatistics> statistics) {
    metrics.gauge(NodeMeter.STORE_BLOCKS, () -> statistics.get().blocks());
    metrics.gauge(NodeMeter.STORE_BYTES, () -> statistics.get().bytes());
    metrics.gauge(NodeMeter.STORE_BUDGET_BYTES, () -> statistics.get().budgetBytes());
    metrics.counter(NodeMeter.STORE_EVICTED_BLOCKS, counters.evictedBlocks::sum);
    metrics.counter(NodeMeter.STORE_EVICTED_BYTES, counters.evictedBytes::sum);
    metrics.counter(NodeMeter.STORE_EXPIRED_BLOCKS, counters.expiredBlocks::sum);
    metrics.counter(NodeMeter.STORE_CORRUPT_BLOCKS, counters.corruptBlocks::sum);
    metrics.counter(NodeMeter.STORE_REFUSED_BLOCKS, counters.refusedBlocks::sum);
    metrics.counter(NodeMeter.STORE_WRITTEN_BYTES, counters.writtenBytes::sum);
    metrics.counter(NodeMeter.STORE_PACKED_BYTES, counters.packedBytes::sum);
    metrics.counter(NodeMeter.STORE_PACKED_FROM_BYTES, counters.packedFromBytes::sum);
    metrics.counter(NodeMeter.STORE_SCRUBBED_BYTES, counters.scrubbedBytes::sum);
    metrics.gauge(NodeMeter.STORE_PINNED_BYTES, () -> statistics.get().pinnedBytes());
    metrics.gauge(NodeMeter.STORE_CAPACITY_BYTES, () -> statistics.get().capacityBytes());
    metrics.gauge(NodeMeter.STORE_USED_BYTES, () -> statistics.get().usedBytes());
    metrics.gauge(NodeMeter.STORE_COPY_BYTES, () -> statistics.get().copyBytes());
    metrics.gauge(NodeMeter.STORE_COPY_BLOCKS, () -> statistics.get().copyBlocks());
    metrics.gauge(NodeMeter.STORE_LEASES, () -> statistics.get().activeLeases());
    List<StoreStatistics.Disk> disks = statistics.get().disks();
    for (int i = 0; i < disks.size(); i++) {
      bindDisk(metrics, statistics, i, disks.get(i).path());
    }
  }

  private static void bindDisk(
      Metrics metrics, Supplier<StoreStatistics> statistics, int index, String path) {
    Supplier<StoreStatistics.Disk> disk = () -> statistics.get().disks().get(index);
    metrics.gauge(NodeMeter.DISK_HEALTHY, () -> disk.get().isHealthy() ? 1 : 0, path);
    metrics.gauge(NodeMeter.DISK_BYTES, () -> disk.get().bytes(), path);
    metrics.gauge(NodeMeter.DISK_BUDGET_BYTES, () -> disk.get().budgetBytes(), path);
    metrics.gauge(NodeMeter.DISK_FREE_BYTES, () -> disk.get().freeBytes(), path);
    metrics.gauge(NodeMeter.DISK_QUEUE, () -> disk.get().queuedTasks(), path);
    metrics.counter(NodeMeter.DISK_SHED, () -> disk.get().shedTasks(), path);
  }

  /** Shows the memory tier and the budget of bytes in flight. */
  public static void bindMemory(Metrics metrics, MemoryTier memory, ByteBudget budget) {
    metrics.gauge(NodeMeter.MEMORY_BYTES, memory::bytes);
    metrics.gauge(NodeMeter.IN_FLIGHT_BYTES, budget::bytesInFlight);
    metrics.gauge(NodeMeter.IN_FLIGHT_BUDGET_BYTES, budget::totalBytes);
    metrics.counter(NodeMeter.IN_FLIGHT_SHED, budget::refusals);
  }
}
