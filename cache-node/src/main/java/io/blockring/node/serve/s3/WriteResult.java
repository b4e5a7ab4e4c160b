package io.blockring.node.serve.s3;

import io.blockring.node.volumes.Volume;
import io.blockring.origin.cloud.Element;
import io.blockring.origin.s3.S3Relay;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * What the bucket answered to a write.
 *
 * @param document {@link Element#NONE} when the answer has none
 */
record WriteResult(int status, Map<String, String> headers, Element document) {
  private static final Pattern PASSED =
      Pattern.compile("retry-after|last-modified|x-amz-(?!request-id|bucket-region).*");

  /** Errors repeat the request that the node signed, with its key id and session token. */
  private static final Pattern OF_CREDENTIALS =
      Pattern.compile("AWSAccessKeyId|(CanonicalRequest|StringToSign|Signature|Token).*");

  /**
   * @throws IOException when a success breaks off: its status leaves before the work is done
   */
  static WriteResult of(S3Relay.Response response) throws IOException {
    Element document = Xml.parse(response.body());
    if (document.equals(Element.NONE) && response.body().length > 0 && response.status() < 300) {
      throw new IOException("the answer is no complete XML document");
    }
    return new WriteResult(response.status(), response.headers(), document);
  }

  /** A copy or a completion can fail with status 200. */
  boolean isSuccess() {
    return status < 300 && !document.name().equals("Error");
  }

  /** Whether the write is over. After a gateway's error the bucket may still be at work. */
  boolean isFinal() {
    return isSuccess()
        || (status >= 300 && status < 500)
        || status == 501
        || document.text("Code").equals("SlowDown");
  }

  /** Returns the ETag without quotes; empty when there is none. */
  String etag() {
    return (document.equals(Element.NONE)
            ? headers.getOrDefault("etag", "")
            : document.text("ETag"))
        .replace("\"", "");
  }

  String versionId() {
    return headers.getOrDefault("x-amz-version-id", "");
  }

  /** Adds keys of the bucket to the success of a DeleteObjects. */
  WriteResult withDeleted(List<String> keys) {
    List<Element> all = new ArrayList<>(document.children());
    keys.forEach(
        key -> all.add(new Element("Deleted", "", List.of(new Element("Key", key, List.of())))));
    return keys.isEmpty() || !isSuccess()
        ? this
        : new WriteResult(status, headers, new Element(document.name(), "", all));
  }

  /** Sets the status and the headers of the client's answer. */
  void begin(S3Reply reply) {
    reply.begin(status).header("ETag", headers.getOrDefault("etag", ""));
    headers.forEach((name, value) -> {
      if (PASSED.matcher(name).matches()) {
        reply.header(name, value);
      }
    });
  }

  /** Gives this answer to the client, with the volume's names in place of the bucket's. */
  void passOn(Volume volume, S3Request request, S3Reply reply) throws IOException {
    begin(reply);
    if (!document.equals(Element.NONE)) {
      Xml xml =
          document.name().equals("Error") ? new Xml().open("Error") : Xml.ofS3(document.name());
      reply.end(copy(document, xml, volume, request).toBytes());
    } else {
      reply.header("Content-Length", status == 204 ? "" : "0").end();
    }
  }

  private static Xml copy(Element parent, Xml xml, Volume volume, S3Request request) {
    for (Element child : parent.children()) {
      xml.open(child.name()).text(textForClient(child, volume, request));
      copy(child, xml, volume, request).close();
    }
    return xml;
  }

  private static String textForClient(Element element, Volume volume, S3Request request) {
    String text = element.children().isEmpty() ? element.text() : "";
    String prefix = volume.inBucket("");
    return switch (element.name()) {
      case "Bucket", "BucketName" -> volume.name();
      case "Key", "Prefix", "KeyMarker", "NextKeyMarker" ->
          text.startsWith(prefix) ? text.substring(prefix.length()) : text;
      case "Location", "Resource" -> PercentCoding.encodeKey(request.path());
      default -> OF_CREDENTIALS.matcher(element.name()).matches() ? "" : text;
    };
  }
}
