package io.blockring.node.admin.http;

import io.blockring.node.volumes.OperationException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One endpoint.
 *
 * @param template a path; parts in braces match anything
 * @param parameters all names that the query may have
 */
public record Route(
    String method, String template, Set<String> parameters, RequestKind kind, Handler handler) {

  /**
   * Answers one request, on a thread of its own; see {@link AdminAccess#isPublic} for the
   * exception.
   */
  @FunctionalInterface
  public interface Handler {
    /** Returns a {@link Reply}, or what is to be sent as JSON. */
    Object answer(Call call) throws Exception;
  }

  /**
   * An endpoint that answers with JSON.
   *
   * @param path below {@code /api/v1/}
   */
  public static Route of(String method, String path, Handler handler, String... parameters) {
    return new Route(method, "/api/v1/" + path, Set.of(parameters), RequestKind.REQUESTS, handler);
  }

  /** The decoded variable parts, or null when the path is another one. */
  @Nullable Map<String, String> match(String path) throws OperationException {
    String[] wanted = template.split("/", -1);
    String[] given = path.split("/", -1);
    if (wanted.length != given.length) {
      return null;
    }
    Map<String, String> variables = new LinkedHashMap<>();
    for (int i = 0; i < wanted.length; i++) {
      if (wanted[i].startsWith("{")) {
        variables.put(wanted[i].substring(1, wanted[i].length() - 1), decoded(given[i]));
      } else if (!wanted[i].equals(given[i])) {
        return null;
      }
    }
    return variables;
  }

  private static String decoded(String part) throws OperationException {
    try {
      // In a path a plus is a plus; only forms make it a space.
      return URLDecoder.decode(part.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      throw OperationException.badInput("path", part, "percent-encoded UTF-8");
    }
  }
}
