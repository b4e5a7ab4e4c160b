package io.blockring.client.read;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A read that cannot be answered, after every tier was tried. The message is for people and names
 * the numbers.
 */
public final class ReadException extends Exception {
  private static final long serialVersionUID = 1L;

  /** What the caller can do about it. Edges turn these into status codes. */
  public enum Kind {
    /** There is no such key. */
    NOT_FOUND,
    /** Overwritten or deleted while it was read: open it again. */
    CHANGED,
    /** The bucket refuses our credentials. */
    DENIED,
    /** The object is in an archive, and has to be restored in the bucket first. */
    ARCHIVED,
    /**
     * No member has the block, and the bucket is throttling us. Come back after {@link
     * #retryAfter}.
     */
    THROTTLED,
    /** This cluster has too much in flight. Come back after {@link #retryAfter}. */
    BUSY,
    /** Neither members nor the bucket answered before the deadline. */
    UNAVAILABLE;

    /** Translates an origin's refusal. The caller says what a missing or changed key means. */
    public static Kind of(OriginException.Kind origin, Kind whenGone) {
      return switch (origin) {
        case NOT_FOUND, CHANGED -> whenGone;
        case DENIED -> DENIED;
        case ARCHIVED -> ARCHIVED;
        case THROTTLED -> THROTTLED;
        case NO_BUCKET, UNAVAILABLE, BROKEN -> UNAVAILABLE;
      };
    }
  }

  private final Kind kind;
  private final Duration retryAfter;

  public ReadException(Kind kind, String message) {
    this(kind, message, Duration.ZERO, null);
  }

  public ReadException(Kind kind, String message, Duration retryAfter, @Nullable Throwable cause) {
    super(message, cause);
    this.kind = kind;
    this.retryAfter = retryAfter;
  }

  public Kind kind() {
    return kind;
  }

  /** How long to wait before asking again; zero when the refusal named no time. */
  public Duration retryAfter() {
    return retryAfter;
  }

  /**
   * Whether the read only outlived its deadline while bytes came, as with a slow reader. The caller
   * goes on with a new scope, and nothing has failed.
   */
  public boolean isResumable(ReadScope scope, long deliveredBytes) {
    return kind() == Kind.UNAVAILABLE && scope.isExpired() && deliveredBytes > 0;
  }
}
