package io.blockring.client.flow;

import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A fixed number of threads behind a bounded queue. A task that does not fit is refused at once:
 * {@link #tryExecute} returns false, and the executor's own methods throw {@link
 * RejectedExecutionException}. Threads start when they are first needed. Safe for many threads.
 */
public final class WorkerPool extends ThreadPoolExecutor {
  private WorkerPool(ThreadFactory factory, int threads, int maxQueued) {
    super(threads, threads, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(maxQueued), factory);
  }

  /**
   * Creates a pool of daemon threads, for calls that block in the kernel, such as those of a disk.
   * On a virtual thread such a call would occupy a carrier that requests need.
   *
   * @param name the start of each thread's name, which a number follows
   */
  public static WorkerPool onPlatformThreads(String name, int threads, int maxQueued) {
    return new WorkerPool(Thread.ofPlatform().daemon().name(name, 0).factory(), threads, maxQueued);
  }

  /** Creates a pool of virtual threads, for background work that waits for the network. */
  public static WorkerPool onVirtualThreads(String name, int threads, int maxQueued) {
    return new WorkerPool(Thread.ofVirtual().name(name).factory(), threads, maxQueued);
  }

  /** Lets a thread end when it has been idle this long, so that an unused pool costs nothing. */
  public WorkerPool endingIdleThreadsAfter(Duration idle) {
    setKeepAliveTime(idle.toNanos(), TimeUnit.NANOSECONDS);
    allowCoreThreadTimeOut(true);
    return this;
  }

  /** Runs a task soon. Returns false if the queue is full or the pool is shut down. */
  public boolean tryExecute(Runnable task) {
    try {
      execute(task);
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  /** Waits for the tasks of a pool that is shut down. Returns false if one outlasts the timeout. */
  public boolean awaitEnd(Duration timeout) {
    try {
      return awaitTermination(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
