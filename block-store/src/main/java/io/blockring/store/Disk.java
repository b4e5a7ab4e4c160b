package io.blockring.store;

import static io.blockring.store.ExtentFiles.EXTENT_BYTES;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.VolumeId;
import io.blockring.store.BlockWalk.BlockHome;
import io.blockring.store.StoreSettings.DiskSettings;
import io.blockring.store.VolumeKeeping.Compression;
import io.blockring.store.disk.Directory;
import io.blockring.store.disk.DiskQueue;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One open disk: its blocks, and the parts that read, write and maintain them. The table's monitor
 * guards what is in memory (table, free space, batch, pending index records, counts); it is never
 * held across I/O, and a hit does not take it. Safe for many threads.
 */
final class Disk implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Disk.class);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration CLOSE_TIMEOUT_IN_TROUBLE = Duration.ofSeconds(1);

  /** How many reads, and how many writes, may wait for a disk. More are refused. */
  static final int MAX_QUEUED = 256;

  final StoreSettings settings;
  final StoreCounters counters;
  final Directory directory;
  final Capacity capacity;

  final BlockTable table;
  final Tenants tenants;
  final IndexLog log;
  final GroupCommit commits;
  final ExtentFiles files;

  // Reads and writes have their own threads, so that neither starves the other.
  final DiskQueue readers;
  final DiskQueue writers;

  /** A rename is a write, but must not wait behind a backlog of blocks. */
  final DiskQueue renames;

  final DiskHealth health;
  final DiskWatch watch;
  final BlockHeader.Recent headers = new BlockHeader.Recent();
  final VerifiedCells verifiedCells = new VerifiedCells();

  final DirectReads directReads;

  final DiskPins pins;
  final Upkeep upkeep;
  final Scrub scrub;

  /** The taken extents that still have their old pages, each with a lock for its first writers. */
  final Map<Integer, Object> undetached = new ConcurrentHashMap<>();

  /** Until then, local copies go to the page cache. It is a time of {@link System#nanoTime}. */
  volatile long spillsCopiesUntil = System.nanoTime();

  final DiskFormat format;

  /** Whether the files are closed. Only the closing thread uses this field. */
  private boolean isLeft;

  /**
   * Reads the index of a directory.
   *
   * @param directory is closed with this
   * @param nanoTime a monotonic clock
   * @param name the prefix of the names of the disk's threads
   */
  Disk(
      DiskSettings disk,
      StoreSettings settings,
      StoreCounters counters,
      Directory directory,
      FileStore fileStore,
      LongSupplier nanoTime,
      String name)
      throws IOException {
    this.settings = settings;
    this.counters = counters;
    this.directory = directory;
    this.capacity = Capacity.of(disk, settings, fileStore.getTotalSpace());
    this.format =
        DiskFormat.openOrReset(
            directory, Math.max(capacity.budgetBytes(), fileStore.getTotalSpace()));
    this.health = new DiskHealth(directory.path(), settings.retryAfter(), nanoTime);
    int maxBlocks = capacity.maxBlocks();
    int maxExtents = ExtentTable.maxExtents(capacity.extents(), maxBlocks);
    this.files = new ExtentFiles(directory, format, maxExtents);
    this.tenants = new Tenants(settings.volumes(), capacity.extents(), clock(nanoTime));
    this.table =
        new BlockTable(
            capacity.bytes(), maxBlocks, settings.localCopies(), tenants, counters, this::changed);
    table.sizeFor(IndexLog.maxBlocks(directory));
    this.log = new IndexLog(directory, format, table, table::restore);
    if (!table.restored()) {
      LOG.warn(
          "{}: some blocks are evicted, because the budget or the heap is smaller than before; the"
              + " index has room for {} extents and {} blocks, and loses even pinned blocks in later extents",
          this,
          maxExtents,
          maxBlocks);
      log.markIncomplete();
    }
    try {
      files.open(table.highWater());
      directory.sync();
      this.upkeep = new Upkeep(this, fileStore, disk.freeFloorBytes(), nanoTime, name + "-flush");
    } catch (IOException e) {
      release(true); // The bay tries again every few seconds.
      throw e;
    }
    this.commits = new GroupCommit(table, files, log);
    this.readers = new DiskQueue(name + "-read-", settings.readThreads(), MAX_QUEUED);
    this.writers = new DiskQueue(name + "-write-", settings.writeThreads(), MAX_QUEUED);
    this.renames = new DiskQueue(name + "-rename-", 1, MAX_QUEUED);
    writers.start();
    renames.start();
    this.directReads = new DirectReads(nanoTime);
    this.watch = new DiskWatch(this);
    this.pins = new DiskPins(this, table);
    this.scrub = new Scrub(this, name + "-scrub");
    upkeep.thread.start();
    scrub.thread.start();
  }

  /**
   * Takes a directory and reads its index.
   *
   * @param name the prefix of the names of the disk's threads
   * @param nanoTime a monotonic clock
   */
  static Disk open(
      DiskSettings disk,
      StoreSettings settings,
      StoreCounters counters,
      String name,
      LongSupplier nanoTime)
      throws IOException {
    long start = System.nanoTime();
    Directory directory = Directory.take(disk.path());
    try {
      FileStore fileStore = Files.getFileStore(directory.path());
      Disk opened = new Disk(disk, settings, counters, directory, fileStore, nanoTime, name);
      LOG.info(
          "{}: {} blocks, {} of {} bytes used; index read in {} ms",
          disk.path(),
          opened.table.blocks(),
          opened.table.usedBytes(),
          opened.capacity.bytes(),
          (System.nanoTime() - start) / 1_000_000);
      return opened;
    } catch (IOException | RuntimeException e) {
      directory.close();
      throw e;
    }
  }

  /** Returns a clock of seconds since 1970 that advances with the monotonic clock. */
  private static LongSupplier clock(LongSupplier nanoTime) {
    long startMillis = System.currentTimeMillis();
    long startNanos = nanoTime.getAsLong();
    return () -> (startMillis + (nanoTime.getAsLong() - startNanos) / 1_000_000) / 1000;
  }

  private void changed(IndexRecord record) {
    log.add(record);
  }

  @Override
  public String toString() {
    return directory.path().toString();
  }

  @Nullable StoredBlock lease(BlockKey key, long fingerprint) {
    Place place = health.isReadable() ? table.lease(fingerprint) : null;
    return place == null ? null : new StoredBlock(this, key, fingerprint, place);
  }

  boolean contains(long fingerprint) {
    return health.isReadable() && table.find(fingerprint) != null;
  }

  BlockStore.@Nullable Reservation reserve(
      BlockKey key,
      VolumeId volume,
      long placementHash,
      int length,
      boolean isCopy,
      boolean isSpare) {
    BlockHome home = BlockHome.of(volume, placementHash);
    Compression compression = tenants.compression(volume);
    var write =
        new BlockWrite(this, key, home, length, compression, tenants.shareOf(volume), isCopy);
    write.isSpare = isSpare;
    return write.reserve() ? write : null;
  }

  /** Whether so many bytes wait for their flush that new blocks are refused. */
  boolean isBehind() {
    synchronized (table) {
      return commits.dirtyBytes() > settings.maxDirtyBytes();
    }
  }

  /** See {@link SsdBlockStore#rename}. */
  boolean rename(BlockKey from, BlockKey to, int length) {
    Place place;
    synchronized (table) {
      place = table.find(FingerprintMap.of(from));
      if (place == null || place.length() != length) {
        return false;
      }
      table.hold(place);
    }
    try (Scratch room = Scratch.take()) {
      BlockHeader header = files.header(FingerprintMap.of(from), place, false);
      if (header == null || !header.key.equals(from)) {
        return false;
      }
      files.of(place.extent()).write(header.withKey(to, room.bytes()), files.headerPosition(place));
      synchronized (table) {
        boolean isRenamed = table.rename(FingerprintMap.of(from), FingerprintMap.of(to), place);
        if (isRenamed) {
          commits.written(FingerprintMap.of(to), place, BlockHeader.FIXED_BYTES);
        }
        return isRenamed;
      }
    } catch (IOException e) {
      upkeep.writeFailed(e);
      return false;
    } finally {
      table.release(place);
    }
  }

  void drop(long fingerprint, BlockStore.DropReason reason) {
    synchronized (table) {
      Place place = table.find(fingerprint);
      if (place != null && reason == BlockStore.DropReason.CORRUPT) {
        dropCorrupt(fingerprint, place);
      } else if (place != null) {
        table.remove(fingerprint, place);
      }
    }
  }

  /** Forgets a block that was found wrong, if it is still where it was. */
  void dropCorrupt(long fingerprint, Place place) {
    verifiedCells.forget(place);
    counters.corruptBlocks.add(table.remove(fingerprint, place) ? 1 : 0);
  }

  int queuedTasks() {
    return readers.queued() + writers.queued();
  }

  StoreStatistics statistics() {
    synchronized (table) {
      StoreStatistics.Disk disk =
          new StoreStatistics.Disk(
              toString(),
              health.state(),
              health.trouble(),
              table.bytes,
              capacity.budgetBytes(),
              upkeep.freeBytes,
              upkeep.floorBytes,
              upkeep.isFull(),
              table.isIndexFull(),
              queuedTasks(),
              readers.shed() + writers.shed());
      return new StoreStatistics(
          table.blocks(),
          table.bytes,
          table.bytesOf(Tenants.PINNED),
          table.leases(),
          table.usedBytes() + table.leftBytes(),
          table.usedBytes(),
          table.copyBytes(),
          table.copyBlocks,
          List.of(disk));
    }
  }

  /** Gives the disk up without waiting for it: all its blocks are misses from now on. */
  void abandon() {
    if (beginClosing()) {
      writers.refuseWaiting();
      renames.refuseWaiting();
      watch.end();
    }
  }

  /**
   * Closes the files of an {@linkplain #abandon abandoned} disk if nobody uses them any more.
   *
   * @return whether the files are closed
   */
  boolean hasLeft() {
    if (!isLeft && isIdle(Duration.ZERO)) {
      release(true);
    }
    return isLeft;
  }

  @Override
  public void close() {
    if (!beginClosing()) {
      return;
    }
    boolean isHealthy = health.state() == StoreStatistics.DiskState.HEALTHY;
    boolean isIdle = isIdle(isHealthy ? CLOSE_TIMEOUT : CLOSE_TIMEOUT_IN_TROUBLE);
    if (isIdle) {
      upkeep.tend();
    } else {
      LOG.warn("{}: closed while it is in use; its files stay open", this);
    }
    watch.end();
    release(isIdle);
  }

  /** Refuses new leases and stops the background tasks. Returns false when that was done before. */
  private boolean beginClosing() {
    if (!table.close()) {
      return false;
    }
    scrub.thread.stop();
    upkeep.thread.stop();
    return true;
  }

  private boolean isIdle(Duration timeout) {
    List.of(readers, writers, renames).forEach(DiskQueue::shutdown);
    long deadline = System.nanoTime() + timeout.toNanos();
    return writers.awaitEnd(timeout)
        && readers.awaitEnd(Duration.ofNanos(deadline - System.nanoTime()))
        && renames.awaitEnd(Duration.ofNanos(deadline - System.nanoTime()))
        && scrub.thread.awaitEnd(timeout)
        && upkeep.thread.awaitEnd(timeout)
        && table.leases() == 0;
  }

  private void release(boolean isIdle) {
    isLeft = true;
    try (directory) {
      if (isIdle) {
        log.close();
        files.close();
      }
    } catch (IOException e) {
      LOG.warn("{}: closing failed: {}", this, e.getMessage());
    }
  }

  /**
   * How a disk's budget is divided among the extents, their headers and the index.
   *
   * @param indexBytes the room that is set aside for the index, which exists twice while it is
   *     rewritten
   * @param bytes the room for blocks and their headers
   * @param extents how many full extents fit into that room
   */
  record Capacity(long budgetBytes, long indexBytes, long bytes, int extents, int maxBlocks) {
    private static final int INDEX_SHARE = 32;
    private static final long MIN_INDEX_BYTES = 1 << 20;

    /**
     * The room for three records with their page headers: an index may grow to twice the needed
     * length, and a rewrite adds a copy.
     */
    private static final int INDEX_BYTES_PER_BLOCK = 100;

    /** Blocks that take less room on average fill the index before they fill the disk. */
    static final int MIN_ROOM = INDEX_BYTES_PER_BLOCK * (INDEX_SHARE - 1);

    /** Room for this many blocks is set aside. The index takes more only when it has more. */
    private static final long RESERVED_BLOCKS = 1 << 24;

    private static final int MIN_EXTENTS = 4;

    /** The most memory that a small block takes in {@link SmallBlocks} and in the map. */
    private static final int BLOCK_MEMORY = 32;

    /** The most memory that an extent takes in the {@link ExtentTable} and in the eviction. */
    private static final int EXTENT_MEMORY = 28;

    /** An index of few blocks is rewritten at this length, because each start reads all of it. */
    private static final long MAX_HISTORY_BYTES = 64 << 20;

    /**
     * @param totalBytes the size of the file system
     */
    static Capacity of(DiskSettings disk, StoreSettings settings, long totalBytes) {
      long budget = disk.budget().applyAsLong(totalBytes);
      long perExtent = ExtentFiles.FULL_ROOM;
      long inMemory =
          blocksWithin(settings.indexMemoryBytes() / settings.disks().size(), budget / perExtent);
      long maxIndex = Math.max(budget / INDEX_SHARE, MIN_INDEX_BYTES);
      long index = Math.min(maxIndex, MIN_INDEX_BYTES + INDEX_BYTES_PER_BLOCK * RESERVED_BLOCKS);
      long bytes = Math.min(budget - index, perExtent * (SmallBlocks.EXTENT_LIMIT - 1));
      long extents = bytes / perExtent;
      if (extents < MIN_EXTENTS) {
        long minBudget = MIN_EXTENTS * perExtent + MIN_INDEX_BYTES;
        throw new IllegalArgumentException(
            "store: the budget of %s is %d bytes, must be at least %d (%d extents of %d bytes and the index)"
                .formatted(disk.path(), budget, minBudget, MIN_EXTENTS, EXTENT_BYTES));
      }
      long maxBlocks = Math.min(inMemory, maxIndex / INDEX_BYTES_PER_BLOCK);
      return new Capacity(budget, index, bytes, (int) extents, (int) maxBlocks);
    }

    /** Returns how many blocks of any size fit into this memory. No part of a table shrinks. */
    static int blocksWithin(long memoryBytes, long fullExtents) {
      long ofExtents = (long) EXTENT_MEMORY * ExtentTable.maxExtents(fullExtents, Long.MAX_VALUE);
      long besideAll = (memoryBytes - ofExtents) / BLOCK_MEMORY;
      long withOneEach = memoryBytes / (BLOCK_MEMORY + EXTENT_MEMORY);
      return Math.clamp(Math.max(besideAll, withOneEach), 1, SmallBlocks.COUNT_LIMIT);
    }

    /** Returns the room for blocks and their headers while the index names this many blocks. */
    long bytesWith(int blocks) {
      return Math.min(bytes, budgetBytes - (long) INDEX_BYTES_PER_BLOCK * blocks);
    }

    /** Whether an index of this length, naming this many blocks, should be rewritten. */
    boolean isWorthRewriting(long indexLength, int blocks) {
      long history = Math.min(indexBytes / 3, MAX_HISTORY_BYTES);
      return indexLength > Math.max(history, 2L * IndexRecord.BYTES * blocks);
    }
  }
}
