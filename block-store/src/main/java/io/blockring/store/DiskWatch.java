package io.blockring.store;

import io.blockring.store.disk.DeviceCalls;
import io.blockring.store.disk.DiskFile;
import io.blockring.store.disk.KernelException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a disk answers. {@link #look} runs on a thread that never touches the disk, and
 * {@link #check} on a thread that may hang with it.
 */
final class DiskWatch {
  /** A write, a flush or a trial may take this many read deadlines before it counts as hanging. */
  private static final int WRITE_DEADLINES = 4;

  /** A disk whose reads stay suspect for this many trials is given up. */
  private static final int TRIALS = 3;

  /** The time between two calls of {@link #look}. */
  static final Duration INTERVAL = Duration.ofMillis(100);

  /** The loads that readers wait for. */
  final Set<BlockLoad> loads = ConcurrentHashMap.newKeySet();

  /** A load that begins now would have no deadline. */
  volatile boolean isEnded;

  private final Disk disk;
  private final DeviceCalls trials = new DeviceCalls();

  /** The read that made the disk suspect. Trials repeat it until one of them succeeds. */
  private final AtomicReference<@Nullable FailedRead> lastFailedRead = new AtomicReference<>();

  DiskWatch(Disk disk) {
    this.disk = disk;
  }

  /** Counts a failed read. The next trial reads the same bytes. */
  void readFailed(IOException cause, FailedRead read) {
    if (disk.health.reads.failed(cause)) {
      lastFailedRead.set(read);
    }
  }

  @Nullable FailedRead lastFailedRead() {
    return lastFailedRead.get();
  }

  /** Advances the device clocks and enforces their limits. Touches no disk, so it never hangs. */
  void look() {
    DeviceCalls reads = disk.readers.calls;
    for (DeviceCalls calls :
        List.of(reads, disk.writers.calls, disk.renames.calls, disk.upkeep.flushes, trials)) {
      if (calls.isWaitingForDevice()) {
        calls.advance(INTERVAL);
      }
    }
    loads.forEach(BlockLoad::failIfLate);
    Duration deadline = disk.settings.readDeadline();
    Duration longer = writeDeadline();
    Duration slow = disk.settings.slowReadLimit();
    if (isLonger(reads.longest(), deadline) || isLonger(trials.longest(), longer)) {
      disk.health.reads.suspect("a read has not returned for " + deadline.toMillis() + " ms");
    } else if (isLonger(reads.standstill(), slow.plus(INTERVAL))) {
      disk.health.reads.suspect("no read has returned for " + slow.toMillis() + " ms");
    }
    if (areWritesHanging()) {
      disk.health.writes.suspect("a write has not returned for " + longer.toMillis() + " ms");
    }
    if (!disk.health.isReadable()) {
      disk.readers.refuseWaiting();
    }
    if (!disk.health.isWritable()) {
      disk.writers.refuseWaiting();
    }
    if (!disk.health.writes.isUp()) {
      disk.renames.refuseWaiting();
    }
  }

  /**
   * Tries the disk out, and brings back a side that works. May hang as long as the disk does.
   *
   * @return why the disk is to be given up, or null
   */
  @Nullable String check() {
    trials.begins();
    try {
      if (!disk.directory.isInPlace()) {
        return "its directory is gone: unmounted, or another is mounted there";
      }
      checkReads();
      checkWrites();
    } catch (IOException e) {
      disk.health.reads.failed(e);
    } finally {
      trials.ends();
    }
    Duration triedFor = disk.health.reads.triedFor();
    return triedFor != null && isLonger(triedFor, disk.settings.retryAfter().multipliedBy(TRIALS))
        ? disk.health.trouble()
        : null;
  }

  /** Fails the loads of a disk that is closed, because no further {@link #look} will end them. */
  void end() {
    isEnded = true;
    loads.forEach(load -> load.fail(new IOException(disk + " is closed")));
  }

  private void checkReads() throws IOException {
    FailedRead failed = lastFailedRead.get();
    if (disk.health.isReadable()) {
      // This read is not timed, because a disk that is busy with our own writes is healthy. It does
      // not clear a suspicion that arises meanwhile: only a later trial can.
      tryRead(disk.directory.path().resolve(DiskFormat.FILE), 0, 1);
      disk.health.reads.succeeded();
      lastFailedRead.compareAndSet(failed, null);
    } else if (disk.health.reads.isTrialDue()) {
      tryReads(disk.directory.path(), failed, disk.settings, trials::waitedNanos);
      if (!isLonger(disk.readers.calls.longest(), disk.settings.readDeadline())) {
        lastFailedRead.compareAndSet(failed, null);
        disk.health.reads.recovered();
      }
    }
  }

  private void checkWrites() {
    if (disk.health.writes.isUp()) {
      if (!disk.directory.isWritable()) {
        disk.health.writes.suspect("the file system is read-only (EROFS)");
      }
      return;
    }
    if (!disk.health.writes.isTrialDue()) {
      return;
    }
    try {
      tryWrite();
      if (!areWritesHanging()) {
        disk.health.writes.recovered();
      }
    } catch (IOException e) {
      disk.health.writes.failed(e);
    }
  }

  /** Each look asks for this, and {@link Duration#multipliedBy} would divide big numbers. */
  private Duration writeDeadline() {
    return Duration.ofNanos(disk.settings.readDeadline().toNanos() * WRITE_DEADLINES);
  }

  private boolean areWritesHanging() {
    Duration timeout = writeDeadline();
    return isLonger(disk.writers.calls.longest(), timeout)
        || isLonger(disk.renames.calls.longest(), timeout)
        || isLonger(disk.upkeep.flushes.longest(), timeout);
  }

  private static boolean isLonger(Duration time, Duration limit) {
    return time.compareTo(limit) > 0;
  }

  /** A range of a file that the device failed to read. */
  record FailedRead(Path file, long position, int length) {}

  /**
   * Reads a disk's format, and what it could not read the last time. May hang as long as the disk
   * does.
   *
   * @throws IOException also unless the disk answers well before readers would give up
   */
  static void tryReads(
      Path directory, @Nullable FailedRead last, StoreSettings settings, LongSupplier clock)
      throws IOException {
    long begun = clock.getAsLong();
    tryRead(directory.resolve(DiskFormat.FILE), 0, 1);
    if (last != null) {
      tryRead(last.file(), last.position(), last.position() + last.length());
    }
    long took = (clock.getAsLong() - begun) / 1_000_000;
    long limit = settings.slowReadLimit().toMillis() / 2;
    if (took > limit) {
      throw new IOException("a trial read took %d ms, the limit is %d ms".formatted(took, limit));
    }
  }

  /** Reads from the device, not from the page cache. */
  private static void tryRead(Path path, long start, long end) throws IOException {
    try (DiskFile file = DiskFile.openDirect(path);
        Scratch scratch = Scratch.take()) {
      ByteBuffer room = scratch.bytes();
      for (long at = start - start % ExtentFiles.PAGE_BYTES; at < end; at += room.limit()) {
        file.read(room, at, ExtentFiles.wholePages((int) Math.min(room.limit(), end - at)), false);
      }
    } catch (KernelException e) {
      // A file that is gone, or cannot be read directly, says nothing of the device.
      if (!e.isGoneOrRefused()) {
        throw e;
      }
    }
  }

  /** Writes a page and flushes it. A full disk is a disk that works. */
  private void tryWrite() throws IOException {
    try (DiskFile file = DiskFile.open(disk.directory.path().resolve("probe"))) {
      file.write(ByteBuffer.allocateDirect(ExtentFiles.PAGE_BYTES), 0);
      file.sync();
    } catch (KernelException e) {
      if (!KernelException.isOutOfSpace(e)) {
        throw e;
      }
    }
  }
}
