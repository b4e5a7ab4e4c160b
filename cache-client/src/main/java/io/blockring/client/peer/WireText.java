package io.blockring.client.peer;

import com.google.common.base.Utf8;
import com.google.common.net.PercentEscaper;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Percent-escapes for keys in paths and identities in headers. Reading is strict. */
public final class WireText {
  private static final PercentEscaper KEY = new PercentEscaper("-._~/", false);
  private static final PercentEscaper VALUE =
      new PercentEscaper("!\"#$&'()*+,-./:;<=>?@[\\]^_`{|}~", false);

  private WireText() {}

  /**
   * Escapes a key for the last part of a path. Everything but {@code [A-Za-z0-9._~-]} is escaped,
   * even slashes, so that no proxy can normalise the path.
   *
   * @throws IllegalArgumentException if the key has a lone surrogate
   */
  public static String escapeKey(String key) {
    // Most keys have only slashes to escape, and the escaper then needs no buffer.
    return KEY.escape(key).replace("/", "%2F");
  }

  /** Escapes a header's value: the percent sign, and the characters that a header cannot hold. */
  public static String escapeValue(String value) {
    return VALUE.escape(value);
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
    if (!Utf8.isWellFormed(bytes.array(), 0, bytes.position())) {
      throw new IllegalArgumentException("'" + text + "' is not UTF-8");
    }
    return new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8);
  }
}
