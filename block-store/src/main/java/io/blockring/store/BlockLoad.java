package io.blockring.store;

import io.blockring.client.names.Blocks;
import io.blockring.store.disk.DeviceCalls;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One range of a leased block on its way into the page cache or into a buffer, on the disk's own
 * threads, which verify a plain block on the way. The disk is judged by how long the load waits for
 * the device, so its times are those of the device clock.
 */
final class BlockLoad {
  /** A load ends after this many read deadlines by the wall clock, whatever delays it. */
  private static final int MAX_DEADLINES = 5;

  private static final long QUEUED = -1;

  private final Disk disk;
  private final StoredBlock block;
  private final Place place;
  private final Runnable released;
  private final DeviceCalls reads;
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private final long queuedNanos;
  private volatile long beganNanos = QUEUED;

  /**
   * @param released runs once, when the load no longer uses the disk
   */
  BlockLoad(Disk disk, StoredBlock block, Place place, Runnable released) {
    this.released = released;
    this.disk = disk;
    this.block = block;
    this.place = place;
    this.reads = disk.readers.calls;
    this.queuedNanos = reads.waitedNanos();
  }

  /**
   * Starts the load, which fails when the disk fails or its queue is full. The caller must hold a
   * lease, but may close it as soon as this method returns.
   *
   * @param target gets the whole block, past the page cache; null to load the range into the cache
   */
  CompletableFuture<Void> start(int offset, int length, @Nullable ByteBuffer target) {
    if (!disk.health.isReadable()) {
      released.run();
      return CompletableFuture.failedFuture(new IOException(disk + ": " + disk.health.trouble()));
    }
    // The load holds the extent too: the lease may be closed before a slow disk has answered.
    disk.table.hold(place);
    disk.watch.loads.add(this);
    done.orTimeout(MAX_DEADLINES * disk.settings.readDeadline().toMillis(), TimeUnit.MILLISECONDS)
        .whenComplete(
            (nothing, failure) -> {
              if (failure != null) {
                disk.health.leftWaiting();
              }
              disk.watch.loads.remove(this);
            });
    if (!disk.readers.tryRun(
        () -> run(offset, length, target), () -> refuse(disk.health.trouble()))) {
      refuse("read queue is full, " + disk.settings.queueBound() + " wait already");
    }
    return done;
  }

  boolean isOf(Place other) {
    return place.equals(other);
  }

  /** A slow read counts against the disk. A long queue is only a miss. */
  void failIfLate() {
    long began = beganNanos;
    long now = reads.waitedNanos();
    Duration slow = disk.settings.slowReadLimit();
    Duration deadline = disk.settings.readDeadline();
    if (began != QUEUED && block.waitedNanos() + now - began > slow.toNanos()) {
      IOException late =
          new IOException(
              disk + ": the device took more than " + slow.toMillis() + " ms for one block");
      disk.health.reads.failed(late);
      fail(late);
    } else if (now - queuedNanos > deadline.toNanos()) {
      fail(new IOException(disk + " is busy: a read waited " + deadline.toMillis() + " ms"));
    }
  }

  private void run(int offset, int length, @Nullable ByteBuffer target) {
    try {
      if (done.isDone()) {
        disk.readers.cameTooLate();
        return;
      }
      beganNanos = reads.waitedNanos();
      if (!block.isHeaderVerified()) {
        readToCache(disk.files.headerPosition(place), BlockHeader.bytes(place.length()));
      }
      if (target == null) {
        readRange(offset, length);
      } else if (mayGoOn()) {
        disk.verifiedCells.forget(place); // The read may fall back on the page cache.
        block.verifyDirect(target);
      }
      disk.watch.loads.remove(this);
      block.addWait(reads.waitedNanos() - beganNanos);
      if (done.complete(null)) {
        disk.health.reads.succeeded();
      }
    } catch (IOException e) {
      fail(e);
    } catch (RuntimeException | Error e) {
      fail(e);
      throw e;
    } finally {
      disk.table.release(place);
      released.run();
    }
  }

  private void refuse(String why) {
    disk.table.release(place);
    released.run();
    fail(new IOException(disk + ": " + why));
  }

  private void fail(Throwable cause) {
    disk.health.leftWaiting();
    done.completeExceptionally(cause);
  }

  private void readRange(int offset, int length) throws IOException {
    if (!block.isPlain()) {
      Pieces known = Objects.requireNonNull(block.pieces(true), "it may wait");
      if (length > 0) {
        int start = known.start(offset / Pieces.BYTES);
        readToCache(
            block.position() + start, known.end((offset + length - 1) / Pieces.BYTES) - start);
      }
      return;
    }
    disk.verifiedCells.forget(place);
    VerifiedCells.OfBlock verified = disk.verifiedCells.of(place);
    // Verifying reads whole cells, and the cells of a small block straddle pages.
    int start = offset / Blocks.CELL_BYTES * Blocks.CELL_BYTES;
    int end = Math.min(place.length(), Blocks.cells(offset + length) * Blocks.CELL_BYTES);
    if (end > start && mayGoOn()) {
      block.file.readAhead(block.position() + start, end - start);
      // Only a read waits for the pages. Verifying its copy lets the bytes leave by sendfile.
      if (block.verify(start, end, this::mayGoOn) && verified != null) {
        verified.add(start, end - start);
      }
    }
  }

  /** Notes that the device has answered, and returns whether anybody still waits. */
  private boolean mayGoOn() {
    reads.begins();
    return !done.isDone();
  }

  /** Bytes beyond the end of a file that was cut off are found missing when they are verified. */
  private void readToCache(long from, int length) throws IOException {
    if (done.isDone()) {
      return;
    }
    ByteBuffer buffer = disk.buffers.take();
    try {
      block.file.readAhead(from, length);
      for (int at = 0; at < length && mayGoOn(); at += buffer.capacity()) {
        block.readFromDisk(
            buffer.clear().limit(Math.min(buffer.capacity(), length - at)), from + at, false);
      }
    } finally {
      disk.buffers.giveBack(buffer);
    }
  }
}
