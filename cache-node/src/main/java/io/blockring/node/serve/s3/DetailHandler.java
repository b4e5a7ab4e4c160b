package io.blockring.node.serve.s3;

import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.Namespace.Intent;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.serve.http.HttpDates;
import io.blockring.origin.s3.BucketDetails.Document;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * Answers GetObjectTagging, GetObjectAttributes and GetBucketVersioning. A bucket is asked each
 * time. A directory answers like a bucket without tags and versions.
 */
record DetailHandler(Namespace namespace, Details details) {
  private static final String ATTRIBUTES = "x-amz-object-attributes";

  static boolean takes(S3Request request) {
    return request.key().isEmpty()
        ? request.parameter("versioning") != null
        : request.parameter("tagging") != null || request.parameter("attributes") != null;
  }

  void answer(VolumeInfo volume, S3Request request, S3Reply reply)
      throws S3Exception, ReadException, IOException {
    ReadScope scope = reply.newScope();
    if (details.hasBucket(volume)) {
      Document document =
          details.ask(volume, request.key(), question(request, scope.deadlineNanos()));
      document.headers().forEach(reply.begin(200)::header);
      reply.end(document.xml().getBytes(StandardCharsets.UTF_8));
    } else if (request.key().isEmpty()) {
      reply.begin(200).end(Xml.ofS3("VersioningConfiguration").toBytes());
    } else {
      OpenObject file = details.withEtag(namespace.open(volume, request.key(), Intent.STAT, scope));
      ObjectHandler.requireVersion(request.parameter("versionId"), file);
      Xml xml =
          request.parameter("tagging") != null
              ? Xml.ofS3("Tagging").open("TagSet")
              : attributes(file, request.requiredHeader(ATTRIBUTES));
      reply
          .begin(200)
          .header("Last-Modified", HttpDates.date(file.lastModifiedEpochMillis()))
          .end(xml.toBytes());
    }
  }

  private static Details.Question<Document> question(S3Request request, long deadlineNanos)
      throws S3Exception {
    String key = request.key();
    String kind =
        key.isEmpty()
            ? "versioning"
            : request.parameter("tagging") != null ? "tagging" : "attributes";
    String versionId = key.isEmpty() ? null : request.parameter("versionId");
    Map<String, String> headers = new HashMap<>();
    if (kind.equals("attributes")) {
      headers.put(ATTRIBUTES, request.requiredHeader(ATTRIBUTES));
      headers.computeIfAbsent("x-amz-max-parts", request::header);
      headers.computeIfAbsent("x-amz-part-number-marker", request::header);
    }
    return bucket -> bucket.document(key, kind, versionId, headers, deadlineNanos);
  }

  private static Xml attributes(OpenObject file, String wanted) {
    Xml xml = Xml.ofS3("GetObjectAttributesResponse");
    if (wanted.contains("ETag")) {
      xml.element("ETag", file.etag().replace("\"", ""));
    }
    if (wanted.contains("StorageClass")) {
      xml.element("StorageClass", "STANDARD");
    }
    return wanted.contains("ObjectSize") ? xml.element("ObjectSize", file.size()) : xml;
  }
}
