package io.blockring.store.disk;

import io.blockring.client.flow.WorkerPool;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * The reading or the writing threads of one disk, behind a bounded queue. A task that does not fit
 * is refused at once. They are platform threads, because blocked file I/O would hold the carriers
 * of virtual ones.
 */
public final class DiskQueue {
  /**
   * Work for one thread.
   *
   * @param refused runs instead of {@code work} if the disk fails while the task waits
   */
  private record Task(Runnable work, Runnable refused, DeviceCalls calls) implements Runnable {
    @Override
    public void run() {
      calls.begins();
      try {
        work.run();
      } finally {
        calls.ends();
      }
    }
  }

  /** The running tasks. A long task shows its progress by beginning again. */
  public final DeviceCalls calls = new DeviceCalls();

  private final WorkerPool pool;
  private final LongAdder shed = new LongAdder();

  /**
   * @param name the prefix of the threads' names
   */
  public DiskQueue(String name, int threads, int maxQueued) {
    pool = WorkerPool.onPlatformThreads(name, threads, maxQueued);
  }

  /**
   * Runs a task soon; false when the queue is full.
   *
   * @param refused runs instead of it if {@link #refuseWaiting} comes first
   */
  public boolean tryRun(Runnable task, Runnable refused) {
    boolean isTaken = pool.tryExecute(new Task(task, refused, calls));
    if (!isTaken) {
      shed.increment();
    }
    return isTaken;
  }

  /** Like {@link #tryRun}, for a result. A full queue gives that of {@code refused} too. */
  public <T> CompletableFuture<T> call(Supplier<T> task, Supplier<T> refused) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Runnable refuse = () -> result.complete(refused.get());
    Runnable work =
        () -> {
          try {
            result.complete(task.get());
          } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
            throw e;
          }
        };
    if (!tryRun(work, refuse)) {
      refuse.run();
    }
    return result;
  }

  /** Refuses the queued tasks, so that readers go elsewhere and writers release their buffers. */
  public void refuseWaiting() {
    List<Runnable> waiting = new ArrayList<>();
    pool.getQueue().drainTo(waiting);
    for (Runnable task : waiting) {
      ((Task) task).refused().run();
    }
  }

  /** Starts all threads now. One that a warm-up starts would inherit its low priority for good. */
  public void start() {
    pool.prestartAllCoreThreads();
  }

  /** Tasks that wait for a thread. */
  public int queued() {
    return pool.getQueue().size();
  }

  /** Counts a task that started when nobody waited for it any more. */
  public void cameTooLate() {
    shed.increment();
  }

  /** Tasks that were not done because the queue was full or too slow. Only grows. */
  public long shed() {
    return shed.sum();
  }

  /** Takes no more tasks. Those that are queued still run. */
  public void shutdown() {
    pool.shutdown();
  }

  /** Returns false when tasks still run, or hang in the device, after the timeout. */
  public boolean awaitEnd(Duration timeout) {
    return pool.awaitEnd(timeout);
  }
}
