package io.blockring.mount.kernel;

import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Retry;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A request that is answered with an error number. */
public sealed class ErrnoException extends Exception {
  private static final long serialVersionUID = 1L;
  private static final Backoff PAUSES = Backoff.exact(Duration.ofMillis(50), Duration.ofSeconds(1));

  private final int errno;

  public ErrnoException(int errno, String message) {
    super(message);
    this.errno = errno;
  }

  private ErrnoException(int errno, @Nullable String message, Throwable cause) {
    super(message, cause);
    this.errno = errno;
  }

  /** Returns the error that a program gets for a failure. */
  public static ErrnoException of(Throwable failure) {
    return switch (failure) {
      case ErrnoException known -> known;
      case ReadException e -> new ErrnoException(errnoOf(e), e.getMessage(), e);
      default ->
          failure.getCause() instanceof ErrnoException wrapped
              ? wrapped
              : new ErrnoException(Errno.EIO, failure.toString(), failure);
    };
  }

  private static int errnoOf(ReadException failure) {
    return switch (failure.kind()) {
      case NOT_FOUND -> Errno.ENOENT;
      case CHANGED -> Errno.ESTALE;
      case DENIED, ARCHIVED -> Errno.EACCES;
      case THROTTLED, BUSY, UNAVAILABLE -> Errno.EIO;
    };
  }

  /** A node has refused a change because of the folder's owner. */
  public static final class ShutOut extends ErrnoException {
    private static final long serialVersionUID = 1L;

    public ShutOut(String message) {
      super(Errno.EACCES, message);
    }
  }

  public int errno() {
    return errno;
  }

  /** Whether the error belongs in the log: the cluster failed, and the program made no mistake. */
  public boolean isTrouble() {
    return errno == Errno.EIO
        || errno == Errno.EACCES
        || errno == Errno.ENOSPC
        || errno == Errno.EBADMSG;
  }

  /** Something that may fail for a while. An IOException is that of its sink, and is final. */
  @FunctionalInterface
  public interface Question<T extends @Nullable Object> {
    T ask() throws ReadException, IOException;
  }

  /** Whether no node, or no bucket, has answered. */
  public boolean isUnavailable() {
    return getCause() instanceof ReadException cause
        && cause.kind() == ReadException.Kind.UNAVAILABLE;
  }

  /** Returns the pauses between the attempts of one request. */
  public static Retry pauses(ReadScope scope) {
    return new Retry(PAUSES).until(scope.deadlineNanos()).maxRetryAfter(PAUSES.longest());
  }

  /**
   * Asks the cluster, and retries until the deadline while nodes or the bucket are busy or away: a
   * program that reads a file cannot "try again later".
   */
  public static <T extends @Nullable Object> T retrying(ReadScope scope, Question<T> question)
      throws ErrnoException {
    return retrying(scope, () -> true, question);
  }

  /**
   * @param waitsForAnswer says whether to ask again when nobody has answered
   */
  public static <T extends @Nullable Object> T retrying(
      ReadScope scope, BooleanSupplier waitsForAnswer, Question<T> question) throws ErrnoException {
    Retry retry = pauses(scope);
    while (true) {
      try {
        return question.ask();
      } catch (ReadException e) {
        ErrnoException error = of(e);
        if (error.errno != Errno.EIO
            || (error.isUnavailable() && !waitsForAnswer.getAsBoolean())
            || !retry.pause(e.retryAfter())) {
          throw error;
        }
      } catch (IOException e) {
        throw of(e);
      }
    }
  }
}
