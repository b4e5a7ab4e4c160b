package io.blockring.node.serve.http;

import com.google.common.base.CharMatcher;
import org.jspecify.annotations.Nullable;

/** What a {@code Range} header asks of an object, or a block, of a certain size. */
public sealed interface ByteRange {
  /** The only unit there is. */
  String UNIT = "bytes=";

  CharMatcher DIGITS = CharMatcher.inRange('0', '9');

  /** No range, or one that S3 ignores: other units, several ranges, an end before its start. */
  record Whole() implements ByteRange {}

  /** At least one byte, all within the object. */
  record Part(long offset, long length) implements ByteRange {}

  /** Well-formed, but no byte of the object is in it. */
  record Unsatisfiable() implements ByteRange {}

  /** Parses without a regular expression, because every small hit has a range. */
  static ByteRange of(@Nullable String header, long size) {
    String text = header == null ? "" : header.strip();
    int dash = text.indexOf('-');
    if (!text.startsWith(UNIT) || dash < 0) {
      return new Whole();
    }
    String first = text.substring(UNIT.length(), dash).strip();
    String last = text.substring(dash + 1).strip();
    if (!DIGITS.matchesAllOf(first) || !DIGITS.matchesAllOf(last)) {
      return new Whole();
    }
    if (first.isEmpty()) {
      return last.isEmpty() ? new Whole() : suffix(number(last), size);
    }
    long start = number(first);
    long end = last.isEmpty() ? Long.MAX_VALUE : number(last);
    if (end < start) {
      return new Whole();
    }
    return start >= size
        ? new Unsatisfiable()
        : new Part(start, Math.min(end, size - 1) - start + 1);
  }

  private static ByteRange suffix(long wanted, long size) {
    long length = Math.min(wanted, size);
    return length == 0 ? new Unsatisfiable() : new Part(size - length, length);
  }

  /** A number that is too large for a long lies beyond every object. */
  private static long number(String digits) {
    try {
      return Long.parseLong(digits);
    } catch (NumberFormatException e) {
      return Long.MAX_VALUE;
    }
  }
}
