package io.blockring.mount.serve;

import io.blockring.client.read.ReadException;
import io.blockring.mount.kernel.Errno;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A request to the cluster that runs on its own thread, so that several callers can wait for it.
 */
final class Request<T> {
  private final CompletableFuture<T> result = new CompletableFuture<>();
  private final long startNanos = System.nanoTime();
  private final String subject;

  /**
   * @param subject the path that errors name
   */
  Request(String subject) {
    this.subject = subject;
  }

  /** Joins the running request for this key, or starts one. */
  static <K, T> Request<T> joined(
      ConcurrentMap<K, Request<T>> running, K key, String subject, Callable<T> work) {
    Request<T> own = new Request<>(subject);
    Request<T> other = running.putIfAbsent(key, own);
    if (other != null) {
      return other;
    }
    own.start(
        () -> {
          try {
            return work.call();
          } finally {
            running.remove(key, own);
          }
        });
    return own;
  }

  void start(Callable<T> work) {
    Thread.ofVirtual().name("cluster-request").start(() -> run(work));
  }

  /** Does the work on the caller's thread. */
  void run(Callable<T> work) {
    try {
      complete(work.call());
    } catch (Exception | Error e) {
      result.completeExceptionally(e);
    }
  }

  /** Sets the result, unless there is one already. */
  void complete(T value) {
    result.complete(value);
  }

  boolean isDone() {
    return result.isDone();
  }

  /** Returns the result; null while the request runs, and after a failure. */
  @Nullable T resultNow() {
    return result.state() == Future.State.SUCCESS ? result.resultNow() : null;
  }

  /**
   * Waits until the request is this old at most. Returns null when the request is late or has
   * failed.
   */
  @Nullable T resultWithin(Duration age) {
    try {
      return await(startNanos + age.toNanos());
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
