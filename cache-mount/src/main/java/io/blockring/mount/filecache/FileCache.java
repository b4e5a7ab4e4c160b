package io.blockring.mount.filecache;

import io.blockring.client.names.Blocks;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Version;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.ToIntBiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the files that programs read, whole, on this host's disk. A fault of the disk is a miss:
 * the caller then reads from the cluster. Safe for many threads.
 */
public final class FileCache implements AutoCloseable {
  /** Smaller files are not cached. */
  public static final long MIN_FILE_BYTES = 1 << 20;

  private static final int CELL = Blocks.CELL_BYTES;
  private static final int MAX_READ_BYTES = 1 << 20;
  private static final long PROMOTE_AFTER_MILLIS = 200;
  private static final ThreadLocal<ByteBuffer> BUFFER =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(MAX_READ_BYTES + CELL));

  /**
   * Where files are kept and how they are fetched.
   *
   * @param ownerOf gives blocks of one owner the same number
   * @param aheadBytes this many bytes after a read are fetched before the rest of the file
   * @param deadline the time for one fetch in the background; a call to the disk gets a quarter of
   *     it
   */
  public record Options(
      CacheDirectory directory,
      ToIntBiFunction<Version, Integer> ownerOf,
      long aheadBytes,
      Duration deadline) {}

  /** Takes verified bytes, which are valid only during the call. */
  public interface Receiver {
    void accept(ByteBuffer bytes) throws IOException;
  }

  private final Namespace cluster;
  private final Options options;
  private final HeldFiles held;
  private final Fetcher fetcher;
  private final Models models;
  private final DiskCalls disk = new DiskCalls();

  /**
   * @param onComplete is called on a worker for each cached file that becomes complete
   */
  public FileCache(Namespace cluster, Options options, Consumer<Version> onComplete) {
    this.cluster = cluster;
    this.options = options;
    this.held = new HeldFiles(options.directory(), options.ownerOf());
    this.fetcher = new Fetcher(cluster, held, options.deadline(), onComplete);
    this.models = new Models(cluster, options.deadline(), this::prefetch);
  }

  /** Protects a version's cached file from eviction until {@link #release}. */
  public void hold(Digest version) {
    held.hold(version);
  }

  /** Ends one {@link #hold}. */
  public void release(Digest version) {
    held.release(version);
  }

  /** If the object is part of a model, fetches it and the next shards in the background. */
  public void prefetchModel(OpenObject object) {
    models.opened(object);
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
    return version == null || version.size() < MIN_FILE_BYTES
        ? 0
        : Objects.requireNonNullElse(
            disk.within(diskMillis(), () -> options.directory().percent(version)), 0);
  }

  /**
   * Reads from the object's cached file, which this call may begin. Waits for at most three
   * quarters of the scope's time, so that the caller can still ask the cluster.
   *
   * @param maxBytes at most 1 MiB; fewer come only at the end of the object
   * @return false when the receiver did not get the bytes; a slow disk may still deliver them later
   */
  public boolean read(
      OpenObject object, long offset, int maxBytes, Receiver receiver, ReadScope scope) {
    int count = Math.clamp(object.size() - offset, 0, maxBytes);
    Version version = object.version();
    if (version == null
        || version.size() < MIN_FILE_BYTES
        || count <= 0
        || count > MAX_READ_BYTES) {
      return false;
    }
    ReadScope shorter =
        new ReadScope(
            scope.traceId(),
            TrafficClass.READ,
            scope.deadlineNanos() - TimeUnit.MILLISECONDS.toNanos(scope.remainingMillis() / 4));
    held.hold(version.digest());
    try {
      CachedFile known = held.current(version.digest());
      CachedFile cached =
          known != null ? known : onDisk(version, shorter, () -> held.afterRead(object, count));
      return cached != null
          && !disk.isHanging()
          && awaitBlocks(cached, offset, count, shorter)
          && Objects.requireNonNullElse(
              onDisk(version, shorter, () -> deliver(cached, offset, count, receiver)), false);
    } catch (TimeoutException | ReadException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (ExecutionException | IOException e) {
      throw new IllegalStateException("bytes of " + version + " were refused", e);
    } finally {
      held.release(version.digest());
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

  private boolean awaitBlocks(CachedFile cached, long offset, int count, ReadScope scope)
      throws InterruptedException,
          ExecutionException,
          TimeoutException,
          ReadException,
          IOException {
    int blockBytes = cached.version.blockBytes();
    for (int block = (int) (offset / blockBytes);
        block <= (offset + count - 1) / blockBytes;
        block++) {
      boolean isDemanded = fetcher.demand(cached, block, scope);
      cached.want(block + 1, (int) (options.aheadBytes() / blockBytes));
      fetcher.fill(cached);
      Future<Boolean> arrival = cached.arrival(block);
      if (!isDemanded && isLate(arrival)) {
        // A reader's request for one byte lifts the owner's fill above all prefetching there.
        ByteSink nowhere = new ByteSink.IntoBuffer(ByteBuffer.allocate(1));
        cluster.read(cached.object, (long) block * blockBytes, 1, nowhere, scope);
      }
      if (!arrival.get(scope.remainingMillis(), TimeUnit.MILLISECONDS)) {
        return false;
      }
    }
    return true;
  }

  private static boolean isLate(Future<Boolean> arrival)
      throws InterruptedException, ExecutionException {
    try {
      arrival.get(PROMOTE_AFTER_MILLIS, TimeUnit.MILLISECONDS);
      return false;
    } catch (TimeoutException e) {
      return true;
    }
  }

  private boolean deliver(CachedFile cached, long offset, int count, Receiver receiver)
      throws IOException {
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
      fetcher.review(cached);
      return false;
    }
    receiver.accept(cells.slice(before, count));
    return true;
  }

  private void prefetch(OpenObject object) {
    Version version = object.version();
    if (version == null || version.size() < MIN_FILE_BYTES || use(version) != null) {
      return;
    }
    held.hold(version.digest());
    try {
      CachedFile cached = held.afterRead(object, version.size());
      if (cached != null) {
        fetcher.fill(cached);
      }
    } finally {
      held.release(version.digest());
    }
  }

  /** Stops the workers. Cached files stay valid even if the process ends without this call. */
  @Override
  public void close() {
    models.close();
    fetcher.close();
    disk.close();
  }
}
