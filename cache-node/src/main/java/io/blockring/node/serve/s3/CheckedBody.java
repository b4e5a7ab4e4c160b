package io.blockring.node.serve.s3;

import io.blockring.client.names.Digest;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.s3.S3Relay;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The body of a write, piece by piece. The last piece is given out only after every signature and
 * checksum has been compared. So a bucket never gets all bytes of a wrong body.
 */
final class CheckedBody {
  static final int PIECE_BYTES = 128 * 1024;
  static final String UNSIGNED_CHUNKS = "STREAMING-UNSIGNED-PAYLOAD-TRAILER";
  static final String DECODED_LENGTH = "x-amz-decoded-content-length";

  private final S3Request request;
  private final Map<String, String> claimed;
  private final TimedInput in;
  private final String payloadHash;
  private final @Nullable AwsChunks chunks;
  private final @Nullable MessageDigest sha256;
  private final @Nullable MessageDigest md5;
  private final Map<String, ObjectChecksum.Sum> checksums = new HashMap<>();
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
      TimedInput in,
      SigV4.@Nullable Chain signatures,
      Map<String, String> claimed)
      throws S3Exception {
    this.request = request;
    this.claimed = claimed;
    this.in = in;
    this.payloadHash =
        Objects.toString(
            request.header(S3Relay.PAYLOAD_HASH),
            request.parameterOr("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD"));
    this.sha256 = payloadHash.matches("\\p{XDigit}{64}") ? Digest.algorithm("SHA-256") : null;
    this.chunks =
        switch (payloadHash) {
          case "STREAMING-AWS4-HMAC-SHA256-PAYLOAD", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER" ->
              new AwsChunks(in, signatures);
          case UNSIGNED_CHUNKS -> new AwsChunks(in, null);
          default -> null;
        };
    if (chunks == null && sha256 == null && !payloadHash.equals("UNSIGNED-PAYLOAD")) {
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
    this.md5 = givenMd5 == null ? null : Digest.algorithm("MD5");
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
    return sha256 == null ? null : payloadHash;
  }

  /**
   * Returns the trailer as {@code name:value}, or empty. Before the end only the name and the
   * length are right.
   */
  String trailer() {
    return trailer;
  }

  /** The next {@link #PIECE_BYTES}, or the rest. An empty body has one empty piece. */
  byte[] next() throws S3Exception {
    return next(PIECE_BYTES);
  }

  /** Like {@link #next()}, with another size of the piece. */
  byte[] next(int maxBytes) throws S3Exception {
    byte[] piece = new byte[(int) Math.min(left, maxBytes)];
    in.beginPiece(piece.length);
    try {
      fill(piece);
    } catch (IOException e) {
      throw new S3Exception(S3Code.REQUEST_TIMEOUT, "The body broke off: " + e.getMessage());
    }
    return piece;
  }

  private void fill(byte[] piece) throws IOException, S3Exception {
    if (chunks != null) {
      chunks.readFully(piece);
    } else if (in.readNBytes(piece, 0, piece.length) < piece.length) {
      throw notOfItsLength();
    }
    Stream.of(sha256, md5).filter(Objects::nonNull).forEach(digest -> digest.update(piece));
    checksums.values().forEach(sum -> sum.add(ByteBuffer.wrap(piece)));
    if (piece.length == left) {
      check();
    }
    left -= piece.length;
  }

  private void check() throws IOException, S3Exception {
    Map<String, String> trailers = chunks == null ? Map.of() : chunks.finish();
    if (in.read() >= 0) {
      throw notOfItsLength();
    }
    if (sha256 != null) {
      compare(
          S3Code.CONTENT_SHA256_MISMATCH,
          S3Relay.PAYLOAD_HASH,
          payloadHash.toLowerCase(Locale.ROOT),
          HexFormat.of().formatHex(sha256.digest()));
    }
    if (md5 != null) {
      compare(
          S3Code.BAD_DIGEST,
          "Content-MD5",
          request.header("content-md5"),
          Base64.getEncoder().encodeToString(md5.digest()));
    }
    for (Map.Entry<String, ObjectChecksum.Sum> checksum : checksums.entrySet()) {
      String name = checksum.getKey();
      String value = checksum.getValue().value();
      boolean isTrailer = name.equals(trailerName);
      compare(S3Code.BAD_DIGEST, name, isTrailer ? trailers.get(name) : claimed.get(name), value);
      if (isTrailer) {
        trailer = name + ":" + value;
      }
    }
  }

  private S3Exception notOfItsLength() {
    return new S3Exception(
        S3Code.INCOMPLETE_BODY, "The body does not have the announced " + length + " bytes");
  }

  private static void compare(S3Code code, String name, @Nullable String given, String computed)
      throws S3Exception {
    if (!computed.equals(given)) {
      throw new S3Exception(
          code,
          "The %s of the body is %s, but the request gives %s"
              .formatted(name, computed, Objects.toString(given, "none")));
    }
  }
}
