package io.blockring.client.peer;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Percent-escapes for keys in paths and identities in headers. Reading is strict. */
public final class WireText {
  private WireText() {}

  /**
   * Escapes a key for the last part of a path. Everything but {@code [A-Za-z0-9._~-]} is escaped,
   * even slashes, so that no proxy can normalise the path.
   *
   * @throws IllegalArgumentException if the key has a lone surrogate
   */
  public static String escapeKey(String key) {
    return escape(key, false);
  }

  /** Escapes a header's value: the percent sign, and the characters that a header cannot hold. */
  public static String escapeValue(String value) {
    return escape(value, true);
  }

  /**
   * Undoes {@link #escapeKey} or {@link #escapeValue}.
   *
   * @throws IllegalArgumentException on a broken escape or bytes that are not UTF-8
   */
  public static String unescape(String text) {
    return text.indexOf('%') < 0 ? text : unescapeBytes(text);
  }

  /** Like {@link #unescape}, for a text in which each character beyond ASCII is one raw byte. */
  public static String unescapeBytes(String text) {
    ByteBuffer bytes = ByteBuffer.allocate(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c != '%') {
        bytes.put((byte) c);
      } else if (i + 2 < text.length()
          && HexFormat.isHexDigit(text.charAt(i + 1))
          && HexFormat.isHexDigit(text.charAt(i + 2))) {
        bytes.put((byte) HexFormat.fromHexDigits(text, i + 1, i + 3));
        i += 2;
      } else {
        throw new IllegalArgumentException(
            "broken escape at character " + i + " of '" + text + "'");
      }
    }
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(bytes.flip()).toString();
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException("'" + text + "' is not UTF-8", e);
    }
  }

  private static String escape(String text, boolean isValue) {
    boolean isPlain = true;
    for (int i = 0; i < text.length() && isPlain; i++) {
      isPlain = text.charAt(i) == '/' || staysAsIs(text.charAt(i), isValue);
    }
    if (!isPlain) {
      return escapeBytes(utf8(text), isValue);
    }
    // Most keys have only slashes to escape, and need no encoder.
    return isValue ? text : text.replace("/", "%2F");
  }

  private static String escapeBytes(ByteBuffer bytes, boolean isValue) {
    StringBuilder escaped = new StringBuilder(bytes.remaining() * 2);
    while (bytes.hasRemaining()) {
      int b = bytes.get() & 0xff;
      if (staysAsIs((char) b, isValue)) {
        escaped.append((char) b);
      } else {
        escaped.append('%').append(HexFormat.of().withUpperCase().toHexDigits((byte) b));
      }
    }
    return escaped.toString();
  }

  private static ByteBuffer utf8(String text) {
    try {
      return StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text));
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException("'" + text + "' is not Unicode text", e);
    }
  }

  private static boolean staysAsIs(char c, boolean isValue) {
    return isValue ? c > ' ' && c < 0x7f && c != '%' : isUnreserved(c);
  }

  static boolean isUnreserved(char c) {
    return (c < 0x80 && Character.isLetterOrDigit(c)) || "-._~".indexOf(c) >= 0;
  }
}
