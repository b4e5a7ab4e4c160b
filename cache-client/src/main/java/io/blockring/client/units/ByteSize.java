package io.blockring.client.units;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A number of bytes, at least 0, written {@code 4096}, {@code 64KiB} or {@code 500MB}. An i in the
 * unit means powers of 1024, none means powers of 1000.
 */
public record ByteSize(long bytes) {
  private static final Pattern FORM = Pattern.compile("(\\d{1,19})\\s*(?:([KMGTP])(i?))?B?");
  private static final String LETTERS = "KMGTP";

  public ByteSize {
    if (bytes < 0) {
      throw new IllegalArgumentException("bytes below 0: " + bytes);
    }
  }

  /**
   * Reads a size.
   *
   * @throws IllegalArgumentException which names the text and the form
   */
  public static ByteSize parse(String text) {
    Matcher matcher = FORM.matcher(text.strip());
    if (!matcher.matches()) {
      throw new IllegalArgumentException(
          "'"
              + text
              + "' is not a size: write a whole number, with KB, MB, GB, TB or KiB, MiB, GiB, TiB");
    }
    try {
      long bytes = Long.parseLong(matcher.group(1));
      if (matcher.group(2) != null) {
        long thousand = matcher.group(3).isEmpty() ? 1000 : 1024;
        for (int power = LETTERS.indexOf(matcher.group(2)); power >= 0; power--) {
          bytes = Math.multiplyExact(bytes, thousand);
        }
      }
      return new ByteSize(bytes);
    } catch (ArithmeticException | NumberFormatException e) {
      throw new IllegalArgumentException("'" + text + "' is more than 2^63 bytes", e);
    }
  }

  /** Formats the size exactly, in the largest unit that allows it. Prefers powers of 1024. */
  @Override
  public String toString() {
    String binary = in(1024, "iB");
    return binary.endsWith("B") ? binary : in(1000, "B");
  }

  private String in(long thousand, String ending) {
    long value = bytes;
    int power = 0;
    while (value != 0 && value % thousand == 0 && power < LETTERS.length()) {
      value /= thousand;
      power++;
    }
    return power == 0 ? Long.toString(value) : value + LETTERS.substring(power - 1, power) + ending;
  }
}
