package io.blockring.mount.filecache;

import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Version;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadAhead;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.mount.kernel.ErrnoException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings blocks from the cluster into cached files. Blocks that a program waits for have their own
 * workers and buffers, so they never queue behind prefetching. Safe for many threads.
 */
final class Fetcher implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Fetcher.class);

  private static final int DEMAND_WORKERS = 16;
  private static final int SYNC_WORKERS = 4;
  private static final int MAX_COMPLETING = 4;
  private static final int MAX_FAILURES = 3;
  static final int MAX_QUEUED = 1024;

  /** Small enough to stay in the processor's cache between the socket and the file. */
  private static final ThreadLocal<ByteBuffer> BUFFER =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(512 * 1024));

  private final Namespace cluster;
  private final HeldFiles held;
  private final FileCache.Options options;
  private final Consumer<Version> onComplete;
  private final WorkerPool demand = workers("copy-demand-", DEMAND_WORKERS);
  private final WorkerPool prefetch;
  private final WorkerPool completing =
      WorkerPool.onPlatformThreads("copy-rest-", MAX_COMPLETING, MAX_QUEUED);
  private final WorkerPool sync = workers("copy-sync-", SYNC_WORKERS);

  private volatile boolean isClosed;

  Fetcher(
      Namespace cluster, HeldFiles held, FileCache.Options options, Consumer<Version> onComplete) {
    this.cluster = cluster;
    this.held = held;
    this.options = options;
    this.onComplete = onComplete;
    this.prefetch =
        WorkerPool.onPlatformThreads(
            "copy-prefetch-", options.readAhead().nearBlocks(), MAX_QUEUED);
  }

  /** Returns threads that may wait for the disk. With a full queue the caller does the work. */
  private static WorkerPool workers(String name, int count) {
    WorkerPool pool = WorkerPool.onPlatformThreads(name, count, MAX_QUEUED);
    pool.setRejectedExecutionHandler(new ThreadPoolExecutor.CallerRunsPolicy());
    return pool;
  }

  /** Starts to fetch a block that somebody waits for, unless it is there or on its way. */
  void demand(CachedFile cached, int block, ReadScope scope) {
    if (cached.take(block)) {
      whileHeld(demand, cached, () -> bring(cached, block, scope));
    }
  }

  /**
   * Queues blocks of a held file. A worker takes each only when it begins, so a demand can pass.
   */
  void fetchNear(CachedFile cached, int first, int end) {
    for (int next = first; next < end; next++) {
      int block = next;
      if (cached.queue(block)) {
        whileHeld(prefetch, cached, () -> fetchAhead(cached, block));
      }
    }
  }

  private void fetchAhead(CachedFile cached, int block) {
    if (isWanted(cached) && cached.take(block)) {
      bring(cached, block, ReadScope.of(TrafficClass.READ_AHEAD, options.deadline()));
    }
  }

  /** Fetches the rest of a held file in the background, also after the program has closed it. */
  void complete(CachedFile cached) {
    whileHeld(completing, cached, () -> readMissing(cached));
  }

  private void whileHeld(WorkerPool workers, CachedFile cached, Runnable work) {
    Digest digest = cached.version.digest();
    held.hold(digest);
    Runnable task =
        () -> {
          try {
            work.run();
          } finally {
            held.release(digest);
          }
        };
    if (!workers.tryExecute(task)) {
      held.release(digest);
    }
  }

  private boolean isWanted(CachedFile cached) {
    return !isClosed && !cached.isDiscarded();
  }

  /** Goes through the missing blocks as any sequential reader, and gives up when one stays away. */
  private void readMissing(CachedFile cached) {
    Version version = cached.version;
    int failures = 0;
    try (ReadAhead.Read read =
        options
            .readAhead()
            .beginAlone(version, ReadScope.of(TrafficClass.READ_AHEAD, options.deadline()))) {
      read.waits(true);
      for (int block = cached.nextMissing(0);
          block < version.blockCount() && failures < MAX_FAILURES && isWanted(cached);
          block = cached.nextMissing(block)) {
        read.extendTo(System.nanoTime() + options.deadline().toNanos());
        fetchNear(cached, block + 1, read.advance(block));
        fetchAhead(cached, block);
        failures = cached.arrival(block).get() ? 0 : failures + 1;
      }
    } catch (InterruptedException | ExecutionException e) {
      log.debug("{} stays incomplete", version, e);
    }
  }

  private void bring(CachedFile cached, int block, ReadScope scope) {
    boolean isPresent = false;
    try {
      isPresent = cached.file.has(block, BUFFER.get()) || fetch(cached, block, scope);
    } catch (IOException e) {
      held.discard(cached, e);
    } catch (RuntimeException e) {
      log.error("copying block {} of {} failed here", block, cached.version, e);
    } finally {
      if (cached.finish(block, isPresent)) {
        whileHeld(sync, cached, () -> commit(cached));
      }
    }
  }

  /**
   * Prefetching waits through an interruption. A demand does not, because its program goes on to
   * wait for the cluster by itself, and other programs need the worker.
   *
   * @return false when the disk has no room for the block, or the cluster does not give it
   */
  private boolean fetch(CachedFile cached, int block, ReadScope scope) throws IOException {
    int length = cached.version.blockLength(block);
    if (!held.makeRoom(cached, length)) {
      return false;
    }
    long start = (long) block * cached.version.blockBytes();
    ErrnoException.Question<TierName> copy =
        () -> {
          ByteSink sink = cached.file.writer(start, length, BUFFER.get());
          return cluster.read(cached.object, start, length, sink, scope);
        };
    boolean waits = scope.trafficClass() == TrafficClass.READ_AHEAD;
    try {
      ErrnoException.retrying(
          waits ? scope : scope.until(System.nanoTime()), () -> isWanted(cached), copy);
      return true;
    } catch (ErrnoException e) {
      if (e.getCause() instanceof IOException ofDisk) {
        throw ofDisk;
      }
      // A program that needs the block asks the cluster itself, and gets the error.
      log.debug("block {} of {} was not copied", block, cached.version, e);
      return false;
    } finally {
      options.directory().release(length);
    }
  }

  private void commit(CachedFile cached) {
    if (held.commit(cached)) {
      onComplete.accept(cached.version);
    }
  }

  /** Waits for the blocks that are on their way. */
  @Override
  public void close() {
    isClosed = true;
    List.of(completing, prefetch, demand, sync).forEach(WorkerPool::close);
  }
}
