package io.blockring.store;

import io.blockring.client.names.BlockKey;
import io.blockring.store.BlockWalk.BlockHome;
import io.blockring.store.Place.Encoding;
import io.blockring.store.VolumeKeeping.Compression;
import io.blockring.store.compression.Lz4;
import io.blockring.store.disk.DiskFile;
import io.blockring.store.eviction.Eviction;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Takes room on a disk for blocks, and puts them there on the disk's write threads. Safe for many
 * threads.
 */
final class BlockWriter {

  /** Beyond this many flushes' worth of bytes not yet durable, the disk cannot keep up. */
  private static final int MAX_FLUSHES_BEHIND = 2;

  private static final int MAX_QUEUED_TEMPORARY = 4;

  /** Compression must save an eighth. A smaller saving does not pay for decoding at each read. */
  private static final int MIN_SAVED = 8;

  /** A block that is about to be written, and the share that it counts against. */
  record Incoming(
      BlockKey key,
      BlockHome home,
      long fingerprint,
      int length,
      Compression compression,
      int share,
      boolean isCopy) {}

  /** An extent that is being filled: it is detached once, before its first block. */
  private static final class Region {
    private boolean isDetached;
  }

  /** Where a block is to be written. */
  private record Room(Place place, Region region) {}

  /** See {@link BlockStore.Reservation#commit(ByteBuffer, CellChecksums, boolean)}. */
  private record Bytes(ByteBuffer block, CellChecksums cells, boolean isDirect) {}

  private final Disk disk;
  private final BlockTable table;

  /** Each write thread's buffer for compressing, allocated on first use. */
  private final ThreadLocal<ByteBuffer> packingRoom;

  /** The open regions, by {@link BlockTable#regionIndex}. The table's monitor guards them. */
  private final @Nullable Region[] openRegions = new Region[2 * Eviction.MAX_SHARES];

  BlockWriter(Disk disk) {
    this.disk = disk;
    this.table = disk.table;
    int extentBytes = disk.settings.extentBytes();
    this.packingRoom = ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(extentBytes / 2));
  }

  /** Reserves room for a block; returns null when no room may be taken now. */
  BlockStore.@Nullable Reservation reserve(Incoming block) {
    synchronized (table) {
      if (table.isClosed() || isBehind() || (block.isCopy && isHalfBusy())) {
        disk.counters.refusedBlocks.increment();
        return null;
      }
      // The size of a block that may be compressed is known only after compressing it.
      boolean isSizeKnown = block.compression == Compression.NONE;
      Room room = isSizeKnown ? take(block, block.length) : null;
      return isSizeKnown && room == null ? null : new Held(block, room, null);
    }
  }

  /**
   * Reserves the rewriting of a stored block.
   *
   * @param former where the block stays until it has been rewritten
   */
  BlockStore.Reservation replace(Incoming block, Place former) {
    return new Held(block, null, former);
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
    ByteBuffer header = disk.buffers.take().limit(BlockHeader.FIXED_BYTES);
    try {
      DiskFile file = disk.files.of(place.extent());
      file.read(header, disk.files.headerPosition(place));
      if (!from.equals(BlockHeader.key(header.flip()))) {
        return false;
      }
      file.write(BlockHeader.withKey(header, to), disk.files.headerPosition(place));
      synchronized (table) {
        boolean isRenamed = table.rename(FingerprintMap.of(from), FingerprintMap.of(to), place);
        if (isRenamed) {
          disk.commits.written(FingerprintMap.of(to), place, BlockHeader.FIXED_BYTES);
        }
        return isRenamed;
      }
    } catch (IOException e) {
      disk.upkeep.writeFailed(e);
      return false;
    } finally {
      disk.buffers.giveBack(header);
      table.release(place);
    }
  }

  /** Copies arrive at network speed. They leave half of the disk's backlog to owned blocks. */
  private boolean isHalfBusy() {
    return disk.commits.dirtyBytes() > MAX_FLUSHES_BEHIND * disk.settings.flushBytes() / 2
        || disk.queuedTasks() > disk.settings.queueBound() / 2;
  }

  /** Whether so many bytes wait for their flush that new blocks are refused. */
  boolean isBehind() {
    synchronized (table) {
      return disk.commits.dirtyBytes() > MAX_FLUSHES_BEHIND * disk.settings.flushBytes();
    }
  }

  /** Room on the disk. A block that may be compressed takes its room when it is written. */
  private final class Held implements BlockStore.Reservation {
    private final Incoming incoming;
    private final @Nullable Room room;
    private final @Nullable Place former;
    private boolean isTemporary;
    private final AtomicBoolean isSpent = new AtomicBoolean();

    private Held(Incoming incoming, @Nullable Room room, @Nullable Place former) {
      this.incoming = incoming;
      this.room = room;
      this.former = former;
    }

    @Override
    public CompletableFuture<Boolean> commit(
        ByteBuffer block, CellChecksums cells, boolean isDirect) {
      if (!block.isDirect() || block.remaining() != incoming.length) {
        throw new IllegalArgumentException(
            "block %s: reserved %d bytes in a direct buffer, got %d in %s"
                .formatted(incoming.key, incoming.length, block.remaining(), block));
      }
      if (!isSpent.compareAndSet(false, true)) {
        throw new IllegalStateException(
            "block " + incoming.key + ": the reservation was used already");
      }
      CompletableFuture<Boolean> isKept = new CompletableFuture<>();
      Runnable refused =
          () -> {
            refuse(room, false);
            isKept.complete(false);
          };
      if (!disk.writers.tryRun(
          () -> write(new Bytes(block, cells, isDirect && !spills()), isKept), refused)) {
        refused.run();
      }
      return isKept;
    }

    @Override
    public CompletableFuture<Boolean> commitTemporary(ByteBuffer block, CellChecksums cells) {
      isTemporary = true;
      return commit(block, cells, true);
    }

    /**
     * A save does not wait for the disk, so the page cache takes its burst. A long one is flushed.
     */
    private boolean spills() {
      if (!isTemporary || disk.writers.queued() < MAX_QUEUED_TEMPORARY) {
        return false;
      }
      isTemporary =
          disk.commits.spilled(incoming.length) <= MAX_FLUSHES_BEHIND * disk.settings.flushBytes();
      return true;
    }

    private void write(Bytes bytes, CompletableFuture<Boolean> isKept) {
      ByteBuffer block = bytes.block;
      try {
        ByteBuffer packed = room == null ? pack(block, incoming.compression) : null;
        ByteBuffer stored = packed == null ? block : packed;
        Room taken = room == null ? take(incoming, stored.remaining()) : room;
        isKept.complete(
            taken != null
                && BlockWriter.this.write(incoming, taken, bytes, stored)
                && publish(incoming, taken, former, stored.remaining(), isTemporary));
      } catch (RuntimeException | Error e) {
        isKept.completeExceptionally(e);
        throw e;
      }
    }

    @Override
    public void close() {
      if (isSpent.compareAndSet(false, true) && room != null) {
        table.abandon(room.place, false);
      }
    }
  }

  /**
   * Compresses a block if that saves space: it must shrink by an eighth, and to half an extent at
   * most.
   *
   * @return the compressed bytes, valid until this thread packs another block; null to store the
   *     block uncompressed
   */
  private @Nullable ByteBuffer pack(ByteBuffer block, Compression compression) {
    int length = block.remaining();
    if (compression == Compression.NONE || (compression == Compression.AUTO && !Lz4.pays(block))) {
      return null;
    }
    int most =
        Math.min(
            length - length / MIN_SAVED,
            disk.settings.extentBytes() / 2 - BlockHeader.bytes(length));
    ByteBuffer target = packingRoom.get().clear().limit(Math.max(0, most));
    return Pieces.pack(block, target) ? target : null;
  }

  /** Takes room for a block; counts one that gets none. */
  private @Nullable Room take(Incoming block, int storedBytes) {
    synchronized (table) {
      Place place = table.take(block.share, block.isCopy, block.length, storedBytes);
      if (place == null) {
        disk.counters.refusedBlocks.increment();
        return null;
      }
      return new Room(place, regionOf(place, BlockTable.regionIndex(block.share, block.isCopy)));
    }
  }

  private Region regionOf(Place place, int index) {
    if (!place.isSmall()) {
      return new Region();
    }
    if (place.offset() == 0) {
      openRegions[index] = new Region();
    }
    return Objects.requireNonNull(openRegions[index]);
  }

  /**
   * Writes a block and its header. Returns false, and does not throw, when the disk fails.
   *
   * @param stored what is written of the block: itself, or its compressed form
   */
  private boolean write(Incoming incoming, Room room, Bytes bytes, ByteBuffer stored) {
    ByteBuffer header = disk.buffers.take();
    try {
      Place place = room.place;
      disk.upkeep.handBack();
      detach(room.region, place);
      DiskFile file = disk.files.of(place.extent());
      BlockHeader.encode(
          incoming.key,
          incoming.home,
          bytes.block,
          bytes.cells,
          place.encoding(),
          stored.remaining(),
          header);
      // The page cache takes a burst, which a full queue would refuse.
      boolean isDirect =
          bytes.isDirect && !place.isSmall() && disk.queuedTasks() < disk.settings.queueBound() / 4;
      if (isDirect) {
        disk.verifiedCells.forget(place);
        file.writeDirect(stored.duplicate(), disk.files.dataPosition(place));
      } else {
        file.write(stored.duplicate(), disk.files.dataPosition(place));
      }
      file.write(header, disk.files.headerPosition(place));
      VerifiedCells.OfBlock verified = disk.verifiedCells.of(place);
      if (verified != null && !isDirect) {
        verified.add(0, place.length()); // The checksums were made from these very bytes.
      }
      disk.health.writes.succeeded();
      return true;
    } catch (IOException e) {
      refuse(room, true);
      disk.upkeep.writeFailed(e);
      return false;
    } finally {
      disk.buffers.giveBack(header);
    }
  }

  /**
   * Prepares an extent for its first write. The record that freed the extent must reach the kernel
   * first: see the crash argument in docs/design/on-disk-format.md.
   */
  private void detach(Region region, Place place) throws IOException {
    synchronized (region) {
      if (!region.isDetached) {
        disk.log.write();
        disk.files.detach(place);
        region.isDetached = true;
      }
    }
  }

  /** Makes a written block visible. Returns true also when another writer stored it first. */
  private boolean publish(
      Incoming block, Room room, @Nullable Place former, int storedBytes, boolean isTemporary) {
    Place place = room.place;
    synchronized (table) {
      boolean isReplaced = former != null && table.remove(block.fingerprint, former);
      if ((former != null && !isReplaced) || table.find(block.fingerprint) != null) {
        table.abandon(place, true);
        if (former == null && !block.isCopy) {
          table.setCopy(block.fingerprint, false);
        }
        return former == null;
      }
      int slot = IndexRecord.slotOf(block.home.placementHash());
      table.publish(block.fingerprint, place, slot, block.share, block.isCopy);
      if (!isTemporary) {
        disk.commits.written(block.fingerprint, place, place.length());
      }
      disk.counters.writtenBytes.add(storedBytes);
      if (place.encoding() == Encoding.LZ4) {
        disk.counters.packedBytes.add(storedBytes);
        disk.counters.packedFromBytes.add(place.length());
      }
      disk.upkeep.wakeIfDue();
      return true;
    }
  }

  /** Counts a block that is not kept, and gives its room back if it had some. */
  private void refuse(@Nullable Room room, boolean isWritten) {
    disk.counters.refusedBlocks.increment();
    if (room != null) {
      table.abandon(room.place, isWritten);
    }
  }
}
