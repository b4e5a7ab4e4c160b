package io.blockring.store;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.VolumeId;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Visits each wanted block of a store once: pinned blocks first, then the most used ones. The small
 * blocks of a region come together. It reads their headers on the calling thread, and does not
 * count as a use. It may miss blocks that come or go meanwhile. A walk is for one thread, and takes
 * one byte of memory for each extent.
 */
public final class BlockWalk {
  private static final Logger LOG = LoggerFactory.getLogger(BlockWalk.class);

  private final List<Disk> disks;
  private final Filter filter;
  private final List<byte[]> heats;
  private final Deque<KeptBlock> ready = new ArrayDeque<>();
  private boolean hasReadAll;

  // The walk passes all disks once for each heat.
  private int heat = BlockTable.PINNED_HEAT;
  private int nextDisk;
  private int nextExtent;

  /**
   * @param hasAllDisks false when a disk of the store is down
   */
  BlockWalk(List<Disk> disks, boolean hasAllDisks, Filter filter) {
    this.disks = disks;
    this.filter = filter;
    this.heats = disks.stream().map(disk -> disk.table.heat()).toList();
    this.hasReadAll = hasAllDisks;
  }

  /** Whether no disk and no header was passed over so far because it could not be read. */
  public boolean hasReadAll() {
    return hasReadAll;
  }

  /** The next block; null after the last. */
  public @Nullable KeptBlock next() {
    while (ready.isEmpty() && heat > 0) {
      if (nextDisk == disks.size()) {
        nextDisk = 0;
        heat--;
      } else if (nextExtent == heats.get(nextDisk).length) {
        nextExtent = 0;
        nextDisk++;
      } else if (heats.get(nextDisk)[nextExtent++] == heat) {
        read(disks.get(nextDisk), nextExtent - 1);
      }
    }
    return ready.poll();
  }

  private void read(Disk disk, int extent) {
    if (disk.table.isClosed() || !disk.health.isReadable()) {
      hasReadAll = false;
      return;
    }
    List<IndexRecord> blocks = disk.table.holdBlocks(extent);
    if (blocks.isEmpty()) {
      return;
    }
    try {
      for (IndexRecord block : blocks) {
        Place place = block.place();
        BlockHeader header =
            isWanted(block) ? disk.files.header(block.fingerprint(), place, false) : null;
        if (header != null) {
          boolean isPinned = Tenants.isPinned(block.tenant());
          ready.add(
              new KeptBlock(header.key, place.length(), header.home(), isPinned, block.isCopy()));
        }
      }
    } catch (IOException e) {
      hasReadAll = false;
      // A read of the block itself meets the error too, and counts it against the disk.
      LOG.debug("{}: headers of extent {} cannot be read: {}", disk, extent, e.getMessage());
    } finally {
      disk.table.release(blocks.getFirst().place());
    }
  }

  private boolean isWanted(IndexRecord block) {
    long first = (long) block.slot() << (Long.SIZE - IndexRecord.SLOT_BITS);
    return block.slot() == 0
        || filter.isWanted(first, first | (-1L >>> IndexRecord.SLOT_BITS), block.isCopy());
  }

  /** Chooses blocks by what the index knows of them. One without a slot is always visited. */
  @FunctionalInterface
  public interface Filter {
    /** The block's placement hash lies between the two hashes, which are unsigned and inclusive. */
    boolean isWanted(long firstHash, long lastHash, boolean isCopy);
  }

  /** A block that is kept, as its header names it. */
  public record KeptBlock(
      BlockKey key, int length, BlockHome home, boolean isPinned, boolean isCopy) {}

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
