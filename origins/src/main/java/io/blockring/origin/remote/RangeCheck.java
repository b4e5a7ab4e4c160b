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
 * @param contentRange the header of that name
 * @param contentLength the header of that name
 */
public record RangeCheck(
    Range asked, int status, @Nullable String contentRange, @Nullable Long contentLength) {
  private static final Pattern CONTENT_RANGE =
      Pattern.compile("bytes (\\d{1,18})-(\\d{1,18})/(\\d{1,18})");

  /** The status 416 says only that the range has no byte. */
  static final ObjectMetadata UNKNOWN = new ObjectMetadata(null, 0, 0, "", "");

  /** What is known of a body before it arrives. */
  public record Expected(ObjectMetadata metadata, int length) {}

  /**
   * Checks the answer to a request for the first bytes of the current version.
   *
   * @param metadata gives the metadata in the answer's headers for the object's size
   */
  public Expected first(LongFunction<ObjectMetadata> metadata) throws OriginException {
    int maxBytes = asked.length();
    if (status == 206) {
      long size = objectSize();
      return range(metadata.apply(size), (int) Math.min(maxBytes, size));
    }
    if (status == StoreRefusal.RANGE_NOT_SATISFIABLE) {
      return new Expected(UNKNOWN, 0);
    } else if (status != 200) {
      throw broken("status " + status);
    }
    if (contentLength == null || contentLength > maxBytes) {
      String sent = contentLength == null ? "no Content-Length" : contentLength + " bytes";
      throw broken(
          "answered 200 with %s to a range of %s: it ignores Range".formatted(sent, maxBytes));
    }
    return new Expected(metadata.apply(contentLength), contentLength.intValue());
  }

  /** Checks that exactly the asked range of an object of the metadata's size follows. */
  public Expected range(ObjectMetadata metadata) throws OriginException {
    return range(metadata, asked.length());
  }

  private Expected range(ObjectMetadata metadata, int length) throws OriginException {
    Matcher given = parsedRange();
    long last = asked.offset() + length - 1;
    if (Long.parseLong(given.group(1)) != asked.offset()
        || Long.parseLong(given.group(2)) != last
        || Long.parseLong(given.group(3)) != metadata.size()) {
      String wanted = "bytes " + asked.offset() + "-" + last + "/" + metadata.size();
      throw broken("Content-Range is '" + contentRange + "', expected '" + wanted + "'");
    }
    if (contentLength != null && contentLength != length) {
      throw broken("Content-Length is " + contentLength + ", the range has " + length + " bytes");
    }
    return new Expected(metadata, length);
  }

  /** Returns the size of the whole object, as the answer to a range names it. */
  public long objectSize() throws OriginException {
    return Long.parseLong(parsedRange().group(3));
  }

  /**
   * Checks that the answer to a range has the version id or the strong ETag that was asked for.
   *
   * @param given the value of that kind in the answer's headers
   */
  public void requireIdentity(Identity wanted, String given) throws OriginException {
    requirePartial();
    if (wanted.value().equals(given)) {
      return;
    }
    String name = wanted.kind() == Identity.Kind.VERSION_ID ? "version id" : "ETag";
    if (given.isEmpty()) {
      throw broken("the answer has no " + name + ", " + wanted.value() + " was asked for");
    }
    if (given.startsWith("W/")) {
      throw broken("the answer's " + name + " is weak: " + given);
    }
    throw new OriginException(
        Kind.CHANGED,
        "%s: %s %s was asked for, the answer has %s (the store ignores the precondition)"
            .formatted(asked, name, wanted.value(), given));
  }

  private void requirePartial() throws OriginException {
    if (status == StoreRefusal.RANGE_NOT_SATISFIABLE) {
      throw new OriginException(Kind.CHANGED, asked + ": 416 InvalidRange: the object is shorter");
    } else if (status != 206) {
      throw broken("answered " + status + " to a range, not 206: it ignores Range");
    }
  }

  /** The groups are the offsets of the first and the last byte, and the object's size. */
  private Matcher parsedRange() throws OriginException {
    requirePartial();
    Matcher match = CONTENT_RANGE.matcher(contentRange == null ? "" : contentRange);
    if (!match.matches()) {
      throw broken("unusable Content-Range: " + contentRange);
    }
    return match;
  }

  private OriginException broken(String detail) {
    return new OriginException(Kind.BROKEN, asked + ": " + detail);
  }
}
