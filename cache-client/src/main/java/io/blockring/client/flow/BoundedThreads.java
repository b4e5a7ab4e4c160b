package io.blockring.client.flow;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;

/**
 * Runs the tasks of one caller on virtual threads, a bounded number at a time. Closing interrupts
 * the tasks that still run and waits for them, so no task outlives its caller.
 */
public final class BoundedThreads implements AutoCloseable {
  /** The work on one of many items. */
  public interface Work<T, E extends Exception> {
    void on(T item) throws E, InterruptedException;
  }

  /** The work on one of many items, with a result. */
  public interface Mapping<T, R, E extends Exception> {
    R of(T item) throws E, InterruptedException;
  }

  private final int maxConcurrent;
  private final Semaphore free;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  public BoundedThreads(int maxConcurrent) {
    this.maxConcurrent = maxConcurrent;
    this.free = new Semaphore(maxConcurrent);
  }

  /**
   * Works on all items, and returns the results in their order. A failure stops no other item: when
   * all have ended, the exception of the first item that failed is thrown.
   */
  @SuppressWarnings("unchecked") // The work can throw no other checked exception.
  public static <T, R, E extends Exception> List<R> map(
      int maxConcurrent, Collection<T> items, Mapping<T, R, E> work)
      throws E, InterruptedException {
    List<R> results = new ArrayList<>();
    if (items.size() <= 1
        && Thread.currentThread().isVirtual()
        && !Thread.currentThread().isInterrupted()) {
      for (T item : items) {
        results.add(work.of(item)); // This thread would only wait.
      }
      return results;
    }
    List<Future<R>> begun = new ArrayList<>();

    try (BoundedThreads threads = new BoundedThreads(maxConcurrent)) {
      for (T item : items) {
        FutureTask<R> task = new FutureTask<>(() -> work.of(item));
        begun.add(task);
        threads.submit(task::run);
      }
      threads.join();
      for (Future<R> one : begun) {
        results.add(one.get());
      }
      return results;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw (E) Objects.requireNonNull(e.getCause());
    }
  }

  /** Does what {@link #map} does, for work without a result. */
  public static <T, E extends Exception> void forEach(
      int maxConcurrent, Collection<T> items, Work<T, E> work) throws E, InterruptedException {
    map(
        maxConcurrent,
        items,
        item -> {
          work.on(item);
          return item;
        });
  }

  /** Waits for a free thread, and starts the task on it. The task reports its own failures. */
  public void submit(PeriodicTask.Step task) throws InterruptedException {
    free.acquire();
    threads.execute(() -> {
      try {
        task.run();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt(); // The thread ends here.
      } finally {
        free.release();
      }
    });
  }

  /** Waits until every task has ended. */
  public void join() throws InterruptedException {
    free.acquire(maxConcurrent);
    free.release(maxConcurrent);
  }

  @Override
  public void close() {
    threads.shutdownNow();
    threads.close();
  }
}
