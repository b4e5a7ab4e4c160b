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
 * One request of ListObjects (version 1 or 2) or ListObjectVersions. It reads the query, and writes
 * one page of names as the answer.
 */
final class ListObjects {
  /** Amazon's limit for the entries of a page. */
  static final int MAX_KEYS = 1000;

  /** Continuation tokens are this and the name to go on after, in URL-safe base 64. */
  private static final String TOKEN_MARK = "after:";

  final S3Request request;
  final boolean wantsVersions;
  final boolean isV2;
  final String prefix;
  final String delimiter;

  /** The name after which this page begins; empty for the first page. */
  final String startAfter;

  final int maxKeys;
  private final boolean isUrlEncoded;
  private final Xml xml;

  ListObjects(S3Request request) throws S3Exception {
    String listType = request.parameter("list-type");
    if (listType != null && !listType.equals("2")) {
      throw S3Exception.argument("list-type", listType, "list-type is 2 or absent");
    }
    String encoding = request.parameter("encoding-type");
    if (encoding != null && !encoding.equals("url")) {
      throw S3Exception.argument("encoding-type", encoding, "Invalid Encoding Method specified");
    }
    this.request = request;
    this.wantsVersions = request.parameter("versions") != null;
    this.isV2 = listType != null;
    this.prefix = request.parameterOr("prefix", "");
    this.delimiter = request.parameterOr("delimiter", "");
    this.startAfter = isV2 ? startOfV2(request) : request.parameterOr("marker", "");
    this.maxKeys = parseMaxKeys(request.parameter("max-keys"));
    this.isUrlEncoded = encoding != null;
    this.xml = Xml.ofS3(wantsVersions ? "ListVersionsResult" : "ListBucketResult");
    xml.element("Name", request.bucket());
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

  private static String token(String startAfter) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString((TOKEN_MARK + startAfter).getBytes(StandardCharsets.UTF_8));
  }

  private static int parseMaxKeys(@Nullable String text) throws S3Exception {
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

  byte[] writeVersions(Marker after, VersionPage page) throws S3Exception {
    name("Prefix", prefix);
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

  byte[] write(ListPage page, Owner owner) throws S3Exception {
    // A client of version 1 may give the last common prefix as its marker: that one is done.
    List<Entry> entries =
        page.entries().stream()
            .filter(e -> isV2 || !(e.isPrefix() && e.name().equals(startAfter)))
            .toList();
    // In version 1 some SDKs decode the prefix and boto3 does not. Plain text suits both where
    // decoding changes nothing.
    if (!isV2
        && !prefix.contains("%")
        && !prefix.contains("+")
        && Xml.firstUnwritable(prefix) < 0) {
      xml.element("Prefix", prefix);
    } else {
      name("Prefix", prefix);
    }
    if (isV2) {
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
    xml.element("MaxKeys", maxKeys);
    if (!delimiter.isEmpty()) {
      name("Delimiter", delimiter);
    }
    if (isUrlEncoded) {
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
    String given = request.parameter("start-after");
    if (given != null) {
      name("StartAfter", given);
    }
    String token = request.parameter("continuation-token");
    if (token != null) {
      xml.element("ContinuationToken", token);
    }
    xml.element("KeyCount", count);
    if (!page.isLast()) {
      xml.element("NextContinuationToken", token(page.nextStartAfter()));
    }
  }

  private void writeV1(ListPage page) throws S3Exception {
    name("Marker", startAfter);
    if (!page.isLast()) {
      name("NextMarker", page.nextStartAfter());
    }
  }

  private void writeObject(Entry entry, Owner owner, boolean hasBytes) throws S3Exception {
    name("Key", entry.name());
    // A time from a HEAD has whole seconds, and would sort before an older one with a fraction.
    xml.element("LastModified", Instant.ofEpochSecond(entry.lastModifiedEpochMillis() / 1_000));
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
    if (isUrlEncoded) {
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
}
