package io.blockring.node.serve.http;

import io.blockring.client.peer.HttpHead;
import java.time.Instant;
import java.util.List;

/** The conditional headers of RFC 9110, in its order of precedence. */
public final class Preconditions {
  private static final List<String> HEADERS =
      List.of("if-match", "if-none-match", "if-modified-since", "if-unmodified-since", "if-range");

  private Preconditions() {}

  /** Whether the request has a conditional header. Most requests have none. */
  public static boolean areIn(HttpHead request) {
    for (String name : HEADERS) {
      if (request.joined(name) != null) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns 304, 412, or 200 when the conditions are met.
   *
   * @param etag with quotes, empty when there is none
   * @param lastModifiedEpochMillis 0 when unknown: conditions on it are then ignored
   */
  static int check(HttpHead request, String etag, long lastModifiedEpochMillis) {
    String ifMatch = request.joined("if-match");
    long modified = lastModifiedEpochMillis / 1000;
    Instant until =
        modified == 0 ? null : HttpHead.parseDate(request.joined("if-unmodified-since"));
    boolean isTooNew = until != null && modified > until.getEpochSecond();
    if (ifMatch != null ? !matches(ifMatch, etag, true) : isTooNew) {
      return 412;
    }
    String ifNoneMatch = request.joined("if-none-match");
    if (ifNoneMatch != null) {
      return matches(ifNoneMatch, etag, false) ? 304 : 200;
    }
    Instant since = modified == 0 ? null : HttpHead.parseDate(request.joined("if-modified-since"));
    return since != null && modified <= since.getEpochSecond() ? 304 : 200;
  }

  /**
   * Whether a range may be answered with a part: {@code If-Range} is absent or names this version.
   */
  static boolean isRangeAllowed(HttpHead request, String etag, long lastModifiedEpochMillis) {
    String ifRange = request.joined("if-range");
    if (ifRange == null) {
      return true;
    }
    Instant since = HttpHead.parseDate(ifRange);
    return since != null
        ? since.getEpochSecond() == lastModifiedEpochMillis / 1000
        : matches(ifRange, etag, true);
  }

  /** The list holds tags or {@code *}. Tags may lack their quotes, as many S3 tools send them. */
  private static boolean matches(String list, String etag, boolean isStrong) {
    for (String one : list.split(",")) {
      String tag = one.strip();
      if (tag.equals("*")) {
        return true;
      }
      boolean isWeak = tag.startsWith("W/") || etag.startsWith("W/");
      if (!etag.isEmpty() && !(isStrong && isWeak) && opaque(tag).equals(opaque(etag))) {
        return true;
      }
    }
    return false;
  }

  private static String opaque(String tag) {
    String strong = tag.startsWith("W/") ? tag.substring(2) : tag;
    boolean isQuoted = strong.length() >= 2 && strong.startsWith("\"") && strong.endsWith("\"");
    return isQuoted ? strong.substring(1, strong.length() - 1) : strong;
  }
}
