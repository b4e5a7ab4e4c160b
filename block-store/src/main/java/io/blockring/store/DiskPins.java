package io.blockring.store;

import io.blockring.client.names.BlockKey;
import io.blockring.store.BlockStore.KeepCounts;
import io.blockring.store.BlockWalk.BlockHome;
import io.blockring.store.Place.Encoding;
import io.blockring.store.VolumeKeeping.Compression;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Moves a disk's blocks to the pinned share and back. A block with an extent to itself only changes
 * its share. A block in a region is rewritten into a region of the other share, so that its
 * neighbours are not pinned with it.
 */
record DiskPins(Disk disk, BlockTable table) {
  private static final int EXTENTS_PER_BATCH = 64;

  /** Only a collection frees a direct buffer, and pins make too little garbage to cause one. */
  private static final Queue<ByteBuffer> IDLE_BUFFERS = new ArrayBlockingQueue<>(16);

  KeepCounts pin(BlockKey key, long fingerprint) {
    return table.isCopy(fingerprint) ? KeepCounts.ABSENT : move(key, fingerprint, Tenants.PINNED);
  }

  /**
   * @param share the share that the block goes back to
   */
  KeepCounts unpin(BlockKey key, long fingerprint, int share) {
    return isPinned(fingerprint) ? move(key, fingerprint, share) : doneIfHere(fingerprint);
  }

  /** Unpins all blocks, and releases the table's monitor after every few extents. */
  KeepCounts unpinAll() {
    KeepCounts sum = KeepCounts.NONE;
    int extents = table.highWater();
    for (int extent = 0; extent < extents; extent += EXTENTS_PER_BATCH) {
      sum = sum.plus(table.unpin(extent, EXTENTS_PER_BATCH));
    }
    return sum;
  }

  KeepCounts evict(long fingerprint) {
    synchronized (table) {
      if (isPinned(fingerprint)) {
        return KeepCounts.ofRefused("it is pinned: remove the warm-up that pins it");
      }
      KeepCounts counts = doneIfHere(fingerprint);
      disk.drop(fingerprint, BlockStore.DropReason.ASKED);
      return counts;
    }
  }

  private KeepCounts move(BlockKey key, long fingerprint, int share) {
    Place place = table.find(fingerprint);
    if (place == null) {
      return KeepCounts.ABSENT;
    }
    if (table.shareOf(place) == share) {
      return KeepCounts.ofDone(place.length());
    }
    boolean isMoved =
        place.isSmall()
            ? isWrittenAnew(key, fingerprint, place, share)
            : table.handOver(fingerprint, place, share);
    if (isMoved) {
      return KeepCounts.ofDone(place.length());
    }
    return table.find(fingerprint) == null
        ? KeepCounts.ABSENT
        : KeepCounts.ofRefused(whyNot(share, place));
  }

  private boolean isWrittenAnew(BlockKey key, long fingerprint, Place place, int share) {
    ByteBuffer idle = IDLE_BUFFERS.poll();
    ByteBuffer bytes =
        idle != null && idle.capacity() >= place.length()
            ? idle.clear().limit(place.length())
            : ByteBuffer.allocateDirect(place.length());
    BlockHome home;
    try (StoredBlock lease = disk.lease(key, fingerprint)) {
      if (lease == null || lease.length() != place.length()) {
        return false;
      }
      lease.readVerified(0, bytes);
      home = lease.home();
    } catch (IOException e) {
      return false;
    }
    Compression compression = place.encoding() == Encoding.LZ4 ? Compression.LZ4 : Compression.NONE;
    try (var room = new BlockWrite(disk, key, home, place.length(), compression, share, false)) {
      room.former = place;
      return room.commit(bytes.flip())
          .whenComplete((_, _) -> IDLE_BUFFERS.offer(bytes))
          .get(disk.settings.readDeadline().toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (ExecutionException | TimeoutException e) {
      return false;
    }
  }

  private String whyNot(int share, Place place) {
    long held = table.bytesOf(share);
    long most = disk.tenants.ceiling(share);
    return held + ExtentFiles.room(place.length()) > most
        ? "%s: %d of at most %d bytes are pinned, and the block has %d"
            .formatted(disk, held, most, place.length())
        : disk + ": no room could be taken, or the disk failed";
  }

  private KeepCounts doneIfHere(long fingerprint) {
    Place place = table.find(fingerprint);
    return place == null ? KeepCounts.ABSENT : KeepCounts.ofDone(place.length());
  }

  boolean isPinned(long fingerprint) {
    synchronized (table) {
      Place place = table.find(fingerprint);
      return place != null && table.shareOf(place) == Tenants.PINNED;
    }
  }
}
