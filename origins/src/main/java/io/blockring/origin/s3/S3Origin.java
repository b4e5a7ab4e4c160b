package io.blockring.origin.s3;

import io.blockring.client.flow.RetryBudget;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.BucketDetails;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.ObjectChecksum.Algorithm;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimiter;
import io.blockring.origin.OriginLocation;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.s3.S3Calls.OpenCall;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.sync.ResponseTransformer;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ChecksumMode;
import software.amazon.awssdk.services.s3.model.ChecksumType;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectRequest;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * A bucket, or the part of it below a prefix. Asking is in {@link S3Calls}, what an answer must say
 * in {@link RangeCheck} and {@link S3Listing}, what a refusal means in {@link S3Errors}.
 */
public final class S3Origin implements Origin {
  private static final int RANGE_NOT_SATISFIABLE = 416;

  private final String bucket;
  private final String prefix;
  private final S3Connection connection;
  private final S3Client s3;
  private final RetryBudget retries = new RetryBudget(System::nanoTime);
  private final S3Calls calls;
  private final S3Identities identities;
  private final OriginCounters counters;
  private final S3Body.Alarms alarms;
  private final SortedListings listings;
  // Something was found there once: a 404 without a code is then about the key.
  private volatile boolean isBucketKnown;

  /** Opens a bucket. No request is made. */
  public S3Origin(
      OriginLocation.Bucket location, OriginSettings settings, OriginCounters counters) {
    this.bucket = location.bucket();
    this.prefix = location.prefix();
    this.connection = S3Connection.open(settings);
    this.s3 = connection.s3();
    this.identities = new S3Identities(settings.identityMode());
    this.counters = counters;
    int most = settings.limits().maxConcurrentRequests();
    OriginLimiter limiter =
        new OriginLimiter(location.toString(), most, OriginLimiter.MAX_WAITING, counters);
    this.calls = new S3Calls(limiter, settings.limits(), counters, retries);
    this.alarms = new S3Body.Alarms(bucket, settings.limits());
    this.listings =
        new SortedListings(
            settings.endpoint().isUnordered() || S3Listing.isDirectoryBucket(bucket),
            SortedListings.WINDOW_NAMES);
  }

  @Override
  public ObjectMetadata head(String key, long deadlineNanos) throws OriginException {
    String what = "HEAD " + address(key);
    try {
      HeadObjectResponse head = head(key, HeadObjectRequest.builder(), deadlineNanos);
      Long size = head.contentLength();
      if (size == null) {
        throw new OriginException(Kind.BROKEN, what + ": the answer has no Content-Length");
      }
      isBucketKnown = true;
      return identities.metadata(head.sdkHttpResponse(), size);
    } catch (OriginException e) {
      if (e.kind() == Kind.NOT_FOUND && !isBucketKnown) {
        requireBucket(deadlineNanos);
      }
      throw e;
    }
  }

  /** HEAD answers carry no code, so a missing bucket looks like a missing key: asks once more. */
  private void requireBucket(long deadlineNanos) throws OriginException {
    String what = "HEAD s3://" + bucket;
    try {
      ask(what, deadlineNanos, () -> s3.headBucket(h -> h.bucket(bucket)));
    } catch (OriginException e) {
      if (e.kind() == Kind.NOT_FOUND || e.kind() == Kind.NO_BUCKET) {
        throw new OriginException(Kind.NO_BUCKET, what + ": there is no such bucket", e);
      }
      if (e.kind() != Kind.DENIED) {
        throw e; // not known; a bucket that may not be asked about does exist
      }
    }
    isBucketKnown = true;
  }

  @Override
  public Body getFirst(String key, int maxBytes, long deadlineNanos) throws OriginException {
    if (maxBytes < 1) {
      throw new IllegalArgumentException("maxBytes: " + maxBytes + " is less than 1");
    }
    String what = "GET " + address(key) + " bytes 0+" + maxBytes;
    GetObjectRequest request = request(key, 0, maxBytes).build();
    for (int attempt = 1; ; attempt++) {
      var call = get(what, request, false, deadlineNanos);
      if (call.answer().stream() != null) {
        Body body =
            body(what, call, deadlineNanos, response -> check(what).first(response, maxBytes));
        return confirmed(body, key, body.metadata().identity(), deadlineNanos);
      }
      call.succeeded();
      // Nothing to read in a range from 0: the object is empty. The answer has no identity.
      ObjectMetadata metadata = head(key, deadlineNanos);
      if (metadata.size() == 0) {
        return new Origin.EmptyBody(metadata);
      }
      if (attempt == 2) { // once may be an overwrite between the two requests
        throw new OriginException(
            Kind.BROKEN, what + ": answered 416, but HEAD says " + metadata.size() + " bytes");
      }
    }
  }

  @Override
  public Body getRange(
      String key, Identity identity, long size, long offset, int length, long deadlineNanos)
      throws OriginException {
    if (offset < 0 || length < 1 || offset > size - length) {
      throw new IllegalArgumentException(
          "bytes " + offset + "+" + length + " are not in " + key + " of " + size + " bytes");
    }
    String what = "GET " + address(key) + " bytes " + offset + "+" + length;
    GetObjectRequest.Builder request = request(key, offset, length);
    switch (identity.kind()) {
      case VERSION_ID -> request.versionId(identity.value());
      case ETAG -> request.ifMatch(identity.value());
      case WEAK -> {} // If-Match takes no weak ETag; the answer is compared instead.
      case FILE -> throw new IllegalArgumentException(identity + " is not of a bucket");
    }
    var call = get(what, request.build(), true, deadlineNanos);
    HeadersCheck pinned = response -> check(what).pinned(response, identity, size, offset, length);
    return confirmed(body(what, call, deadlineNanos, pinned), key, identity, deadlineNanos);
  }

  private Body confirmed(Body body, String key, @Nullable Identity identity, long deadlineNanos) {
    if (identity == null || identity.kind() != Identity.Kind.WEAK || body.length() == 0) {
      return body;
    }
    return new ConfirmedBody(body, () -> requireUnchanged(key, identity, deadlineNanos));
  }

  private void requireUnchanged(String key, Identity identity, long deadlineNanos)
      throws OriginException {
    String what = "HEAD " + address(key) + " after its last byte";
    Callable<HeadObjectResponse> send =
        () -> s3.headObject(h -> h.bucket(bucket).key(prefix + key));
    HeadObjectResponse head = ask(what, true, deadlineNanos, send);
    check(what).requireWeak(head.sdkHttpResponse(), size(head), identity);
  }

  private static long size(HeadObjectResponse head) {
    return Objects.requireNonNullElse(head.contentLength(), -1L);
  }

  @Override
  public ListPage list(
      String listPrefix,
      String delimiter,
      @Nullable String startAfter,
      int maxKeys,
      long deadlineNanos)
      throws OriginException {
    if (maxKeys < 1) {
      throw new IllegalArgumentException("maxKeys: " + maxKeys + " is less than 1");
    }
    S3Listing.Ask ask =
        (what, request) -> {
          var answer = ask(what, deadlineNanos, () -> s3.listObjectsV2(request));
          counters.lastListingEpochMillis.set(
              S3Identities.epochMillis(answer.sdkHttpResponse(), "Date"));
          return answer;
        };
    String after = startAfter == null ? "" : startAfter;
    S3Listing listing = new S3Listing(bucket, prefix, listPrefix, delimiter, after);
    ListPage page = listings.page(listing, maxKeys, ask, deadlineNanos);
    isBucketKnown = true;
    return page;
  }

  @Override
  public String md5(String key, long deadlineNanos) throws OriginException {
    return S3Identities.md5(head(key, HeadObjectRequest.builder(), deadlineNanos));
  }

  HeadObjectResponse head(String key, HeadObjectRequest.Builder request, long deadlineNanos)
      throws OriginException {
    request.bucket(bucket).key(prefix + key);
    return ask("HEAD " + address(key), deadlineNanos, () -> s3.headObject(request.build()));
  }

  @Override
  public @Nullable ObjectChecksum checksum(String key, Identity identity, long deadlineNanos)
      throws OriginException {
    String versionId = identity.kind() == Identity.Kind.VERSION_ID ? identity.value() : null;
    var request = HeadObjectRequest.builder().versionId(versionId);
    HeadObjectResponse head = head(key, request.checksumMode(ChecksumMode.ENABLED), deadlineNanos);
    return identity.equals(identities.metadata(head.sdkHttpResponse(), size(head)).identity())
        ? ofWhole(head)
        : null;
  }

  /** A checksum of the parts' checksums says nothing about other parts. */
  private static @Nullable ObjectChecksum ofWhole(HeadObjectResponse head) {
    for (Algorithm algorithm : Algorithm.values()) {
      String value = Objects.toString(value(head, algorithm), "");
      // Stores that name no type end a composite checksum with a dash and the number of parts.
      boolean isComposite = head.checksumType() == ChecksumType.COMPOSITE || value.contains("-");
      if (!value.isEmpty() && !isComposite) {
        return new ObjectChecksum(algorithm, value);
      }
    }
    return null;
  }

  private static @Nullable String value(HeadObjectResponse head, Algorithm algorithm) {
    return switch (algorithm) {
      case CRC32C -> head.checksumCRC32C();
      case CRC32 -> head.checksumCRC32();
      case CRC64NVME -> head.checksumCRC64NVME();
      case SHA1 -> head.checksumSHA1();
      case SHA256 -> head.checksumSHA256();
    };
  }

  S3Client client() {
    return s3;
  }

  @Override
  public BucketDetails details() {
    return new S3Details(this, bucket, prefix);
  }

  @Override
  public RetryBudget retries() {
    return retries;
  }

  @Override
  public void close() {
    alarms.close();
    connection.close();
  }

  /** A whole answer without a body. */
  <A> A ask(String what, long deadlineNanos, Callable<A> send) throws OriginException {
    return ask(what, false, deadlineNanos, send);
  }

  <A> A ask(String what, boolean isPinned, long deadlineNanos, Callable<A> send)
      throws OriginException {
    OpenCall<A> call =
        calls.ask(new S3Calls.Question<>(what, send, _ -> {}, isPinned), deadlineNanos);
    call.succeeded();
    return call.answer();
  }

  /** The stream of a GET; null when there is nothing in the range. */
  record Got(@Nullable ResponseInputStream<GetObjectResponse> stream) {
    void discard() {
      if (stream != null) {
        stream.abort();
      }
    }
  }

  interface HeadersCheck {
    RangeCheck.Expected check(GetObjectResponse response) throws OriginException;
  }

  OpenCall<Got> get(String what, GetObjectRequest request, boolean isPinned, long deadlineNanos)
      throws OriginException {
    Callable<Got> send =
        () -> {
          try {
            // Zero: our own alarm watches the stream.
            return new Got(s3.getObject(request, ResponseTransformer.toInputStream(Duration.ZERO)));
          } catch (S3Exception e) {
            if (e.statusCode() == RANGE_NOT_SATISFIABLE && !isPinned) {
              return new Got(null);
            }
            throw e;
          }
        };
    return calls.ask(new S3Calls.Question<>(what, send, Got::discard, isPinned), deadlineNanos);
  }

  Body body(String what, OpenCall<Got> call, long deadlineNanos, HeadersCheck headers)
      throws OriginException {
    var stream = Objects.requireNonNull(call.answer().stream());
    try {
      RangeCheck.Expected expected = headers.check(stream.response());
      isBucketKnown = true;
      if (expected.length() == 0) {
        closeEmpty(stream);
        call.succeeded();
        return new Origin.EmptyBody(expected.metadata());
      }
      return new S3Body(what, call, stream, expected, counters, alarms, deadlineNanos);
    } catch (OriginException e) {
      stream.abort();
      call.failed(e.kind());
      throw e;
    } catch (RejectedExecutionException e) {
      stream.abort();
      call.failed(Kind.UNAVAILABLE);
      throw new OriginException(Kind.UNAVAILABLE, what + ": the origin was closed", e);
    }
  }

  /** Gives the connection back if that is possible. */
  private static void closeEmpty(ResponseInputStream<?> stream) {
    try {
      stream.close();
    } catch (IOException e) {
      stream.abort();
    }
  }

  RangeCheck check(String what) {
    return new RangeCheck(what, identities);
  }

  GetObjectRequest.Builder request(String key, long offset, int length) {
    return GetObjectRequest.builder()
        .bucket(bucket)
        .key(prefix + key)
        .range("bytes=" + offset + "-" + (offset + length - 1));
  }

  String address(String key) {
    return "s3://" + bucket + "/" + prefix + key;
  }
}
