package io.blockring.mount.filecache;

import io.blockring.client.flow.WorkerPool;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a deadline to the disk calls that programs wait for. A late call runs on, and no new call
 * starts until it has ended. Safe for many threads.
 */
final class DiskCalls implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(DiskCalls.class);
  private static final int WORKERS = 8;

  private final WorkerPool workers =
      WorkerPool.onPlatformThreads("copy-disk-", WORKERS, Fetcher.MAX_QUEUED);
  private final Set<Future<?>> late = ConcurrentHashMap.newKeySet();

  /** Whether a call is still running after its deadline. */
  boolean isHanging() {
    late.removeIf(Future::isDone);
    return !late.isEmpty();
  }

  /** The call's result; null when the call is late or was not started. */
  <T> @Nullable T within(long millis, Callable<@Nullable T> work) {
    FutureTask<@Nullable T> call = new FutureTask<@Nullable T>(work);
    if (isHanging() || !workers.tryExecute(call)) {
      return null;
    }
    try {
      return call.get(millis, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      if (!isHanging()) {
        log.warn("--file-cache-dir gave no answer within {} ms; reads go to the cluster", millis);
      }
      late.add(call);
      return null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return null;
    } catch (ExecutionException e) {
      throw new IllegalStateException("work on the file cache failed", e);
    }
  }

  @Override
  public void close() {
    workers.close();
  }
}
