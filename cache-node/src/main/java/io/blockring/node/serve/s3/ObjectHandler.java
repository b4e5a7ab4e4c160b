package io.blockring.node.serve.s3;

import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace.Intent;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadException.Kind;
import io.blockring.node.read.ServedObjects;
import io.blockring.node.serve.http.ByteRange;
import io.blockring.node.serve.http.HttpDates;
import io.blockring.node.serve.http.HttpReply;
import io.blockring.node.serve.http.ObjectResponse;
import io.blockring.node.serve.http.Preconditions;
import io.blockring.origin.s3.BucketDetails;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Answers GetObject and HeadObject: adds the headers and errors of S3 to an {@link ObjectResponse}.
 */
final class ObjectHandler {
  /** How often an object may be overwritten between open and first byte before we say so. */
  private static final int MAX_OPENS = 3;

  /** Query parameters that replace a header of the response. */
  private static final Map<String, String> OVERRIDES =
      Map.of(
          "response-content-type", "Content-Type",
          "response-content-language", "Content-Language",
          "response-expires", "Expires",
          "response-cache-control", "Cache-Control",
          "response-content-disposition", "Content-Disposition",
          "response-content-encoding", "Content-Encoding");

  private static final int MAX_OVERRIDE_BYTES = 1024;

  private record EncodedHeaders(OpenObject object, String lines) {}

  private final ServedObjects namespace;
  private final Details details;

  /**
   * The headers of recent objects, by the identity of the {@link OpenObject}, which is reused while
   * it is fresh. A race only encodes them again.
   */
  private final @Nullable EncodedHeaders[] recent = new EncodedHeaders[256];

  ObjectHandler(ServedObjects namespace, Details details) {
    this.namespace = namespace;
    this.details = details;
  }

  /** Answers a plain read on the event loop, and leaves to a thread what would block. */
  void answerOnLoop(VolumeInfo volume, S3Request request, S3Reply reply)
      throws S3Exception, ReadException, IOException {
    HttpReply.Step onThread = () -> answer(volume, request, reply);
    OpenObject known =
        wantsChecksums(request) ? null : namespace.openNonBlocking(volume, request.key());
    if (known == null || expectsAnother(known, request)) {
      reply.continueOnThread(onThread);
    } else {
      begin(known, request, reply).sendOnLoop(namespace, reply, onThread);
    }
  }

  /** Answers on the request's thread. */
  void answer(VolumeInfo volume, S3Request request, S3Reply reply)
      throws S3Exception, ReadException, IOException {
    reply.connection().trace().opens(new ObjectName(volume.id(), request.key()));
    Intent intent = request.isHead() ? Intent.STAT : Intent.READ;
    String goneEtag = null;
    for (int opens = 1; ; opens++) {
      OpenObject object = null;
      try {
        object = namespace.open(volume, request.key(), intent, reply.newScope());
        if (expectsAnother(object, request)) {
          object = openAnew(object, reply);
        }
        ObjectResponse response = begin(object, request, reply);
        // A client that names both ends may join the part to the old version's parts or size.
        if (goneEtag != null
            && (goneEtag.isEmpty() || !goneEtag.equals(object.etag()))
            && response.status() == 206
            && response.length() < object.size()
            && String.valueOf(request.header("Range")).matches(".*\\d-\\d+")) {
          throw new S3Exception(
              S3Code.PRECONDITION_FAILED,
              "The object was overwritten. Read it again from its start.");
        }
        response.send(namespace, reply);
        return;
      } catch (ReadException e) {
        if (object == null || e.kind() != Kind.CHANGED || reply.isBegun() || opens == MAX_OPENS) {
          throw e;
        }
        goneEtag = object.etag();
      }
    }
  }

  /** Whether the client names another version than ours. It may have seen a newer one. */
  private boolean expectsAnother(OpenObject known, S3Request request) {
    String etag = request.header("if-match");
    String version = request.isPlainRead() ? null : request.parameter("versionId");
    return (version != null && !version.equals(nameOfVersion(known)))
        || (etag != null
            && ObjectResponse.of(known, details.withEtag(known).etag(), request.headers()).status()
                == 412);
  }

  /** If the bucket cannot be asked, the known version stands. */
  private OpenObject openAnew(OpenObject known, S3Reply reply) throws ReadException {
    try {
      return namespace.openAnew(known.volume(), known.name().key(), reply.newScope());
    } catch (ReadException e) {
      if (e.kind() == Kind.NOT_FOUND) {
        throw e;
      }
      return known;
    }
  }

  /** Sets the reply's status and headers. */
  private ObjectResponse begin(OpenObject opened, S3Request request, S3Reply reply)
      throws S3Exception, ReadException, IOException {
    boolean isPlain = request.isPlainRead();
    boolean needsEtag = !isPlain || Preconditions.areIn(request.headers());
    OpenObject object = needsEtag ? details.withEtag(opened) : opened;
    if (!isPlain) {
      requireVersion(request.parameter("versionId"), object);
    }
    ObjectResponse response = ObjectResponse.of(opened, object.etag(), request.headers());
    if (response.status() == 412) {
      throw preconditionFailed(object);
    }
    if (response.status() == 304) {
      describe(object, reply.begin(304));
      reply.header("Cache-Control", object.headers().getOrDefault("cache-control", ""));
      reply.header("Expires", object.headers().getOrDefault("expires", ""));
      return response;
    }
    BucketDetails.Part numbered = isPlain ? null : numberedPart(object, request, reply);
    if (numbered != null && object.size() > 0) {
      response =
          ObjectResponse.of(opened, new ByteRange.Part(numbered.offset(), numbered.length()));
    }
    if (response.status() == 416) {
      throw invalidRange(request, object);
    }
    reply.begin(response.status());
    if (isPlain) {
      describeAsBefore(opened, reply);
    } else {
      describeContent(object, reply);
      override(request, reply);
    }
    if (response.status() == 200 && wantsChecksums(request)) {
      details.checksums(object).forEach(reply::header);
    }
    if (numbered != null && numbered.count() > 0) {
      reply.header("x-amz-mp-parts-count", Integer.toString(numbered.count()));
    }
    return response;
  }

  /**
   * Only HEAD gets checksums: SDKs ask for them with every GET, and a hit must not wait for the
   * bucket.
   */
  private static boolean wantsChecksums(S3Request request) {
    return request.isHead() && "ENABLED".equalsIgnoreCase(request.header("x-amz-checksum-mode"));
  }

  /** Returns null when the request has no {@code partNumber}. */
  private BucketDetails.@Nullable Part numberedPart(
      OpenObject object, S3Request request, S3Reply reply) throws S3Exception, ReadException {
    String number = request.parameter("partNumber");
    if (number != null && request.header("Range") != null) {
      throw new S3Exception(
          S3Code.INVALID_REQUEST,
          "Cannot specify both Range header and partNumber query parameter");
    }
    return number == null ? null : details.part(object, number, reply.newScope());
  }

  /** S3 calls the version of an unversioned object {@code null}. */
  private static String nameOfVersion(OpenObject object) {
    return object.versionId().isEmpty() ? "null" : object.versionId();
  }

  /**
   * Checks and encodes an object's headers once for all its plain reads. The reply has none yet.
   */
  @SuppressWarnings("ReferenceEquality") // The headers belong to this very open.
  private void describeAsBefore(OpenObject opened, S3Reply reply) {
    int index = Math.floorMod(System.identityHashCode(opened), recent.length);
    EncodedHeaders known = recent[index];
    if (known == null || known.object != opened) {
      describeContent(details.withEtag(opened), reply);
      known = new EncodedHeaders(opened, reply.appendHeaders(new StringBuilder()).toString());
      recent[index] = known;
    }
    reply.replaceHeaders(known.lines);
  }

  private static void describeContent(OpenObject object, S3Reply reply) {
    describe(object, reply);
    if (object.contentType().isEmpty()) {
      reply.header("Content-Type", "binary/octet-stream");
    }
    object.headers().forEach(reply::header);
  }

  private static void describe(OpenObject object, HttpReply reply) {
    reply
        .header("Accept-Ranges", "bytes")
        .header("ETag", object.etag())
        .header("Last-Modified", HttpDates.date(object.lastModifiedEpochMillis()))
        .header("x-amz-version-id", object.versionId());
  }

  private static void override(S3Request request, S3Reply reply) throws S3Exception {
    for (Map.Entry<String, String> override : OVERRIDES.entrySet()) {
      String value = request.parameter(override.getKey());
      if (value != null) {
        String bytes = S3Request.asHeader(value);
        if (bytes.length() > MAX_OVERRIDE_BYTES
            || value.chars().anyMatch(Character::isISOControl)) {
          throw S3Exception.argument(
              override.getKey(),
              value,
              "a header's value has no control characters and at most %s bytes, this one has %s"
                  .formatted(MAX_OVERRIDE_BYTES, bytes.length()));
        }
        reply.header(override.getValue(), bytes);
      }
    }
  }

  /**
   * Refuses every version but the current one. Each request of this port that takes bytes by a
   * version id passes here.
   *
   * @param wanted null when the request names no version
   */
  static void requireVersion(@Nullable String wanted, OpenObject object) throws S3Exception {
    String current = nameOfVersion(object);
    if (wanted != null && !wanted.equals(current)) {
      throw new S3Exception(
              S3Code.NO_SUCH_VERSION,
              "only the current version is served, which is '" + current + "'")
          .detail("Key", object.name().key())
          .detail("VersionId", wanted);
    }
  }

  private static S3Exception preconditionFailed(OpenObject object) {
    String modified = HttpDates.date(object.lastModifiedEpochMillis());
    String found = "the object has ETag " + object.etag() + ", last modified " + modified;
    String message = "At least one of the pre-conditions you specified did not hold: " + found;
    return new S3Exception(S3Code.PRECONDITION_FAILED, message).header("ETag", object.etag());
  }

  private static S3Exception invalidRange(S3Request request, OpenObject object) {
    String asked = String.valueOf(request.header("Range"));
    return new S3Exception(S3Code.INVALID_RANGE, "The requested range is not satisfiable")
        .header("Content-Range", "bytes */" + object.size())
        .detail("RangeRequested", asked)
        .detail("ActualObjectSize", Long.toString(object.size()));
  }
}
