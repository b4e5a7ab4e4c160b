package io.blockring.node.volumes;

import com.google.common.collect.ImmutableMap;
import io.blockring.client.read.ReadException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;

/**
 * An operator's request that is refused or fails. The message is for people, and names the values
 * and limits. The admin port gives each kind its HTTP status.
 */
public final class OperationException extends Exception {
  private static final long serialVersionUID = 1L;

  /**
   * What the caller can do about it. The names in lower case are the codes of {@code
   * docs/reference/openapi.yaml}, which says what each means.
   */
  public enum Kind {
    BAD_INPUT,
    INVALID,
    UNAUTHORIZED,
    FORBIDDEN,
    DENIED,
    ARCHIVED,
    NOT_FOUND,
    METHOD_NOT_ALLOWED,
    CONFLICT,
    CHANGED,
    TOO_LARGE,
    NOT_JSON,
    RANGE,
    BAD_HOST,
    TOO_MANY_LOGINS,
    INTERNAL,
    BUSY,
    THROTTLED,
    UNAVAILABLE,
    DEADLINE;

    public String code() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final Kind kind;
  private final Duration retryAfter;
  private final transient Map<String, String> input;

  public OperationException(Kind kind, String message) {
    this(kind, message, kind == Kind.BUSY ? Duration.ofSeconds(1) : Duration.ZERO, Map.of());
  }

  public OperationException(Kind kind, String message, Duration retryAfter) {
    this(kind, message, retryAfter, Map.of());
  }

  private OperationException(
      Kind kind, String message, Duration retryAfter, Map<String, String> input) {
    super(message);
    this.kind = kind;
    this.retryAfter = retryAfter;
    this.input = input;
  }

  /** Refuses an input, and names it with its value and its limit. */
  public static OperationException badInput(String name, String value, String limit) {
    String shown = value.length() <= 200 ? value : value.substring(0, 200) + "…";
    Map<String, String> input = ImmutableMap.of("input", name, "value", shown, "limit", limit);
    String message = name + " is '" + shown + "', but must be " + limit;
    return new OperationException(Kind.BAD_INPUT, message, Duration.ZERO, input);
  }

  public static OperationException notFound(String message) {
    return new OperationException(Kind.NOT_FOUND, message);
  }

  public static OperationException conflict(String message) {
    return new OperationException(Kind.CONFLICT, message);
  }

  public static OperationException unauthorized(String message) {
    return new OperationException(Kind.UNAUTHORIZED, message);
  }

  public static OperationException forbidden(String message) {
    return new OperationException(Kind.FORBIDDEN, message);
  }

  /** Returns what a failed read means to an operator. */
  public static OperationException of(ReadException e) {
    return new OperationException(
        Kind.valueOf(e.kind().name()), String.valueOf(e.getMessage()), e.retryAfter());
  }

  public Kind kind() {
    return kind;
  }

  /** Returns zero when nobody knows when another attempt makes sense. */
  public Duration retryAfter() {
    return retryAfter;
  }

  /** The input's name, value and limit; empty when the fault is not in the input. */
  public Map<String, String> input() {
    return input;
  }
}
