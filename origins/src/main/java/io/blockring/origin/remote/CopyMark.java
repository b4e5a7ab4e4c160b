package io.blockring.origin.remote;

import io.blockring.client.names.Digest;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.origin.OriginLocation;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a copy says of the version it was made of, as user metadata: {@code
 * x-amz-meta-blockring-source-identity} and the like. A copy from another place does not count: two
 * places may give different bytes one identity, as files do with size and time.
 *
 * @param source names the place that is copied, see {@link #ofSource}
 */
public record CopyMark(String source) {
  private static final String SOURCE = "x-amz-meta-blockring-source";
  private static final String IDENTITY = "x-amz-meta-blockring-source-identity";
  private static final String SIZE = "x-amz-meta-blockring-source-size";
  private static final String ETAG = "x-amz-meta-blockring-source-etag";
  private static final String MODIFIED = "x-amz-meta-blockring-source-modified";

  /** The mark of copies of the objects of one place. */
  public static CopyMark ofSource(OriginLocation location, String endpoint) {
    return new CopyMark(
        Digest.of("source", location.toString(), endpoint.replaceAll("/+$", "")).toString());
  }

  /**
   * The headers of a copy of this version.
   *
   * @throws IllegalArgumentException when a value of it cannot travel in a header
   */
  public Map<String, String> write(ObjectMetadata object) {
    Map<String, String> mark = new LinkedHashMap<>();
    put(mark, SOURCE, source);
    put(mark, IDENTITY, String.valueOf(object.identity()));
    put(mark, SIZE, Long.toString(object.size()));
    put(mark, ETAG, object.etag());
    put(mark, MODIFIED, Long.toString(object.lastModifiedEpochMillis()));
    mark.put("content-type", object.contentType());
    mark.values().removeIf(String::isEmpty);
    return mark;
  }

  private static void put(Map<String, String> mark, String name, String value) {
    if (!value.chars().allMatch(c -> c > ' ' && c < 0x7f)) {
      throw new IllegalArgumentException(name + ": '" + value + "' cannot travel in a header");
    }
    mark.put(name, value);
  }

  /**
   * The version of which an object with these headers is a copy; null when it is none, or one of
   * another place's object.
   */
  public @Nullable ObjectMetadata read(Map<String, String> headers) {
    String identity = headers.get(IDENTITY);
    String size = headers.get(SIZE);
    if (identity == null || size == null || !source.equals(headers.get(SOURCE))) {
      return null;
    }
    try {
      return new ObjectMetadata(
          Identity.parse(identity),
          Long.parseLong(size),
          Long.parseLong(headers.getOrDefault(MODIFIED, "0")),
          headers.getOrDefault(ETAG, ""),
          headers.getOrDefault("content-type", ""));
    } catch (IllegalArgumentException e) {
      return null; // Somebody else has used these names for other values.
    }
  }
}
