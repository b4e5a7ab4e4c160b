package io.blockring.node.serve.s3;

import io.blockring.origin.cloud.Element;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Writes one XML document. Any text survives a parser, or is refused: see {@link #firstUnwritable}.
 */
final class Xml {
  static final String DECLARATION = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";
  static final String S3_NAMESPACE = "http://s3.amazonaws.com/doc/2006-03-01/";

  private static final DateTimeFormatter DATE =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /** S3's documents have more bytes for each element. The limit bounds the memory of a tree. */
  private static final int MIN_ELEMENT_BYTES = 12;

  private final StringBuilder text = new StringBuilder(512).append(DECLARATION);
  private final Deque<String> open = new ArrayDeque<>();

  /** Returns the root of a client's or a bucket's document, or {@link Element#NONE}. */
  static Element parse(byte[] document) {
    long elements =
        IntStream.range(1, document.length)
            .filter(i -> document[i - 1] == '<' && document[i] != '/')
            .count();
    return elements > 100 + document.length / MIN_ELEMENT_BYTES
        ? Element.NONE
        : Element.parse(document);
  }

  /** Begins a document whose root is in S3's namespace. */
  static Xml ofS3(String root) {
    Xml xml = new Xml();
    xml.text.append('<').append(root).append(" xmlns=\"").append(S3_NAMESPACE).append("\">");
    xml.open.push(root);
    return xml;
  }

  Xml open(String name) {
    text.append('<').append(name).append('>');
    open.push(name);
    return this;
  }

  Xml close() {
    text.append("</").append(open.pop()).append('>');
    return this;
  }

  /** Adds text to the open element. Characters that XML 1.0 does not have become U+FFFD. */
  Xml text(String value) {
    value.codePoints().forEach(this::append);
    return this;
  }

  Xml element(String name, Object value) {
    return open(name).text(value.toString()).close();
  }

  /** Adds a time with milliseconds: {@code 2026-10-21T07:28:00.123Z}. */
  Xml element(String name, Instant value) {
    return element(name, DATE.format(value));
  }

  private void append(int c) {
    switch (c) {
      case '&' -> text.append("&amp;");
      case '<' -> text.append("&lt;");
      case '>' -> text.append("&gt;");
      case '"' -> text.append("&quot;");
      // Parsers fold a bare carriage return into a line feed, and some trim the others.
      case '\r', '\n', '\t' -> text.append("&#").append(c).append(';');
      default -> text.appendCodePoint(isCharacter(c) ? c : 0xFFFD);
    }
  }

  /** The first code point of a text that XML 1.0 has no way to write, or -1. */
  static int firstUnwritable(String value) {
    return value.codePoints().filter(c -> !isCharacter(c)).findFirst().orElse(-1);
  }

  private static boolean isCharacter(int c) {
    return (c >= 0x20 && c <= 0xD7FF)
        || c == '\t'
        || c == '\n'
        || c == '\r'
        || (c >= 0xE000 && c <= 0xFFFD)
        || c >= 0x10000;
  }

  /** Closes what is open. */
  byte[] toBytes() {
    while (!open.isEmpty()) {
      close();
    }
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }
}
