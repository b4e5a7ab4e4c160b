package io.blockring.node.serve.s3;

import io.blockring.client.names.Digest;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Removes the {@code aws-chunked} framing from a body, and checks the signatures in it. */
final class AwsChunks {
  private static final int MAX_LINE_BYTES = 256;
  private static final int MAX_TRAILER_LINES = 8;
  private static final Pattern HEAD =
      Pattern.compile("(\\p{XDigit}{1,15})(?:;chunk-signature=(.*))?");
  private static final String TRAILER_SIGNATURE = "x-amz-trailer-signature";

  private final InputStream in;
  private final SigV4.@Nullable Chain signatures;
  private final MessageDigest sha256 = Digest.algorithm("SHA-256");
  private String signature = "";
  private long left;

  /**
   * @param signatures null when the chunks are unsigned, or the endpoint has no keys
   */
  AwsChunks(InputStream in, SigV4.@Nullable Chain signatures) {
    this.in = new BufferedInputStream(in);
    this.signatures = signatures;
  }

  /** Fills the array. A chunk's signature is checked when its last byte is read. */
  void readFully(byte[] piece) throws IOException, S3Exception {
    for (int at = 0; at < piece.length; ) {
      if (left == 0) {
        beginChunk();
      }
      int count = in.readNBytes(piece, at, (int) Math.min(left, piece.length - at));
      if (count == 0) {
        throw malformed("has fewer bytes than x-amz-decoded-content-length says");
      }
      if (signatures != null) {
        sha256.update(piece, at, count);
      }
      at += count;
      left -= count;
      if (left == 0) {
        checkChunk();
        if (!"".equals(line())) {
          throw malformed("has a chunk that is longer than its size says");
        }
      }
    }
  }

  /** Reads the empty last chunk, and returns the trailers by their lower-case names. */
  Map<String, String> finish() throws IOException, S3Exception {
    if (left == 0) {
      beginChunk();
    }
    if (left != 0) {
      throw malformed("has more bytes than x-amz-decoded-content-length says");
    }
    checkChunk();
    Map<String, String> trailers = new TreeMap<>();
    int lines = 0;
    for (String line = line(); line != null; line = line()) {
      if (++lines > MAX_TRAILER_LINES) {
        throw malformed("has more than " + MAX_TRAILER_LINES + " lines after its last chunk");
      }
      String[] field = line.split(":", 2);
      if (field.length == 2) {
        trailers.put(field[0].toLowerCase(Locale.ROOT), field[1].strip());
      }
    }
    String given = Objects.toString(trailers.remove(TRAILER_SIGNATURE), "");
    if (signatures != null && !trailers.isEmpty()) {
      trailers.forEach((name, value) ->
          sha256.update((name + ":" + value + "\n").getBytes(StandardCharsets.ISO_8859_1)));
      signatures.checkTrailers(sha256.digest(), given);
    }
    return trailers;
  }

  private void beginChunk() throws IOException, S3Exception {
    Matcher head = HEAD.matcher(Objects.toString(line(), ""));
    if (!head.matches()) {
      throw malformed("lacks the size of its next chunk");
    }
    left = Long.parseLong(head.group(1), 16);
    signature = Objects.toString(head.group(2), "");
  }

  private void checkChunk() throws S3Exception {
    if (signatures != null) {
      signatures.checkChunk(sha256.digest(), signature);
    }
  }

  /** Returns null at the end of the body. */
  private @Nullable String line() throws IOException, S3Exception {
    StringBuilder line = new StringBuilder();
    for (int c = in.read(); c != '\n'; c = in.read()) {
      if (c < 0) {
        return line.isEmpty() ? null : line.toString();
      }
      if (line.append((char) c).length() > MAX_LINE_BYTES) {
        throw malformed("has a line of more than " + MAX_LINE_BYTES + " bytes");
      }
    }
    return line.toString().strip();
  }

  private static S3Exception malformed(String what) {
    return new S3Exception(S3Code.INCOMPLETE_BODY, "The aws-chunked body " + what);
  }
}
