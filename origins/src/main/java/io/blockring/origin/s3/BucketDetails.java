package io.blockring.origin.s3;

import static java.util.Objects.requireNonNullElse;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.remote.OriginCalls.Question;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttribute;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ChecksumMode;
import software.amazon.awssdk.services.s3.model.EncodingType;
import software.amazon.awssdk.services.s3.model.HeadObjectRequest;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * What S3 clients can ask a bucket besides bytes and current names. Each call is one request, with
 * the connections, limits and credentials of the origin.
 */
public record BucketDetails(S3Origin origin, S3Client s3, String bucket, String volumePrefix) {
  private static final Pattern CONTENT_RANGE = Pattern.compile("bytes (\\d{1,18})-.*");
  private static final Set<String> REJECTIONS =
      Set.of(
          "InvalidArgument",
          "InvalidRequest",
          "MethodNotAllowed",
          "NoSuchVersion",
          "NotImplemented");

  /**
   * One part of a multipart upload.
   *
   * @param offset where it begins in the object; -1 when the bucket does not say
   * @param length in bytes
   * @param count how many parts the object has; 0 when the object is in one piece
   */
  public record Part(long offset, long length, int count) {}

  /** The owner of objects. Unknown values are empty. */
  public record Owner(String id, String displayName) {
    public static final Owner UNKNOWN = new Owner("", "");
  }

  /** The bucket's own XML, and the headers that belong to it. */
  public record Document(String xml, Map<String, String> headers) {}

  /**
   * A place in a listing of versions. The key is empty before the first and after the last version.
   */
  public record Marker(String key, String versionId) {}

  /** A version of an object, a delete marker, or a common prefix. */
  public record ListedVersion(
      ListPage.Entry entry,
      String versionId,
      boolean isLatest,
      boolean isDeleteMarker,
      Owner owner) {}

  /** One page of ListObjectVersions. */
  public record VersionPage(List<ListedVersion> versions, Marker next) {}

  /** The bucket rejects the request itself, so asking again cannot help. */
  public static final class Rejection extends Exception {
    private static final long serialVersionUID = 1L;
    private final String code;

    public Rejection(String code, String message) {
      super(message);
      this.code = code;
    }

    /** S3's error code. */
    public String code() {
      return code;
    }
  }

  /**
   * Where a part lies in the version with this ETag.
   *
   * @param number from 1 to the count that part 1 names
   * @throws OriginException of kind CHANGED when the key has another version now
   */
  public Part part(String key, String etag, int number, long deadlineNanos)
      throws OriginException, Rejection {
    String what = "HEAD " + origin.address(key) + " part " + number;
    var request = head(key).ifMatch(etag).partNumber(number).build();
    var head = ask(new Question(what, true), deadlineNanos, () -> origin.answers().head(request));
    if (!S3Identities.quoted(head.eTag()).equals(etag)) {
      throw new OriginException(
          Kind.CHANGED, what + ": the ETag is " + head.eTag() + ", not " + etag);
    }
    Matcher range = CONTENT_RANGE.matcher(text(head.contentRange()));
    return new Part(
        range.matches() ? Long.parseLong(range.group(1)) : -1,
        requireNonNullElse(head.contentLength(), -1L),
        requireNonNullElse(head.partsCount(), 0));
  }

  /** The {@code x-amz-checksum-*} headers of an object; none when the key has another ETag now. */
  public Map<String, String> checksums(String key, String etag, long deadlineNanos)
      throws OriginException, Rejection {
    var request = head(key).checksumMode(ChecksumMode.ENABLED).build();
    var head = ask(question("HEAD", key), deadlineNanos, () -> origin.answers().head(request));
    if (!S3Identities.quoted(head.eTag()).equals(etag)) {
      return Map.of();
    }
    return Map.copyOf(
        S3Identities.headers(head.sdkHttpResponse(), name -> name.startsWith("x-amz-checksum-")));
  }

  private HeadObjectRequest.Builder head(String key) {
    return HeadObjectRequest.builder().bucket(bucket).key(volumePrefix + key);
  }

  /** The owner of the first object under a prefix. */
  public Owner owner(String prefix, long deadlineNanos) throws OriginException, Rejection {
    var request = ListObjectsV2Request.builder().bucket(bucket).prefix(volumePrefix + prefix);
    request.maxKeys(1).fetchOwner(true).encodingType(EncodingType.URL);
    var page =
        ask(question("LIST", prefix), deadlineNanos, () -> origin.answers().list(request.build()));
    return page.contents().isEmpty() ? Owner.UNKNOWN : ownerOf(page.contents().getFirst().owner());
  }

  /** GetObjectTagging; of the current version without a version id. */
  public Document tagging(String key, @Nullable String versionId, long deadlineNanos)
      throws OriginException, Rejection {
    return document(
        key + "?tagging",
        Map.of(),
        deadlineNanos,
        with ->
            s3.getObjectTagging(
                r ->
                    r.bucket(bucket)
                        .key(volumePrefix + key)
                        .versionId(versionId)
                        .overrideConfiguration(with)));
  }

  /**
   * GetObjectAttributes.
   *
   * @param headers the request's headers, which select attributes and parts
   */
  public Document attributes(
      String key, @Nullable String versionId, Map<String, String> headers, long deadlineNanos)
      throws OriginException, Rejection {
    return document(
        key + "?attributes",
        headers,
        deadlineNanos,
        with ->
            s3.getObjectAttributes(
                r ->
                    r.bucket(bucket)
                        .key(volumePrefix + key)
                        .versionId(versionId)
                        .overrideConfiguration(with)));
  }

  /** GetBucketVersioning. */
  public Document versioning(long deadlineNanos) throws OriginException, Rejection {
    return document(
        "?versioning",
        Map.of(),
        deadlineNanos,
        with -> s3.getBucketVersioning(r -> r.bucket(bucket).overrideConfiguration(with)));
  }

  /** ListObjectVersions. */
  public VersionPage versions(
      String prefix, String delimiter, Marker after, int maxKeys, long deadlineNanos)
      throws OriginException, Rejection {
    var request =
        ListObjectVersionsRequest.builder()
            .bucket(bucket)
            .prefix(volumePrefix + prefix)
            .delimiter(delimiter.isEmpty() ? null : delimiter)
            .maxKeys(maxKeys)
            .encodingType(EncodingType.URL);
    // Without a marker this skips the object that marks the volume's own prefix as a folder.
    if (!after.key().isEmpty() || (prefix.isEmpty() && !volumePrefix.isEmpty())) {
      request
          .keyMarker(volumePrefix + after.key())
          .versionIdMarker(after.versionId().isEmpty() ? null : after.versionId());
    }
    Question question = question("LIST", prefix + "?versions");
    var page = ask(question, deadlineNanos, () -> origin.answers().versions(request.build()));
    List<ListedVersion> versions = new ArrayList<>();
    for (var one : page.versions()) {
      var entry =
          new ListPage.Entry(
              relative(one.key()),
              false,
              requireNonNullElse(one.size(), 0L),
              S3Identities.quoted(one.eTag()),
              S3Listing.millis(one.lastModified()),
              text(one.storageClassAsString()));
      boolean isLatest = Boolean.TRUE.equals(one.isLatest());
      versions.add(
          new ListedVersion(entry, text(one.versionId()), isLatest, false, ownerOf(one.owner())));
    }
    for (var one : page.deleteMarkers()) {
      var entry =
          new ListPage.Entry(
              relative(one.key()), false, 0, "", S3Listing.millis(one.lastModified()));
      boolean isLatest = Boolean.TRUE.equals(one.isLatest());
      versions.add(
          new ListedVersion(entry, text(one.versionId()), isLatest, true, ownerOf(one.owner())));
    }
    // The SDK has separated versions from delete markers; S3 lists each key's latest first.
    versions.sort(
        Comparator.comparing((ListedVersion one) -> one.entry().name(), KeyOrder.UTF_8)
            .thenComparing(one -> !one.isLatest())
            .thenComparingLong(one -> -one.entry().lastModifiedEpochMillis()));
    for (var one : page.commonPrefixes()) {
      var entry = new ListPage.Entry(relative(one.prefix()), true, 0, "", 0);
      versions.add(new ListedVersion(entry, "", false, false, Owner.UNKNOWN));
    }
    versions.removeIf(one -> one.entry().name().isEmpty());
    boolean isTruncated = Boolean.TRUE.equals(page.isTruncated());
    String nextKey = isTruncated ? relative(page.nextKeyMarker()) : "";
    if (isTruncated && nextKey.isEmpty()) {
      throw new OriginException(
          Kind.BROKEN,
          origin.address(prefix) + ": the listing of versions goes on, but names no key");
    }
    return new VersionPage(versions, new Marker(nextKey, text(page.nextVersionIdMarker())));
  }

  private String relative(@Nullable String key) throws OriginException {
    if (key == null || !key.startsWith(volumePrefix)) {
      throw new OriginException(
          Kind.BROKEN, "the bucket listed a version outside of " + origin.address(""));
    }
    return key.substring(volumePrefix.length());
  }

  private static Owner ownerOf(software.amazon.awssdk.services.s3.model.@Nullable Owner owner) {
    return owner == null ? Owner.UNKNOWN : new Owner(text(owner.id()), text(owner.displayName()));
  }

  private static String text(@Nullable String value) {
    return requireNonNullElse(value, "");
  }

  private Document document(
      String target,
      Map<String, String> headers,
      long deadlineNanos,
      Consumer<AwsRequestOverrideConfiguration> send)
      throws OriginException, Rejection {
    return ask(
        question("GET", target),
        deadlineNanos,
        () -> {
          Captured captured = new Captured(new StringBuilder(), new HashMap<>());
          var with =
              AwsRequestOverrideConfiguration.builder()
                  .putExecutionAttribute(XmlCapture.TARGET, captured);
          headers.forEach(with::putHeader);
          send.accept(with.build());
          return new Document(captured.xml().toString(), captured.headers());
        });
  }

  /** Returns a question about whatever version is current. */
  private Question question(String method, String target) {
    return new Question(method + " " + origin.address(target), false);
  }

  private <A> A ask(Question question, long deadlineNanos, Callable<A> send)
      throws OriginException, Rejection {
    try {
      return origin.calls().ask(question, deadlineNanos, send);
    } catch (OriginException e) {
      if (e.getCause() instanceof S3Exception refusal && refusal.awsErrorDetails() != null) {
        String code =
            refusal.statusCode() == 501
                ? "NotImplemented"
                : text(refusal.awsErrorDetails().errorCode());
        if (REJECTIONS.contains(code)) {
          throw new Rejection(code, text(e.getMessage()));
        }
      }
      throw e;
    }
  }

  private record Captured(StringBuilder xml, Map<String, String> headers) {}

  /** Copies an answer before the SDK parses it, for requests that have a {@link #TARGET}. */
  static final class XmlCapture implements ExecutionInterceptor {
    private static final ExecutionAttribute<Captured> TARGET =
        new ExecutionAttribute<>("BlockringXml");

    /** A longer document is cut off, so the SDK refuses it. */
    private static final int MAX_BYTES = 1 << 20;

    @Override
    public SdkHttpResponse modifyHttpResponse(
        Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
      Captured target = attributes.getAttribute(TARGET);
      SdkHttpResponse response = context.httpResponse();
      if (target == null) {
        return response;
      }
      for (String name : List.of("Last-Modified", "x-amz-version-id")) {
        target.headers().put(name, S3Errors.header(response, name));
      }
      // versitygw writes this date in an old format of HTTP, which the SDK refuses.
      return response.toBuilder().removeHeader("Last-Modified").build();
    }

    @Override
    public Optional<InputStream> modifyHttpResponseContent(
        Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
      Captured target = attributes.getAttribute(TARGET);
      if (target == null || context.responseBody().isEmpty()) {
        return context.responseBody();
      }
      try (InputStream in = context.responseBody().get()) {
        byte[] xml = in.readNBytes(MAX_BYTES);
        target.xml().append(new String(xml, StandardCharsets.UTF_8));
        return Optional.of(new ByteArrayInputStream(xml));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
