package io.blockring.origin.s3;

import static javax.xml.stream.XMLStreamConstants.START_ELEMENT;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import software.amazon.awssdk.core.SdkResponse;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttribute;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * Reads the fields that we use of a ListObjectsV2 answer, in one pass. The SDK would first build a
 * tree of the whole document, which was the largest cost of keeping names fresh. The SDK still
 * decodes the names, and reads every answer that is no plain listing.
 */
final class ListingReader implements ExecutionInterceptor {
  private static final ExecutionAttribute<ListObjectsV2Response.Builder> PAGE =
      new ExecutionAttribute<>("BlockringListing");

  @Override
  public Optional<InputStream> modifyHttpResponseContent(
      Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
    if (!(context.request() instanceof ListObjectsV2Request)
        || !context.httpResponse().isSuccessful()
        || context.responseBody().isEmpty()) {
      return context.responseBody();
    }
    byte[] document;
    try (InputStream in = context.responseBody().get()) {
      document = in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    try {
      attributes.putAttribute(PAGE, page(document));
      document = "<ListBucketResult/>".getBytes(StandardCharsets.UTF_8);
    } catch (XMLStreamException | NumberFormatException | DateTimeException e) {
      // The SDK gets the document, and reads or refuses it.
    }
    return Optional.of(new ByteArrayInputStream(document));
  }

  @Override
  public SdkResponse modifyResponse(
      Context.ModifyResponse context, ExecutionAttributes attributes) {
    ListObjectsV2Response.Builder page = attributes.getAttribute(PAGE);
    return page == null ? context.response() : page.sdkHttpResponse(context.httpResponse()).build();
  }

  private static ListObjectsV2Response.Builder page(byte[] document) throws XMLStreamException {
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    factory.setProperty(XMLInputFactory.IS_NAMESPACE_AWARE, false);
    XMLStreamReader xml = factory.createXMLStreamReader(new ByteArrayInputStream(document));
    xml.nextTag();
    xml.require(START_ELEMENT, null, "ListBucketResult");
    ListObjectsV2Response.Builder page = ListObjectsV2Response.builder();
    List<S3Object> objects = new ArrayList<>();
    List<CommonPrefix> prefixes = new ArrayList<>();
    while (xml.nextTag() == START_ELEMENT) {
      switch (xml.getLocalName()) {
        case "Contents" -> objects.add(entry(xml));
        case "CommonPrefixes" ->
            prefixes.add(CommonPrefix.builder().prefix(entry(xml).key()).build());
        case "Name" -> page.name(xml.getElementText());
        case "KeyCount" -> page.keyCount(Integer.valueOf(xml.getElementText()));
        case "EncodingType" -> page.encodingType(xml.getElementText());
        case "IsTruncated" -> page.isTruncated(Boolean.valueOf(xml.getElementText()));
        case "NextContinuationToken" -> page.nextContinuationToken(xml.getElementText());
        default -> skip(xml);
      }
    }
    // S3Answers takes a list for the sign of a listing, even an empty one.
    return page.contents(objects.isEmpty() ? null : objects)
        .commonPrefixes(prefixes.isEmpty() ? null : prefixes);
  }

  private static S3Object entry(XMLStreamReader xml) throws XMLStreamException {
    S3Object.Builder entry = S3Object.builder();
    while (xml.nextTag() == START_ELEMENT) {
      switch (xml.getLocalName()) {
        case "Key", "Prefix" -> entry.key(xml.getElementText());
        case "Size" -> entry.size(Long.valueOf(xml.getElementText()));
        case "ETag" -> entry.eTag(xml.getElementText());
        case "LastModified" -> entry.lastModified(Instant.parse(xml.getElementText()));
        case "StorageClass" -> entry.storageClass(xml.getElementText());
        default -> skip(xml);
      }
    }
    return entry.build();
  }

  private static void skip(XMLStreamReader xml) throws XMLStreamException {
    for (int depth = 1; depth > 0; ) {
      xml.next();
      depth += xml.isStartElement() ? 1 : xml.isEndElement() ? -1 : 0;
    }
  }
}
