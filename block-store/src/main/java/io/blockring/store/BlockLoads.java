package io.blockring.store;

import io.blockring.client.names.Blocks;
import io.blockring.store.disk.DeviceCalls;
import io.blockring.store.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Brings bytes of one lease's block into the page cache, on the disk's own threads, and judges the
 * disk by how long they wait for the device. Safe for many threads.
 */
final class BlockLoads {
  /** A load ends after this many read deadlines by the wall clock, whatever delays it. */
  private static final int MAX_DEADLINES = 5;

  private final Disk disk;
  private final StoredBlock block;
  private final Place place;
  private final DiskFile file;

  private final DeviceCalls reads;

  /** How long the finished loads of this lease waited for the device. */
  private final AtomicLong waitedNanos = new AtomicLong();

  BlockLoads(Disk disk, StoredBlock block, Place place, DiskFile file) {
    this.disk = disk;
    this.block = block;
    this.place = place;
    this.file = file;
    this.reads = disk.threads.reads();
  }

  /**
   * Starts a load, which fails when the disk fails or its queue is full. The caller must hold a
   * lease, but may close it as soon as this method returns.
   */
  CompletableFuture<Void> load(int offset, int length) {
    if (!disk.health.isReadable()) {
      return CompletableFuture.failedFuture(new IOException(disk + ": " + disk.health.trouble()));
    }
    Load load = new Load();
    // The load holds the extent too: the lease may be closed before a slow disk has answered.
    disk.table.hold(place);
    disk.watch.loads.add(load);
    load.done
        .orTimeout(MAX_DEADLINES * disk.settings.readDeadline().toMillis(), TimeUnit.MILLISECONDS)
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                disk.health.leftWaiting();
              }
              disk.watch.loads.remove(load);
            });
    if (!disk.threads.tryRead(
        () -> load.run(offset, length), () -> load.refuse(disk.health.trouble()))) {
      load.refuse("read queue is full, " + disk.settings.queueBound() + " wait already");
    }
    return load.done;
  }

  /** One range on its way into the page cache. Its times are those of the device clock. */
  final class Load {
    private static final long QUEUED = -1;

    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private final long queuedNanos = reads.waitedNanos();
    private volatile long beganNanos = QUEUED;

    boolean isOf(Place other) {
      return place.equals(other);
    }

    /** A slow read counts against the disk. A long queue is only a miss. */
    void failIfLate() {
      long began = beganNanos;
      long now = reads.waitedNanos();
      Duration slow = disk.settings.slowReadLimit();
      Duration deadline = disk.settings.readDeadline();
      if (began != QUEUED && waitedNanos.get() + now - began > slow.toNanos()) {
        IOException late =
            new IOException(
                disk + ": the device took more than " + slow.toMillis() + " ms for one block");
        disk.health.reads.failed(late);
        fail(late);
      } else if (now - queuedNanos > deadline.toNanos()) {
        fail(new IOException(disk + " is busy: a read waited " + deadline.toMillis() + " ms"));
      }
    }

    private void run(int offset, int length) {
      try {
        if (done.isDone()) {
          disk.threads.cameTooLate();
          return;
        }
        beganNanos = reads.waitedNanos();
        if (!block.isHeaderVerified()) {
          readToCache(disk.files.headerPosition(place), BlockHeader.bytes(place.length()));
        }
        readRange(offset, length);
        disk.watch.loads.remove(this);
        waitedNanos.addAndGet(reads.waitedNanos() - beganNanos);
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
      }
    }

    private void refuse(String why) {
      disk.table.release(place);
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
      // Verifying reads whole cells, and the cells of a small block straddle pages.
      int start = offset / Blocks.CELL_BYTES * Blocks.CELL_BYTES;
      int end = Math.min(place.length(), Blocks.cells(offset + length) * Blocks.CELL_BYTES);
      readToCache(block.position() + start, end - start);
    }

    /** Bytes beyond the end of a file that was cut off are found missing when they are verified. */
    private void readToCache(long from, int length) throws IOException {
      if (done.isDone()) {
        return;
      }
      ByteBuffer buffer = disk.buffers.take();
      try {
        file.readAhead(from, length);
        for (int at = 0; at < length && !done.isDone(); at += buffer.capacity()) {
          reads.begins();
          block.readFromDisk(
              buffer.clear().limit(Math.min(buffer.capacity(), length - at)), from + at);
        }
      } finally {
        disk.buffers.giveBack(buffer);
      }
    }
  }
}
