package io.blockring.benchmarks.listing;

import java.time.Instant;

/**
 * Names like those of a data set of images, 1,000 in each directory, in key order. Nothing is kept:
 * a name is computed from its number, and a number is found by binary search.
 *
 * @param count at most 100,000,000
 */
record ImageNames(int count) {
  static final String PARENT = "datasets/images/train/";
  static final int PER_DIRECTORY = 1000;

  private static final long BEGAN_MILLIS = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();
  private static final long MONTH_MILLIS = 30L * 24 * 3600 * 1000;
  private static final long MIX = 0x9E3779B97F4A7C15L;

  static String directory(int number) {
    return PARENT + "n%08d/".formatted(number);
  }

  String key(int number) {
    int directory = number / PER_DIRECTORY;
    return PARENT + pad("n", directory, 8) + pad("/n", directory, 8) + pad("_", number, 8) + ".jpg";
  }

  private static String pad(String before, int value, int digits) {
    String text = Integer.toString(value);
    return before + "0".repeat(digits - text.length()) + text;
  }

  /** How many names are not after this one. */
  int upTo(String name) {
    int low = 0;
    int high = count;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (key(middle).compareTo(name) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private static long mixed(long number) {
    long bits = (number + 1) * MIX;
    bits = (bits ^ bits >>> 32) * MIX;
    return bits ^ bits >>> 29;
  }

  int size(int number) {
    return 20_000 + (int) (mixed(number) >>> 44);
  }

  String md5(int number) {
    return "%016x%016x".formatted(mixed(number), mixed(~(long) number));
  }

  Instant lastModified(int number) {
    return Instant.ofEpochMilli(BEGAN_MILLIS + Long.remainderUnsigned(mixed(number), MONTH_MILLIS));
  }
}
