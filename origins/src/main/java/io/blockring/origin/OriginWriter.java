package io.blockring.origin;

import io.blockring.client.names.Digest;
import io.blockring.client.read.OriginException;
import io.blockring.wire.v1.CopySource;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The writes of an {@link Origin}. Each call sends its request once, and ends within {@link
 * Origin#WRITE_TIMEOUT} of its last byte. Keys are relative to the volume, and ETags have their
 * quotes. Safe for many threads.
 *
 * <p>{@code expectedEtag} is a call's condition. It is the ETag that the key must have, or empty if
 * the key must not exist. Null demands nothing. A condition that fails is an {@link
 * OriginException} of kind CHANGED. An upload that the origin no longer has is one of kind
 * NOT_FOUND. After UNAVAILABLE, the write may have happened, unless the cause is a {@link
 * java.net.ConnectException}.
 */
public interface OriginWriter {
  /** The user metadata in which an object names the appends that it contains. */
  String RECEIPTS = "x-amz-meta-blockring-appends";

  /** The user metadata in which an object keeps the id of its write. */
  String WRITE_ID = "x-amz-meta-blockring-write";

  /** The event loop asks this before a request's last bytes leave. A no fails the request. */
  ScopedValue<BooleanSupplier> IS_WANTED = ScopedValue.newInstance();

  /** The requests that can have a condition. */
  enum Operation {
    /** A put whose condition is the CRC32C of its bytes. */
    PUT_WITH_CRC,
    /** An upload whose parts have that condition. */
    PARTS_WITH_CRC,
    PUT,
    COMPLETE,
    COPY,
    DELETE;

    public boolean isCrc() {
      return this == PUT_WITH_CRC || this == PARTS_WITH_CRC;
    }
  }

  /**
   * One kind of conditional request.
   *
   * @param namesEtag true if the condition names an ETag, false if it demands absence
   */
  record Conditional(Operation operation, boolean namesEtag) {}

  /**
   * An upload in parts. Nobody sees its bytes before it is complete.
   *
   * @param hasCrcs whether each part comes with its CRC32C. Otherwise none does
   */
  record Upload(String key, String id, boolean hasCrcs) {}

  /**
   * The bytes of an object or a part.
   *
   * @param checksum a CRC32C or an MD5. The store refuses bytes that differ from it, which is a
   *     failure of kind THROTTLED: nothing has happened, and a repetition may succeed
   */
  record Bytes(InputStream stream, long length, @Nullable ObjectChecksum checksum) {
    public static Bytes withMd5(byte[] bytes) {
      String md5 = Base64.getEncoder().encodeToString(Digest.algorithm("MD5").digest(bytes));
      var checksum = new ObjectChecksum(ObjectChecksum.Algorithm.MD5, md5);
      return new Bytes(new ByteArrayInputStream(bytes), bytes.length, checksum);
    }
  }

  /**
   * An object in the origin.
   *
   * @param versionId empty when the origin keeps no versions
   * @param headers those of the answer, such as {@link #RECEIPTS}
   */
  record Stored(String etag, String versionId, Map<String, String> headers) {
    /** Returns the id that its writer gave to the object; empty when it has none. */
    public String writeId() {
      return headers.getOrDefault(WRITE_ID, "");
    }
  }

  /** Returns whether {@link #complete} takes an upload's headers, and not {@link #begin}. */
  default boolean takesHeadersLast() {
    return false;
  }

  /** Returns the headers that give another object this one's properties; none for a missing key. */
  Map<String, String> properties(String key) throws OriginException;

  /** Returns whether each write gets an ETag of its own, so that no identity needs a write id. */
  default boolean hasUniqueEtags() {
    return false;
  }

  /** Stores an object in one request. If {@code bytes} throws, nothing is stored. */
  Stored put(String key, Map<String, String> headers, @Nullable String expectedEtag, Bytes bytes)
      throws OriginException;

  /**
   * Begins an upload.
   *
   * @param headers by the names of {@link #properties}
   */
  Upload begin(String key, Map<String, String> headers, boolean hasCrcs) throws OriginException;

  /**
   * Stores a part, and returns its ETag. All parts but the last have one size, of at least 5 MiB.
   *
   * @param number from 1 to 10,000
   */
  String putPart(Upload upload, int number, Bytes bytes) throws OriginException;

  /**
   * Like {@link #putPart}, for bytes of another object, which do not pass the caller.
   *
   * @param onProgress hears each sign that the store still works, here and below
   */
  String copyPart(Upload upload, int number, CopySource source, long length, Runnable onProgress)
      throws OriginException;

  /** Joins the parts with these ETags, from number 1 on, to the object. */
  Stored complete(
      Upload upload,
      List<String> partEtags,
      @Nullable String expectedEtag,
      Map<String, String> headers,
      Runnable onProgress)
      throws OriginException;

  /** Deletes an upload's parts. An upload that is gone is no error. */
  void abort(Upload upload) throws OriginException;

  /** Returns the open uploads of one key, or the first 1,000. */
  List<Upload> uploads(String key) throws OriginException;

  /** Deletes an object. */
  void delete(String key, @Nullable String expectedEtag) throws OriginException;

  /** Returns the present object of a key; null when there is none. */
  @Nullable Stored current(String key) throws OriginException;

  /**
   * Finds out whether the store refuses a request whose condition fails.
   *
   * @param probeKey an unused key, which is written and deleted
   */
  boolean honours(Conditional conditional, String probeKey) throws OriginException;
}
