package io.blockring.store;

import io.blockring.client.names.BlockKey;
import io.blockring.store.BlockWalk.BlockHome;
import io.blockring.store.VolumeKeeping.Compression;
import io.blockring.store.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * One block on its way onto a disk: it takes room, is written on one of the disk's write threads,
 * and becomes visible. A block that may be compressed takes its room only then, when its size is
 * known.
 */
final class BlockWrite implements BlockStore.Reservation {
  private static final int SPILL_QUEUE_LENGTH = 8;
  private static final long LONG_WAIT_NANOS = Duration.ofMillis(500).toNanos();
  private static final long SPILL_COPIES_NANOS = Duration.ofSeconds(10).toNanos();
  private static final byte[] ZEROS = new byte[ExtentFiles.PAGE_BYTES];

  private final Disk disk;
  private final BlockKey key;
  private final BlockHome home;
  private final int length;
  private final Compression compression;
  private final int share;
  private final boolean isCopy;
  private final AtomicBoolean isSpent = new AtomicBoolean();

  /** Null until the block has room. */
  private @Nullable Place room;

  /** Where a block that is rewritten stays until then. Set it before the commit. */
  @Nullable Place former;

  /** See {@link BlockStore#reserveCopy}. Set it before the reservation. */
  boolean isSpare;

  private boolean isTemporary;

  BlockWrite(
      Disk disk,
      BlockKey key,
      BlockHome home,
      int length,
      Compression compression,
      int share,
      boolean isCopy) {
    this.disk = disk;
    this.key = key;
    this.home = home;
    this.length = length;
    this.compression = compression;
    this.share = share;
    this.isCopy = isCopy;
  }

  /** Returns false when the disk cannot take the block now. */
  boolean reserve() {
    synchronized (disk.table) {
      // Copies arrive at network speed. They leave half of the disk's backlog to owned blocks.
      boolean isBusy =
          isCopy
              ? disk.commits.dirtyBytes() > disk.settings.maxDirtyBytes() / 2
                  || disk.queuedTasks() > Disk.MAX_QUEUED / 2
              : disk.isBehind();
      boolean isTaken =
          !disk.table.isClosed()
              && !isBusy
              && (compression == Compression.NONE
                  ? take(length) != null
                  : !isSpare || disk.table.makeRoom(share, true, true, length, true));
      // A full disk refuses spare copies all the time, and that is no loss.
      return isTaken || (!isSpare && refuse(false));
    }
  }

  @Override
  public CompletableFuture<Boolean> commit(
      ByteBuffer block, CellChecksums cells, boolean isDirect) {
    if (!block.isDirect() || block.remaining() != length) {
      throw new IllegalArgumentException(
          "block %s: reserved %d bytes in a direct buffer, got %d in %s"
              .formatted(key, length, block.remaining(), block));
    }
    if (!isSpent.compareAndSet(false, true)) {
      throw new IllegalStateException("block " + key + ": the reservation was used already");
    }
    long queuedNanos = disk.writers.calls.waitedNanos();
    return disk.writers.call(
        () -> write(block, cells, isDirect && !spills(queuedNanos)), () -> refuse(false));
  }

  @Override
  public CompletableFuture<Boolean> commitTemporary(ByteBuffer block, CellChecksums cells) {
    isTemporary = true;
    return commit(block, cells, true);
  }

  @Override
  public void close() {
    if (isSpent.compareAndSet(false, true) && room != null) {
      disk.table.abandon(room, false);
    }
  }

  /**
   * A save does not wait for the disk, so the page cache takes its burst, up to a flush. It takes
   * copies only from a slow disk, where their direct writes would hold up the readers of a file.
   *
   * @param queuedNanos the device clock at the commit
   */
  private boolean spills(long queuedNanos) {
    if (isCopy) {
      if (disk.writers.calls.waitedNanos() - queuedNanos >= LONG_WAIT_NANOS) {
        disk.spillsCopiesUntil = System.nanoTime() + SPILL_COPIES_NANOS;
      }
      return System.nanoTime() - disk.spillsCopiesUntil < 0;
    }
    if (!isTemporary || disk.writers.queued() < SPILL_QUEUE_LENGTH) {
      return false;
    }
    isTemporary = disk.commits.spilled(length) <= disk.settings.maxDirtyBytes();
    return true;
  }

  private @Nullable Place take(int storedBytes) {
    synchronized (disk.table) {
      room = disk.table.take(share, isCopy, isSpare, length, storedBytes);
      if (room != null && room.offset() == 0) {
        disk.undetached.put(room.extent(), new Object());
      }
      return room;
    }
  }

  /** Writes the block and its header. Returns false, and does not throw, when the disk fails. */
  private boolean write(ByteBuffer block, CellChecksums cells, boolean mayBeDirect) {
    ByteBuffer stored =
        compression == Compression.NONE
            ? block
            : Pieces.pack(block, compression == Compression.AUTO);
    Place place = room == null ? take(stored.remaining()) : room;
    if (place == null) {
      return refuse(false);
    }
    try (Scratch header = Scratch.take()) {
      disk.upkeep.handBack();
      detach(place);
      DiskFile file = disk.files.of(place.extent());
      BlockHeader.encode(
          key, home, block, cells, place.encoding(), stored.remaining(), header.bytes());
      // The page cache takes a burst, which a full queue would refuse.
      boolean isDirect =
          mayBeDirect && !place.isSmall() && disk.queuedTasks() < Disk.MAX_QUEUED / 4;
      if (isDirect) {
        disk.verifiedCells.forget(place);
        file.writeDirect(stored.duplicate(), disk.files.dataPosition(place));
      } else {
        file.write(stored.duplicate(), disk.files.dataPosition(place));
      }
      if (!place.isSmall()) { // The kernel would read the rest of the page, and lock the file.
        int end = header.bytes().limit();
        int padded = ExtentFiles.wholePages(end);
        header.bytes().limit(padded).put(end, ZEROS, 0, padded - end);
      }
      file.write(header.bytes(), disk.files.headerPosition(place));
      VerifiedCells.OfBlock verified = disk.verifiedCells.of(place);
      if (verified != null && !isDirect) {
        verified.add(0, length); // The checksums were made from these very bytes.
      }
    } catch (IOException e) {
      refuse(true);
      disk.upkeep.writeFailed(e);
      return false;
    }
    disk.health.writes.succeeded();
    return publish(place, stored.remaining());
  }

  /**
   * Prepares an extent for its first write. The record that freed the extent must reach the kernel
   * first: see the crash argument in docs/design/on-disk-format.md.
   */
  private void detach(Place place) throws IOException {
    synchronized (disk.undetached.getOrDefault(place.extent(), this)) {
      if (disk.undetached.containsKey(place.extent())) {
        disk.log.write();
        disk.files.detach(place);
        disk.undetached.remove(place.extent());
      }
    }
  }

  /** Makes a written block visible. Returns true also when another writer stored it first. */
  private boolean publish(Place place, int storedBytes) {
    long fingerprint = FingerprintMap.of(key);
    BlockTable table = disk.table;
    synchronized (table) {
      if (former == null ? table.find(fingerprint) != null : !table.remove(fingerprint, former)) {
        table.abandon(place, true);
        if (former == null && !isCopy) {
          table.setCopy(fingerprint, false);
        }
        return former == null;
      }
      table.publish(fingerprint, place, IndexRecord.slotOf(home.placementHash()), share, isCopy);
      if (isSpare) {
        table.setSpare(place);
      }
      if (!isTemporary) {
        disk.commits.written(fingerprint, place, length);
      }
      disk.counters.writtenBytes.add(storedBytes);
      disk.upkeep.wakeIfDue();
      return true;
    }
  }

  /** Counts a block that is not kept, gives its room back if it had some, and returns false. */
  private boolean refuse(boolean isWritten) {
    disk.counters.refusedBlocks.increment();
    if (room != null) {
      disk.table.abandon(room, isWritten);
    }
    return false;
  }
}
