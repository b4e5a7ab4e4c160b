package io.blockring.node.serve.s3;

import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.s3.S3Relay;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The body of a write, piece by piece. The last piece is given out only after every signature and
 * checksum has been compared. So a bucket never gets all bytes of a wrong body.
 */
final class CheckedBody {
  static final int PIECE_BYTES = 128 * 1024;
  static final String UNSIGNED_CHUNKS = "STREAMING-UNSIGNED-PAYLOAD-TRAILER";
  static final String DECODED_LENGTH = "x-amz-decoded-content-length";

  private final Map<String, String> claimed;
  private final InputStream in;
  private final String payloadHash;
  private final @Nullable AwsChunks chunks;
  private final boolean isHashed;

  /** The running sums, by the header or trailer that gives their value. */
  private final Map<String, ObjectChecksum.Sum> checksums = new LinkedHashMap<>();

  private final long length;
  private final String trailerName;
  private String trailer = "";
  private long left;

  /**
   * @param signatures null when the endpoint has no keys
   * @param claimed the headers with this body's checksums, which may come from a presigned query
   */
  CheckedBody(
      S3Request request,
      InputStream in,
      SigV4.@Nullable Chain signatures,
      Map<String, String> claimed)
      throws S3Exception {
    this.claimed = new HashMap<>(claimed);
    this.in = in;
    this.payloadHash =
        Objects.toString(
            request.header(S3Relay.PAYLOAD_HASH),
            request.parameterOr("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD"));
    this.isHashed = payloadHash.matches("\\p{XDigit}{64}");
    if (isHashed) {
      checksums.put(S3Relay.PAYLOAD_HASH, ObjectChecksum.Algorithm.SHA256.begin());
      this.claimed.put(S3Relay.PAYLOAD_HASH, payloadHash.toLowerCase(Locale.ROOT));
    }
    this.chunks =
        switch (payloadHash) {
          case "STREAMING-AWS4-HMAC-SHA256-PAYLOAD", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER" ->
              new AwsChunks(in, signatures);
          case UNSIGNED_CHUNKS -> new AwsChunks(in, null);
          default -> null;
        };
    if (chunks == null && !isHashed && !payloadHash.equals("UNSIGNED-PAYLOAD")) {
      throw S3Exception.argument(
          S3Relay.PAYLOAD_HASH,
          payloadHash,
          "x-amz-content-sha256 is a SHA-256, UNSIGNED-PAYLOAD or a streaming mode of SigV4");
    }
    String givenMd5 = request.header("content-md5");
    if (givenMd5 != null && !givenMd5.matches("[A-Za-z0-9+/]{22}==")) {
      throw new S3Exception(
          S3Code.INVALID_DIGEST, "Content-MD5 is 16 bytes in Base64, not '" + givenMd5 + "'");
    }
    if (givenMd5 != null) {
      checksums.put("Content-MD5", ObjectChecksum.Algorithm.MD5.begin());
      this.claimed.put("Content-MD5", givenMd5);
    }
    this.length = declaredLength(request, chunks == null ? "content-length" : DECODED_LENGTH);
    this.left = length;
    if (request.header(DECODED_LENGTH) != null
        && declaredLength(request, DECODED_LENGTH) != length) {
      // The framing would become part of the object.
      throw S3Exception.argument(
          S3Relay.PAYLOAD_HASH,
          payloadHash,
          "An aws-chunked body needs a streaming mode in x-amz-content-sha256");
    }
    this.trailerName =
        Objects.toString(request.header("x-amz-trailer"), "").toLowerCase(Locale.ROOT);
    for (ObjectChecksum.Algorithm algorithm : ObjectChecksum.Algorithm.values()) {
      String name = algorithm.header();
      if (name.equals(trailerName)) {
        trailer = name + ":" + algorithm.begin().value();
      }
      if (name.equals(trailerName) || claimed.containsKey(name)) {
        checksums.put(name, algorithm.begin());
      }
    }
    if (!trailerName.isEmpty() && (trailer.isEmpty() || chunks == null)) {
      throw S3Exception.argument(
          "x-amz-trailer",
          trailerName,
          "A trailer is one checksum after an aws-chunked body: "
              + List.of(ObjectChecksum.Algorithm.values()));
    }
  }

  private static long declaredLength(S3Request request, String header) throws S3Exception {
    String given = request.header(header);
    // An upload without a length must not empty its key.
    if (given == null
        && !request.isUpload()
        && !header.equals(DECODED_LENGTH)
        && request.header("transfer-encoding") == null) {
      return 0;
    }
    if (given == null || !given.matches("[0-9]{1,14}")) {
      throw new S3Exception(
          S3Code.MISSING_CONTENT_LENGTH, "You must provide the " + header + " HTTP header.");
    }
    return Long.parseLong(given);
  }

  /** Returns the length in bytes, without framing. */
  long length() {
    return length;
  }

  /** Whether all bytes have been given out. */
  boolean isAtEnd() {
    return left == 0;
  }

  /** The SHA-256 that the client gave, in hex; else null. */
  @Nullable String sha256() {
    return isHashed ? payloadHash : null;
  }

  /**
   * Returns the trailer as {@code name:value}, or empty. Before the end only the name and the
   * length are right.
   */
  String trailer() {
    return trailer;
  }

  /** The next {@code maxBytes}, or the rest. An empty body has one empty piece. */
  byte[] next(int maxBytes) throws S3Exception {
    byte[] piece = new byte[(int) Math.min(left, maxBytes)];
    try {
      if (chunks != null) {
        chunks.readFully(piece);
      } else if (in.readNBytes(piece, 0, piece.length) < piece.length) {
        throw notOfItsLength();
      }
      checksums.values().forEach(sum -> sum.add(ByteBuffer.wrap(piece)));
      if (piece.length == left) {
        check();
      }
    } catch (IOException e) {
      throw new S3Exception(S3Code.REQUEST_TIMEOUT, "The body broke off: " + e.getMessage());
    }
    left -= piece.length;
    return piece;
  }

  private void check() throws IOException, S3Exception {
    Map<String, String> trailers = chunks == null ? Map.of() : chunks.finish();
    if (in.read() >= 0) {
      throw notOfItsLength();
    }
    for (Map.Entry<String, ObjectChecksum.Sum> checksum : checksums.entrySet()) {
      String name = checksum.getKey();
      ObjectChecksum.Sum sum = checksum.getValue();
      boolean isSigned = name.equals(S3Relay.PAYLOAD_HASH);
      String value = isSigned ? HexFormat.of().formatHex(sum.result().get()) : sum.value();
      boolean isTrailer = name.equals(trailerName);
      String given = (isTrailer ? trailers : claimed).getOrDefault(name, "none");
      if (!value.equals(given)) {
        throw new S3Exception(
            isSigned ? S3Code.CONTENT_SHA256_MISMATCH : S3Code.BAD_DIGEST,
            "The %s of the body is %s, but the request gives %s".formatted(name, value, given));
      }
      if (isTrailer) {
        trailer = name + ":" + value;
      }
    }
  }

  private S3Exception notOfItsLength() {
    return new S3Exception(
        S3Code.INCOMPLETE_BODY, "The body does not have the announced " + length + " bytes");
  }
}
