package io.blockring.node.serve.s3;

import io.blockring.client.peer.WireText;

/** Percent-coding as S3 and its signatures want it. */
final class PercentCoding {

  private PercentCoding() {}

  /** Decodes a path, where {@code +} is a plus. */
  static String decodePath(String raw) throws S3Exception {
    try {
      return WireText.unescapeBytes(raw);
    } catch (IllegalArgumentException e) {
      throw new S3Exception(S3Code.INVALID_URI, String.valueOf(e.getMessage()));
    }
  }

  /** Decodes a part of a query, where {@code +} is a space. */
  static String decodeQuery(String raw) throws S3Exception {
    return decodePath(raw.replace('+', ' '));
  }

  /** Like {@link WireText#escapeKey}, but keeps slashes. */
  static String encodeKey(String text) {
    return WireText.escapeKey(text).replace("%2F", "/");
  }
}
