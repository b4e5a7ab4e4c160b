package io.blockring.mount.filecache;

import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Retry;
import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Version;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadAhead;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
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
  private static final Backoff PAUSES = Backoff.exact(Duration.ofMillis(50), Duration.ofSeconds(1));

  /** Small enough to stay in the processor's cache between the socket and the file. */
  private static final ThreadLocal<ByteBuffer> BUFFER =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(512 * 1024));

  private final Namespace cluster;
  private final HeldFiles held;
  private final ReadAhead readAhead;
  private final Duration deadline;
  private final Consumer<Version> onComplete;
  private final ExecutorService demand = workers("copy-demand-", DEMAND_WORKERS);
  private final WorkerPool prefetch;
  private final WorkerPool completing =
      WorkerPool.onPlatformThreads("copy-rest-", MAX_COMPLETING, MAX_QUEUED);
  private final ExecutorService sync = workers("copy-sync-", SYNC_WORKERS);

  private volatile boolean isClosed;

  Fetcher(
      Namespace cluster, HeldFiles held, FileCache.Options options, Consumer<Version> onComplete) {
    this.cluster = cluster;
    this.held = held;
    this.readAhead = options.readAhead();
    this.deadline = options.deadline();
    this.onComplete = onComplete;
    this.prefetch =
        WorkerPool.onPlatformThreads("copy-prefetch-", readAhead.nearBlocks(), MAX_QUEUED);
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
      held.hold(cached.version.digest());
      demand.execute(() -> fetchAndRelease(cached, block, scope));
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
    if (cached.take(block)) {
      held.hold(cached.version.digest());
      fetchAndRelease(cached, block, ReadScope.of(TrafficClass.READ_AHEAD, deadline));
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
            if (isWanted(cached)) {
              work.run();
            }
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
        readAhead.beginAlone(version, ReadScope.of(TrafficClass.READ_AHEAD, deadline))) {
      read.waits(true);
      for (int block = cached.nextMissing(0);
          block < version.blockCount() && failures < MAX_FAILURES && isWanted(cached);
          block = cached.nextMissing(block)) {
        read.extendTo(System.nanoTime() + deadline.toNanos());
        fetchNear(cached, block + 1, read.advance(block));
        fetchAhead(cached, block);
        failures = cached.arrival(block).get() ? 0 : failures + 1;
      }
    } catch (InterruptedException | ExecutionException e) {
      log.debug("{} stays incomplete", version, e);
    }
  }

  private void fetchAndRelease(CachedFile cached, int block, ReadScope scope) {
    boolean isPresent = false;
    try {
      isPresent = cached.file.has(block, BUFFER.get()) || fetch(cached, block, scope);
    } catch (ReadException e) {
      // A program that needs the block asks the cluster itself, and gets the error.
      log.debug("block {} of {} was not copied", block, cached.version, e);
    } catch (IOException e) {
      held.discard(cached, e);
    } catch (RuntimeException e) {
      log.error("copying block {} of {} failed here", block, cached.version, e);
    } finally {
      boolean isLast = cached.finish(block, isPresent);

      if (isLast) {
        sync.execute(() -> commitAndRelease(cached));
      } else {
        held.release(cached.version.digest());
      }
    }
  }

  /**
   * Prefetching waits through an interruption. A demand does not, because its program goes on to
   * wait for the cluster by itself, and other programs need the worker.
   *
   * @return false when the disk has no room for the block
   */
  private boolean fetch(CachedFile cached, int block, ReadScope scope)
      throws ReadException, IOException {
    int length = cached.version.blockLength(block);
    if (!held.makeRoom(cached, length)) {
      return false;
    }
    try {
      copy(cached, (long) block * cached.version.blockBytes(), length, scope);
      return true;
    } finally {
      held.endWrite(length);
    }
  }

  private void copy(CachedFile cached, long start, int length, ReadScope scope)
      throws ReadException, IOException {
    Retry retry = new Retry(PAUSES).until(scope.deadlineNanos()).maxRetryAfter(PAUSES.longest());
    while (true) {
      try {
        cluster.read(
            cached.object, start, length, cached.file.writer(start, length, BUFFER.get()), scope);
        return;
      } catch (ReadException e) {
        boolean mayHelp =
            switch (e.kind()) {
              case THROTTLED, BUSY, UNAVAILABLE -> scope.trafficClass() == TrafficClass.READ_AHEAD;
              case NOT_FOUND, CHANGED, DENIED, ARCHIVED -> false;
            };
        if (!mayHelp || !isWanted(cached) || !retry.pause(e.retryAfter())) {
          throw e;
        }
      }
    }
  }

  private void commitAndRelease(CachedFile cached) {
    boolean isComplete = held.commit(cached);
    held.release(cached.version.digest());
    if (isComplete) {
      onComplete.accept(cached.version);
    }
  }

  /** Waits for the blocks that are on their way. */
  @Override
  public void close() {
    isClosed = true;
    List.of(completing, prefetch, demand, sync).forEach(ExecutorService::close);
  }
}
