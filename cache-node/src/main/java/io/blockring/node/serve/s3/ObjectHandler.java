package io.blockring.node.serve.s3;

import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.Namespace.Intent;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadException.Kind;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.serve.http.ByteRange;
import io.blockring.origin.s3.BucketDetails;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** GetObject and HeadObject. One response is of one version, whole or reset. */
final class ObjectHandler {
  /** How often an object may be overwritten between open and first byte before we say so. */
  private static final int MAX_OPENS = 3;

  /** Bytes of one read below: large enough for read-ahead, small enough for one deadline. */
  private static final long READ_WINDOW_BYTES = 256L * 1024 * 1024;

  /** Query parameters that replace a header of the response. */
  private static final Map<String, String> OVERRIDES =
      Map.of(
          "response-content-type", "Content-Type",
          "response-content-language", "Content-Language",
          "response-expires", "Expires",
          "response-cache-control", "Cache-Control",
          "response-content-disposition", "Content-Disposition",
          "response-content-encoding", "Content-Encoding");

  private static final int MAX_OVERRIDE_CHARACTERS = 1024;

  private record EncodedHeaders(OpenObject object, String lines) {}

  private final Namespace namespace;
  private final Details details;
  private final Duration deadline;

  /** By the identity of the open object, which lasts while it is fresh. A race encodes again. */
  private final @Nullable EncodedHeaders[] recent = new EncodedHeaders[256];

  /**
   * @param deadline how long an open may take, and a read without a byte
   */
  ObjectHandler(Namespace namespace, Details details, Duration deadline) {
    this.namespace = namespace;
    this.details = details;
    this.deadline = deadline;
  }

  void answer(VolumeInfo volume, S3Request request, S3Reply reply)
      throws S3Exception, ReadException, IOException {
    if (reply.isOnEventLoop()) {
      OpenObject known =
          wantsChecksums(request) ? null : namespace.openNonBlocking(volume, request.key());
      if (known != null) {
        answer(known, request, reply);
      }
      return;
    }
    reply.connection().trace().opens(new ObjectName(volume.id(), request.key()));
    Intent intent = request.isHead() ? Intent.STAT : Intent.READ;
    for (int opens = 1; ; opens++) {
      OpenObject object = namespace.open(volume, request.key(), intent, newScope(reply));
      try {
        answer(object, request, reply);
        return;
      } catch (ReadException e) {
        boolean isWorthAnother = e.kind() == Kind.CHANGED && !reply.isBegun() && opens < MAX_OPENS;
        if (!isWorthAnother) {
          throw e;
        }
      }
    }
  }

  private void answer(OpenObject opened, S3Request request, S3Reply reply)
      throws S3Exception, ReadException, IOException {
    boolean isPlain = request.isPlainRead();
    boolean isConditional = request.isConditional();
    OpenObject object = isPlain && !isConditional ? opened : details.withEtag(opened);
    if (!isPlain) {
      requireVersion(request, object);
    }
    String range = request.header("range");
    if (isConditional) {
      switch (Preconditions.check(request, object.etag(), object.lastModifiedEpochMillis())) {
        case FAILED -> throw preconditionFailed(object);
        case NOT_MODIFIED -> {
          describe(object, reply.begin(304));
          reply.header("Cache-Control", object.headers().getOrDefault("cache-control", ""));
          reply.header("Expires", object.headers().getOrDefault("expires", ""));
          reply.end();
          return;
        }
        case MET -> {}
      }
      if (!Preconditions.isRangeAllowed(request, object.etag(), object.lastModifiedEpochMillis())) {
        range = null;
      }
    }
    long size = object.size();
    long offset = 0;
    long length = size;
    BucketDetails.Part numbered = isPlain ? null : numberedPart(object, request, reply);
    ByteRange wanted = numbered == null ? ByteRange.of(range, size) : rangeOf(numbered, size);
    if (wanted instanceof ByteRange.Unsatisfiable) {
      throw invalidRange(request, object);
    }
    reply.begin(wanted instanceof ByteRange.Part ? 206 : 200);
    if (isPlain) {
      describeAsBefore(opened, reply);
    } else {
      describeContent(object, reply);
      override(request, reply);
    }
    if (wanted instanceof ByteRange.Part part) {
      offset = part.offset();
      length = part.length();
      reply.header("Content-Range", part.contentRange(size));
    } else if (wantsChecksums(request)) {
      details.checksums(object).forEach(reply::header);
    }
    if (numbered != null && numbered.count() > 0) {
      reply.header("x-amz-mp-parts-count", Integer.toString(numbered.count()));
    }
    if (request.isHead() || length == 0) {
      reply.body(length);
      reply.end();
    } else {
      send(opened, offset, length, request, reply);
    }
  }

  /**
   * Only for HEAD: SDKs send this header with every GET, and a hit must not wait for the bucket.
   */
  private static boolean wantsChecksums(S3Request request) {
    return request.isHead() && "ENABLED".equalsIgnoreCase(request.header("x-amz-checksum-mode"));
  }

  private void send(OpenObject object, long offset, long length, S3Request request, S3Reply reply)
      throws ReadException, IOException {
    reply.body(
        length,
        () -> {
          try {
            sendRest(object, offset, length, reply);
          } catch (ReadException e) {
            throw S3Exception.of(e, request);
          }
        });
    reply.connection().trace().reads(object.name(), object.version(), offset, length);
    if (!reply.isOnEventLoop()) {
      sendRest(object, offset, length, reply);
    } else {
      namespace.readNonBlocking(object, offset, length, reply, newScope(reply));
    }
  }

  private void sendRest(OpenObject object, long offset, long length, S3Reply reply)
      throws ReadException, IOException {
    // Without an identity, a second read could bring the bytes of another version.
    boolean isResumable = object.version() != null;
    while (reply.committed() < length) {
      long before = reply.committed();
      long wanted = isResumable ? Math.min(READ_WINDOW_BYTES, length - before) : length;
      ReadScope scope = newScope(reply);
      try {
        namespace.read(object, offset + before, wanted, reply, scope);
        if (reply.committed() != before + wanted) {
          throw new IllegalStateException(
              "a read of " + wanted + " bytes ended well after " + (reply.committed() - before));
        }
      } catch (ReadException e) {
        if (!isResumable || !e.isResumable(scope, reply.committed() - before)) {
          throw e;
        }
      }
    }
    reply.finish();
  }

  /** Null when the request has no {@code partNumber}. */
  private BucketDetails.@Nullable Part numberedPart(
      OpenObject object, S3Request request, S3Reply reply) throws S3Exception, ReadException {
    String number = request.parameter("partNumber");
    if (number != null && request.header("Range") != null) {
      throw new S3Exception(
          S3Code.INVALID_REQUEST,
          "Cannot specify both Range header and partNumber query parameter");
    }
    return number == null ? null : details.part(object, number, newScope(reply));
  }

  private static ByteRange rangeOf(BucketDetails.Part part, long size) {
    return size == 0 ? new ByteRange.Whole() : new ByteRange.Part(part.offset(), part.length());
  }

  private ReadScope newScope(S3Reply reply) {
    return new ReadScope(
        reply.traceId(), TrafficClass.READ, System.nanoTime() + deadline.toNanos());
  }

  /** As S3 has it, {@code null} is the name of the version of an object without versions. */
  private static String nameOfVersion(OpenObject object) {
    return object.versionId().isEmpty() ? "null" : object.versionId();
  }

  /**
   * Checks and encodes an object's headers once for all its plain reads. The reply has none yet.
   */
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

  private static void describe(OpenObject object, S3Reply reply) {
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
        if (value.length() > MAX_OVERRIDE_CHARACTERS
            || !value.chars().allMatch(c -> c >= 0x20 && c < 0x7F)) {
          throw S3Exception.argument(
              override.getKey(),
              value,
              "a header's value is at most %s printable ASCII characters, this one has %s"
                  .formatted(MAX_OVERRIDE_CHARACTERS, value.length()));
        }
        reply.header(override.getValue(), value);
      }
    }
  }

  static void requireVersion(S3Request request, OpenObject object) throws S3Exception {
    String current = nameOfVersion(object);
    String wanted = request.parameterOr("versionId", current);
    if (!wanted.equals(current)) {
      throw new S3Exception(
              S3Code.NO_SUCH_VERSION,
              "only the current version is served, which is '" + current + "'")
          .detail("Key", request.key())
          .detail("VersionId", wanted);
    }
  }

  private static S3Exception preconditionFailed(OpenObject object) {
    return new S3Exception(
            S3Code.PRECONDITION_FAILED,
            "At least one of the pre-conditions you specified did not hold: the object has ETag "
                + object.etag()
                + ", last modified "
                + HttpDates.date(object.lastModifiedEpochMillis()))
        .header("ETag", object.etag());
  }

  private static S3Exception invalidRange(S3Request request, OpenObject object) {
    String asked = String.valueOf(request.header("Range"));
    return new S3Exception(S3Code.INVALID_RANGE, "The requested range is not satisfiable")
        .header("Content-Range", "bytes */" + object.size())
        .detail("RangeRequested", asked)
        .detail("ActualObjectSize", Long.toString(object.size()));
  }
}
