package io.blockring.client.read;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** An origin did not answer a request as asked. */
public final class OriginException extends Exception {
  private static final long serialVersionUID = 1L;

  /** The kinds of failure that callers treat differently. */
  public enum Kind {
    /** There is no such key: a plain answer, cached for a short while. */
    NOT_FOUND,
    /** The bucket itself does not exist. */
    NO_BUCKET,
    /** The key now has another version or none: the read that asked cannot go on. */
    CHANGED,
    /** Credentials are missing, wrong, expired or not allowed to do this. */
    DENIED,
    /** The object is in an archive, and has to be restored in the bucket first. */
    ARCHIVED,
    /** 503, 429: come back later. */
    THROTTLED,
    /** No connection, no answer in time, an answer that broke off, 5xx. */
    UNAVAILABLE,
    /**
     * An answer that contradicts the request: ignored range, other length, weak identity. Nothing
     * of it is kept.
     */
    BROKEN
  }

  private enum Culprit {
    ORIGIN,
    CREDENTIALS,
    CALLER
  }

  private final Kind kind;
  private final Duration retryAfter;
  private final Culprit culprit;

  /**
   * @param message what happened, to what, with values and limits; no credentials
   */
  public OriginException(Kind kind, String message) {
    this(kind, message, Duration.ZERO, null);
  }

  public OriginException(Kind kind, String message, @Nullable Throwable cause) {
    this(kind, message, Duration.ZERO, cause);
  }

  public OriginException(
      Kind kind, String message, Duration retryAfter, @Nullable Throwable cause) {
    this(kind, message, retryAfter, cause, Culprit.ORIGIN);
  }

  private OriginException(
      Kind kind, String message, Duration retryAfter, @Nullable Throwable cause, Culprit culprit) {
    super(message, cause);
    this.kind = kind;
    this.retryAfter = retryAfter;
    this.culprit = culprit;
  }

  /** The caller was interrupted, or got no permit: that says nothing about the origin. */
  public static OriginException ofCaller(
      Kind kind, String message, Duration retryAfter, @Nullable Throwable cause) {
    return new OriginException(kind, message, retryAfter, cause, Culprit.CALLER);
  }

  /** Returns the failure of a caller that was interrupted, and keeps the thread's flag set. */
  public static OriginException interrupted(String what, InterruptedException cause) {
    Thread.currentThread().interrupt();
    return ofCaller(Kind.UNAVAILABLE, what + ": interrupted", Duration.ZERO, cause);
  }

  /** DENIED because the credentials are missing, expired or invalid; not because of a policy. */
  public static OriginException ofCredentials(String message, @Nullable Throwable cause) {
    return new OriginException(Kind.DENIED, message, Duration.ZERO, cause, Culprit.CREDENTIALS);
  }

  /** Returns the same failure with more words at the end of its message. */
  public OriginException withNote(String note) {
    if (String.valueOf(getMessage()).contains(note)) {
      return this; // A writer and the calls that repeat it both add the route.
    }
    return new OriginException(
        kind, getMessage() + " (" + note + ")", retryAfter, getCause(), culprit);
  }

  public boolean isOfCredentials() {
    return culprit == Culprit.CREDENTIALS;
  }

  /**
   * Whether this says something about the origin. It does not if the caller left, or never asked.
   */
  public boolean isOfOrigin() {
    return culprit != Culprit.CALLER;
  }

  public Kind kind() {
    return kind;
  }

  /** How long the origin asked us to wait; zero when it did not say. */
  public Duration retryAfter() {
    return retryAfter;
  }

  /** Returns the first exception of a type among an exception and its causes. */
  public static <T extends Throwable> @Nullable T find(Class<T> type, @Nullable Throwable thrown) {
    return thrown == null || type.isInstance(thrown)
        ? type.cast(thrown)
        : find(type, thrown.getCause());
  }
}
