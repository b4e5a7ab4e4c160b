package io.blockring.origin.s3;

import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.cloud.Element;
import io.blockring.origin.remote.OriginCalls.Question;
import io.blockring.origin.remote.ResponseHead;
import io.blockring.origin.remote.StoreRefusal;
import java.util.Set;
import java.util.regex.Pattern;

/** A refusal whose meaning depends on S3's error code, and on who may have sent it. */
final class S3Refusal extends StoreRefusal {
  private static final long serialVersionUID = 1L;
  private static final String SSE_C = "stored using a form of Server Side Encryption";
  private static final Set<String> NO_KEY = Set.of("", "NoSuchKey", "NoSuchVersion", "NotFound");
  private static final Pattern THROTTLING =
      Pattern.compile(
          "SlowDown|SlowDownRead|ServiceUnavailable|Throttling|ThrottlingException"
              + "|RequestLimitExceeded|BandwidthLimitExceeded|TooManyRequests");
  private static final Pattern DENIALS =
      Pattern.compile(
          "AccessDenied|AllAccessDisabled|AuthorizationHeaderMalformed|RequestTimeTooSkewed");
  static final Pattern BAD_CREDENTIALS =
      Pattern.compile(
          "ExpiredToken|InvalidAccessKeyId|InvalidSecurity|InvalidToken|InvalidTokenId"
              + "|SignatureDoesNotMatch|TokenRefreshRequired");

  /** The code in the error document; empty if there is no such document. */
  final String code;

  S3Refusal(ResponseHead head, Element document) {
    Element error = document.text("Code").isEmpty() ? document.first("Error") : document;
    String code = error.text("Code");
    String message = error.text("Message").isBlank() ? "" : ": " + error.text("Message");
    String text = (code.isEmpty() ? "without an S3 error code" : code) + message;
    boolean isOfKeys = head.status() == 401 || BAD_CREDENTIALS.matcher(code).matches();
    super(head, text, usualKind(head), isOfKeys && !isDoubtful(head, code));
    this.code = code;
  }

  /** Returns whether this would say something about a key, but may be a proxy's answer. */
  boolean isDoubtful() {
    return isDoubtful(head, code);
  }

  private static boolean isDoubtful(ResponseHead head, String code) {
    boolean isMarked = S3Answers.hasRequestId(head) && !S3Answers.isHtml(head);
    return head.status() < 500 && head.status() != 429 && code.isEmpty() && !isMarked;
  }

  /** Returns whether the bytes of a write did not match their checksum. */
  boolean isDamaged() {
    return code.equals("BadDigest") || code.equals("XAmzContentChecksumMismatch");
  }

  @Override
  protected Kind meaning(Question question) {
    if (THROTTLING.matcher(code).matches() || isDamaged()) {
      return Kind.THROTTLED;
    }
    if (DENIALS.matcher(code).matches()) {
      return Kind.DENIED;
    }
    return switch (code) {
      case "InvalidObjectState" -> Kind.ARCHIVED;
      case "KeyTooLongError", "NoSuchUpload", "InvalidPart" -> Kind.NOT_FOUND;
      case "PreconditionFailed" -> question.isPinned() ? Kind.CHANGED : Kind.BROKEN;
      case "NoSuchBucket" -> Kind.NO_BUCKET;
      case "RequestTimeout" -> Kind.UNAVAILABLE;
      default -> isDoubtful() ? Kind.UNAVAILABLE : meaningOfStatus(question);
    };
  }

  private Kind meaningOfStatus(Question question) {
    return switch (status()) {
      // A copy or a completion has failed after the bucket had sent its status.
      case 200 -> Kind.UNAVAILABLE;
      // Redirects are not followed: the bucket is not at this endpoint.
      case 301, 307, 308 -> Kind.NO_BUCKET;
      // An object that needs its customer's encryption key (SSE-C) has no code of its own.
      case 400 -> code.isEmpty() || toString().contains(SSE_C) ? Kind.DENIED : Kind.BROKEN;
      // If something else is missing, there is no reason to believe that the key is gone.
      case 404 -> NO_KEY.contains(code) ? super.meaning(question) : Kind.UNAVAILABLE;
      case 405, 412, 416 -> question.isPinned() ? Kind.CHANGED : Kind.BROKEN;
      default -> kind();
    };
  }

  @Override
  protected String hint(Question question) {
    if (isDoubtful()) {
      return FOREIGN;
    }
    if (meaningOfStatus(question) == Kind.NO_BUCKET || code.startsWith("AuthorizationHeader")) {
      String bucketRegion = head.header("x-amz-bucket-region");
      return bucketRegion.isEmpty()
          ? " (the bucket is not at this endpoint or in this region)"
          : " (the bucket is in region " + bucketRegion + ": set region to it)";
    }
    return switch (code) {
      case "AccessDenied" ->
          question.what().matches("(?s)(PUT|POST) .*")
              ? " (a bucket's policy may demand the settings encryption or storageClass)"
              : " (a missing key looks like this too where s3:ListBucket is not allowed;"
                  + " a requester-pays bucket needs the setting requesterPays)";
      case "NoSuchKey" -> question.isPinned() ? " (the key was deleted)" : "";
      case "InvalidObjectState" -> " (the object is archived: restore it in the bucket)";
      case "RequestTimeTooSkewed" -> " (this machine's clock and the bucket's differ too much)";
      default -> isDamaged() ? " (the bytes were damaged on their way to the bucket)" : "";
    };
  }
}
