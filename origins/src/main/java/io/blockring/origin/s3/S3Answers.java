package io.blockring.origin.s3;

import static io.blockring.origin.s3.S3Errors.header;

import io.blockring.origin.OriginCounters;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.sync.ResponseTransformer;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.EncodingType;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadBucketResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectRequest;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * Sends reads, and tells the store's answers from those of a proxy in front of it. An S3 document
 * or the store's request id proves who has answered. Some stores send neither, so a doubtful answer
 * is confirmed by a request whose answer has a body: a HEAD by a GET, and a GET by a listing.
 *
 * <p>A confirmation uses the permit and the deadline of the request that it confirms. The counters
 * show it as one more request, an abandoned one.
 */
record S3Answers(S3Client s3, OriginCounters counters) {
  /** A store without key order may list other names with the same beginning before the key. */
  private static final int CONFIRMING_NAMES = 32;

  /** Something other than the store has answered. */
  static final class Foreign extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private Foreign(String answer) {
      super(answer);
    }
  }

  /** A listing has confirmed that the key, or the version that was asked for, is gone. */
  static final class Gone extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private Gone(int status) {
      super(status + " without an S3 error code, and a listing confirms it");
    }
  }

  HeadObjectResponse head(HeadObjectRequest request) {
    HeadObjectResponse head;
    try {
      head = withoutInventedCode(() -> s3.headObject(request));
    } catch (S3Exception refusal) {
      if (!isDoubtful(refusal)) {
        throw refusal;
      }
      throwRefusalOfGet(request);
      counters.abandoned.increment();
      // The key is new, or the store has just come back.
      head = withoutInventedCode(() -> s3.headObject(request));
    }
    if (mayBeErrorPage(head.sdkHttpResponse(), request.ifMatch())) {
      requireListed(request.bucket(), request.key(), head.sdkHttpResponse());
    }
    return head;
  }

  HeadBucketResponse headBucket(String bucket) {
    return withoutInventedCode(() -> s3.headBucket(request -> request.bucket(bucket)));
  }

  /** The SDK calls every 404 of a HEAD NoSuchKey or NoSuchBucket, although it has no body. */
  private static <A> A withoutInventedCode(Supplier<A> head) {
    try {
      return head.get();
    } catch (S3Exception refusal) {
      if (refusal.statusCode() != 404 || refusal.awsErrorDetails() == null) {
        throw refusal;
      }
      AwsErrorDetails details = refusal.awsErrorDetails().toBuilder().errorCode("").build();
      throw S3Exception.builder().statusCode(404).awsErrorDetails(details).build();
    }
  }

  /** Returns if a GET finds the object. */
  private void throwRefusalOfGet(HeadObjectRequest head) {
    counters.abandoned.increment();
    var request = GetObjectRequest.builder().bucket(head.bucket()).key(head.key());
    request.versionId(head.versionId()).ifMatch(head.ifMatch()).range("bytes=0-0");
    try {
      get(request.build()).abort();
    } catch (S3Exception refusal) {
      if (refusal.statusCode() != S3Origin.RANGE_NOT_SATISFIABLE) { // That is an empty object.
        throw refusal;
      }
    }
  }

  /** The caller closes or aborts the stream. */
  ResponseInputStream<GetObjectResponse> get(GetObjectRequest request) {
    ResponseInputStream<GetObjectResponse> stream;
    try {
      // The SDK needs no timeout of its own, because an alarm watches the stream.
      stream = s3.getObject(request, ResponseTransformer.toInputStream(Duration.ZERO));
    } catch (S3Exception refusal) {
      throw isDoubtful(refusal) && isGone(request, refusal.statusCode())
          ? new Gone(refusal.statusCode())
          : refusal;
    }
    SdkHttpResponse head = stream.response().sdkHttpResponse();
    try {
      if (mayBeErrorPage(head, request.ifMatch())) {
        requireListed(request.bucket(), request.key(), head);
      }
      return stream;
    } catch (RuntimeException e) {
      stream.abort();
      throw e;
    }
  }

  private boolean isGone(GetObjectRequest request, int status) {
    String etag = request.ifMatch();
    boolean isOfCondition = status == 412 || status == S3Origin.RANGE_NOT_SATISFIABLE;
    if (status != 404 && !(isOfCondition && etag != null)) {
      return false;
    }
    ListObjectsV2Response page = namesLike(request.bucket(), request.key());
    S3Object listed = page == null ? null : find(page, request.key());
    return listed == null || (etag != null && !etag.equals(S3Identities.quoted(listed.eTag())));
  }

  private void requireListed(String bucket, String key, SdkHttpResponse answer) {
    ListObjectsV2Response page = namesLike(bucket, key);
    if (page == null) {
      return;
    }
    String range = header(answer, "Content-Range");
    String size =
        range.isEmpty()
            ? header(answer, "Content-Length")
            : range.substring(range.lastIndexOf('/') + 1);
    S3Object listed = find(page, key);
    boolean isPlausible =
        listed == null
            // A gateway answers for a directory, but does not list it as an object.
            ? key.endsWith("/") || Boolean.TRUE.equals(page.isTruncated())
            : size.equals(String.valueOf(listed.size()));
    if (!isPlausible) {
      throw new Foreign(answer.statusCode() + " with an object that a listing does not show");
    }
  }

  /** Returns null if the store denies the listing. That too shows that the store answers. */
  private @Nullable ListObjectsV2Response namesLike(String bucket, String key) {
    counters.abandoned.increment();
    var request = ListObjectsV2Request.builder().bucket(bucket).prefix(key).delimiter("/");
    try {
      return list(request.maxKeys(CONFIRMING_NAMES).encodingType(EncodingType.URL).build());
    } catch (S3Exception refusal) {
      if (code(refusal).equals("AccessDenied")) {
        return null;
      }
      throw refusal;
    }
  }

  private static @Nullable S3Object find(ListObjectsV2Response page, String key) {
    return page.contents().stream().filter(one -> key.equals(one.key())).findAny().orElse(null);
  }

  ListObjectsV2Response list(ListObjectsV2Request request) {
    ListObjectsV2Response page = listing(() -> s3.listObjectsV2(request));
    requireListing(
        page.isTruncated() != null
            || page.keyCount() != null
            || page.name() != null
            || page.hasContents()
            || page.hasCommonPrefixes());
    return page;
  }

  ListObjectVersionsResponse versions(ListObjectVersionsRequest request) {
    ListObjectVersionsResponse page = listing(() -> s3.listObjectVersions(request));
    requireListing(page.isTruncated() != null || page.name() != null || page.hasVersions());
    return page;
  }

  /** A listing names no key, so only its bucket can be missing. */
  private static <P> P listing(Supplier<P> send) {
    try {
      return send.get();
    } catch (S3Exception refusal) {
      throw refusal.statusCode() == 404 && !code(refusal).equals("NoSuchBucket")
          ? new Foreign("404 without the S3 error code NoSuchBucket")
          : refusal;
    }
  }

  /** The SDK reads an empty body, and any well-formed page, as a listing without names. */
  private static void requireListing(boolean hasFieldOfListing) {
    if (!hasFieldOfListing) {
      throw new Foreign("200 without a listing");
    }
  }

  /** Returns whether a refusal would say something about a key, but may be a proxy's. */
  static boolean isDoubtful(AwsServiceException refusal) {
    int status = refusal.statusCode();
    return status < 500 && status != 429 && code(refusal).isEmpty() && !isMarked(refusal);
  }

  /** Returns whether a refusal has the store's request id, and is no page of a web server. */
  private static boolean isMarked(AwsServiceException refusal) {
    AwsErrorDetails details = refusal.awsErrorDetails();
    SdkHttpResponse response = details == null ? null : details.sdkHttpResponse();
    return hasRequestId(response) && !isHtml(response);
  }

  /** Returns the code in the error document, or "" if there is no such document. */
  static String code(AwsServiceException refusal) {
    AwsErrorDetails details = refusal.awsErrorDetails();
    return details == null ? "" : Objects.requireNonNullElse(details.errorCode(), "");
  }

  private static boolean mayBeErrorPage(SdkHttpResponse success, @Nullable String askedEtag) {
    String etag = S3Identities.quoted(header(success, "ETag"));
    boolean hasVersion = !etag.isEmpty() || !header(success, "Last-Modified").isEmpty();
    return !hasRequestId(success) && !etag.equals(askedEtag) && (isHtml(success) || !hasVersion);
  }

  /** The header x-amzn-RequestId does not count, because Amazon's API Gateway sends it too. */
  private static boolean hasRequestId(@Nullable SdkHttpResponse response) {
    return !header(response, "x-amz-request-id").isEmpty();
  }

  private static boolean isHtml(@Nullable SdkHttpResponse response) {
    return header(response, "Content-Type").toLowerCase(Locale.ROOT).startsWith("text/html");
  }
}
