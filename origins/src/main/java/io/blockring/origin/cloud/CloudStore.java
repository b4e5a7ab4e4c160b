package io.blockring.origin.cloud;

import io.blockring.client.read.OriginException;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.Http;
import io.blockring.origin.remote.NameSource;
import io.blockring.origin.remote.OriginCalls;
import io.blockring.origin.remote.ResponseHead;
import io.blockring.origin.remote.StoreRefusal;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one bucket. Each is sent once. A call throws a {@link StoreRefusal} for an answer
 * that is no success, and a {@link io.blockring.origin.remote.CredentialsFailure} without
 * credentials. Safe for many threads.
 *
 * <p>Keys are relative to the volume. An object's headers have the names that S3 gives them, such
 * as {@code x-amz-meta-x}. A <i>tag</i> is the store's own name of a version, without quotes. As a
 * condition, an empty tag demands that the key does not exist, and null demands nothing.
 */
public interface CloudStore extends OriginCalls.Errors, AutoCloseable {
  /**
   * The bytes of an object or a part.
   *
   * @param md5 in Base64, for the store to verify; empty when unknown
   * @param crc32c likewise
   */
  record Payload(Http.Content content, String md5, String crc32c) {}

  /** Returns whether the store verifies {@link Payload#crc32c}. */
  default boolean checksCrc() {
    return false;
  }

  /**
   * What the headers of a HEAD or GET say.
   *
   * @param size of the whole object; null when the answer to a range does not say it
   */
  record Description(
      String tag,
      @Nullable Long size,
      @Nullable ObjectChecksum checksum,
      Map<String, String> headers) {}

  /**
   * Returns the ETag that readers see for a tag. It looks like that of an upload in parts, because
   * some S3 clients take any other ETag for an MD5.
   */
  static String etag(String tag) {
    return "\"" + tag + "-1\"";
  }

  @Override
  default OriginException translate(OriginCalls.Question question, Throwable thrown) {
    return StoreRefusal.translate(question, thrown);
  }

  /**
   * Asks for the stored bytes of an object, without any decoding.
   *
   * @param range the value of the header Range; empty for a HEAD request
   */
  Download<ResponseHead> get(String key, String range, @Nullable String tag) throws IOException;

  Description describe(ResponseHead head);

  /**
   * Returns one batch of names.
   *
   * @param delimiter empty for none
   * @param first the first name that the batch may have; empty for all
   * @param cursor empty for the first batch
   */
  NameSource.Batch list(String prefix, String delimiter, String first, String cursor, int maxKeys)
      throws IOException;

  /** Stores an object, and returns its tag. */
  String put(String key, Map<String, String> headers, @Nullable String tag, Payload bytes)
      throws IOException;

  /**
   * Stores a part that no reader sees.
   *
   * @param part 32 hex digits that no other part has, so that two writers' parts never mix
   */
  void putPart(OriginWriter.Upload upload, String part, Payload bytes) throws IOException;

  /** Joins parts to the object, and returns its tag. A missing part is NOT_FOUND. */
  String complete(
      OriginWriter.Upload upload,
      List<String> parts,
      Map<String, String> headers,
      @Nullable String tag)
      throws IOException;

  /** Deletes an upload's parts. */
  void abort(OriginWriter.Upload upload) throws IOException;

  /** Returns the uploads of a key that have parts to delete. */
  List<OriginWriter.Upload> uploads(String key) throws IOException;

  void delete(String key, @Nullable String tag) throws IOException;

  @Override
  void close();
}
