package io.blockring.node.store;

import io.blockring.client.compression.Lz4;
import io.blockring.client.namespace.BlockKey;
import io.blockring.node.store.BlockWalk.BlockHome;
import io.blockring.node.store.MountKeeping.Compression;
import io.blockring.node.store.Place.Encoding;
import io.blockring.node.store.disk.DiskFile;
import io.blockring.node.store.disk.KernelException;
import io.blockring.node.store.eviction.Eviction;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes room on a disk for blocks, and puts them there on the disk's write threads. Safe for many
 * threads; what is counted here is guarded by the table's monitor.
 */
final class BlockWriter {
  private static final Logger LOG = LoggerFactory.getLogger(BlockWriter.class);

  /** Beyond so many flushes' worth of bytes not yet durable, the disk cannot keep up. */
  private static final int MAX_FLUSHES_BEHIND = 2;

  /** What compression must save: an eighth. Less does not pay for decoding at each read. */
  private static final int LEAST_SAVED = 8;

  /** A block that is to come, and for which share. */
  record Incoming(
      BlockKey key,
      BlockHome home,
      long fingerprint,
      int length,
      Compression compression,
      int share) {}

  /** A slot that is being filled: it is detached once, before its first block. */
  private static final class Region {
    private final int slot;
    private boolean isDetached;

    private Region(int slot) {
      this.slot = slot;
    }
  }

  /** Where a block is to be written. */
  private record Room(Place place, Region region) {}

  private final Disk disk;
  private final BlockTable table;

  /** Each write thread's, from its first block on that is compressed. */
  private final ThreadLocal<ByteBuffer> packingRoom;

  /** By share. */
  private final @Nullable Region[] openRegions = new Region[Eviction.MOST_SHARES];

  /** Said once, not for every block. */
  private volatile boolean hasRunOutOfSpace;

  long refusedBlocks;
  long writtenBytes;
  long packedBytes;
  long packedFromBytes;

  BlockWriter(Disk disk) {
    this.disk = disk;
    this.table = disk.table;
    int slotBytes = disk.settings.slotBytes();
    this.packingRoom = ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(slotBytes / 2));
  }

  /** Null when no room may be taken now. */
  BlockStore.@Nullable Reservation reserve(Incoming block) {
    synchronized (table) {
      if (table.isClosed() || isBehind()) {
        refusedBlocks++;
        return null;
      }
      // How much a block takes that may be compressed is known when it has been.
      boolean isSizeKnown = block.compression == Compression.NONE;
      Room room = isSizeKnown ? take(block, null) : null;
      return isSizeKnown && room == null ? null : new Held(block, room, null);
    }
  }

  /**
   * To write a block anew.
   *
   * @param former where it is until then
   */
  BlockStore.Reservation replace(Incoming block, Place former) {
    return new Held(block, null, former);
  }

  /** Whether so much waits for its flush that no more is taken. */
  boolean isBehind() {
    synchronized (table) {
      return disk.commits.dirtyBytes() > MAX_FLUSHES_BEHIND * disk.settings.flushBytes();
    }
  }

  /** Room on the disk, or the word that it will be looked for once it is known how much. */
  private final class Held implements BlockStore.Reservation {
    private final Incoming incoming;
    private final @Nullable Room room;
    private final @Nullable Place former;
    private final AtomicBoolean isSpent = new AtomicBoolean();

    private Held(Incoming incoming, @Nullable Room room, @Nullable Place former) {
      this.incoming = incoming;
      this.room = room;
      this.former = former;
    }

    @Override
    public CompletableFuture<Boolean> commit(ByteBuffer block) {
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
            refuse(room);
            isKept.complete(false);
          };
      if (!disk.threads.tryWrite(() -> write(block, isKept), refused)) {
        refused.run();
      }
      return isKept;
    }

    private void write(ByteBuffer block, CompletableFuture<Boolean> isKept) {
      try {
        ByteBuffer packed = room == null ? pack(block, incoming.compression) : null;
        Room taken = room == null ? take(incoming, packed) : room;
        ByteBuffer stored = packed == null ? block : packed;
        isKept.complete(
            taken != null
                && BlockWriter.this.write(incoming, taken, block, stored)
                && publish(incoming, taken, former, stored.remaining()));
      } catch (RuntimeException | Error e) {
        isKept.completeExceptionally(e);
        throw e;
      }
    }

    @Override
    public void close() {
      if (isSpent.compareAndSet(false, true) && room != null) {
        table.abandon(room.place);
      }
    }
  }

  /**
   * Compresses a block if that saves space: by an eighth, and so that two fit where one lay.
   *
   * @return what is to be stored, valid until this thread packs another; null: store it as it is
   */
  private @Nullable ByteBuffer pack(ByteBuffer block, Compression compression) {
    int length = block.remaining();
    if (compression == Compression.NONE || (compression == Compression.AUTO && !Lz4.pays(block))) {
      return null;
    }
    int most =
        Math.min(
            length - length / LEAST_SAVED,
            disk.settings.slotBytes() / 2 - BlockHeader.bytes(length));
    ByteBuffer target = packingRoom.get().clear().limit(Math.max(0, most));
    return Pieces.pack(block, target) ? target : null;
  }

  /** Takes room for a block, compressed if {@code packed} is there; counts one that gets none. */
  private @Nullable Room take(Incoming block, @Nullable ByteBuffer packed) {
    synchronized (table) {
      long grownBefore = table.grownSlots();
      boolean mayGrow = disk.space.mayTake(disk.slotFootprint);
      Place place =
          packed == null
              ? table.take(block.share, block.length, mayGrow)
              : table.takePacked(block.share, block.length, packed.remaining(), mayGrow);
      disk.space.take((table.grownSlots() - grownBefore) * disk.slotFootprint);
      if (place == null) {
        refusedBlocks++;
        return null;
      }
      return new Room(place, regionOf(place, block.share));
    }
  }

  private Region regionOf(Place place, int share) {
    if (!place.isSmall()) {
      return new Region(place.slot());
    }
    Region region = openRegions[share];
    if (region == null || region.slot != place.slot() || place.offset() == 0) {
      region = new Region(place.slot());
      openRegions[share] = region;
    }
    return region;
  }

  /**
   * Never throws for what the disk does.
   *
   * @param stored what is written of the block: itself, or its compressed form
   */
  private boolean write(Incoming incoming, Room room, ByteBuffer block, ByteBuffer stored) {
    ByteBuffer header = disk.buffers.take();
    try {
      detach(room.region);
      Place place = room.place;
      DiskFile file = disk.files.openForWriting(place.slot());
      BlockHeader.encode(
          incoming.key, incoming.home, block, place.encoding(), stored.remaining(), header);
      file.write(stored.duplicate(), disk.files.dataPosition(place));
      file.write(header, disk.files.headerPosition(place));
      disk.health.writes.succeeded();
      return true;
    } catch (IOException e) {
      if (e instanceof KernelException kernel && kernel.isOutOfSpace()) {
        ranOutOfSpace(room.place, e);
      } else {
        disk.health.writes.failed(e);
        refuse(room);
      }
      return false;
    } finally {
      disk.buffers.giveBack(header);
    }
  }

  /** That the slot was freed is with the kernel before the slot changes: see the crash argument. */
  private void detach(Region region) throws IOException {
    synchronized (region) {
      if (!region.isDetached) {
        disk.log.write();
        disk.files.detach(region.slot);
        region.isDetached = true;
      }
    }
  }

  /** Whether the block is there now, be it from this writing or another. */
  private boolean publish(Incoming block, Room room, @Nullable Place former, int storedBytes) {
    Place place = room.place;
    synchronized (table) {
      boolean isReplaced = former != null && table.remove(block.fingerprint, former);
      if ((former != null && !isReplaced) || table.find(block.fingerprint) != null) {
        table.abandon(place);
        return former == null;
      }
      table.publish(block.fingerprint, place, block.share);
      disk.commits.written(block.fingerprint, place);
      writtenBytes += storedBytes;
      if (place.encoding() == Encoding.LZ4) {
        packedBytes += storedBytes;
        packedFromBytes += place.length();
      }
      disk.upkeep.wakeIfDue();
      return true;
    }
  }

  /** Counts a block that is not kept, and gives its room back if it had some. */
  private void refuse(@Nullable Room room) {
    synchronized (table) {
      refusedBlocks++;
      if (room != null) {
        table.abandon(room.place);
      }
    }
  }

  /** No fault of the device: the store goes on with the slots it has. */
  private void ranOutOfSpace(Place place, IOException cause) {
    if (!hasRunOutOfSpace) {
      hasRunOutOfSpace = true;
      LOG.warn(
          "{}; new blocks take the place of old ones until there is space", cause.getMessage());
    }
    if (!place.isSmall()) {
      punch(place.slot());
    }
    synchronized (table) {
      refusedBlocks++;
      disk.space.ranOut();
      table.abandonUnallocated(place);
    }
  }

  private void punch(int slot) {
    try {
      disk.files.punch(slot);
    } catch (IOException e) {
      // Without inodes there is no file to give back from: a fault of the device neither.
      if (!(e instanceof KernelException kernel && kernel.isOutOfSpace())) {
        disk.health.writes.failed(e);
      }
    }
  }
}
