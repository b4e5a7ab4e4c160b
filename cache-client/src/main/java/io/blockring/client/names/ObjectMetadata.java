package io.blockring.client.names;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What an origin says about an object.
 *
 * @param identity null when the origin gives none, or none yet: such an object is read through,
 *     never stored
 * @param size bytes of the whole object
 * @param lastModifiedEpochMillis 0 when unknown
 * @param etag as given, with quotes; empty when there is none
 * @param headers what readers get with the object, such as {@code content-encoding} and {@code
 *     x-amz-meta-*}, by lower-case name; empty when unknown
 */
public record ObjectMetadata(
    @Nullable Identity identity,
    long size,
    long lastModifiedEpochMillis,
    String etag,
    Map<String, String> headers) {
  /** This header of a folder's marker says when a mount made it, in milliseconds of the epoch. */
  public static final String MADE = "x-amz-meta-blockring-made";

  private static final String CONTENT_TYPE = "content-type";

  public ObjectMetadata {
    headers = Map.copyOf(headers);
  }

  /** Metadata whose only header is a content type, unless that is empty. */
  public ObjectMetadata(
      @Nullable Identity identity, long size, long modified, String etag, String contentType) {
    this(
        identity,
        size,
        modified,
        etag,
        contentType.isEmpty() ? Map.of() : Map.of(CONTENT_TYPE, contentType));
  }

  /** The content type; empty when unknown. */
  public String contentType() {
    return headers.getOrDefault(CONTENT_TYPE, "");
  }
}
