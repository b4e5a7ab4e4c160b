package io.blockring.origin.s3;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.RetryBudget;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.ObjectChecksum.Algorithm;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.remote.ConfirmedBody;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.NameSource;
import io.blockring.origin.remote.OriginCalls;
import io.blockring.origin.remote.OriginCalls.Question;
import io.blockring.origin.remote.RangeCheck;
import io.blockring.origin.remote.SortedListings;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ChecksumMode;
import software.amazon.awssdk.services.s3.model.ChecksumType;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectRequest;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * A bucket, or the part of it below a prefix. This class makes S3's requests, {@link OriginCalls}
 * sends them, {@link S3Answers} checks who has answered, and {@link S3Errors} says what a refusal
 * means.
 */
public final class S3Origin implements Origin {
  static final int RANGE_NOT_SATISFIABLE = 416;

  private final OriginSettings settings;
  private final String bucket;
  private final String prefix;
  private final BucketClock clock = new BucketClock();
  private final S3Connection connection;
  private final S3Client s3;
  private final S3Answers answers;
  private final OriginCalls calls;
  private final S3Identities identities;
  private final OriginCounters counters;
  private final SortedListings listings;

  /** Once anything was found in the bucket, a 404 without a code is about the key. */
  private volatile boolean isBucketKnown;

  @GuardedBy("this")
  private @Nullable S3Relay relay;

  S3Origin(OriginSettings settings, OriginCounters counters) {
    this.settings = settings;
    this.bucket = settings.location().bucket();
    this.prefix = settings.location().prefix();
    this.connection = S3Connection.open(settings, clock);
    this.s3 = connection.s3();
    this.answers = new S3Answers(s3, counters);
    this.identities = new S3Identities(settings.identityMode());
    this.counters = counters;
    this.calls = new OriginCalls(settings, counters, new S3Errors(connection.route()));
    this.listings =
        new SortedListings(
            new S3Listing(bucket, prefix, this::listObjects),
            settings.options().flag("unorderedListing") || S3Listing.isDirectoryBucket(bucket),
            SortedListings.WINDOW_NAMES);
  }

  @Override
  public ObjectMetadata head(String key, long deadlineNanos) throws OriginException {
    try {
      HeadObjectResponse head = head(key, HeadObjectRequest.builder(), deadlineNanos);
      Long size = head.contentLength();
      if (size == null) {
        throw new OriginException(
            Kind.BROKEN, "HEAD " + address(key) + ": the answer has no Content-Length");
      }
      isBucketKnown = true;
      return identities.metadata(head.sdkHttpResponse(), size);
    } catch (OriginException e) {
      if (e.kind() == Kind.NOT_FOUND
          && !isBucketKnown
          && e.getCause() instanceof S3Exception refusal
          && S3Answers.code(refusal).isEmpty()) {
        requireBucket(deadlineNanos);
      }
      throw e;
    }
  }

  /** HEAD answers carry no code, so a missing bucket looks like a missing key: asks once more. */
  private void requireBucket(long deadlineNanos) throws OriginException {
    String what = "HEAD s3://" + bucket;
    try {
      ask(what, deadlineNanos, () -> answers.headBucket(bucket));
    } catch (OriginException e) {
      if (e.kind() == Kind.NOT_FOUND || e.kind() == Kind.NO_BUCKET) {
        throw new OriginException(Kind.NO_BUCKET, what + ": there is no such bucket", e);
      }
      if (e.kind() != Kind.DENIED) {
        throw e; // Only a denial shows that the bucket exists.
      }
    }
    isBucketKnown = true;
  }

  @Override
  public Body getFirst(String key, int maxBytes, long deadlineNanos) throws OriginException {
    Origin.requirePositive("maxBytes", maxBytes);
    String what = "GET " + address(key) + " bytes 0+" + maxBytes;
    GetObjectRequest request = request(key, 0, maxBytes).build();
    for (int attempt = 1; ; attempt++) {
      Body body =
          get(
              new Question(what, false),
              request,
              deadlineNanos,
              head ->
                  check(what, head)
                      .first(maxBytes, size -> identities.metadata(head.sdkHttpResponse(), size)));
      if (body != null) {
        return confirmed(body, key, body.metadata().identity(), deadlineNanos);
      }
      // A range from 0 has no byte, so the object is empty. That answer has no identity.
      ObjectMetadata metadata = head(key, deadlineNanos);
      if (metadata.size() == 0) {
        return new Origin.EmptyBody(metadata);
      }
      if (attempt == 2) { // The first time, an overwrite between the two requests explains it.
        throw new OriginException(
            Kind.BROKEN, what + ": answered 416, but HEAD says " + metadata.size() + " bytes");
      }
    }
  }

  @Override
  public Body getRange(
      String key, Identity identity, long size, long offset, int length, long deadlineNanos)
      throws OriginException {
    Origin.requireRange(key, size, offset, length);
    String what = "GET " + address(key) + " bytes " + offset + "+" + length;
    GetObjectRequest.Builder request = request(key, offset, length);
    OriginCalls.HeadCheck<GetObjectResponse> isAsked =
        head -> {
          RangeCheck check = check(what, head);
          switch (identity.kind()) {
            case VERSION_ID -> check.requireIdentity(identity, head.versionId());
            case ETAG, WRITE -> {
              String etag = S3Identities.quoted(head.eTag());
              check.requireIdentity(new Identity(Identity.Kind.ETAG, etagOf(identity)), etag);
              String writeId = identities.writeId(head.sdkHttpResponse());
              if (!Identity.ofWrite(writeId, etag).equals(identity)) {
                throw new OriginException(
                    Kind.CHANGED, what + ": was written again with the ETag " + etag);
              }
            }
            case WEAK, FILE, CONTENT ->
                requireWeak(what, identity, head.sdkHttpResponse(), check.objectSize());
          }
          return check.range(identities.metadata(head.sdkHttpResponse(), size), offset, length);
        };
    switch (identity.kind()) {
      case VERSION_ID -> {
        Body current = getIfCurrent(what, request.build(), identity, isAsked, deadlineNanos);
        if (current != null) {
          return current;
        }
        request.versionId(identity.value());
      }
      case ETAG, WRITE -> request.ifMatch(etagOf(identity));
      case WEAK -> {} // If-Match takes no weak ETag; the answer is compared instead.
      case FILE, CONTENT -> throw new IllegalArgumentException(identity + " is not of a bucket");
    }
    Body body = get(new Question(what, true), request.build(), deadlineNanos, isAsked);
    return confirmed(Objects.requireNonNull(body), key, identity, deadlineNanos);
  }

  private static String etagOf(Identity identity) {
    int start = identity.kind() == Identity.Kind.WRITE ? identity.value().indexOf('"') : 0;
    return identity.value().substring(Math.max(0, start));
  }

  /**
   * Decides whether a version may be read by its id, which any reader can name. The bucket is first
   * asked for the current version, so the usual read costs no further request (ADR 0055).
   *
   * @return null when the key has been overwritten; its open files may read on
   * @throws OriginException of kind CHANGED when the key is deleted, or the volume uses no ids
   */
  private @Nullable Body getIfCurrent(
      String what,
      GetObjectRequest request,
      Identity version,
      OriginCalls.HeadCheck<GetObjectResponse> isAsked,
      long deadlineNanos)
      throws OriginException {
    if (identities.mode() == IdentityMode.ETAG) {
      throw new OriginException(
          Kind.CHANGED, what + ": a volume with identity: etag does not read " + version);
    }
    try {
      return get(
          new Question(what, false),
          request,
          deadlineNanos,
          head -> {
            if (!version.value().equals(head.versionId())) {
              throw new OriginException(Kind.CHANGED, what + ": another version is current");
            }
            return isAsked.check(head);
          });
    } catch (OriginException e) {
      if (e.kind() == Kind.NOT_FOUND) {
        throw new OriginException(
            Kind.CHANGED, what + ": the key is deleted, so " + version + " is not read", e);
      }
      if (e.kind() != Kind.CHANGED && e.kind() != Kind.ARCHIVED) {
        throw e;
      }
      return null;
    }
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
        () -> answers.head(HeadObjectRequest.builder().bucket(bucket).key(prefix + key).build());
    HeadObjectResponse head = calls.ask(new Question(what, true), deadlineNanos, send);
    requireWeak(what, identity, head.sdkHttpResponse(), size(head));
  }

  /** Refuses the headers of a HEAD or GET unless they show this weak identity. */
  private static void requireWeak(String what, Identity asked, SdkHttpResponse response, long size)
      throws OriginException {
    Identity given = S3Identities.weak(response, size);
    if (!given.equals(asked)) {
      throw new OriginException(Kind.CHANGED, "%s: was %s, is %s".formatted(what, asked, given));
    }
  }

  private static long size(HeadObjectResponse head) {
    return Objects.requireNonNullElse(head.contentLength(), -1L);
  }

  @Override
  public boolean listsTreesCheaply() {
    return listings.canSeek();
  }

  @Override
  public ListPage list(
      String listPrefix,
      String delimiter,
      @Nullable String startAfter,
      int maxKeys,
      long deadlineNanos)
      throws OriginException {
    Origin.requirePositive("maxKeys", maxKeys);
    var query = new NameSource.Query(listPrefix, delimiter, startAfter == null ? "" : startAfter);
    ListPage page = listings.page(query, maxKeys, deadlineNanos);
    isBucketKnown = true;
    return page;
  }

  private ListObjectsV2Response listObjects(
      String what, ListObjectsV2Request request, long deadlineNanos) throws OriginException {
    var answer = ask(what, deadlineNanos, () -> answers.list(request));
    counters.lastListingEpochMillis.set(S3Identities.epochMillis(answer.sdkHttpResponse(), "Date"));
    return answer;
  }

  @Override
  public String md5(String key, long deadlineNanos) throws OriginException {
    return S3Identities.md5(head(key, HeadObjectRequest.builder(), deadlineNanos));
  }

  HeadObjectResponse head(String key, HeadObjectRequest.Builder request, long deadlineNanos)
      throws OriginException {
    request.bucket(bucket).key(prefix + key);
    return ask("HEAD " + address(key), deadlineNanos, () -> answers.head(request.build()));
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
      String value = S3Errors.header(head.sdkHttpResponse(), algorithm.header());
      // Stores that name no type end a composite checksum with a dash and the number of parts.
      boolean isComposite = head.checksumType() == ChecksumType.COMPOSITE || value.contains("-");
      if (!value.isEmpty() && !isComposite) {
        return new ObjectChecksum(algorithm, value);
      }
    }
    return null;
  }

  S3Client client() {
    return s3;
  }

  /** Returns what S3 clients can ask the bucket besides bytes and current names. */
  public BucketDetails details() {
    return new BucketDetails(this, s3, bucket, prefix);
  }

  /** Returns the relay for clients' writes. It is opened at its first use. */
  public synchronized S3Relay relay() {
    if (relay == null) {
      relay = new S3Relay(settings, clock);
    }
    return relay;
  }

  @Override
  public OriginWriter writer() {
    return new S3Writer(relay(), settings.location());
  }

  @Override
  public RetryBudget retries() {
    return calls.retries();
  }

  @Override
  public synchronized void close() {
    if (relay != null) {
      relay.close();
    }
    calls.close();
    connection.close();
  }

  S3Answers answers() {
    return answers;
  }

  OriginCalls calls() {
    return calls;
  }

  /** Asks about whatever version is current, for an answer that has no body to stream. */
  <A> A ask(String what, long deadlineNanos, Callable<A> send) throws OriginException {
    return calls.ask(new Question(what, false), deadlineNanos, send);
  }

  /** Returns null when the question is not pinned and the object has no byte in the range. */
  @Nullable Body get(
      Question question,
      GetObjectRequest request,
      long deadlineNanos,
      OriginCalls.HeadCheck<GetObjectResponse> check)
      throws OriginException {
    Callable<Optional<Download<GetObjectResponse>>> send =
        () -> {
          try {
            var stream = answers.get(request);
            return Optional.of(new Download<>(stream.response(), stream, stream::abort));
          } catch (S3Exception e) {
            if (e.statusCode() == RANGE_NOT_SATISFIABLE && !question.isPinned()) {
              return Optional.empty();
            }
            throw e;
          }
        };
    Body body = calls.get(question, deadlineNanos, send, check);
    if (body != null) {
      isBucketKnown = true;
    }
    return body;
  }

  static RangeCheck check(String what, GetObjectResponse head) {
    return new RangeCheck(
        what, head.sdkHttpResponse().statusCode(), head.contentRange(), head.contentLength());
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
