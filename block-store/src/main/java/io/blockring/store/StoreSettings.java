package io.blockring.store;

import io.blockring.client.names.VolumeId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The settings of a block store.
 *
 * @param disks where blocks are kept; at least one, no path twice
 * @param extentBytes the largest block that can be kept: a power of two from 2 MiB to 16 MiB.
 *     Changing it empties the store
 * @param readThreads the reading threads of each disk
 * @param writeThreads the writing threads of each disk
 * @param queueBound how many reads, and how many writes, may wait for a disk; more are refused
 * @param indexMemoryBytes the most heap that the index takes, in equal parts for the disks. A block
 *     takes about 32 bytes, and a disk whose part is full evicts
 * @param flushInterval the longest time until written blocks are made durable
 * @param flushBytes how many written bytes cause an earlier flush
 * @param readDeadline how long a read waits for a busy disk, its time in the queue included, before
 *     it is a miss; the disk hangs when a call takes longer, or four times as long to write. A
 *     quarter of it is {@link #slowReadLimit}
 * @param retryAfter how long a disk in trouble is left alone between two trials
 * @param scrubPeriod the time in which every block is read and verified once
 * @param localCopies the share of a full disk that local copies may keep, 0 to 1
 * @param volumes the settings by volume; other volumes get {@link VolumeKeeping#DEFAULT}
 */
public record StoreSettings(
    List<DiskSettings> disks,
    int extentBytes,
    int readThreads,
    int writeThreads,
    int queueBound,
    long indexMemoryBytes,
    Duration flushInterval,
    long flushBytes,
    Duration readDeadline,
    Duration retryAfter,
    Duration scrubPeriod,
    double localCopies,
    Map<VolumeId, VolumeKeeping> volumes) {

  /** A new disk that is full of full blocks has at most this many files, up to 64 TiB. */
  public static final int FILES_PER_DISK = 256;

  static final int EXTENT_BYTES = 4 << 20;

  private static final int MIN_EXTENT_BYTES = 2 << 20;
  private static final int MAX_EXTENT_BYTES = 16 << 20;

  public StoreSettings {
    disks = List.copyOf(disks);
    volumes = Map.copyOf(volumes);
    require(!disks.isEmpty(), "disks", disks.size(), "at least 1");
    long paths =
        disks.stream().map(disk -> disk.path().toAbsolutePath().normalize()).distinct().count();
    require(paths == disks.size(), "disks", disks, "each path once");
    require(
        Integer.bitCount(extentBytes) == 1
            && extentBytes >= MIN_EXTENT_BYTES
            && extentBytes <= MAX_EXTENT_BYTES,
        "extentBytes",
        extentBytes,
        "a power of two from " + MIN_EXTENT_BYTES + " to " + MAX_EXTENT_BYTES);
    require(readThreads > 0, "readThreads", readThreads, "at least 1");
    require(writeThreads > 0, "writeThreads", writeThreads, "at least 1");
    require(queueBound > 0, "queueBound", queueBound, "at least 1");
    require(indexMemoryBytes > 0, "indexMemoryBytes", indexMemoryBytes, "at least 1");
    require(flushInterval.isPositive(), "flushInterval", flushInterval, "above 0");
    require(flushBytes > 0, "flushBytes", flushBytes, "at least 1");
    require(readDeadline.isPositive(), "readDeadline", readDeadline, "above 0");
    require(retryAfter.isPositive(), "retryAfter", retryAfter, "above 0");
    require(scrubPeriod.isPositive(), "scrubPeriod", scrubPeriod, "above 0");
  }

  /**
   * Returns how many files a disk has when it is full of full blocks. They stay open, each with two
   * descriptors. A disk that was used before keeps the size of its files, which this reads there.
   */
  public static long segmentFiles(Path disk, long budgetBytes) {
    return DiskFormat.segmentFiles(disk, EXTENT_BYTES, budgetBytes);
  }

  /** Returns the default settings for these disks. */
  public static StoreSettings of(List<DiskSettings> disks) {
    return of(disks, 4, 2, 0.25, 512L << 20);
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
        EXTENT_BYTES,
        readThreads,
        writeThreads,
        256,
        indexMemoryBytes,
        Duration.ofSeconds(1),
        256L << 20,
        Duration.ofSeconds(2),
        Duration.ofSeconds(2),
        Duration.ofDays(14),
        localCopies,
        Map.of());
  }

  /**
   * How long one lease's reads may wait for the device, the queue not counted. After that the block
   * is a miss, and the disk has failed once.
   */
  Duration slowReadLimit() {
    return readDeadline.dividedBy(4);
  }

  /** Returns these settings with other settings of the volumes. */
  public StoreSettings withVolumes(Map<VolumeId, VolumeKeeping> other) {
    return new StoreSettings(
        disks,
        extentBytes,
        readThreads,
        writeThreads,
        queueBound,
        indexMemoryBytes,
        flushInterval,
        flushBytes,
        readDeadline,
        retryAfter,
        scrubPeriod,
        localCopies,
        other);
  }

  /**
   * The settings of one disk, on which the store uses one directory.
   *
   * @param budget how much of the disk may be used, index included
   * @param freeFloorBytes what should stay free for others; the store shrinks when they take it
   */
  public record DiskSettings(Path path, Budget budget, long freeFloorBytes) {
    public DiskSettings {
      require(freeFloorBytes >= 0, "freeFloorBytes", freeFloorBytes, "at least 0");
    }
  }

  /** How much of a disk the store may use. */
  public sealed interface Budget {
    /** A number of bytes. */
    record Bytes(long bytes) implements Budget {
      public Bytes {
        require(bytes > 0, "budget bytes", bytes, "at least 1");
      }
    }

    /** A share of the file system's size. */
    record Percent(int percent) implements Budget {
      public Percent {
        require(percent > 0 && percent <= 100, "budget percent", percent, "1 to 100");
      }
    }
  }

  private static void require(boolean isTrue, String name, Object value, String wanted) {
    if (!isTrue) {
      throw new IllegalArgumentException("store: " + name + " is " + value + ", must be " + wanted);
    }
  }
}
