package io.blockring.origin.remote;

import io.blockring.client.peer.HttpHead;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The status and the headers of an origin's answer.
 *
 * @param headers by lower-case names; repeated headers are joined with commas
 */
public record ResponseHead(int status, Map<String, String> headers) {
  private static final long MAX_RETRY_AFTER_MILLIS = Duration.ofHours(1).toMillis();

  /** Returns a header's value; empty when there is none. */
  public String header(String name) {
    return headers.getOrDefault(name, "");
  }

  /** Returns a header that is a number; null when it is missing or none. */
  public @Nullable Long number(String name) {
    String value = header(name).strip();
    return HttpHead.isDigits(value) && value.length() <= 15 ? Long.valueOf(value) : null;
  }

  /** Returns a header that is a date; 0 when it is missing or none. */
  public long epochMillis(String name) {
    Instant date = HttpHead.parseDate(header(name));
    return date == null ? 0 : date.toEpochMilli();
  }

  /** Reads Retry-After. A date counts from the answer's own date, because clocks may differ. */
  public Duration retryAfter() {
    Long seconds = number("retry-after");
    long now = epochMillis("date");
    long millis =
        seconds != null ? seconds * 1000 : now == 0 ? 0 : epochMillis("retry-after") - now;
    return Duration.ofMillis(Math.clamp(millis, 0, MAX_RETRY_AFTER_MILLIS));
  }

  /** Returns the headers whose names are wanted. */
  public Map<String, String> headers(Predicate<String> isWanted) {
    Map<String, String> wanted = new HashMap<>(headers);
    wanted.keySet().removeIf(isWanted.negate());
    return wanted;
  }

  /** Returns the check of this answer to a GET. */
  public RangeCheck rangeCheck(Range asked) {
    return new RangeCheck(asked, status, headers.get("content-range"), number("content-length"));
  }
}
