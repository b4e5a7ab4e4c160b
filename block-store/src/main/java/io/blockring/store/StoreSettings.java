package io.blockring.store;

import io.blockring.client.names.VolumeId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongUnaryOperator;

/**
 * The settings of a block store.
 *
 * @param disks where blocks are kept; at least one, no path twice
 * @param readThreads the reading threads of each disk
 * @param writeThreads the writing threads of each disk
 * @param indexMemoryBytes the most heap that the index takes, in equal parts for the disks. A block
 *     takes about 32 bytes, and a disk whose part is full evicts
 * @param flushInterval the longest time until written blocks are made durable
 * @param flushBytes how many written bytes cause an earlier flush
 * @param readDeadline how long a read waits for a busy disk, its time in the queue included, before
 *     it is a miss; the disk hangs when a call takes longer, or four times as long to write. A
 *     quarter of it is {@link #slowReadLimit}
 * @param retryAfter how long a disk in trouble is left alone between two trials
 * @param localCopies the share of a full disk that local copies may keep, 0 to 1
 * @param volumes the settings by volume; other volumes get {@link VolumeKeeping#DEFAULT}
 */
public record StoreSettings(
    List<DiskSettings> disks,
    int readThreads,
    int writeThreads,
    long indexMemoryBytes,
    Duration flushInterval,
    long flushBytes,
    Duration readDeadline,
    Duration retryAfter,
    double localCopies,
    Map<VolumeId, VolumeKeeping> volumes) {

  /** A new disk that is full of full blocks has at most this many files, up to 64 TiB. */
  public static final int FILES_PER_DISK = 256;

  public StoreSettings {
    disks = List.copyOf(disks);
    volumes = Map.copyOf(volumes);
    List<Path> paths =
        disks.stream().map(disk -> disk.path().toAbsolutePath().normalize()).toList();
    if (paths.isEmpty() || Set.copyOf(paths).size() < paths.size()) {
      throw new IllegalArgumentException(
          "store: disks is " + paths + ", must be at least 1, each path once");
    }
  }

  /**
   * Returns how many files a disk has when it is full of full blocks. They stay open, each with two
   * descriptors. A disk that was used before keeps the size of its files, which this reads there.
   */
  public static long segmentFiles(Path disk, long budgetBytes) {
    return DiskFormat.segmentFiles(disk, budgetBytes);
  }

  /** Returns the defaults for everything else. */
  public static StoreSettings of(
      List<DiskSettings> disks,
      int readThreads,
      int writeThreads,
      double localCopies,
      long indexMemoryBytes) {
    return new StoreSettings(
        disks,
        readThreads,
        writeThreads,
        indexMemoryBytes,
        Duration.ofSeconds(1),
        256L << 20,
        Duration.ofSeconds(2),
        Duration.ofSeconds(2),
        localCopies,
        Map.of());
  }

  /**
   * How long one lease's reads may wait for the device, the queue not counted. After that the block
   * is a miss, and the disk has failed once.
   */
  Duration slowReadLimit() {
    return Duration.ofNanos(readDeadline.toNanos() / 4);
  }

  /** With more bytes that are not yet durable, the disk cannot keep up. */
  long maxDirtyBytes() {
    return 2 * flushBytes;
  }

  /** Returns these settings with other settings of the volumes. */
  public StoreSettings withVolumes(Map<VolumeId, VolumeKeeping> other) {
    return new StoreSettings(
        disks,
        readThreads,
        writeThreads,
        indexMemoryBytes,
        flushInterval,
        flushBytes,
        readDeadline,
        retryAfter,
        localCopies,
        other);
  }

  /**
   * The settings of one disk, on which the store uses one directory.
   *
   * @param budget gives the bytes that may be used, index included, for the file system's size
   * @param freeFloorBytes what should stay free for others; the store shrinks when they take it
   */
  public record DiskSettings(Path path, LongUnaryOperator budget, long freeFloorBytes) {}
}
