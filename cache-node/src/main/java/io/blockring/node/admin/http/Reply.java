package io.blockring.node.admin.http;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.blockring.client.read.Namespace;
import io.blockring.node.serve.http.ObjectResponse;
import io.blockring.node.volumes.OperationException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/** What a handler wants sent. */
public record Reply(int status, String type, byte[] body, Map<String, String> headers) {
  /** An object or a range of it, sent as it is read. */
  public record Download(Namespace namespace, ObjectResponse response) {}

  /** Returns a message, a record or a map as JSON. */
  public static Reply json(int status, Object document) {
    try {
      return new Reply(
          status, "application/json", MessageJson.MAPPER.writeValueAsBytes(document), Map.of());
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("not JSON: " + document, e);
    }
  }

  static Reply text(int status, String type, String text) {
    return new Reply(
        status, type + "; charset=utf-8", text.getBytes(StandardCharsets.UTF_8), Map.of());
  }

  static Reply error(OperationException e, String traceId) {
    Map<String, String> error = new LinkedHashMap<>();
    error.put("code", e.kind().code());
    error.put("message", String.valueOf(e.getMessage()));
    error.putAll(e.input());
    error.put("traceId", traceId);
    Map<String, String> headers = new HashMap<>();
    if (e.retryAfter().isPositive()) {
      long seconds = Math.ceilDiv(e.retryAfter().toMillis(), 1000);
      headers.put("retry-after", Long.toString(seconds));
    }
    if (e.kind() == OperationException.Kind.UNAUTHORIZED) {
      headers.put("www-authenticate", "Bearer realm=\"blockring\"");
    }
    Reply plain = json(status(e.kind()), Map.of("error", error));
    return new Reply(plain.status, plain.type, plain.body, headers);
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
