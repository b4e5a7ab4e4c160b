package io.blockring.origin.s3;

import static java.util.Objects.requireNonNullElse;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.cloud.Element;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.OriginCalls.Question;
import io.blockring.origin.remote.ResponseHead;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What S3 clients can ask a bucket besides bytes and current names. Each call is one request, with
 * the connections, limits and credentials of the origin.
 */
public record BucketDetails(S3Origin origin) {
  private static final int MAX_DOCUMENT_BYTES = 1 << 20;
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
    String what = question("HEAD", key).what() + " part " + number;
    Map<String, String> query = Map.of("partNumber", "" + number);
    Callable<ResponseHead> send =
        () -> origin.answers.head(origin.prefix + key, query, Map.of("if-match", etag));
    ResponseHead head = ask(new Question(what, true), deadlineNanos, send);
    if (!S3Identities.etag(head).equals(etag)) {
      throw new OriginException(
          Kind.CHANGED, what + ": the ETag is " + head.header("etag") + ", not " + etag);
    }
    Matcher range = CONTENT_RANGE.matcher(head.header("content-range"));
    return new Part(
        range.matches() ? Long.parseLong(range.group(1)) : -1,
        requireNonNullElse(head.number("content-length"), -1L),
        requireNonNullElse(head.number("x-amz-mp-parts-count"), 0L).intValue());
  }

  /** The {@code x-amz-checksum-*} headers of an object; none when the key has another ETag now. */
  public Map<String, String> checksums(String key, String etag, long deadlineNanos)
      throws OriginException, Rejection {
    Callable<ResponseHead> send =
        () -> origin.answers.head(origin.prefix + key, Map.of(), S3Origin.WITH_CHECKSUMS);
    ResponseHead head = ask(question("HEAD", key), deadlineNanos, send);
    return S3Identities.etag(head).equals(etag)
        ? head.headers(name -> name.startsWith("x-amz-checksum-"))
        : Map.of();
  }

  /** The owner of the first object under a prefix. */
  public Owner owner(String prefix, long deadlineNanos) throws OriginException, Rejection {
    Map<String, String> more = Map.of("list-type", "2", "fetch-owner", "true");
    Callable<S3Answers.Page> send = () -> origin.answers.list(origin.prefix + prefix, "", 1, more);
    return ownerOf(ask(question("LIST", prefix), deadlineNanos, send).root().first("Contents"));
  }

  /** ListObjectVersions. */
  public VersionPage versions(
      String prefix, String delimiter, Marker after, int maxKeys, long deadlineNanos)
      throws OriginException, Rejection {
    Map<String, String> more = new HashMap<>(Map.of("versions", ""));
    // Without a marker this skips the object that marks the volume's own prefix as a folder.
    if (!after.key().isEmpty() || (prefix.isEmpty() && !origin.prefix.isEmpty())) {
      more.put("key-marker", origin.prefix + after.key());
      if (!after.versionId().isEmpty()) {
        more.put("version-id-marker", after.versionId());
      }
    }
    Question question = question("LIST", prefix + "?versions");
    String asked = origin.prefix + prefix;
    Callable<VersionPage> send =
        () -> versions(question, origin.answers.list(asked, delimiter, maxKeys, more));
    return ask(question, deadlineNanos, send);
  }

  private VersionPage versions(Question question, S3Answers.Page page) throws OriginException {
    List<ListedVersion> versions = new ArrayList<>();
    for (Element one : page.root().children()) {
      boolean isDeleteMarker = one.name().equals("DeleteMarker");
      if (isDeleteMarker || one.name().equals("Version")) {
        var entry = S3Origin.entry(relative(page.name(one, "Key")), one, one.text("StorageClass"));
        boolean isLatest = Boolean.parseBoolean(one.text("IsLatest"));
        versions.add(
            new ListedVersion(
                entry, one.text("VersionId"), isLatest, isDeleteMarker, ownerOf(one)));
      }
    }
    // Some stores separate versions from delete markers; S3 lists each key's latest first.
    versions.sort(
        Comparator.comparing((ListedVersion one) -> one.entry().name(), KeyOrder.UTF_8)
            .thenComparing(one -> !one.isLatest())
            .thenComparingLong(one -> -one.entry().lastModifiedEpochMillis()));
    for (Element one : page.root().all("CommonPrefixes")) {
      var entry = new ListPage.Entry(relative(page.name(one, "Prefix")), true, 0, "", 0);
      versions.add(new ListedVersion(entry, "", false, false, Owner.UNKNOWN));
    }
    versions.removeIf(one -> one.entry().name().isEmpty());
    String nextKey = page.isTruncated() ? relative(page.name(page.root(), "NextKeyMarker")) : "";
    if (page.isTruncated() && nextKey.isEmpty()) {
      throw new OriginException(
          Kind.BROKEN, question.what() + ": the listing of versions goes on, but names no key");
    }
    return new VersionPage(versions, new Marker(nextKey, page.root().text("NextVersionIdMarker")));
  }

  private String relative(String key) throws OriginException {
    return origin.relative(key, origin.prefix);
  }

  private static Owner ownerOf(Element object) {
    return new Owner(object.first("Owner").text("ID"), object.first("Owner").text("DisplayName"));
  }

  /**
   * Asks for an object's {@code tagging} or {@code attributes}, or the bucket's {@code versioning}.
   *
   * @param versionId null for the current version
   */
  public Document document(
      String key,
      String kind,
      @Nullable String versionId,
      Map<String, String> headers,
      long deadlineNanos)
      throws OriginException, Rejection {
    Map<String, String> query =
        versionId == null ? Map.of(kind, "") : Map.of(kind, "", "versionId", versionId);
    String target = kind.equals("versioning") ? "" : origin.prefix + key;
    Callable<Document> send = () -> document(origin.answers.send("GET", target, query, headers));
    return ask(question("GET", key + "?" + kind), deadlineNanos, send);
  }

  private static Document document(Download<ResponseHead> answer) throws IOException {
    byte[] xml = answer.readAll(MAX_DOCUMENT_BYTES);
    if (xml.length > 0 && Element.parse(xml).name().isEmpty()) {
      throw new IOException("the answer is no complete XML document");
    }
    ResponseHead head = answer.head();
    return new Document(
        new String(xml, StandardCharsets.UTF_8),
        Map.of(
            "Last-Modified",
            head.header("last-modified"),
            "x-amz-version-id",
            head.header("x-amz-version-id")));
  }

  /** Returns a question about whatever version is current. */
  private Question question(String method, String target) throws OriginException {
    return new Question(origin.what(method, target), false);
  }

  private <A> A ask(Question question, long deadlineNanos, Callable<A> send)
      throws OriginException, Rejection {
    try {
      return origin.calls.ask(question, deadlineNanos, send);
    } catch (OriginException e) {
      if (e.getCause() instanceof S3Refusal refusal) {
        String code = refusal.status() == 501 ? "NotImplemented" : refusal.code;
        if (REJECTIONS.contains(code)) {
          throw new Rejection(code, String.valueOf(e.getMessage()));
        }
      }
      throw e;
    }
  }
}
