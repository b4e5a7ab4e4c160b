package io.blockring.mount.serve;

import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Retry;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Errno;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A request that is answered with an error number. */
final class ErrnoException extends Exception {
  private static final long serialVersionUID = 1L;
  private static final int MAX_UNAVAILABLE = 4;
  private static final Backoff PAUSES = Backoff.exact(Duration.ofMillis(50), Duration.ofSeconds(1));

  private final int errno;

  ErrnoException(int errno, String message) {
    super(message);
    this.errno = errno;
  }

  ErrnoException(ReadException cause) {
    super(cause.getMessage(), cause);
    this.errno =
        switch (cause.kind()) {
          case NOT_FOUND -> Errno.ENOENT;
          case CHANGED -> Errno.ESTALE;
          case DENIED, ARCHIVED -> Errno.EACCES;
          case THROTTLED, BUSY, UNAVAILABLE -> Errno.EIO;
        };
  }

  int errno() {
    return errno;
  }

  /** Whether the error belongs in the log: the cluster failed, and the program made no mistake. */
  boolean isTrouble() {
    return errno == Errno.EIO || errno == Errno.EACCES;
  }

  /** Something that may fail for a while. */
  @FunctionalInterface
  interface Question<T extends @Nullable Object> {
    T ask() throws ReadException;
  }

  /**
   * Asks the cluster, and retries where that may help: a program that reads a file cannot "try
   * again later". Retries until the deadline when the cluster or the bucket is busy, and a few
   * times when no member answered.
   */
  static <T extends @Nullable Object> T retrying(ReadScope scope, Question<T> question)
      throws ErrnoException {
    int unavailable = 0;
    Retry retry = new Retry(PAUSES).until(scope.deadlineNanos()).maxRetryAfter(PAUSES.longest());
    while (true) {
      try {
        return question.ask();
      } catch (ReadException e) {
        boolean mayHelp =
            switch (e.kind()) {
              case THROTTLED, BUSY -> true;
              case UNAVAILABLE -> ++unavailable < MAX_UNAVAILABLE;
              case NOT_FOUND, CHANGED, DENIED, ARCHIVED -> false;
            };
        if (!mayHelp || !retry.pause(e.retryAfter())) {
          throw new ErrnoException(e);
        }
      }
    }
  }
}
