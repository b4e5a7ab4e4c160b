package io.blockring.origin.s3;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.s3.S3Copies.CopyMark;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/**
 * Holds the headers of a GET against what was asked, before the first byte is given out. Only an
 * answer that proves which bytes of which version follow gets through.
 */
record RangeCheck(String what, S3Identities identities) {

  /**
   * What is known of a body before it arrives.
   *
   * @param isCounted the server announced the body's length: HTTP itself then notices an early end.
   *     Otherwise the body goes on until the connection ends, or comes in HTTP's chunks
   */
  record Expected(ObjectMetadata metadata, int length, boolean isCounted) {}

  /** The first bytes of whatever is current. */
  Expected first(GetObjectResponse response, int maxBytes) throws OriginException {
    return switch (response.sdkHttpResponse().statusCode()) {
      case 206 -> {
        ContentRange range = range(response);
        requireRange(range, 0, Math.min(maxBytes, range.total()), range.total());
        yield expected(response, range.total(), (int) range.length());
      }
      case 200 -> {
        Long size = response.contentLength();
        if (size == null || size > maxBytes) {
          throw broken(
              "answered 200 with %s to a range of %s: it ignores Range"
                  .formatted(size == null ? "no Content-Length" : size + " bytes", maxBytes));
        }
        yield expected(response, size, Math.toIntExact(size));
      }
      default -> throw broken("status " + response.sdkHttpResponse().statusCode());
    };
  }

  /** Bytes of one exact version. */
  Expected pinned(GetObjectResponse response, Identity identity, long size, long offset, int length)
      throws OriginException {
    requirePartial(response);
    if (identity.kind() == Identity.Kind.WEAK) {
      requireWeak(response.sdkHttpResponse(), range(response).total(), identity);
    } else {
      requireIdentity(response, identity);
    }
    requireRange(range(response), offset, length, size);
    return expected(response, size, length);
  }

  /**
   * Bytes of an object that says of itself that it is a copy of this version.
   *
   * @throws OriginException of kind CHANGED when it is another's, or no copy at all
   */
  Expected copy(
      CopyMark mark, GetObjectResponse response, ObjectMetadata wanted, long offset, int length)
      throws OriginException {
    requirePartial(response);
    ObjectMetadata copied = mark.read(response.metadata(), response.contentType());
    ContentRange range = range(response);
    if (!CopyMark.isOf(copied, range.total(), wanted)) {
      throw new OriginException(
          Kind.CHANGED,
          "%s: %s, %s was asked for"
              .formatted(
                  what,
                  copied == null ? "is no copy" : "is a copy of " + copied.identity(),
                  wanted.identity()));
    }
    requireRange(range, offset, length, wanted.size());
    return new Expected(wanted, length, isCounted(response, length));
  }

  /** Refuses the headers of a HEAD or GET unless they show this weak identity. */
  void requireWeak(SdkHttpResponse response, long size, Identity asked) throws OriginException {
    Identity given = S3Identities.weak(response, size);
    if (!given.equals(asked)) {
      throw new OriginException(Kind.CHANGED, "%s: was %s, is %s".formatted(what, asked, given));
    }
  }

  private void requirePartial(GetObjectResponse response) throws OriginException {
    int status = response.sdkHttpResponse().statusCode();
    if (status != 206) {
      throw broken("answered " + status + " to a range, not 206: it ignores Range");
    }
  }

  private void requireIdentity(GetObjectResponse response, Identity asked) throws OriginException {
    boolean isByVersion = asked.kind() == Identity.Kind.VERSION_ID;
    String given = isByVersion ? response.versionId() : S3Identities.quoted(response.eTag());
    if (asked.value().equals(given)) {
      return;
    }
    String name = isByVersion ? "version id" : "ETag";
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

  private ContentRange range(GetObjectResponse response) throws OriginException {
    ContentRange range = ContentRange.parse(response.contentRange());
    if (range == null) {
      throw broken("unusable Content-Range: " + response.contentRange());
    }
    return range;
  }

  private void requireRange(ContentRange range, long offset, long length, long total)
      throws OriginException {
    ContentRange asked = new ContentRange(offset, offset + length - 1, total);
    if (!range.equals(asked)) {
      throw broken("Content-Range is '" + range + "', expected '" + asked + "'");
    }
  }

  private Expected expected(GetObjectResponse response, long size, int length)
      throws OriginException {
    ObjectMetadata metadata = identities.metadata(response.sdkHttpResponse(), size);
    return new Expected(metadata, length, isCounted(response, length));
  }

  private boolean isCounted(GetObjectResponse response, int length) throws OriginException {
    @Nullable Long announced = response.contentLength();
    if (announced != null && announced != length) {
      throw broken("Content-Length is " + announced + ", the range has " + length + " bytes");
    }
    return announced != null;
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
  record ContentRange(long first, long last, long total) {
    private static final Pattern HEADER =
        Pattern.compile("bytes (\\d{1,18})-(\\d{1,18})/(\\d{1,18})");

    /** Reads {@code bytes 0-9/100}; null for anything else, an unknown total among it. */
    static @Nullable ContentRange parse(@Nullable String header) {
      Matcher match = HEADER.matcher(header == null ? "" : header);
      return match.matches()
          ? new ContentRange(
              Long.parseLong(match.group(1)),
              Long.parseLong(match.group(2)),
              Long.parseLong(match.group(3)))
          : null;
    }

    long length() {
      return last - first + 1;
    }

    @Override
    public String toString() {
      return "bytes " + first + "-" + last + "/" + total;
    }
  }
}
