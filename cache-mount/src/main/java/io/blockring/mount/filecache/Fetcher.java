package io.blockring.mount.filecache;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Retry;
import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.Version;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings blocks from the cluster into cached files. Blocks that a program waits for have their own
 * workers and buffers, so they never queue behind prefetching. Safe for many threads. Lock order:
 * this, then a cached file.
 */
final class Fetcher implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Fetcher.class);
  private static final int PREFETCH_WORKERS = 8;
  private static final int DEMAND_WORKERS = 16;
  private static final int SYNC_WORKERS = 4;
  static final int MAX_QUEUED = 1024;
  private static final int MAX_FILLING = 256;
  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(1);
  private static final Backoff PAUSES = Backoff.exact(Duration.ofMillis(50), PAUSE_AFTER_FAILURE);

  /** Small enough to stay in the processor's cache between the socket and the file. */
  private static final ThreadLocal<ByteBuffer> BUFFER =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(512 * 1024));

  private record Job(CachedFile cached, int block) {}

  private final Namespace cluster;
  private final HeldFiles held;
  private final Duration deadline;
  private final Consumer<Version> onComplete;
  private final ExecutorService demand = workers("copy-demand-", DEMAND_WORKERS);
  private final ExecutorService prefetch = workers("copy-prefetch-", PREFETCH_WORKERS);
  private final ExecutorService sync = workers("copy-sync-", SYNC_WORKERS);

  // Oldest first; each file is held.
  @GuardedBy("this")
  private final Set<CachedFile> filling = new LinkedHashSet<>();

  @GuardedBy("this")
  private boolean isClosed;

  Fetcher(Namespace cluster, HeldFiles held, Duration deadline, Consumer<Version> onComplete) {
    this.cluster = cluster;
    this.held = held;
    this.deadline = deadline;
    this.onComplete = onComplete;
    for (int i = 0; i < PREFETCH_WORKERS; i++) {
      // If all workers followed the readers, all hosts would ask the same few owners in step.
      boolean followsReaders = i % 2 == 0;
      prefetch.execute(() -> prefetchUntilClosed(followsReaders));
    }
  }

  /** Returns threads that may wait for the disk. With a full queue the caller does the work. */
  private static WorkerPool workers(String name, int count) {
    WorkerPool pool = WorkerPool.onPlatformThreads(name, count, MAX_QUEUED);
    pool.setRejectedExecutionHandler(new ThreadPoolExecutor.CallerRunsPolicy());
    return pool;
  }

  /** Starts to fetch a block for a waiting program; false when the block is there or on its way. */
  boolean demand(CachedFile cached, int block, ReadScope scope) {
    boolean isTaken = cached.take(block);
    if (isTaken) {
      held.hold(cached.version.digest());
      demand.execute(() -> fetchAndRelease(cached, block, scope));
    }
    return isTaken;
  }

  /** Fetches the rest of a held file in the background, also after the program has closed it. */
  synchronized void fill(CachedFile cached) {
    if (cached.isFilling() && filling.size() < MAX_FILLING && filling.add(cached)) {
      held.hold(cached.version.digest());
      notifyAll();
    }
  }

  private void prefetchUntilClosed(boolean followsReaders) {
    try {
      for (Job job = next(followsReaders); job != null; job = next(followsReaders)) {
        ReadScope scope = ReadScope.of(TrafficClass.READ_AHEAD, deadline);
        if (!fetchAndRelease(job.cached(), job.block(), scope)) {
          pause();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void pause() throws InterruptedException {
    long end = System.nanoTime() + PAUSE_AFTER_FAILURE.toNanos();
    while (!isClosed && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
  }

  private synchronized @Nullable Job next(boolean followsReaders) throws InterruptedException {
    while (!isClosed) {
      Job job = followsReaders ? first(CachedFile::takeWanted) : null;
      job = job != null ? job : first(CachedFile::takeNext);
      if (job != null) {
        return job;
      }
      wait();
    }
    return null;
  }

  @GuardedBy("this")
  private @Nullable Job first(ToIntFunction<CachedFile> take) {
    for (CachedFile cached : filling) {
      int block = take.applyAsInt(cached);
      if (block >= 0) {
        held.hold(cached.version.digest());
        return new Job(cached, block);
      }
    }
    return null;
  }

  private boolean fetchAndRelease(CachedFile cached, int block, ReadScope scope) {
    boolean isPresent = false;
    try {
      if (!cached.file.has(block, BUFFER.get())) {
        fetch(cached, block, scope);
      }
      isPresent = true;
    } catch (ReadException e) {
      // A program that needs the block asks the cluster itself, and gets the error.
      log.debug("block {} of {} was not copied", block, cached.version, e);
    } catch (IOException e) {
      held.discard(cached, e);
    } catch (RuntimeException e) {
      log.error("copying block {} of {} failed here", block, cached.version, e);
    } finally {
      boolean isLast = cached.finish(block, isPresent);
      review(cached);
      if (isLast) {
        sync.execute(() -> commitAndRelease(cached));
      } else {
        held.release(cached.version.digest());
      }
    }
    return isPresent;
  }

  /**
   * Prefetching waits through an interruption. A demand does not, because its program goes on to
   * wait for the cluster by itself, and other programs need the worker.
   */
  private void fetch(CachedFile cached, int block, ReadScope scope)
      throws ReadException, IOException {
    long start = (long) block * cached.version.blockBytes();
    int length = cached.version.blockLength(block);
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
        if (!mayHelp || isClosed() || cached.isDiscarded() || !retry.pause(e.retryAfter())) {
          throw e;
        }
      }
    }
  }

  private synchronized boolean isClosed() {
    return isClosed;
  }

  /**
   * Must be called after a cached file has changed: its fill may have ended, or have a block to
   * fetch again.
   */
  synchronized void review(CachedFile cached) {
    if (cached.isFilling()) {
      notifyAll();
    } else if (filling.remove(cached)) {
      held.release(cached.version.digest());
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
    synchronized (this) {
      isClosed = true;
      filling.forEach(cached -> held.release(cached.version.digest()));
      filling.clear();
      notifyAll();
    }
    List.of(prefetch, demand, sync).forEach(ExecutorService::close);
  }
}
