package io.blockring.origin.s3;

import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.remote.OriginCalls;
import io.blockring.origin.remote.OriginCalls.Question;
import io.blockring.origin.remote.ResponseHead;
import io.blockring.origin.remote.StoreRefusal;
import java.time.Clock;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;

/** Turns S3's refusals into what a caller can act on. {@link StoreRefusal} explains the rest. */
record S3Errors(String route) implements OriginCalls.Errors {

  private static final Set<String> THROTTLING =
      Set.of(
          "SlowDown",
          "SlowDownRead",
          "ServiceUnavailable",
          "Throttling",
          "ThrottlingException",
          "RequestLimitExceeded",
          "BandwidthLimitExceeded",
          "TooManyRequests");
  private static final Set<String> DENIALS =
      Set.of(
          "AccessDenied",
          "AllAccessDisabled",
          "AuthorizationHeaderMalformed",
          "RequestTimeTooSkewed");
  private static final Set<String> BAD_CREDENTIALS =
      Set.of(
          "ExpiredToken",
          "InvalidAccessKeyId",
          "InvalidSecurity",
          "InvalidToken",
          "InvalidTokenId",
          "SignatureDoesNotMatch",
          "TokenRefreshRequired");

  @Override
  public OriginException translate(Question question, Throwable thrown) {
    if (thrown instanceof S3Refusal refusal) {
      return refused(question, refusal);
    }
    if (thrown instanceof AwsServiceException refusal && refusal.awsErrorDetails() != null) {
      AwsErrorDetails details = refusal.awsErrorDetails();
      var head =
          new ResponseHead(refusal.statusCode(), SdkTransport.headers(details.sdkHttpResponse()));
      String code = Objects.toString(details.errorCode(), "");
      return refused(
          question, new S3Refusal(head, code, Objects.toString(details.errorMessage(), "")));
    }
    return StoreRefusal.translate(question, thrown);
  }

  private static OriginException refused(Question question, S3Refusal refusal) {
    int status = refusal.status();
    String code = refusal.code;
    String shown = code.isEmpty() ? "without an S3 error code" : code;
    String message = refusal.getMessage();
    StringBuilder text =
        new StringBuilder(question.what()).append(": ").append(status).append(' ').append(shown);
    if (message != null && !message.isBlank()) {
      text.append(": ").append(StoreRefusal.shortened(message));
    }
    if (refusal.isDoubtful()) {
      return new OriginException(
          Kind.UNAVAILABLE, text + StoreRefusal.FOREIGN, refusal.head.retryAfter(), refusal);
    }
    Kind kind = kind(status, code, question.isPinned());
    text.append(
        code.equals("AccessDenied") && question.what().matches("(?s)(PUT|POST) .*")
            ? " (a bucket's policy may demand the settings encryption, kmsKey or storageClass)"
            : hint(status, code, refusal.head.header("x-amz-bucket-region"), question.isPinned()));
    if (status == 401 || BAD_CREDENTIALS.contains(code)) {
      return OriginException.ofCredentials(text.toString(), refusal);
    }
    Duration retryAfter =
        kind == Kind.THROTTLED || kind == Kind.UNAVAILABLE
            ? refusal.head.retryAfter()
            : Duration.ZERO;
    return new OriginException(kind, text.toString(), retryAfter, refusal);
  }

  /** Returns the meaning of a refusal that is the store's own, or says nothing about a key. */
  private static Kind kind(int status, String code, boolean isPinned) {
    if (THROTTLING.contains(code)) {
      return Kind.THROTTLED;
    }
    if (code.equals("InvalidObjectState")) {
      return Kind.ARCHIVED;
    }
    if (DENIALS.contains(code)) {
      return Kind.DENIED;
    }
    return switch (status) {
      // Redirects are not followed: the bucket is not at this endpoint.
      case 301, 307, 308 -> Kind.NO_BUCKET;
      // A request without a body is refused without a code: HEAD with an expired token gives this.
      case 400 -> code.equals("KeyTooLongError") ? Kind.NOT_FOUND : badRequest(code);
      case 403 -> Kind.DENIED;
      case 404 -> missing(code, isPinned);
      case 405, 412, 416 -> isPinned ? Kind.CHANGED : Kind.BROKEN;
      case 429, 503 -> Kind.THROTTLED;
      default -> status >= 500 ? Kind.UNAVAILABLE : Kind.BROKEN;
    };
  }

  private static Kind badRequest(String code) {
    return switch (code) {
      case "" -> Kind.DENIED;
      case "RequestTimeout" -> Kind.UNAVAILABLE;
      default -> Kind.BROKEN;
    };
  }

  private static Kind missing(String code, boolean isPinned) {
    return switch (code) {
      case "NoSuchBucket" -> Kind.NO_BUCKET;
      case "", "NoSuchKey", "NoSuchVersion", "NotFound" -> isPinned ? Kind.CHANGED : Kind.NOT_FOUND;
      // Something else is missing, so there is no reason to believe that the key is gone.
      default -> Kind.UNAVAILABLE;
    };
  }

  private static String hint(int status, String code, String bucketRegion, boolean isPinned) {
    if (status == 301 || status == 307 || status == 308 || code.startsWith("AuthorizationHeader")) {
      return bucketRegion.isEmpty()
          ? " (the bucket is not at this endpoint or in this region)"
          : " (the bucket is in region " + bucketRegion + ": set region to it)";
    }
    return switch (code) {
      case "AccessDenied" ->
          " (a missing key looks like this too where s3:ListBucket is not allowed;"
              + " a requester-pays bucket needs the setting requesterPays)";
      case "NoSuchKey" -> isPinned ? " (the key was deleted)" : "";
      case "InvalidObjectState" -> " (the object is archived: restore it in the bucket)";
      case "RequestTimeTooSkewed" -> " (this machine's clock and the bucket's differ too much)";
      default -> "";
    };
  }

  /**
   * A refusal cures a wrong clock, because later requests are signed with the bucket's time. The
   * refusal of a HEAD has no code, so only its date can show this.
   */
  @Override
  public boolean isCured(OriginException e) {
    return e.kind() == Kind.DENIED
        && e.getCause() instanceof S3Refusal refusal
        && S3Connection.isSkewed(refusal.head, Clock.systemUTC());
  }
}
