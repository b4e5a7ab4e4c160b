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
import java.util.List;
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
              : attributes(file, wanted(request));
      reply
          .begin(200)
          .header("Last-Modified", HttpDates.date(file.lastModifiedEpochMillis()))
          .end(xml.toBytes());
    }
  }

  private static Details.Question<Document> question(S3Request request, long deadlineNanos)
      throws S3Exception {
    if (request.key().isEmpty()) {
      return bucket -> bucket.document("", "versioning", null, Map.of(), deadlineNanos);
    }
    String versionId = request.parameter("versionId");
    if (request.parameter("tagging") != null) {
      return bucket ->
          bucket.document(request.key(), "tagging", versionId, Map.of(), deadlineNanos);
    }
    Map<String, String> headers = new HashMap<>(Map.of(ATTRIBUTES, wanted(request)));
    for (String name : List.of("x-amz-max-parts", "x-amz-part-number-marker")) {
      headers.computeIfAbsent(name, request::header);
    }
    return bucket ->
        bucket.document(request.key(), "attributes", versionId, headers, deadlineNanos);
  }

  private static String wanted(S3Request request) throws S3Exception {
    String wanted = request.header(ATTRIBUTES);
    if (wanted == null) {
      throw new S3Exception(S3Code.INVALID_REQUEST, "?attributes needs the header " + ATTRIBUTES);
    }
    return wanted;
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
