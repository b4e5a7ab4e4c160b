package io.blockring.origin.s3;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.cloud.CloudOrigin;
import io.blockring.origin.remote.ResponseHead;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Takes identities from the headers of responses, as a volume's identity mode demands. */
record S3Identities(IdentityMode mode) {
  private static final Pattern WRITE_ID = Pattern.compile("[0-9a-f]{16}");

  /** Only S3 has these headers that describe an object and hold for any range of it. */
  private static final Set<String> OBJECT_HEADERS =
      Set.of(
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
  ObjectMetadata metadata(ResponseHead response, long size) {
    long modified = response.epochMillis("last-modified");
    String versionId = response.header("x-amz-version-id");
    String etag = etag(response);
    Identity identity = mode.identify(versionId, writeId(response), etag);
    if (identity == null
        && mode == IdentityMode.AUTO
        && modified > 0
        && response.epochMillis("date") - modified >= Identity.SETTLED.toMillis()) {
      identity = weak(response, size);
    }
    Map<String, String> headers = response.headers(S3Identities::isObjectHeader);
    return new ObjectMetadata(identity, size, modified, etag, headers);
  }

  /** Returns the id that a node gave to the object's write; empty when there is none. */
  String writeId(ResponseHead response) {
    String id = response.header(OriginWriter.WRITE_ID);
    return mode == IdentityMode.AUTO && WRITE_ID.matcher(id).matches() ? id : "";
  }

  private static boolean isObjectHeader(String name) {
    return CloudOrigin.STANDARD.contains(name)
        || OBJECT_HEADERS.contains(name)
        || (name.startsWith("x-amz-meta-")
            && !name.equals(OriginWriter.WRITE_ID)
            && !name.equals(OriginWriter.RECEIPTS));
  }

  /** The weak identity in these headers, whatever the object's age. */
  static Identity weak(ResponseHead response, long size) {
    long modified = response.epochMillis("last-modified");
    return new Identity(Identity.Kind.WEAK, size + "-" + modified + "-" + etag(response));
  }

  /** The ETag in hex where it is an MD5 of the bytes; else empty. */
  static String md5(ResponseHead head) {
    String etag = etag(head).replace("\"", "");
    boolean isOfBytes =
        head.header("x-amz-server-side-encryption-customer-algorithm").isEmpty()
            && head.header("x-amz-server-side-encryption").matches("|AES256");
    return isOfBytes && etag.matches("[0-9a-f]{32}") ? etag : "";
  }

  static String etag(ResponseHead head) {
    return quoted(head.header("etag"));
  }

  /** An ETag with quotes, which some stores leave out; empty when there is none. */
  static String quoted(String etag) {
    if (etag.isBlank() || etag.equals("\"\"")) {
      return "";
    }
    String bare = etag.strip();
    return bare.endsWith("\"") ? bare : "\"" + bare + "\"";
  }
}
