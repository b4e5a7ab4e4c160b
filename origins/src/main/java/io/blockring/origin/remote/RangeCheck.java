package io.blockring.origin.remote;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import java.util.function.LongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Compares the head of a GET's answer with the request, before the first byte is given out. An
 * answer passes only if it says which bytes of which version follow.
 *
 * @param what the method and the address, for messages
 * @param contentRange the header of that name
 * @param contentLength the header of that name
 */
public record RangeCheck(
    String what, int status, @Nullable String contentRange, @Nullable Long contentLength) {
  private static final Pattern CONTENT_RANGE =
      Pattern.compile("bytes (\\d{1,18})-(\\d{1,18})/(\\d{1,18})");

  /**
   * What is known of a body before it arrives.
   *
   * @param isCounted whether the server announced the length, so that HTTP notices an early end
   */
  public record Expected(ObjectMetadata metadata, int length, boolean isCounted) {}

  /**
   * Checks the answer to a request for the first bytes of the current version.
   *
   * @param metadata gives the metadata in the answer's headers for the object's size
   */
  public Expected first(int maxBytes, LongFunction<ObjectMetadata> metadata)
      throws OriginException {
    if (status == 206) {
      long size = objectSize();
      return range(metadata.apply(size), 0, (int) Math.min(maxBytes, size));
    }
    if (status != 200) {
      throw broken("status " + status);
    }
    if (contentLength == null || contentLength > maxBytes) {
      throw broken(
          "answered 200 with %s to a range of %s: it ignores Range"
              .formatted(
                  contentLength == null ? "no Content-Length" : contentLength + " bytes",
                  maxBytes));
    }
    return new Expected(metadata.apply(contentLength), contentLength.intValue(), true);
  }

  /** Checks that exactly this range of an object of the metadata's size follows. */
  public Expected range(ObjectMetadata metadata, long offset, int length) throws OriginException {
    requirePartial();
    ContentRange given = parsedRange();
    ContentRange asked = new ContentRange(offset, offset + length - 1, metadata.size());
    if (!given.equals(asked)) {
      throw broken("Content-Range is '" + given + "', expected '" + asked + "'");
    }
    if (contentLength != null && contentLength != length) {
      throw broken("Content-Length is " + contentLength + ", the range has " + length + " bytes");
    }
    return new Expected(metadata, length, contentLength != null);
  }

  /** Returns the size of the whole object, as the answer to a range names it. */
  public long objectSize() throws OriginException {
    requirePartial();
    return parsedRange().total();
  }

  /**
   * Checks that the answer to a range has the version id or the strong ETag that was asked for.
   *
   * @param given the value of that kind in the answer's headers
   */
  public void requireIdentity(Identity asked, @Nullable String given) throws OriginException {
    requirePartial();
    if (asked.value().equals(given)) {
      return;
    }
    String name = asked.kind() == Identity.Kind.VERSION_ID ? "version id" : "ETag";
    if (given == null || given.isEmpty()) {
      throw broken("the answer has no " + name + ", " + asked.value() + " was asked for");
    }
    if (given.startsWith("W/")) {
      throw broken("the answer's " + name + " is weak: " + given);
    }
    throw new OriginException(
        Kind.CHANGED,
        "%s: %s %s was asked for, the answer has %s (the store ignores the precondition)"
            .formatted(what, name, asked.value(), given));
  }

  private void requirePartial() throws OriginException {
    if (status != 206) {
      throw broken("answered " + status + " to a range, not 206: it ignores Range");
    }
  }

  private ContentRange parsedRange() throws OriginException {
    Matcher match = CONTENT_RANGE.matcher(contentRange == null ? "" : contentRange);
    if (!match.matches()) {
      throw broken("unusable Content-Range: " + contentRange);
    }
    return new ContentRange(
        Long.parseLong(match.group(1)),
        Long.parseLong(match.group(2)),
        Long.parseLong(match.group(3)));
  }

  private OriginException broken(String detail) {
    return new OriginException(Kind.BROKEN, what + ": " + detail);
  }

  /**
   * A {@code Content-Range} header.
   *
   * @param last offset of the last byte, inclusive as in the header
   * @param total bytes of the whole object
   */
  private record ContentRange(long first, long last, long total) {
    @Override
    public String toString() {
      return "bytes " + first + "-" + last + "/" + total;
    }
  }
}
