package io.blockring.node.config;

import io.blockring.client.units.ByteSize;

/**
 * An amount of disk or memory: bytes, a percentage of something larger, or {@code auto}, which
 * leaves it to the node.
 */
public record Amount(Unit unit, long number) {

  /** What the number counts. */
  public enum Unit {
    BYTES,
    PERCENT,
    AUTO
  }

  /** Reads {@code 200GiB}, {@code 25%} or {@code auto}. */
  public static Amount parse(String text) {
    String stripped = text.strip();
    if (stripped.equals("auto")) {
      return new Amount(Unit.AUTO, 0);
    }
    if (!stripped.endsWith("%")) {
      return new Amount(Unit.BYTES, ByteSize.parse(stripped).bytes());
    }
    String number = stripped.substring(0, stripped.length() - 1).strip();
    if (!number.matches("\\d{1,3}") || Integer.parseInt(number) > 100) {
      throw new IllegalArgumentException(
          "'" + text + "' is not a whole percentage between 0% and 100%");
    }
    return new Amount(Unit.PERCENT, Integer.parseInt(number));
  }

  /**
   * Returns the amount in bytes.
   *
   * @param whole what a percentage is taken of
   * @param automatic what {@code auto} means
   */
  public long bytes(long whole, long automatic) {
    return switch (unit) {
      case BYTES -> number;
      case PERCENT -> whole / 100 * number;
      case AUTO -> automatic;
    };
  }

  /** Returns the amount as a fraction of a whole, from 0 to 1. */
  public double fractionOf(long whole) {
    return unit == Unit.PERCENT ? number / 100.0 : Math.min(1, (double) number / whole);
  }

  @Override
  public String toString() {
    return switch (unit) {
      case BYTES -> new ByteSize(number).toString();
      case PERCENT -> number + "%";
      case AUTO -> "auto";
    };
  }
}
