package io.blockring.client.units;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Formats sizes, rates, times and lists for people. */
public final class Human {
  private static final String[] UNITS = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};

  private Human() {}

  /** Writes line feeds and tabs as JSON does, so that a name cannot forge a line or a column. */
  public static String oneLine(String text) {
    return text.replace("\n", "\\n").replace("\t", "\\t");
  }

  /**
   * Quotes a path for advice. People paste advice into a shell, and anyone who writes to a bucket
   * chooses names.
   */
  public static String shellWord(String path) {
    return path.matches("[\\w/.=+-]*") ? path : "'" + path.replace("'", "'\\''") + "'";
  }

  public static String orDash(String text) {
    return text.isEmpty() ? "-" : text;
  }

  /** Names the first items and counts the others: {@code a, b and 3 more}. */
  public static String firstOf(Collection<?> all, int most) {
    String first = String.join(", ", all.stream().limit(most).map(Object::toString).toList());
    return all.size() > most ? first + " and " + (all.size() - most) + " more" : first;
  }

  /** Formats a size as {@code 1.5 GiB}, in powers of 1024. */
  public static String bytes(long bytes) {
    double value = bytes;
    int unit = 0;
    while (value >= 1023.95 && unit < UNITS.length - 1) {
      value /= 1024;
      unit++;
    }
    return unit == 0 ? bytes + " B" : String.format(Locale.ROOT, "%.1f %s", value, UNITS[unit]);
  }

  /** Formats the speed of a transfer as {@code 1.5 GiB/s}. */
  public static String speed(long bytes, long millis) {
    return bytes(bytes * 1_000 / Math.max(1, millis)) + "/s";
  }

  /**
   * Formats a duration in its two greatest units: {@code 1 d 2 h}, {@code 42 s}; below a second
   * {@code 250 ms}.
   */
  public static String millis(long millis) {
    long seconds = millis / 1000;
    if (seconds == 0) {
      return millis + " ms";
    }
    if (seconds < 60) {
      return seconds + " s";
    }
    if (seconds < 3600) {
      return pair(seconds / 60, "min", seconds % 60, "s");
    }
    return seconds < 86_400
        ? pair(seconds / 3600, "h", seconds % 3600 / 60, "min")
        : pair(seconds / 86_400, "d", seconds % 86_400 / 3600, "h");
  }

  private static String pair(long greater, String greaterUnit, long lesser, String lesserUnit) {
    return greater + " " + greaterUnit + (lesser == 0 ? "" : " " + lesser + " " + lesserUnit);
  }

  /** Formats a time in UTC, to the second; a dash for 0. */
  public static String instant(long epochMillis) {
    return epochMillis == 0
        ? "-"
        : Instant.ofEpochMilli(epochMillis).truncatedTo(ChronoUnit.SECONDS).toString();
  }

  /** Formats an age as {@code 4 min 2 s ago}; a dash for 0. */
  public static String ago(long epochMillis) {
    return epochMillis == 0
        ? "-"
        : millis(Math.max(0, System.currentTimeMillis() - epochMillis)) + " ago";
  }

  /** Formats a percentage as {@code 87.5 %}; a dash for null. */
  public static String percent(@Nullable Double percent) {
    if (percent == null) {
      return "-";
    }
    String digits = String.format(Locale.ROOT, "%.2f", percent);
    // The text always has a point, so the zeros of 100 stay.
    return digits.replaceFirst("\\.?0+$", "") + " %";
  }

  /**
   * Reads {@code 500MB/s}, or {@code 500MB}.
   *
   * @return bytes a second, at least a million
   * @throws IllegalArgumentException names the text and the form
   */
  public static long rate(String text) {
    long bytes = ByteSize.parse(text.replaceFirst("/s$", "")).bytes();
    if (bytes < 1_000_000) { // Whoever writes 500 does not mean bytes.
      throw new IllegalArgumentException("'" + text + "' is not 1MB/s or more");
    }
    return bytes;
  }
}
