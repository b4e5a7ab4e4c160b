package io.blockring.mount.filecache;

import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.Blocks;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Version;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadAhead;
import io.blockring.client.read.ReadScope;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the files that programs read, whole, on this host's disk. A fault of the disk is a miss:
 * the caller then reads from the cluster. Safe for many threads.
 */
public final class FileCache implements AutoCloseable {
  /** Smaller files lie in {@link Packs}. */
  public static final long MIN_FILE_BYTES = 1 << 20;

  private static final Duration FLOOR_CHECKS = Duration.ofMillis(500);
  private static final int MAX_QUEUED_SMALL = 64;
  private static final int CELL = Blocks.CELL_BYTES;
  private static final int MAX_READ_BYTES = 1 << 20;

  private static final ThreadLocal<ByteBuffer> BUFFER =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(MAX_READ_BYTES + CELL));

  /**
   * Where files are kept and how they are fetched.
   *
   * @param deadline the time for one fetch in the background; a call to the disk gets a quarter of
   *     it
   */
  public record Options(CacheDirectory directory, ReadAhead readAhead, Duration deadline) {}

  private final Options options;
  private final HeldFiles held;
  private final Fetcher fetcher;
  private final Packs packs;
  private final WorkerPool packer =
      WorkerPool.onPlatformThreads("copy-small-", 1, MAX_QUEUED_SMALL);
  private final PeriodicTask floor;

  private final DiskCalls disk = new DiskCalls();

  /**
   * @param onComplete is called on a worker for each cached file that becomes complete
   */
  public FileCache(Namespace cluster, Options options, Consumer<Version> onComplete) {
    this.options = options;
    this.held = new HeldFiles(options.directory());
    this.fetcher = new Fetcher(cluster, held, options, onComplete);
    this.packs = new Packs(options.directory(), held);
    this.floor = PeriodicTask.onPlatformThread("copy-floor", FLOOR_CHECKS, held::giveWay);
    floor.start();
  }

  /** Protects a version's cached file from eviction until {@link #release}. */
  public void hold(Digest version) {
    held.hold(version);
  }

  /** Ends one {@link #hold}. */
  public void release(Digest version) {
    held.release(version);
  }

  /** Whether a version is open, and its cached file has all blocks. Never waits for the disk. */
  public boolean isComplete(Version version) {
    CachedFile cached = held.current(version.digest());
    return cached != null && cached.isComplete();
  }

  /** Notes a use of a held version, and returns the path of its cached file if that is complete. */
  public @Nullable Path use(Version version) {
    CacheDirectory directory = options.directory();
    return disk.within(
        diskMillis(), () -> directory.touch(version.digest()) ? directory.complete(version) : null);
  }

  /**
   * Returns the percentage of an object that is on the disk; 100 only when the file is complete.
   */
  public int percent(OpenObject object) {
    Version version = object.version();
    if (version != null && version.size() < MIN_FILE_BYTES) {
      return version.size() == 0 || readSmall(version, _ -> {}) ? 100 : 0;
    }
    return version == null
        ? 0
        : Objects.requireNonNullElse(
            disk.within(diskMillis(), () -> options.directory().percent(version)), 0);
  }

  /**
   * Reads from the object's cached file, which this call may begin. Waits for at most three
   * quarters of the scope's time, so that the caller can still ask the cluster.
   *
   * @param count at least 1, and all within the object. More than 1 MiB is a miss
   * @param nearBlock the blocks between the read and this one are fetched ahead
   * @param receiver takes verified bytes, which are valid only during its call
   * @return false when the receiver did not get the bytes; a slow disk may still deliver them later
   */
  public boolean read(
      OpenObject object,
      long offset,
      int count,
      int nearBlock,
      Consumer<ByteBuffer> receiver,
      ReadScope scope) {
    Version version = Objects.requireNonNull(object.version());
    if (version.size() < MIN_FILE_BYTES || count > MAX_READ_BYTES) {
      return false;
    }
    long spareNanos = TimeUnit.MILLISECONDS.toNanos(scope.remainingMillis() / 4);
    ReadScope shorter = scope.until(scope.deadlineNanos() - spareNanos);
    held.hold(version.digest());
    try {
      CachedFile known = held.current(version.digest());
      CachedFile cached =
          known != null ? known : onDisk(version, shorter, () -> held.afterRead(object, count));
      return cached != null
          && !disk.isHanging()
          && awaitBlocks(cached, offset, count, nearBlock, shorter)
          && Objects.requireNonNullElse(
              onDisk(version, shorter, () -> deliver(cached, offset, count, receiver)), false);
    } catch (TimeoutException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (ExecutionException e) {
      throw new IllegalStateException("a fetch of " + version + " broke", e);
    } finally {
      held.release(version.digest());
    }
  }

  /** Like {@link #read}, for all of a file that {@link #keepSmall} has got. */
  public boolean readSmall(Version version, Consumer<ByteBuffer> receiver) {
    Callable<@Nullable Boolean> read =
        () -> {
          ByteBuffer bytes = BUFFER.get().slice(0, (int) version.size());
          boolean isHit = packs.read(version, bytes);
          if (isHit) {
            receiver.accept(bytes);
          }
          return isHit;
        };
    return Objects.requireNonNullElse(disk.within(diskMillis(), read), false);
  }

  /**
   * Stores a file below {@link #MIN_FILE_BYTES} in the background, unless the disk is behind.
   *
   * @param release runs when the bytes are no longer needed
   */
  public void keepSmall(Version version, ByteBuffer bytes, Runnable release) {
    Runnable write =
        () -> {
          try {
            packs.write(version, bytes);
          } finally {
            release.run();
          }
        };
    if (!packer.tryExecute(write)) {
      release.run();
    }
  }

  /** The call holds the version itself, because closing a file would wait for a late call. */
  private <T> @Nullable T onDisk(Version version, ReadScope scope, Callable<@Nullable T> call) {
    return disk.within(
        Math.min(diskMillis(), scope.remainingMillis()),
        () -> {
          held.hold(version.digest());
          try {
            return call.call();
          } finally {
            held.release(version.digest());
          }
        });
  }

  private long diskMillis() {
    return options.deadline().toMillis() / 4;
  }

  private boolean awaitBlocks(
      CachedFile cached, long offset, int count, int nearBlock, ReadScope scope)
      throws InterruptedException, ExecutionException, TimeoutException {
    int blockBytes = cached.version.blockBytes();
    int last = (int) ((offset + count - 1) / blockBytes);
    if (cached.isWorthCompleting(count)) {
      fetcher.complete(cached);
    }
    for (int block = (int) (offset / blockBytes); block <= last; block++) {
      fetcher.demand(cached, block, scope);
      fetcher.fetchNear(cached, block + 1, nearBlock);
      if (!cached.arrival(block).get(scope.remainingMillis(), TimeUnit.MILLISECONDS)) {
        return false;
      }
    }
    return true;
  }

  private boolean deliver(
      CachedFile cached, long offset, int count, Consumer<ByteBuffer> receiver) {
    int before = (int) (offset % CELL);
    long start = offset - before;
    int length =
        (int) Math.min((long) Blocks.cells(before + count) * CELL, cached.version.size() - start);
    ByteBuffer cells = BUFFER.get().slice(0, length);
    try {
      if (!cached.file.read(start, cells)) {
        throw new IOException("bytes " + start + "+" + length + " do not match their checksums");
      }
    } catch (ClosedChannelException e) {
      return false; // The reader gave up, and the file was closed.
    } catch (IOException e) {
      held.discard(cached, e);

      return false;
    }
    receiver.accept(cells.slice(before, count));
    return true;
  }

  /** Stops the workers. Cached files stay valid even if the process ends without this call. */
  @Override
  public void close() {
    floor.close();
    fetcher.close();
    packer.close();
    disk.close();
  }
}
