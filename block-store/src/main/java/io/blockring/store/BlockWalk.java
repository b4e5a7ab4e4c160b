package io.blockring.store;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.VolumeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Visits each wanted block of a store once: pinned blocks first, then the most used ones. The small
 * blocks of a region come together. It reads their headers on the calling thread, and does not
 * count as a use. It may miss blocks that come or go meanwhile. A walk is for one thread, and takes
 * 5 bytes of memory for each extent.
 */
public final class BlockWalk {
  private final List<DiskWalk> disks;

  private final boolean hasAllDisks;

  /**
   * @param hasAllDisks false when a disk of the store is down
   */
  BlockWalk(List<Disk> disks, boolean hasAllDisks, Filter filter) {
    this.disks = disks.stream().map(disk -> new DiskWalk(disk, filter)).toList();
    this.hasAllDisks = hasAllDisks;
  }

  /** Whether no disk and no header was passed over so far because it could not be read. */
  public boolean hasReadAll() {
    return hasAllDisks && disks.stream().noneMatch(disk -> disk.hasFailed);
  }

  /** The next block; null after the last. */
  public @Nullable KeptBlock next() {
    while (true) {
      DiskWalk hottest = disks.stream().max(Comparator.comparingInt(DiskWalk::heat)).orElse(null);
      if (hottest == null || hottest.heat() == 0) {
        return null;
      }
      KeptBlock block = hottest.next();
      if (block != null) {
        return block;
      }
    }
  }

  /**
   * Chooses blocks by what the index knows of them. Until its header was read once, a block that
   * version 0.2 stored is visited without asking.
   */
  @FunctionalInterface
  public interface Filter {
    Filter ALL = (_, _, _) -> true;

    /** The block's placement hash lies between the two hashes, which are unsigned and inclusive. */
    boolean isWanted(long firstHash, long lastHash, boolean isCopy);
  }

  /** A block that is kept, as its header names it. */
  public record KeptBlock(
      BlockKey key, int length, BlockHome home, boolean isPinned, boolean isCopy) {}

  /** A {@link BlockWalk} of one disk. */
  private static final class DiskWalk {
    private static final Logger LOG = LoggerFactory.getLogger(DiskWalk.class);

    private final Disk disk;
    private final Filter filter;
    private final byte[] heat;

    /** Extents with blocks, hottest first. */
    private final int[] order;

    private final Deque<KeptBlock> ready = new ArrayDeque<>();
    private int next;
    private boolean hasFailed;

    DiskWalk(Disk disk, Filter filter) {
      this.disk = disk;
      this.filter = filter;
      this.heat = disk.table.heat();
      this.order = order(heat);
    }

    /** Returns the heat of the next block, or 0 when there is none. */
    int heat() {
      if (!ready.isEmpty()) {
        return heat[order[next - 1]];
      }
      return next < order.length ? heat[order[next]] : 0;
    }

    /**
     * Returns the next block; null when the next extent has no wanted block, or the walk has ended.
     */
    @Nullable KeptBlock next() {
      if (ready.isEmpty() && next < order.length) {
        read(order[next++]);
      }
      return ready.poll();
    }

    private void read(int extent) {
      if (disk.table.isClosed() || !disk.health.isReadable()) {
        hasFailed = true;
        return;
      }
      List<IndexRecord> blocks = disk.table.holdBlocks(extent);
      if (blocks.isEmpty()) {
        return;
      }
      ByteBuffer header = disk.buffers.take();
      try {
        for (IndexRecord block : blocks) {
          if (isWanted(block)) {
            read(block, header.clear().limit(BlockHeader.FIXED_BYTES));
          }
        }
      } catch (IOException e) {
        hasFailed = true;
        // A read of the block itself meets the error too, and counts it against the disk.
        LOG.debug("{}: headers of extent {} cannot be read: {}", disk, extent, e.getMessage());
      } finally {
        disk.buffers.giveBack(header);
        disk.table.release(blocks.getFirst().place());
      }
    }

    private boolean isWanted(IndexRecord block) {
      long first = (long) block.slot() << (Long.SIZE - IndexRecord.SLOT_BITS);
      return block.slot() == 0
          || filter.isWanted(first, first | (-1L >>> IndexRecord.SLOT_BITS), block.isCopy());
    }

    private void read(IndexRecord block, ByteBuffer header) throws IOException {
      Place place = block.place();
      disk.files.of(place.extent()).read(header, disk.files.headerPosition(place));
      BlockKey key = BlockHeader.key(header.flip());
      if (key != null && FingerprintMap.of(key) == block.fingerprint()) {
        boolean isPinned = Tenants.isPinned(block.tenant());
        BlockHome home = BlockHeader.home(header);
        if (block.slot() == 0) {
          disk.table.learnSlot(block.fingerprint(), IndexRecord.slotOf(home.placementHash()));
        }
        ready.add(new KeptBlock(key, place.length(), home, isPinned, block.isCopy()));
      }
    }

    private static int[] order(byte[] heat) {
      return IntStream.range(0, heat.length)
          .filter(extent -> heat[extent] > 0)
          .mapToLong(extent -> (long) (Byte.MAX_VALUE - heat[extent]) << Integer.SIZE | extent)
          .sorted()
          .mapToInt(sorted -> (int) sorted)
          .toArray();
    }
  }

  /**
   * Where a block belongs in the cluster. This is enough to hand the block to its owner, although
   * the disk does not store the object's key.
   *
   * @param placementHash the hash whose top bits are the block's slot on the ring
   * @param volume the first 8 bytes of the volume's id
   */
  public record BlockHome(long placementHash, long volume) {

    static BlockHome of(VolumeId volume, long placementHash) {
      return new BlockHome(placementHash, volume.digest().high());
    }
  }
}
