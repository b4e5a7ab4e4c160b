package io.blockring.client.read;

import io.blockring.client.names.ListPage;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What S3 clients can ask a bucket besides bytes and current names. Each call is one request, with
 * the limits, keys and deadlines of an origin.
 */
public interface BucketDetails {

  /**
   * One part of a multipart upload.
   *
   * @param offset of its first byte in the object; -1 when the bucket does not say
   * @param length in bytes
   * @param count of the object's parts; 0 when the object is in one piece
   */
  record Part(long offset, long length, int count) {}

  /** The owner of objects. Unknown values are empty. */
  record Owner(String id, String displayName) {
    public static final Owner UNKNOWN = new Owner("", "");
  }

  /** The bucket's own XML, and the headers that belong to it. */
  record Document(String xml, Map<String, String> headers) {}

  /**
   * A place in a listing of versions. The key is empty before the first and after the last version.
   */
  record Marker(String key, String versionId) {}

  /** A version of an object, a delete marker, or a common prefix. */
  record ListedVersion(
      ListPage.Entry entry,
      String versionId,
      boolean isLatest,
      boolean isDeleteMarker,
      Owner owner) {}

  /** One page of ListObjectVersions. */
  record VersionPage(List<ListedVersion> versions, Marker next) {}

  /** The bucket rejects the request itself, so asking again cannot help. */
  final class Rejection extends Exception {
    private static final long serialVersionUID = 1L;
    private final String code;

    public Rejection(String code, String message) {
      super(message);
      this.code = code;
    }

    /** S3's error code. */
    public String code() {
      return code;
    }
  }

  /**
   * Where a part lies in the version with this ETag.
   *
   * @param number from 1 to the count that part 1 names
   * @throws OriginException of kind CHANGED when the key has another version now
   */
  Part part(String key, String etag, int number, long deadlineNanos)
      throws OriginException, Rejection;

  /** The {@code x-amz-checksum-*} headers of an object; none when the key has another ETag now. */
  Map<String, String> checksums(String key, String etag, long deadlineNanos)
      throws OriginException, Rejection;

  /** The owner of the first object under a prefix. */
  Owner owner(String prefix, long deadlineNanos) throws OriginException, Rejection;

  /** GetObjectTagging; of the current version without a version id. */
  Document tagging(String key, @Nullable String versionId, long deadlineNanos)
      throws OriginException, Rejection;

  /**
   * GetObjectAttributes.
   *
   * @param headers of the request, which select attributes and parts
   */
  Document attributes(
      String key, @Nullable String versionId, Map<String, String> headers, long deadlineNanos)
      throws OriginException, Rejection;

  /** GetBucketVersioning. */
  Document versioning(long deadlineNanos) throws OriginException, Rejection;

  /** ListObjectVersions. */
  VersionPage versions(
      String prefix, String delimiter, Marker after, int maxKeys, long deadlineNanos)
      throws OriginException, Rejection;
}
