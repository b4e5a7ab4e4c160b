package io.blockring.node.admin.http;

import io.blockring.client.read.Namespace;
import io.blockring.node.serve.http.ObjectResponse;
import io.blockring.node.volumes.OperationException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** What a handler wants sent. */
public sealed interface Reply {

  /** One header of an answer. */
  record Header(String name, String value) {}

  /** A message or record, as JSON. */
  record Json(int status, Object body, List<Header> headers) implements Reply {}

  /** Text as it is. */
  record Text(int status, String contentType, String text, List<Header> headers) implements Reply {}

  /** An object or a range of it, sent as it is read. */
  record Bytes(Namespace namespace, ObjectResponse response) implements Reply {}

  static Json ok(Object body) {
    return new Json(200, body, List.of());
  }

  static Json error(OperationException e, String traceId) {
    Map<String, String> error = new LinkedHashMap<>();
    error.put("code", e.kind().code());
    error.put("message", String.valueOf(e.getMessage()));
    error.putAll(e.input());
    error.put("traceId", traceId);
    List<Header> headers = new ArrayList<>();
    if (e.retryAfter().isPositive()) {
      long seconds = (e.retryAfter().toMillis() + 999) / 1000;
      headers.add(new Header("retry-after", Long.toString(seconds)));
    }
    if (e.kind() == OperationException.Kind.UNAUTHORIZED) {
      headers.add(new Header("www-authenticate", "Bearer realm=\"blockring\""));
    }
    return new Json(status(e.kind()), Map.of("error", error), headers);
  }

  static int status(OperationException.Kind kind) {
    return switch (kind) {
      case BAD_INPUT, INVALID -> 400;
      case UNAUTHORIZED -> 401;
      case FORBIDDEN, DENIED, ARCHIVED -> 403;
      case NOT_FOUND -> 404;
      case METHOD_NOT_ALLOWED -> 405;
      case CONFLICT, CHANGED -> 409;
      case TOO_LARGE -> 413;
      case NOT_JSON -> 415;
      case RANGE -> 416;
      case BAD_HOST -> 421;
      case TOO_MANY_LOGINS -> 429;
      case INTERNAL -> 500;
      case BUSY, THROTTLED -> 503;
      case UNAVAILABLE, DEADLINE -> 504;
    };
  }
}
