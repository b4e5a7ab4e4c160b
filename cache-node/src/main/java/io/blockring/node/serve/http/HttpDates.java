package io.blockring.node.serve.http;

import io.netty.handler.codec.DateFormatter;
import java.util.Date;
import org.jspecify.annotations.Nullable;

/** Dates in HTTP headers. */
public final class HttpDates {
  private record Formatted(long second, String text) {}

  /** Each response has two dates, mostly those of the response before. A race formats one again. */
  private static final @Nullable Formatted[] RECENT = new Formatted[256];

  private HttpDates() {}

  /** A date as HTTP's headers have it, in whole seconds: {@code Wed, 21 Oct 2026 07:28:00 GMT}. */
  @SuppressWarnings("JavaUtilDate") // Netty's formatter takes a Date.
  public static String date(long epochMillis) {
    long second = Math.floorDiv(epochMillis, 1000);
    int index = Math.floorMod(second, RECENT.length);
    Formatted date = RECENT[index];
    if (date == null || date.second != second) {
      date = new Formatted(second, DateFormatter.format(new Date(epochMillis)));
      RECENT[index] = date;
    }
    return date.text;
  }
}
