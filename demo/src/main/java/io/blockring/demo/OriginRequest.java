package io.blockring.demo;

import io.blockring.origin.Origin;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * One request to the bucket, as a fault script sees it.
 *
 * @param target path and query as sent
 * @param range the Range header, or null
 */
public record OriginRequest(
    Operation operation, String method, String target, @Nullable String range) {

  /** What a bucket charges for. */
  public enum Operation {
    GET,
    HEAD,
    LIST,
    PUT,
    /** The request by which each node checks its bucket every 5 s. */
    PROBE,
    OTHER
  }

  static OriginRequest of(HttpHead head) throws IOException {
    String method = head.word(0);
    String target = head.word(1);
    return new OriginRequest(operation(method, target), method, target, head.header("range"));
  }

  private static Operation operation(String method, String target) {
    int question = target.indexOf('?');
    String path = question < 0 ? target : target.substring(0, question);
    String query = question < 0 ? "" : target.substring(question + 1);
    int keyAt = path.indexOf('/', 1) + 1;
    boolean isObject = keyAt > 0 && keyAt < path.length();
    return switch (method) {
      case "GET" -> {
        if (isObject) {
          yield path.endsWith("/" + Origin.PROBE_KEY) ? Operation.PROBE : Operation.GET;
        }
        yield query.contains("list-type=") || query.contains("prefix=")
            ? Operation.LIST
            : Operation.OTHER;
      }
      case "HEAD" -> isObject ? Operation.HEAD : Operation.OTHER;
      case "PUT" -> Operation.PUT;
      default -> Operation.OTHER;
    };
  }
}
