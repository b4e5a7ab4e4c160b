package io.blockring.node.serve.s3;

import io.blockring.client.peer.BlockWire;
import io.blockring.client.read.ReadException;
import io.blockring.node.serve.http.RefusedException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A request that is answered with an error document. It has no stack trace: it is an answer, and a
 * client may cause any number of them.
 */
final class S3Exception extends Exception {
  private static final long serialVersionUID = 1L;

  final S3Code code;
  final transient Map<String, String> details = new LinkedHashMap<>();
  final transient Map<String, String> headers = new LinkedHashMap<>();

  /**
   * @param message for people: what happened, to what, with values and limits; no secrets
   */
  S3Exception(S3Code code, String message) {
    super(message, null, false, false);
    this.code = code;
  }

  /** An argument that cannot be taken as it is. */
  static S3Exception argument(String name, String value, String message) {
    return new S3Exception(S3Code.INVALID_ARGUMENT, message)
        .detail("ArgumentName", name)
        .detail("ArgumentValue", value);
  }

  /** What a refusal of the port means to an S3 client. */
  static S3Exception of(RefusedException e) {
    return switch (e.refusal) {
      case BUSY ->
          new S3Exception(S3Code.SLOW_DOWN, "Please reduce your request rate: " + e.getMessage())
              .retryAfter(Duration.ofSeconds(1));
      case BAD_HOST ->
          denied(e.getMessage() + ". Addresses such as BUCKET.DOMAIN need the entry *.DOMAIN");
      case HEAD_TOO_LARGE ->
          new S3Exception(
                  S3Code.REQUEST_HEADER_SECTION_TOO_LARGE,
                  "Your request is too large: " + e.getMessage())
              .detail("MaxSizeAllowed", Integer.toString(BlockWire.MAX_HEAD_BYTES));
      default ->
          new S3Exception(
              S3Code.INVALID_REQUEST, "the request is not well-formed HTTP/1.1: " + e.getMessage());
    };
  }

  static S3Exception denied(@Nullable String reason) {
    return new S3Exception(S3Code.ACCESS_DENIED, "Access Denied: " + reason);
  }

  static S3Exception noSuchBucket(String name) {
    String message = "The specified bucket does not exist: no volume is called '" + name + "'";
    return new S3Exception(S3Code.NO_SUCH_BUCKET, message).detail("BucketName", name);
  }

  /** What a failed read means to an S3 client. Nothing else turns one into a status. */
  static S3Exception of(ReadException e, S3Request request) {
    String message = String.valueOf(e.getMessage());
    return switch (e.kind()) {
      case NOT_FOUND ->
          request.key().isEmpty()
              ? new S3Exception(S3Code.NO_SUCH_BUCKET, message)
                  .detail("BucketName", request.bucket())
              : new S3Exception(S3Code.NO_SUCH_KEY, message).detail("Key", request.key());
      case DENIED -> new S3Exception(S3Code.ACCESS_DENIED, message);
      case ARCHIVED -> new S3Exception(S3Code.INVALID_OBJECT_STATE, message);
      case THROTTLED, BUSY -> new S3Exception(S3Code.SLOW_DOWN, message).retryAfter(e.retryAfter());
      case CHANGED, UNAVAILABLE ->
          new S3Exception(S3Code.SERVICE_UNAVAILABLE, message).retryAfter(e.retryAfter());
    };
  }

  /** One more element of the error document. */
  S3Exception detail(String name, String value) {
    details.put(name, value);
    return this;
  }

  /** One more header of the response. */
  S3Exception header(String name, String value) {
    headers.put(name, value);
    return this;
  }

  /** {@code Retry-After} in whole seconds, at least 1. */
  S3Exception retryAfter(Duration wait) {
    return header("Retry-After", Long.toString(Math.max(1, wait.plusMillis(999).toSeconds())));
  }
}
