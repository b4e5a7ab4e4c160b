package io.blockring.node.serve.s3;

import java.time.Instant;

/** The conditional headers of RFC 9110, in its order of precedence. */
enum Preconditions {
  /** Answer as if there were no conditions. */
  MET,
  /** 304. */
  NOT_MODIFIED,
  /** 412. */
  FAILED;

  /**
   * @param etag with quotes, empty when there is none
   * @param lastModifiedEpochMillis 0 when unknown: conditions on it are then ignored
   */
  static Preconditions check(S3Request request, String etag, long lastModifiedEpochMillis) {
    String ifMatch = request.header("If-Match");
    long modified = lastModifiedEpochMillis / 1000;
    Instant until =
        modified == 0 ? null : HttpDates.parseDate(request.header("If-Unmodified-Since"));
    boolean isTooNew = until != null && modified > until.getEpochSecond();
    if (ifMatch != null ? !matches(ifMatch, etag, true) : isTooNew) {
      return FAILED;
    }
    String ifNoneMatch = request.header("If-None-Match");
    if (ifNoneMatch != null) {
      return matches(ifNoneMatch, etag, false) ? NOT_MODIFIED : MET;
    }
    Instant since = modified == 0 ? null : HttpDates.parseDate(request.header("If-Modified-Since"));
    return since != null && modified <= since.getEpochSecond() ? NOT_MODIFIED : MET;
  }

  /**
   * Whether a range may be answered with a part: {@code If-Range} is absent or names this version.
   */
  static boolean isRangeAllowed(S3Request request, String etag, long lastModifiedEpochMillis) {
    String ifRange = request.header("If-Range");
    if (ifRange == null) {
      return true;
    }
    Instant since = HttpDates.parseDate(ifRange);
    return since != null
        ? since.getEpochSecond() == lastModifiedEpochMillis / 1000
        : matches(ifRange, etag, true);
  }

  /** A list of tags, or {@code *}. Tags may lack their quotes: many S3 tools send them so. */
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
