package io.blockring.node.serve.s3;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.ListPage.Entry;
import io.blockring.origin.s3.BucketDetails.ListedVersion;
import io.blockring.origin.s3.BucketDetails.Marker;
import io.blockring.origin.s3.BucketDetails.Owner;
import io.blockring.origin.s3.BucketDetails.VersionPage;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The wire format of ListObjects and ListObjectVersions: reads the query, and writes a page of
 * names.
 */
final class ListObjects {
  private final Query query;
  private final Xml xml;

  private ListObjects(String root, String bucket, Query query) {
    this.query = query;
    this.xml = Xml.ofS3(root).element("Name", bucket);
  }

  static byte[] of(String bucket, Query query, ListPage page, Owner owner) throws S3Exception {
    return new ListObjects("ListBucketResult", bucket, query).write(page, owner);
  }

  static byte[] ofVersions(String bucket, Query query, Marker after, VersionPage page)
      throws S3Exception {
    return new ListObjects("ListVersionsResult", bucket, query).writeVersions(after, page);
  }

  private byte[] writeVersions(Marker after, VersionPage page) throws S3Exception {
    name("Prefix", query.prefix());
    name("KeyMarker", after.key());
    xml.element("VersionIdMarker", after.versionId());
    boolean isTruncated = !page.next().key().isEmpty();
    if (isTruncated) {
      name("NextKeyMarker", page.next().key());
      if (!page.next().versionId().isEmpty()) {
        xml.element("NextVersionIdMarker", page.next().versionId());
      }
    }
    writePaging(isTruncated);
    for (ListedVersion version : page.versions()) {
      if (!version.entry().isPrefix()) {
        xml.open(version.isDeleteMarker() ? "DeleteMarker" : "Version");
        writeObject(version.entry(), version.owner(), !version.isDeleteMarker());
        xml.element("VersionId", version.versionId())
            .element("IsLatest", version.isLatest())
            .close();
      }
    }
    return endWithPrefixes(page.versions().stream().map(ListedVersion::entry).toList());
  }

  private byte[] write(ListPage page, Owner owner) throws S3Exception {
    // A client of version 1 may give the last common prefix as its marker: that one is done.
    List<Entry> entries =
        page.entries().stream()
            .filter(e -> query.isV2() || !(e.isPrefix() && e.name().equals(query.startAfter())))
            .toList();
    // In version 1 some SDKs decode the prefix and boto3 does not. Plain text suits both where
    // decoding changes nothing.
    String prefix = query.prefix();
    if (!query.isV2()
        && !prefix.contains("%")
        && !prefix.contains("+")
        && Xml.firstUnwritable(prefix) < 0) {
      xml.element("Prefix", prefix);
    } else {
      name("Prefix", prefix);
    }
    if (query.isV2()) {
      writeV2(entries.size(), page);
    } else {
      writeV1(page);
    }
    writePaging(!page.isLast());
    for (Entry entry : entries) {
      if (!entry.isPrefix()) {
        xml.open("Contents");
        writeObject(entry, owner, true);
        xml.close();
      }
    }
    return endWithPrefixes(entries);
  }

  private void writePaging(boolean isTruncated) throws S3Exception {
    xml.element("MaxKeys", query.maxKeys());
    if (!query.delimiter().isEmpty()) {
      name("Delimiter", query.delimiter());
    }
    if (query.isUrlEncoded()) {
      xml.element("EncodingType", "url");
    }
    xml.element("IsTruncated", isTruncated);
  }

  private byte[] endWithPrefixes(List<Entry> entries) throws S3Exception {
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

  private void writeObject(Entry entry, Owner owner, boolean hasBytes) throws S3Exception {
    name("Key", entry.name());
    xml.element("LastModified", Instant.ofEpochMilli(entry.lastModifiedEpochMillis()));
    if (!entry.etag().isEmpty()) {
      xml.element("ETag", entry.etag());
    }
    if (hasBytes) {
      String storageClass = entry.storageClass().isEmpty() ? "STANDARD" : entry.storageClass();
      xml.element("Size", entry.size()).element("StorageClass", storageClass);
    }
    writeOwner(xml, owner);
  }

  static void writeOwner(Xml xml, Owner owner) {
    if (!owner.id().isEmpty()) {
      xml.open("Owner").element("ID", owner.id());
      if (!owner.displayName().isEmpty()) {
        xml.element("DisplayName", owner.displayName());
      }
      xml.close();
    }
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

    /** Amazon's limit for the entries of a page. */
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
