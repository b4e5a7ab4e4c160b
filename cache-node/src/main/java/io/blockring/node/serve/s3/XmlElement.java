package io.blockring.node.serve.s3;

import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.jspecify.annotations.Nullable;

/** A parsed XML element, without namespaces and attributes. */
record XmlElement(String name, String text, List<XmlElement> children) {
  private static final int MAX_DEPTH = 8;

  /** S3's documents have more bytes for each element. The limit bounds the memory of a tree. */
  private static final int MIN_ELEMENT_BYTES = 12;

  /** Returns the root; null when the bytes are no well-formed document without a DTD. */
  static @Nullable XmlElement parse(byte[] document) {
    // Buckets send blanks while they work.
    String text = new String(document, StandardCharsets.UTF_8).strip();
    long elements = Pattern.compile("<[^/]").matcher(text).results().count();
    if (elements == 0 || elements > 100 + document.length / MIN_ELEMENT_BYTES) {
      return null;
    }
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    try {
      XMLStreamReader reader = factory.createXMLStreamReader(new StringReader(text));
      reader.nextTag();
      return read(reader, 1);
    } catch (XMLStreamException e) {
      return null;
    }
  }

  private static XmlElement read(XMLStreamReader reader, int depth) throws XMLStreamException {
    if (depth > MAX_DEPTH) {
      throw new XMLStreamException("deeper than " + MAX_DEPTH);
    }
    String name = reader.getLocalName();
    StringBuilder text = new StringBuilder();
    List<XmlElement> children = new ArrayList<>();
    while (reader.next() != XMLStreamConstants.END_ELEMENT) {
      if (reader.isStartElement()) {
        children.add(read(reader, depth + 1));
      } else if (reader.isCharacters()) {
        text.append(reader.getText());
      }
    }
    return new XmlElement(name, children.isEmpty() ? text.toString() : "", List.copyOf(children));
  }

  List<XmlElement> all(String child) {
    return children.stream().filter(one -> one.name.equals(child)).toList();
  }

  /** The text of the first child of this name; empty when there is none. */
  String textOf(String child) {
    return all(child).stream().map(XmlElement::text).findFirst().orElse("");
  }

  /** This element as a document, with the text that the function gives for each element below. */
  byte[] toBytes(Function<XmlElement, String> texts) {
    Xml xml = name.equals("Error") ? new Xml().open(name) : Xml.ofS3(name);
    writeChildren(xml, texts);
    return xml.toBytes();
  }

  private void writeChildren(Xml xml, Function<XmlElement, String> texts) {
    for (XmlElement child : children) {
      child.writeChildren(xml.open(child.name).text(texts.apply(child)), texts);
      xml.close();
    }
  }
}
