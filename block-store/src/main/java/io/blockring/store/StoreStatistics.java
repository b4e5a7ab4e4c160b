package io.blockring.store;

import io.blockring.store.Disk.Capacity;
import java.util.List;
import java.util.stream.Stream;

/**
 * What the store holds at one moment. {@link StoreCounters} has what it has done so far.
 *
 * @param bytes the size of all blocks as readers see them, local copies included
 * @param capacityBytes the room for blocks: the budget less the index, and less what the file
 *     systems cannot give
 * @param usedBytes the room that blocks take on the SSDs
 * @param copyBytes the part of that room that holds only local copies
 * @param pinnedBytes the room that pinned blocks take
 */
public record StoreStatistics(
    long blocks,
    long bytes,
    long pinnedBytes,
    long activeLeases,
    long capacityBytes,
    long usedBytes,
    long copyBytes,
    long copyBlocks,
    List<Disk> disks) {

  /**
   * The state of one disk.
   *
   * @param trouble what is wrong with it, for people; empty when nothing is
   * @param freeBytes the free space of its file system
   * @param freeFloorBytes what should stay free there
   * @param isFull whether the file system is at that floor or out of space; the disk still serves
   * @param isIndexFull whether the index, and not the budget, limits the blocks of this disk
   * @param queuedTasks reads and writes that wait for a thread
   * @param shedTasks reads and writes that were refused because a queue was full
   */
  public record Disk(
      String path,
      DiskState state,
      String trouble,
      long bytes,
      long budgetBytes,
      long freeBytes,
      long freeFloorBytes,
      boolean isFull,
      boolean isIndexFull,
      int queuedTasks,
      long shedTasks) {
    public boolean isHealthy() {
      return state == DiskState.HEALTHY;
    }
  }

  /** How much of {@link #capacityBytes} an uncompressed block of this length needs at most. */
  public static long roomOf(int length) {
    if (!Place.isSmall(length)) {
      return ExtentFiles.room(length);
    }
    int record = Place.recordBytes(length, length);
    // The block also bears its part of the unused end of the region's last page.
    return Math.max(Capacity.MIN_ROOM, record + record / 512);
  }

  /** Returns the statistics of one disk that is down, and so has no blocks and no room. */
  static StoreStatistics ofDiskThatIsDown(String path, String trouble) {
    Disk down = new Disk(path, DiskState.DOWN, trouble, 0, 0, 0, 0, false, false, 0, 0);
    return new StoreStatistics(0, 0, 0, 0, 0, 0, 0, 0, List.of(down));
  }

  /** Returns the sum of both statistics. */
  StoreStatistics plus(StoreStatistics other) {
    return new StoreStatistics(
        blocks + other.blocks,
        bytes + other.bytes,
        pinnedBytes + other.pinnedBytes,
        activeLeases + other.activeLeases,
        capacityBytes + other.capacityBytes,
        usedBytes + other.usedBytes,
        copyBytes + other.copyBytes,
        copyBlocks + other.copyBlocks,
        Stream.concat(disks.stream(), other.disks.stream()).toList());
  }

  /** What a disk is good for at the moment. */
  public enum DiskState {
    /** The disk is read and written. */
    HEALTHY,
    /** Its blocks are read; it takes no new ones until a write succeeds again. */
    READ_ONLY,
    /** Reads failed or hang: its blocks are misses while it is tried again every few seconds. */
    SUSPECT,
    /** The disk stayed suspect, or left its path. Its files are closed until it is back. */
    DOWN
  }
}
