package io.blockring.store;

import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.store.disk.DeviceCalls;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One range of a leased block on its way into a buffer, on the disk's own threads, which verify it
 * there. The disk is judged by how long the load waits for the device, so its times are those of
 * the device clock.
 */
final class BlockLoad {
  /** What a buffer needs beyond its range: for a header, and to round to cells and to pages. */
  static final int MARGIN_BYTES = 4 * ExtentFiles.PAGE_BYTES;

  /** A load ends after this many read deadlines by the wall clock, whatever delays it. */
  private static final int MAX_DEADLINES = 5;

  private static final long QUEUED = -1;

  private final Disk disk;
  private final StoredBlock block;
  private final Place place;
  private final ByteBudget.@Nullable Loan loan;
  private final DeviceCalls reads;
  private final CompletableFuture<Loaded> done = new CompletableFuture<>();
  private final long queuedNanos;
  private final long startedWallNanos = System.nanoTime();
  private volatile long beganNanos = QUEUED;

  /**
   * @param loan is taken over; null to read one piece into a buffer of the disk
   */
  BlockLoad(Disk disk, StoredBlock block, Place place, ByteBudget.@Nullable Loan loan) {
    this.loan = loan;
    this.disk = disk;
    this.block = block;
    this.place = place;
    this.reads = disk.readers.calls;
    this.queuedNanos = reads.waitedNanos();
  }

  /**
   * Starts the load, which fails when the disk fails or its queue is full. The caller must hold a
   * lease, but may close it as soon as this method returns.
   */
  CompletableFuture<Loaded> start(int offset, int length, boolean isVerified) {
    if (!disk.health.isReadable()) {
      closeLoan();
      return CompletableFuture.failedFuture(new IOException(disk + ": " + disk.health.trouble()));
    }
    // The load holds the extent too: the lease may be closed before a slow disk has answered.
    disk.table.hold(place);
    disk.watch.loads.add(this);
    if (disk.watch.isEnded) {
      refuse("it is closed");
    } else if (!disk.readers.tryRun(
        () -> run(offset, length, isVerified), () -> refuse(disk.health.trouble()))) {
      refuse("read queue is full, " + Disk.MAX_QUEUED + " wait already");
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
    if (began != QUEUED && block.waitedNanos.get() + now - began > slow.toNanos()) {
      IOException late =
          new IOException(
              disk + ": the device took more than " + slow.toMillis() + " ms for one block");
      disk.health.reads.failed(late);
      fail(late);
    } else if (now - queuedNanos > deadline.toNanos()) {
      fail(new IOException(disk + " is busy: a read waited " + deadline.toMillis() + " ms"));
    } else if (System.nanoTime() - startedWallNanos > MAX_DEADLINES * deadline.toNanos()) {
      fail(
          new TimeoutException(
              disk + ": no answer within " + MAX_DEADLINES * deadline.toMillis() + " ms"));
    }
  }

  private void run(int offset, int length, boolean isVerified) {
    Runnable release = this::closeLoan;
    boolean isHandedOver = false;
    try {
      if (done.isDone()) {
        disk.readers.cameTooLate();
        return;
      }
      ByteBuffer room;
      if (loan == null) {
        Scratch scratch = Scratch.take();
        release = scratch::close;
        room = scratch.bytes();
      } else {
        room = loan.buffer();
      }
      beganNanos = reads.waitedNanos();
      int fitting = fitting(length, room);
      ByteBuffer bytes =
          fitting == length
              ? block.readInto(room, offset, length, isVerified)
              : block.readFirstInto(room.slice(0, fitting), offset, length);
      disk.watch.loads.remove(this);
      block.waitedNanos.addAndGet(reads.waitedNanos() - beganNanos);
      isHandedOver = done.complete(new Loaded(bytes, release));
      if (isHandedOver) {
        disk.health.reads.succeeded();
      }
    } catch (IOException e) {
      fail(e);
    } catch (RuntimeException | Error e) {
      fail(e);
      throw e;
    } finally {
      disk.table.release(place);
      if (!isHandedOver) {
        release.run();
      }
    }
  }

  /** Returns how many bytes of a range fit into the buffer. */
  private int fitting(int length, ByteBuffer room) {
    boolean needsMargin = place.isSmall() && block.isPlain();
    return loan == null || needsMargin || place.length() > room.capacity()
        ? Math.min(length, room.capacity() - MARGIN_BYTES)
        : length;
  }

  private void refuse(String why) {
    disk.table.release(place);
    closeLoan();
    fail(new IOException(disk + ": " + why));
  }

  void fail(Throwable cause) {
    disk.health.leftWaiting();
    disk.watch.loads.remove(this);
    done.completeExceptionally(cause);
  }

  private void closeLoan() {
    if (loan != null) {
      loan.close();
    }
  }
}
