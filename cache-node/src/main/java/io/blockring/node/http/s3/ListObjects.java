package io.blockring.node.http.s3;

import io.blockring.client.origin.ListPage;
import io.blockring.client.origin.ListPage.Entry;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The wire format of ListObjects: reads the query, and writes a page of names. */
final class ListObjects {
  private final Query query;
  private final Xml xml = Xml.ofS3("ListBucketResult");

  private ListObjects(Query query) {
    this.query = query;
  }

  static byte[] of(String bucket, Query query, ListPage page) throws S3Exception {
    return new ListObjects(query).write(bucket, page);
  }

  private byte[] write(String bucket, ListPage page) throws S3Exception {
    // A client of version 1 may give the last common prefix as its marker: that one is done.
    List<Entry> entries =
        page.entries().stream()
            .filter(e -> query.isV2() || !(e.isPrefix() && e.name().equals(query.startAfter())))
            .toList();
    xml.element("Name", bucket);
    name("Prefix", query.prefix());
    if (query.isV2()) {
      writeV2(entries.size(), page);
    } else {
      writeV1(page);
    }
    xml.element("MaxKeys", query.maxKeys());
    if (!query.delimiter().isEmpty()) {
      name("Delimiter", query.delimiter());
    }
    if (query.isUrlEncoded()) {
      xml.element("EncodingType", "url");
    }
    xml.element("IsTruncated", !page.isLast());
    for (Entry entry : entries) {
      if (!entry.isPrefix()) {
        writeContents(entry);
      }
    }
    for (Entry entry : entries) {
      if (entry.isPrefix()) {
        xml.open("CommonPrefixes");
        name("Prefix", entry.name());
        xml.close();
      }
    }
    return xml.toBytes();
  }

  private void writeV2(int count, ListPage page) throws S3Exception {
    String startAfter = query.request().parameter("start-after");
    if (startAfter != null) {
      name("StartAfter", startAfter);
    }
    String token = query.request().parameter("continuation-token");
    if (token != null) {
      xml.element("ContinuationToken", token);
    }
    xml.element("KeyCount", count);
    if (!page.isLast()) {
      xml.element("NextContinuationToken", Query.token(page.nextStartAfter()));
    }
  }

  private void writeV1(ListPage page) throws S3Exception {
    name("Marker", query.startAfter());
    if (!page.isLast()) {
      name("NextMarker", page.nextStartAfter());
    }
  }

  private void writeContents(Entry entry) throws S3Exception {
    xml.open("Contents");
    name("Key", entry.name());
    xml.element("LastModified", Instant.ofEpochMilli(entry.lastModifiedEpochMillis()));
    if (!entry.etag().isEmpty()) {
      xml.element("ETag", entry.etag());
    }
    String storageClass = entry.storageClass().isEmpty() ? "STANDARD" : entry.storageClass();
    xml.element("Size", entry.size()).element("StorageClass", storageClass).close();
  }

  private void name(String element, String name) throws S3Exception {
    if (query.isUrlEncoded()) {
      xml.element(element, PercentCoding.encodeKey(name));
      return;
    }
    int unwritable = Xml.firstUnwritable(name);
    if (unwritable >= 0) {
      throw S3Exception.argument(
          "encoding-type",
          "",
          String.format(
              "a name in this listing has U+%04X, which XML cannot carry:"
                  + " ask again with encoding-type=url (the name, percent-coded: %s)",
              unwritable, PercentCoding.encodeKey(name)));
    }
    xml.element(element, name);
  }

  /**
   * What ListObjects (version 1 or 2) asks for.
   *
   * @param startAfter where this page begins; empty for the first
   * @param maxKeys at most {@link #MAX_KEYS}
   * @param isUrlEncoded whether names are percent-coded in the answer
   */
  record Query(
      boolean isV2,
      String prefix,
      String delimiter,
      String startAfter,
      int maxKeys,
      boolean isUrlEncoded,
      S3Request request) {

    /** Entries of a page, as Amazon has it. */
    static final int MAX_KEYS = 1000;

    /** Continuation tokens are this and the name to go on after, in URL-safe base 64. */
    private static final String TOKEN_MARK = "after:";

    static Query parse(S3Request request) throws S3Exception {
      String listType = request.parameter("list-type");
      if (listType != null && !listType.equals("2")) {
        throw S3Exception.argument("list-type", listType, "list-type is 2 or absent");
      }
      String encoding = request.parameter("encoding-type");
      if (encoding != null && !encoding.equals("url")) {
        throw S3Exception.argument("encoding-type", encoding, "Invalid Encoding Method specified");
      }
      boolean isV2 = listType != null;
      return new Query(
          isV2,
          request.parameterOr("prefix", ""),
          request.parameterOr("delimiter", ""),
          isV2 ? startOfV2(request) : request.parameterOr("marker", ""),
          maxKeys(request.parameter("max-keys")),
          encoding != null,
          request);
    }

    private static String startOfV2(S3Request request) throws S3Exception {
      String token = request.parameter("continuation-token");
      if (token == null) {
        return request.parameterOr("start-after", "");
      }
      try {
        String text = new String(Base64.getUrlDecoder().decode(token), StandardCharsets.UTF_8);
        if (text.startsWith(TOKEN_MARK) && text.length() > TOKEN_MARK.length()) {
          return text.substring(TOKEN_MARK.length());
        }
      } catch (IllegalArgumentException e) {
        // Not base 64: answered below like any other token that is not ours.
      }
      throw S3Exception.argument(
          "continuation-token", token, "The continuation token provided is incorrect");
    }

    static String token(String startAfter) {
      return Base64.getUrlEncoder()
          .withoutPadding()
          .encodeToString((TOKEN_MARK + startAfter).getBytes(StandardCharsets.UTF_8));
    }

    private static int maxKeys(@Nullable String text) throws S3Exception {
      if (text == null || text.isEmpty()) {
        return MAX_KEYS;
      }
      try {
        int wanted = Integer.parseInt(text);
        if (wanted >= 0) {
          return Math.min(wanted, MAX_KEYS);
        }
      } catch (NumberFormatException e) {
        // Answered below, like a negative number.
      }
      throw S3Exception.argument(
          "max-keys", text, "max-keys is an integer between 0 and " + Integer.MAX_VALUE);
    }
  }
}
