package io.blockring.origin.cloud;

import java.io.StringReader;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * An element of a store's document. The AWS SDK's own reader was the largest cost of keeping names
 * fresh.
 *
 * @param text without that of the children
 */
public record Element(String name, String text, List<Element> children) {
  /** Stands for a missing element, and for a body that is no XML. */
  public static final Element NONE = new Element("", "", List.of());

  /** A listing of 1,000 long names may have 8 KiB of metadata for each. */
  public static final int MAX_BYTES = 16 << 20;

  private static final int MAX_DEPTH = 16;

  /** Returns the root of a whole document, or {@link #NONE}. Blanks may come before it. */
  public static Element parse(byte[] document) {
    // Given bytes that are not UTF-8, the parser would write to stderr.
    String text = new String(document, StandardCharsets.UTF_8);
    text = text.substring(text.startsWith("\uFEFF") ? 1 : 0).stripLeading();
    if (!text.startsWith("<")) {
      return NONE;
    }
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    try {
      XMLStreamReader xml = factory.createXMLStreamReader(new StringReader(text));
      xml.nextTag();
      return read(xml, 0);
    } catch (XMLStreamException | IllegalArgumentException e) {
      return NONE;
    }
  }

  private static Element read(XMLStreamReader xml, int depth) throws XMLStreamException {
    if (depth > MAX_DEPTH) {
      throw new XMLStreamException("the document is too deep");
    }
    // Azure encodes a name whose characters XML cannot hold.
    boolean isEncoded = "true".equals(xml.getAttributeValue(null, "Encoded"));
    StringBuilder text = new StringBuilder();
    List<Element> children = new ArrayList<>();
    while (xml.next() != XMLStreamReader.END_ELEMENT) {
      if (xml.isStartElement()) {
        children.add(read(xml, depth + 1));
      } else if (xml.isCharacters()) {
        text.append(xml.getTextCharacters(), xml.getTextStart(), xml.getTextLength());
      }
    }
    String all =
        isEncoded
            ? URLDecoder.decode(text.toString().replace("+", "%2B"), StandardCharsets.UTF_8)
            : text.toString();
    return new Element(xml.getLocalName(), all, children);
  }

  public List<Element> all(String child) {
    return children.stream().filter(one -> one.name.equals(child)).toList();
  }

  public Element first(String child) {
    return children.stream().filter(one -> one.name.equals(child)).findFirst().orElse(NONE);
  }

  /** Returns the text of a child; empty when there is none. */
  public String text(String child) {
    return first(child).text;
  }
}
