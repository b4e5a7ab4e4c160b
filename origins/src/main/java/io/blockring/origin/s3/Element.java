package io.blockring.origin.s3;

import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * An element of an S3 document. The SDK's own reader was the largest cost of keeping names fresh.
 *
 * @param text without that of the children
 */
record Element(String name, String text, List<Element> children) {
  /** Stands for a missing element, and for a body that is no XML. */
  static final Element NONE = new Element("", "", List.of());

  private static final int MAX_DEPTH = 16;

  /** Returns the root of a whole document, or {@link #NONE}. Blanks may come before it. */
  static Element parse(byte[] document) {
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
    } catch (XMLStreamException e) {
      return NONE;
    }
  }

  private static Element read(XMLStreamReader xml, int depth) throws XMLStreamException {
    if (depth > MAX_DEPTH) {
      throw new XMLStreamException("the document is too deep");
    }
    StringBuilder text = new StringBuilder();
    List<Element> children = new ArrayList<>();
    while (xml.next() != XMLStreamReader.END_ELEMENT) {
      if (xml.isStartElement()) {
        children.add(read(xml, depth + 1));
      } else if (xml.isCharacters()) {
        text.append(xml.getTextCharacters(), xml.getTextStart(), xml.getTextLength());
      }
    }
    return new Element(xml.getLocalName(), text.toString(), children);
  }

  List<Element> all(String child) {
    return children.stream().filter(one -> one.name.equals(child)).toList();
  }

  Element first(String child) {
    for (Element one : children) {
      if (one.name.equals(child)) {
        return one;
      }
    }
    return NONE;
  }

  /** Returns the text of a child; empty when there is none. */
  String text(String child) {
    return first(child).text;
  }
}
