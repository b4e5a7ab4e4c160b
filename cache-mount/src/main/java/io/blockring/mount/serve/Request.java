package io.blockring.mount.serve;

import io.blockring.client.read.ReadException;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** A request to the cluster for which several callers can wait. */
final class Request<T> {
  private final CompletableFuture<T> result = new CompletableFuture<>();
  private final String subject;

  /**
   * @param subject the path that errors name
   */
  Request(String subject) {
    this.subject = subject;
  }

  void start(Callable<T> work) {
    Thread.ofVirtual().name("cluster-request").start(() -> run(work));
  }

  /** Does the work on the caller's thread. */
  void run(Callable<T> work) {
    try {
      result.complete(work.call());
    } catch (Exception | Error e) {
      result.completeExceptionally(e);
    }
  }

  /** Returns the result; null while the request runs, and after a failure. */
  @Nullable T resultNow() {
    return result.state() == Future.State.SUCCESS ? result.resultNow() : null;
  }

  /** Waits for the result. Returns null when the request is late or has failed. */
  @Nullable T resultBy(long deadlineNanos) {
    try {
      return await(deadlineNanos);
    } catch (ErrnoException e) {
      return null;
    }
  }

  /**
   * Waits for the result.
   *
   * @throws ErrnoException the request's failure, or EIO at the deadline
   */
  T await(long deadlineNanos) throws ErrnoException {
    try {
      return result.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof ErrnoException failure) {
        throw failure;
      }
      if (e.getCause() instanceof ReadException failure) {
        throw new ErrnoException(failure);
      }
      throw new IllegalStateException("the request for " + subject + " broke", e);
    } catch (TimeoutException e) {
      throw new ErrnoException(Errno.EIO, subject + ": no answer within --timeout");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ErrnoException(Errno.EIO, subject + ": interrupted");
    }
  }
}
