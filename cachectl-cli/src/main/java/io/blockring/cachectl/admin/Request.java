package io.blockring.cachectl.admin;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A request to a node's admin API.
 *
 * @param target path and query, encoded
 * @param body JSON; null when there is none
 */
public record Request(String method, String target, @Nullable String body) {

  /**
   * @param parts the segments of the path below {@code /api/v1}, not yet encoded
   */
  public static Request get(String... parts) {
    return new Request("GET", path(parts), null);
  }

  public static Request post(String body, String... parts) {
    return new Request("POST", path(parts), body);
  }

  public static Request put(String body, String... parts) {
    return new Request("PUT", path(parts), body);
  }

  public static Request delete(String... parts) {
    return new Request("DELETE", path(parts), null);
  }

  /** Returns this request with one more query parameter. */
  public Request with(String name, String value) {
    char joint = target.indexOf('?') < 0 ? '?' : '&';
    return new Request(method, target + joint + name + "=" + encoded(value), body);
  }

  /**
   * Whether asking twice does no more than asking once. A second start of a warm-up takes the place
   * of the first by its name, or is a one-time run that shares the first one's fetches.
   */
  boolean isRepeatable() {
    return method.equals("GET") || method.equals("PUT") || target.equals(path("warmups"));
  }

  private static String path(String... parts) {
    StringBuilder path = new StringBuilder("/api/v1");
    for (String part : parts) {
      path.append('/').append(encoded(part));
    }
    return path.toString();
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
