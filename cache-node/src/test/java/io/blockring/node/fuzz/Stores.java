package io.blockring.node.fuzz;

import io.blockring.node.fuzz.OddServer.Answer;

/**
 * Good answers of each kind of store. Every key holds {@link #CONTENT} unless it has "none" in it,
 * and every write succeeds.
 */
final class Stores {
  static final String CONTENT = "hello";
  static final String COMMIT = "a".repeat(40);
  private static final String SHA_256 =
      "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824";
  private static final String DATE = "Sun, 06 Nov 1994 08:49:37 GMT";

  private Stores() {}

  static Answer s3(String request) {
    String line = request.lines().findFirst().orElseThrow();
    String own = "\nx-amz-request-id: 1\ndate: " + DATE;
    String ok = "200 OK\netag: \"e1\"" + own;
    if (line.contains("probe") && request.matches("(?s).*(if-match: .000|if-none-match).*")) {
      return xml("412 No" + own, "Error", "<Code>PreconditionFailed</Code>");
    } else if (line.matches("(GET|HEAD) .*(none|probe).*") && !line.contains("prefix=")) {
      return new Answer(
          "404 No" + own, "<Error><Code>NoSuchKey</Code><Message>m</Message></Error>");
    } else if (line.startsWith("POST") && line.contains("?uploads")) {
      return xml(ok, "InitiateMultipartUploadResult", "<UploadId>u1</UploadId>");
    } else if (line.startsWith("POST") && line.contains("?delete")) {
      return xml(ok, "DeleteResult", "<Deleted><Key>sd/a</Key></Deleted>");
    } else if (line.startsWith("POST") || request.contains("copy-source")) {
      return xml(ok, "CompleteMultipartUploadResult", "<ETag>&quot;e1&quot;</ETag>");
    } else if (line.matches("(PUT|DELETE) .*")) {
      return new Answer(ok, "");
    } else if (line.contains("uploads")) {
      return xml(
          ok,
          "ListMultipartUploadsResult",
          "<Upload><Key>sd/a</Key><UploadId>u1</UploadId></Upload>");
    } else if (line.contains("list-type")) {
      return xml(
          ok,
          "ListBucketResult",
          """
          <EncodingType>url</EncodingType><IsTruncated>false</IsTruncated>
          <Contents><Key>sd/a</Key><Size>5</Size><ETag>"e1"</ETag><StorageClass>STANDARD</StorageClass>
          <LastModified>1994-11-06T08:49:37.000Z</LastModified></Contents>
          <CommonPrefixes><Prefix>sd/b%20c/</Prefix></CommonPrefixes>
          """);
    }
    return object(
        request,
        own
            + "\nx-amz-checksum-crc32c: mnG7TA==\nx-amz-checksum-type: FULL_OBJECT"
            + "\nx-amz-meta-blockring-owner: 1001:100:777\nx-amz-meta-blockring-appends: a:f:2");
  }

  static Answer azure(String request) {
    String own = "\nx-ms-request-id: 1";
    if (request.contains("none ")) {
      return new Answer("404 No\nx-ms-error-code: BlobNotFound" + own, "");
    } else if (request.matches("(?s)(PUT|DELETE) .*")) {
      return new Answer("201 Created\netag: \"e1\"" + own, "");
    } else if (request.contains("comp=list")) {
      return xml(
          "200 OK" + own,
          "EnumerationResults",
          """
          <Blobs><Blob><Name Encoded="true">sd/a</Name><Metadata/><Properties><Etag>e1</Etag>
          <Content-Length>5</Content-Length><Last-Modified>%s</Last-Modified></Properties></Blob>
          <BlobPrefix><Name>sd/b/</Name></BlobPrefix></Blobs><NextMarker/>
          """
              .formatted(DATE));
    }
    return object(request, own + "\ncontent-md5: XUFAKrxLKna5cZ2REBfFkg==\nx-ms-meta-a: b");
  }

  static Answer google(String request) {
    String own = "\nx-guploader-uploadid: 1";
    String json = "200 OK\ncontent-type: application/json" + own;
    if (request.contains("none ")) {
      return xml("404 No" + own, "Error", "<Code>NoSuchKey</Code><Message>m</Message>");
    } else if (request.matches("(?s)(POST|DELETE) .*")) {
      return new Answer(json, "{\"generation\": \"7\"}");
    } else if (request.contains("blockring-uploads")) {
      return new Answer(json, "{\"kind\": \"storage#objects\"}");
    } else if (request.contains("maxResults")) {
      return new Answer(
          json,
          """
          {"kind": "storage#objects", "prefixes": ["sd/b/"], "items":
           [{"name": "sd/a", "size": "5", "generation": "7", "updated": "1994-11-06T08:49:37Z"}]}
          """);
    }
    return object(
        request,
        own
            + "\nx-goog-generation: 7\nx-goog-stored-content-length: 5"
            + "\nx-goog-hash: crc32c=mnG7TA==\nx-goog-meta-a: b");
  }

  static Answer hub(String request) {
    if (request.contains("/resolve/")) {
      return new Answer("302 Found\nlocation: /blob/a?Expires=9999999999", "");
    } else if (request.contains("/blob/")) {
      return object(request, "");
    } else if (request.contains("/commits/")) {
      return new Answer("200 OK", "[{\"id\": \"" + COMMIT + "\"}]");
    } else if (!request.contains("/tree/")) {
      return new Answer("200 OK", "{\"sha\": \"" + COMMIT + "\", \"private\": false}");
    } else if (!request.contains("cursor=")) {
      return new Answer("200 OK\nlink: <http://127.0.0.1:1/x?cursor=2>; rel=\"next\"", "[]");
    }
    return new Answer(
        "200 OK",
        """
        [{"type": "file", "path": "sd/a", "size": 5, "oid": "%s", "lfs": {"oid": "%s", "size": 5}}]
        """
            .formatted(COMMIT, SHA_256));
  }

  private static Answer xml(String head, String root, String content) {
    return new Answer(head, "<" + root + ">" + content + "</" + root + ">");
  }

  private static Answer object(String request, String fields) {
    String status = request.contains("range: ") ? "206 Part\ncontent-range: bytes 0-4/5" : "200 OK";
    return new Answer(
        status + "\netag: \"e1\"\ncontent-type: a/b\nlast-modified: " + DATE + fields, CONTENT);
  }
}
