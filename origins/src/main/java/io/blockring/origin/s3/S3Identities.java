package io.blockring.origin.s3;

import static io.blockring.origin.s3.S3Errors.header;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.origin.IdentityMode;
import java.time.DateTimeException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;
import software.amazon.awssdk.utils.DateUtils;

/** Takes identities from the headers of responses, as a volume's identity mode demands. */
record S3Identities(IdentityMode mode) {
  private static final Pattern WRITE_ID = Pattern.compile("[0-9a-f]{16}");

  /** Headers that describe an object and hold for any range of it, besides user metadata. */
  private static final Set<String> OBJECT_HEADERS =
      Set.of(
          "cache-control",
          "content-disposition",
          "content-encoding",
          "content-language",
          "content-type",
          "expires",
          "x-amz-expiration",
          "x-amz-missing-meta",
          "x-amz-restore",
          "x-amz-server-side-encryption",
          "x-amz-server-side-encryption-aws-kms-key-id",
          "x-amz-storage-class",
          "x-amz-tagging-count",
          "x-amz-website-redirect-location");

  /** What the headers of a HEAD or GET say about an object of this size. */
  ObjectMetadata metadata(SdkHttpResponse response, long size) {
    long modified = epochMillis(response, "Last-Modified");
    String versionId = header(response, "x-amz-version-id");
    String etag = quoted(header(response, "ETag"));
    Identity byVersion =
        // "null" is the version of every write to a bucket whose versioning is off or suspended.
        versionId.isEmpty() || versionId.equals("null")
            ? null
            : new Identity(Identity.Kind.VERSION_ID, versionId);
    Identity byEtag =
        etag.isEmpty() || etag.startsWith("W/") ? null : Identity.ofWrite(writeId(response), etag);
    Identity identity =
        switch (mode) {
          case AUTO -> byVersion != null ? byVersion : byEtag;
          case VERSION_ID -> byVersion;
          case ETAG -> byEtag;
          case NONE -> null;
        };
    if (identity == null
        && mode == IdentityMode.AUTO
        && modified > 0
        && epochMillis(response, "Date") - modified >= Identity.SETTLED.toMillis()) {
      identity = weak(response, size);
    }
    Map<String, String> headers = headers(response, S3Identities::isObjectHeader);
    return new ObjectMetadata(identity, size, modified, etag, headers);
  }

  /** Returns the id that a node gave to the object's write; empty when there is none. */
  String writeId(SdkHttpResponse response) {
    String id = header(response, S3Relay.WRITE_ID);
    return mode == IdentityMode.AUTO && WRITE_ID.matcher(id).matches() ? id : "";
  }

  private static boolean isObjectHeader(String name) {
    return OBJECT_HEADERS.contains(name)
        || (name.startsWith("x-amz-meta-") && !name.equals(S3Relay.WRITE_ID));
  }

  /** Returns the wanted headers of a response, by lower-case names. */
  static Map<String, String> headers(SdkHttpResponse response, Predicate<String> isWanted) {
    Map<String, String> headers = new HashMap<>();
    response.forEachHeader(
        (given, values) -> {
          String name = given.toLowerCase(Locale.ROOT);
          if (isWanted.test(name)) {
            headers.put(name, String.join(",", values));
          }
        });
    return headers;
  }

  /** The weak identity in these headers, whatever the object's age. */
  static Identity weak(SdkHttpResponse response, long size) {
    long modified = epochMillis(response, "Last-Modified");
    return new Identity(
        Identity.Kind.WEAK, size + "-" + modified + "-" + quoted(header(response, "ETag")));
  }

  /** 0 when the header is missing or is no date. */
  static long epochMillis(SdkHttpResponse response, String name) {
    try {
      return DateUtils.parseRfc822Date(header(response, name)).toEpochMilli();
    } catch (DateTimeException e) {
      return 0;
    }
  }

  /** The ETag in hex where it is an MD5 of the bytes; else empty. */
  static String md5(HeadObjectResponse head) {
    String etag = quoted(head.eTag()).replace("\"", "");
    boolean isOfBytes =
        head.sseCustomerAlgorithm() == null
            && (head.serverSideEncryption() == null
                || head.serverSideEncryption() == ServerSideEncryption.AES256);
    return isOfBytes && etag.matches("[0-9a-f]{32}") ? etag : "";
  }

  /** An ETag with quotes, which some stores leave out; empty when there is none. */
  static String quoted(@Nullable String etag) {
    if (etag == null || etag.isBlank() || etag.equals("\"\"")) {
      return "";
    }
    String bare = etag.strip();
    return bare.endsWith("\"") ? bare : "\"" + bare + "\"";
  }
}
