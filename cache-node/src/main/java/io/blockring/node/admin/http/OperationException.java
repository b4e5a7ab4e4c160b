package io.blockring.node.admin.http;

import io.blockring.client.read.ReadException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A request that is answered with an error. The message is for people and names the values and
 * limits.
 */
public final class OperationException extends Exception {
  private static final long serialVersionUID = 1L;

  /**
   * What the caller can do about it. The names in lower case are the codes of {@code
   * docs/reference/admin-api.md}, which says what each means.
   */
  public enum Kind {
    BAD_INPUT(400),
    INVALID(400),
    UNAUTHORIZED(401),
    FORBIDDEN(403),
    DENIED(403),
    ARCHIVED(403),
    NOT_FOUND(404),
    METHOD_NOT_ALLOWED(405),
    CONFLICT(409),
    CHANGED(409),
    TOO_LARGE(413),
    NOT_JSON(415),
    RANGE(416),
    BAD_HOST(421),
    TOO_MANY_LOGINS(429),
    INTERNAL(500),
    BUSY(503),
    THROTTLED(503),
    UNAVAILABLE(504),
    DEADLINE(504);

    private final int status;

    Kind(int status) {
      this.status = status;
    }

    int status() {
      return status;
    }

    String code() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final Kind kind;
  private final Duration retryAfter;
  // What the caller sent and what it may be; empty when the fault is not in the input.
  private final transient Map<String, String> input;

  public OperationException(Kind kind, String message) {
    this(kind, message, kind == Kind.BUSY ? Duration.ofSeconds(1) : Duration.ZERO, Map.of());
  }

  /**
   * @param retryAfter zero when there is nothing to say
   */
  OperationException(Kind kind, String message, Duration retryAfter) {
    this(kind, message, retryAfter, Map.of());
  }

  private OperationException(
      Kind kind, String message, Duration retryAfter, Map<String, String> input) {
    super(message);
    this.kind = kind;
    this.retryAfter = retryAfter;
    this.input = input;
  }

  /** Names the input, what was sent, and what may be. */
  public static OperationException badInput(String name, String value, String limit) {
    String shown = value.length() <= 200 ? value : value.substring(0, 200) + "…";
    Map<String, String> input = new LinkedHashMap<>();
    input.put("input", name);
    input.put("value", shown);
    input.put("limit", limit);
    String message = name + " is '" + shown + "', but must be " + limit;
    return new OperationException(Kind.BAD_INPUT, message, Duration.ZERO, input);
  }

  /** What a failed read means to an operator. */
  static OperationException of(ReadException e) {
    return new OperationException(
        Kind.valueOf(e.kind().name()), String.valueOf(e.getMessage()), e.retryAfter());
  }

  public Kind kind() {
    return kind;
  }

  Reply.Json reply(String traceId) {
    Map<String, String> error = new LinkedHashMap<>();
    error.put("code", kind.code());
    error.put("message", String.valueOf(getMessage()));
    error.putAll(input);
    error.put("traceId", traceId);
    List<Reply.Header> headers = new ArrayList<>();
    if (retryAfter.isPositive()) {
      long seconds = (retryAfter.toMillis() + 999) / 1000;
      headers.add(new Reply.Header("retry-after", Long.toString(seconds)));
    }
    if (kind == Kind.UNAUTHORIZED) {
      headers.add(new Reply.Header("www-authenticate", "Bearer realm=\"blockring\""));
    }
    return new Reply.Json(kind.status(), Map.of("error", error), headers);
  }
}
