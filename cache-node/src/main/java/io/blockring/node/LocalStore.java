package io.blockring.node;

import io.blockring.client.names.VolumeId;
import io.blockring.node.config.LimitSettings.Pool;
import io.blockring.node.config.MemoryPlan;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.StartException;
import io.blockring.node.config.VolumeSettings;
import io.blockring.store.SsdBlockStore;
import io.blockring.store.StoreSettings;
import io.blockring.store.VolumeKeeping;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Opens the node's blocks on its disks, as its settings say. */
final class LocalStore {
  private LocalStore() {}

  static SsdBlockStore open(NodeSettings settings) throws StartException {
    List<StoreSettings.DiskSettings> disks =
        settings.store().disksOr(settings.node()).stream()
            .map(disk ->
                new StoreSettings.DiskSettings(
                    disk.path(),
                    size -> disk.budget().bytes(size, 0),
                    disk.freeSpaceFloor().bytes()))
            .toList();
    try {
      int readThreads = settings.limits().threads(Pool.DISK_READS);
      int writeThreads = settings.limits().threads(Pool.DISK_WRITES);
      long budget = settings.store().budgetBytes(settings.node());
      double copyFraction = settings.store().localCopies().fractionOf(budget);
      long indexBytes = MemoryPlan.of(settings).indexBytes();
      return SsdBlockStore.open(
          StoreSettings.of(disks, readThreads, writeThreads, copyFraction, indexBytes)
              .withVolumes(keepings(settings)));
    } catch (IOException | IllegalArgumentException e) {
      throw new StartException("store.disks: " + e.getMessage(), e);
    }
  }

  /** Volumes with the same id share an entry. The settings ensure that they agree. */
  static Map<VolumeId, VolumeKeeping> keepings(NodeSettings settings) {
    long budget = settings.store().budgetBytes(settings.node());
    Map<VolumeId, VolumeKeeping> keepings = new HashMap<>();
    for (VolumeSettings volume : settings.volumes().values()) {
      VolumeSettings.Share share = volume.store();
      double floor = share.floor().fractionOf(budget);
      double ceiling = share.ceiling().fractionOf(budget);
      keepings.put(
          volume.id(),
          new VolumeKeeping(volume.compression(), floor, ceiling, share.ttl(), share.priority()));
    }
    return keepings;
  }
}
