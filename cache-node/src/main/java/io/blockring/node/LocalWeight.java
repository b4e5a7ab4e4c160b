package io.blockring.node;

import io.blockring.node.config.NodeSettings;
import io.blockring.store.BlockStore;
import io.blockring.store.StoreStatistics;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The weight that this node asks for: that of its settings, less the shares of disks that stay
 * down. A disk counts as down, or as back, only after {@code cluster.grace}, so a disk that comes
 * and goes moves no block. A node without any disk keeps the least weight, so that a cluster of
 * such nodes still has owners. One thread asks it every few seconds.
 */
final class LocalWeight implements IntSupplier {

  private final int whole;
  private final long[] budgets;
  private final Supplier<List<StoreStatistics.DiskState>> states;
  private final long timeoutNanos;
  private final LongSupplier nanoTime;
  private final boolean[] isOut;

  /** For each disk, the time since which its state differs from how it counts. */
  private final Map<Integer, Long> otherSince = new HashMap<>();

  /**
   * @param whole the weight with all disks
   * @param budgets the disks' budgets in bytes
   * @param states gives the disks' states, in the same order
   * @param nanoTime a monotonic clock
   */
  LocalWeight(
      int whole,
      long[] budgets,
      Supplier<List<StoreStatistics.DiskState>> states,
      Duration timeout,
      LongSupplier nanoTime) {
    this.whole = whole;
    this.budgets = budgets.clone();
    this.states = states;
    this.timeoutNanos = timeout.toNanos();
    this.nanoTime = nanoTime;
    this.isOut = new boolean[budgets.length];
  }

  static LocalWeight of(NodeSettings settings, BlockStore store) {
    return new LocalWeight(
        settings.weightUnits(),
        settings.store().budgets(settings.node()),
        () -> store.statistics().disks().stream().map(StoreStatistics.Disk::state).toList(),
        settings.cluster().grace(),
        System::nanoTime);
  }

  @Override
  public int getAsInt() {
    List<StoreStatistics.DiskState> now = states.get();
    double all = 0;
    double in = 0;
    for (int disk = 0; disk < budgets.length; disk++) {
      look(disk, now.get(disk) == StoreStatistics.DiskState.DOWN);
      all += budgets[disk];
      in += isOut[disk] ? 0 : budgets[disk];
    }
    return in == all ? whole : Math.max(Math.min(1, whole), (int) Math.ceil(whole * (in / all)));
  }

  private void look(int disk, boolean isDown) {
    long now = nanoTime.getAsLong();
    if (isDown == isOut[disk] || now - otherSince.computeIfAbsent(disk, _ -> now) >= timeoutNanos) {
      isOut[disk] = isDown;
      otherSince.remove(disk);
    }
  }
}
