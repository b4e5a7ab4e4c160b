package io.blockring.origin.file;

import io.blockring.client.flow.WorkerPool;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.OriginLimiter;
import io.blockring.origin.OriginLimiter.Permit;
import io.blockring.origin.OriginLimiter.Verdict;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The named platform threads that touch one directory's disk, as blocked file reads would starve
 * virtual threads. There are never more tasks than threads: further callers wait at the limiter, in
 * its bounded queue. A task that hangs in the kernel keeps its thread and its permit until it comes
 * back.
 */
final class DirectoryThreads implements AutoCloseable {
  private final DirectoryRoot root;
  private final OriginLimiter limiter;
  private final WorkerPool threads;

  DirectoryThreads(DirectoryRoot root, int count, OriginLimiter limiter) {
    this.root = root;
    this.limiter = limiter;
    // The limiter is the real queue: it admits only one task for each thread.
    this.threads =
        WorkerPool.onPlatformThreads("file-origin-", count, count)
            .endingIdleThreadsAfter(Duration.ofSeconds(30));
  }

  /** Something to do on a disk. */
  interface Task<T> {
    T run() throws IOException, OriginException;
  }

  /**
   * Runs a task, or gives up at the deadline.
   *
   * @param discard takes a result that came too late
   * @param whenFailed runs when there is no result, once the task has really ended
   */
  <T> T call(
      String what, long deadlineNanos, Task<T> task, Consumer<T> discard, Runnable whenFailed)
      throws OriginException {
    Permit permit;
    try {
      permit = limiter.acquire(deadlineNanos);
    } catch (OriginException e) {
      whenFailed.run();
      throw e;
    }
    Runnable giveUp =
        () -> {
          permit.release(Verdict.NEUTRAL);
          whenFailed.run();
        };
    try {
      T result = new DeadlineCall<>(task::run, discard).await(giveUp, deadlineNanos);
      permit.release(Verdict.SUCCEEDED);
      return result;
    } catch (TimeoutException e) {
      throw new OriginException(Kind.UNAVAILABLE, what + ": the disk did not answer in time", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw OriginException.ofCaller(Kind.UNAVAILABLE, what + ": interrupted", Duration.ZERO, e);
    } catch (RejectedExecutionException e) {
      giveUp.run();
      throw new OriginException(Kind.UNAVAILABLE, what + ": the origin was closed", e);
    } catch (ExecutionException e) {
      giveUp.run();
      throw known(what, e.getCause());
    }
  }

  private OriginException known(String what, @Nullable Throwable thrown) {
    return switch (thrown) {
      case OriginException known -> known;
      case IOException e -> root.translate(what, e);
      case null, default -> new OriginException(Kind.UNAVAILABLE, what + ": " + thrown, thrown);
    };
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }

  /**
   * Runs a blocking call on another thread, so that the caller is free at its deadline even if the
   * disk hangs. An abandoned call is interrupted and cleans up after itself.
   */
  private final class DeadlineCall<T> extends FutureTask<T> {
    private final Consumer<T> discard;

    private DeadlineCall(Callable<T> call, Consumer<T> discard) {
      super(call);
      this.discard = discard;
    }

    /**
     * Returns what the call returns, or throws what it throws.
     *
     * @param whenOrphaned runs once an abandoned call has really ended, on its own thread
     */
    T await(Runnable whenOrphaned, long deadlineNanos)
        throws TimeoutException, InterruptedException, ExecutionException {
      threads.execute(
          () -> {
            run();
            if (isCancelled()) {
              whenOrphaned.run();
            }
          });
      try {
        return get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
      } catch (TimeoutException e) {
        if (cancel(true)) {
          throw e;
        }
        return get(); // The call ended at this very moment.
      } catch (InterruptedException e) {
        if (!cancel(true)) {
          if (state() == State.SUCCESS) {
            discard.accept(resultNow());
          }
          whenOrphaned.run();
        }
        throw e;
      }
    }

    @Override
    protected void set(T value) {
      super.set(value);
      if (isCancelled()) {
        discard.accept(value);
      }
    }
  }
}
