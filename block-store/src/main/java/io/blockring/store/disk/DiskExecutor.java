package io.blockring.store.disk;

import io.blockring.client.flow.WorkerPool;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * The threads of one disk: platform threads, because blocked file I/O would hold the carriers of
 * virtual ones. Reads and writes have threads and a bounded queue each, so that neither starves the
 * other; what does not fit is refused at once.
 */
public final class DiskExecutor {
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

  private final WorkerPool readers;
  private final WorkerPool writers;
  private final DeviceCalls reads = new DeviceCalls();
  private final DeviceCalls writes = new DeviceCalls();
  private final LongAdder shed = new LongAdder();

  /**
   * @param name the prefix of the threads' names
   * @param queueBound tasks that may wait, for reads and for writes each
   */
  public DiskExecutor(String name, int readThreads, int writeThreads, int queueBound) {
    readers = WorkerPool.onPlatformThreads(name + "-read-", readThreads, queueBound);
    writers = WorkerPool.onPlatformThreads(name + "-write-", writeThreads, queueBound);
  }

  /**
   * Runs a read soon; false when its queue is full.
   *
   * @param refused runs instead of it if {@link #refuseWaitingReads} comes first
   */
  public boolean tryRead(Runnable task, Runnable refused) {
    return tryRun(readers, new Task(task, refused, reads));
  }

  /**
   * Runs a write soon; false when its queue is full.
   *
   * @param refused runs instead of it if {@link #refuseWaitingWrites} comes first
   */
  public boolean tryWrite(Runnable task, Runnable refused) {
    return tryRun(writers, new Task(task, refused, writes));
  }

  /** Refuses the queued reads, so that their readers go elsewhere. */
  public void refuseWaitingReads() {
    refuseWaiting(readers);
  }

  /** Refuses the queued writes, so that they release their buffers. */
  public void refuseWaitingWrites() {
    refuseWaiting(writers);
  }

  private static void refuseWaiting(WorkerPool pool) {
    List<Runnable> waiting = new ArrayList<>();
    pool.getQueue().drainTo(waiting);
    for (Runnable task : waiting) {
      ((Task) task).refused().run();
    }
  }

  /** The running reads. A long read shows its progress by beginning again. */
  public DeviceCalls reads() {
    return reads;
  }

  /** The running writes. */
  public DeviceCalls writes() {
    return writes;
  }

  /** Tasks that wait for a thread. */
  public int queued() {
    return readers.getQueue().size() + writers.getQueue().size();
  }

  /** Counts a task that started when nobody waited for it any more. */
  public void cameTooLate() {
    shed.increment();
  }

  /** Tasks that were not done because a queue was full or too slow. Only grows. */
  public long shed() {
    return shed.sum();
  }

  /**
   * Takes no more tasks and waits for those it has.
   *
   * @return false when some still run, or hang in the device, after {@code timeout}
   */
  public boolean finish(Duration timeout) {
    readers.shutdown();
    writers.shutdown();
    long deadline = System.nanoTime() + timeout.toNanos();
    return writers.awaitEnd(timeout)
        && readers.awaitEnd(Duration.ofNanos(deadline - System.nanoTime()));
  }

  private boolean tryRun(WorkerPool pool, Runnable task) {
    boolean isTaken = pool.tryExecute(task);
    if (!isTaken) {
      shed.increment();
    }
    return isTaken;
  }
}
