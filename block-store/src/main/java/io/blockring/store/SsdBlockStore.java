package io.blockring.store;

import static io.blockring.store.ExtentFiles.EXTENT_BYTES;

import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.Digest;
import io.blockring.client.names.VolumeId;
import io.blockring.store.StoreSettings.DiskSettings;
import io.blockring.store.disk.Directory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The blocks of a node on its SSDs. Each disk stands alone: one that fails takes its blocks with
 * it, as misses, and new blocks go to the others.
 */
public final class SsdBlockStore implements BlockStore {
  private final boolean keepsCopies;
  private final StoreCounters counters = new StoreCounters();
  private final List<DiskBay> bays;
  private final PeriodicTask watch;

  /** The disks that are open now. */
  volatile List<Disk> disks = List.of();

  private SsdBlockStore(StoreSettings settings, LongSupplier nanoTime) {
    List<DiskBay> all = new ArrayList<>();
    for (DiskSettings disk : settings.disks()) {
      String name = "disk-" + all.size();
      all.add(new DiskBay(disk, settings, counters, name, nanoTime, this::findDisks));
    }
    this.keepsCopies = settings.localCopies() > 0;
    this.bays = List.copyOf(all);
    this.watch = PeriodicTask.onPlatformThread("store-watch", DiskWatch.INTERVAL, this::look);
  }

  private void look() {
    for (Disk disk : disks) {
      disk.watch.look();
      disk.table.countUses();
    }
  }

  /**
   * Opens all disks in parallel. Reads their indexes only, so that it is quick. A disk that cannot
   * be opened is tried again until it can.
   *
   * @throws IOException when a directory belongs to another store, or when no disk can be opened
   * @throws IllegalArgumentException when a budget is too small
   */
  public static SsdBlockStore open(StoreSettings settings) throws IOException {
    return open(settings, System::nanoTime);
  }

  static SsdBlockStore open(StoreSettings settings, LongSupplier nanoTime) throws IOException {
    SsdBlockStore store = new SsdBlockStore(settings, nanoTime);
    try {
      store.openDisks();
      store.bays.forEach(DiskBay::start);
      store.watch.start();
      return store;
    } catch (IOException | RuntimeException e) {
      store.bays.forEach(DiskBay::close);
      throw e;
    }
  }

  private void openDisks() throws IOException {
    Map<DiskBay, Future<?>> openings = new LinkedHashMap<>();
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofPlatform().name("store-open-", 0).factory())) {
      bays.forEach(bay -> openings.put(bay, threads.submit(bay::open)));
    }
    int failures = 0;
    for (var opening : openings.entrySet()) {
      if (opening.getValue().state() == Future.State.FAILED) {
        Throwable cause = opening.getValue().exceptionNow();
        if (!(cause instanceof IOException e)) {
          throw cause instanceof RuntimeException unchecked
              ? unchecked
              : new IllegalStateException(cause);
        }
        if (e instanceof Directory.DirectoryInUseException || ++failures == bays.size()) {
          throw e;
        }
        opening.getKey().failedToOpen(e);
      }
    }
  }

  private synchronized void findDisks() {
    disks = bays.stream().map(DiskBay::disk).filter(Objects::nonNull).toList();
  }

  /**
   * Applies new settings of the volumes, also to the blocks that are stored already.
   *
   * @param volumes the settings by volume; other volumes get {@link VolumeKeeping#DEFAULT}
   * @throws IllegalArgumentException when more volumes have had shares of their own than the limit
   *     allows
   */
  public void keep(Map<VolumeId, VolumeKeeping> volumes) {
    bays.forEach(bay -> bay.keep(volumes));
  }

  @Override
  public @Nullable BlockLease lease(BlockKey key) {
    long fingerprint = FingerprintMap.of(key);
    for (Disk disk : disks) {
      BlockLease lease = disk.lease(key, fingerprint);
      if (lease != null) {
        return lease;
      }
    }
    return null;
  }

  @Override
  public boolean contains(BlockKey key) {
    long fingerprint = FingerprintMap.of(key);
    for (Disk disk : disks) {
      if (disk.contains(fingerprint)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the directory of the disk that a reader of this block waits for, because the disk is
   * loading the block or does not answer. Returns null when there is no such disk.
   */
  public @Nullable String awaitedDisk(BlockKey key) {
    for (Disk disk : disks) {
      Place place = disk.table.find(FingerprintMap.of(key));
      if (place != null
          && (!disk.health.isAnswering()
              || disk.watch.loads.stream().anyMatch(load -> load.isOf(place)))) {
        return disk.toString();
      }
    }
    return null;
  }

  @Override
  public @Nullable Reservation reserve(
      BlockKey key, VolumeId volume, long placementHash, int length) {
    return reserve(key, volume, placementHash, length, false, false);
  }

  @Override
  public @Nullable Reservation reserveCopy(
      BlockKey key, VolumeId volume, long placementHash, int length, boolean isSpare) {
    return keepsCopies ? reserve(key, volume, placementHash, length, true, isSpare) : null;
  }

  @Override
  public boolean keepsCopies() {
    return keepsCopies;
  }

  @Override
  public boolean isCopy(BlockKey key) {
    long fingerprint = FingerprintMap.of(key);
    return disks.stream()
        .anyMatch(disk -> disk.health.isReadable() && disk.table.isCopy(fingerprint));
  }

  private @Nullable Reservation reserve(
      BlockKey key,
      VolumeId volume,
      long placementHash,
      int length,
      boolean isCopy,
      boolean isSpare) {
    if (length <= 0 || length > EXTENT_BYTES) {
      throw new IllegalArgumentException(
          "block " + key + " has " + length + " bytes, must have 1 to " + EXTENT_BYTES);
    }
    if (contains(key)) {
      return null;
    }
    return diskFor(FingerprintMap.of(key))
        .map(disk -> disk.reserve(key, volume, placementHash, length, isCopy, isSpare))
        .orElse(null);
  }

  @Override
  public boolean expect(BlockKey key, VolumeId volume) {
    long fingerprint = FingerprintMap.of(key);
    return diskFor(fingerprint).map(disk -> disk.table.expect(fingerprint, volume)).orElse(false);
  }

  @Override
  public void endExpecting(BlockKey key) {
    long fingerprint = FingerprintMap.of(key);
    disks.forEach(disk -> disk.table.endExpecting(fingerprint));
  }

  private Optional<Disk> diskFor(long fingerprint) {
    Disk best = null;
    for (Disk disk : disks) {
      if (disk.health.isWritable()
          && (best == null || score(fingerprint, disk) < score(fingerprint, best))) {
        best = disk;
      }
    }
    return Optional.ofNullable(best);
  }

  /**
   * Scores a disk for a block by weighted rendezvous hashing, so a disk that comes or goes moves no
   * block between the others. The lowest score wins. Scores are exponentially distributed with the
   * budget as their rate, which gives each disk its fair share.
   */
  private static double score(long fingerprint, Disk disk) {
    long hash = Digest.mix(fingerprint ^ Digest.mix(disk.format.diskId()));
    double uniform = ((hash >>> 11) + 0.5) * 0x1.0p-53;
    return -Math.log(uniform) / disk.capacity.budgetBytes();
  }

  @Override
  public boolean isWritable() {
    return disks.stream().anyMatch(disk -> disk.health.isWritable());
  }

  @Override
  public boolean isBehind() {
    return disks.stream().anyMatch(disk -> disk.health.isWritable() && disk.isBehind());
  }

  @Override
  public void drop(BlockKey key, DropReason reason) {
    long fingerprint = FingerprintMap.of(key);
    disks.forEach(disk -> disk.drop(fingerprint, reason));
  }

  @Override
  public void setCopy(BlockKey key, boolean isCopy) {
    long fingerprint = FingerprintMap.of(key);
    disks.forEach(disk -> disk.table.setCopy(fingerprint, isCopy));
  }

  @Override
  public void renew(BlockKey key) {
    long fingerprint = FingerprintMap.of(key);
    disks.forEach(disk -> disk.table.renew(fingerprint));
  }

  @Override
  public KeepCounts keep(KeepAction action, BlockKey key, VolumeId volume) {
    long fingerprint = FingerprintMap.of(key);
    for (Disk disk : disks) {
      if (disk.contains(fingerprint)) {
        return switch (action) {
          case PIN -> disk.pins.pin(key, fingerprint);
          case UNPIN -> disk.pins.unpin(key, fingerprint, disk.tenants.shareOf(volume));
          case EVICT -> disk.pins.evict(fingerprint);
        };
      }
    }
    return KeepCounts.ABSENT;
  }

  @Override
  public boolean isPinned(BlockKey key) {
    long fingerprint = FingerprintMap.of(key);
    return disks.stream()
        .anyMatch(disk -> disk.health.isReadable() && disk.pins.isPinned(fingerprint));
  }

  @Override
  public long roomFor(Set<VolumeId> volumes, boolean isPinned) {
    return disks.stream()
        .filter(disk -> disk.health.isWritable())
        .mapToLong(disk -> disk.table.roomFor(volumes, isPinned))
        .filter(room -> !isPinned || room >= ExtentFiles.FULL_ROOM) // Less holds no full block.
        .sum();
  }

  @Override
  public KeepCounts unpinAll() {
    return disks.stream()
        .map(disk -> disk.pins.unpinAll())
        .reduce(KeepCounts.NONE, KeepCounts::plus);
  }

  @Override
  public BlockWalk walk(BlockWalk.Filter filter) {
    List<Disk> open = disks;
    return new BlockWalk(open, open.size() == bays.size(), filter);
  }

  @Override
  public StoreStatistics statistics() {
    return bays.stream().map(DiskBay::statistics).reduce(StoreStatistics::plus).orElseThrow();
  }

  /**
   * Gives a block another key, and rewrites only its header for that. Nobody may read the old key
   * meanwhile. The change is durable after the next flush.
   *
   * @param length the bytes that the block must have
   * @return false when there is no such block, the new key has one, or the disk fails
   */
  public CompletableFuture<Boolean> rename(BlockKey from, BlockKey to, int length) {
    long fingerprint = FingerprintMap.of(from);
    for (Disk disk : disks) {
      // Suspect reads do not matter here. A short stall would else cost all blocks of a save.
      if (disk.health.writes.isUp() && disk.table.find(fingerprint) != null && !contains(to)) {
        return disk.renames.call(() -> disk.rename(from, to, length), () -> false);
      }
    }
    return CompletableFuture.completedFuture(false);
  }

  public StoreCounters counters() {
    return counters;
  }

  @Override
  public void close() {
    watch.stop();
    bays.forEach(DiskBay::close);
  }
}
