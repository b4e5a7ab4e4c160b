package io.blockring.origin.s3;

import static io.blockring.origin.remote.BucketOrigin.inside;

import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.cloud.Element;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.ResponseHead;
import io.blockring.origin.remote.StoreRefusal;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Sends reads, and tells the store's answers from those of a proxy in front of it. An S3 document
 * or the store's request id proves who has answered. Some stores send neither, so a doubtful answer
 * is confirmed by a request whose answer has a body: a HEAD by a GET, and a GET by a listing.
 *
 * <p>A confirmation uses the permit and the deadline of the request that it confirms. The counters
 * show it as one more request, an abandoned one.
 *
 * @param isBucketKnown until it is set, the 404 of a HEAD may be about the bucket, and is confirmed
 *     too
 * @param root the volume's prefix in the bucket
 */
record S3Answers(
    S3Connection connection, OriginCounters counters, AtomicBoolean isBucketKnown, String root) {
  private static final String ODD_PATH = "(?s)(.*/)?\\.?/.*";
  private static final Set<String> LISTING_FIELDS =
      Set.of("IsTruncated", "KeyCount", "Name", "Contents", "CommonPrefixes", "Version");

  /** A store without key order may list other names with the same beginning before the key. */
  private static final int CONFIRMING_NAMES = 32;

  /** Sends a read of any port, and throws its refusal. See {@link S3Connection#send}. */
  Download<ResponseHead> send(
      String method, String key, Map<String, String> query, Map<String, String> headers)
      throws IOException, OriginException {
    // A store only compares the marker of a listing, and a listing must get past every key.
    inside(query.getOrDefault("prefix", ""));
    inside(query.getOrDefault("versionId", ""));
    Download<ResponseHead> answer = connection.send(method, inside(key), query, headers, null);
    if (answer.head().status() >= 300) {
      var refusal = new S3Refusal(answer.head(), Element.parse(answer.readAll(Element.MAX_BYTES)));
      isBucketKnown.compareAndSet(false, refusal.code.equals("NoSuchKey"));
      throw refusal;
    }
    isBucketKnown.set(true);
    return answer;
  }

  ResponseHead head(String key, Map<String, String> query, Map<String, String> headers)
      throws IOException, OriginException {
    Download<ResponseHead> answer;
    try {
      answer = object("HEAD", key, query, headers);
    } catch (S3Refusal refusal) {
      // A 400 may be about the name or about the credentials, and only a GET's answer says which.
      boolean isVague = refusal.status() == 404 ? !isBucketKnown.get() : refusal.status() == 400;
      if (!refusal.isDoubtful() && !isVague) {
        throw refusal;
      }
      throwRefusalOfGet(key, query, headers);
      counters.abandoned.increment();
      // The key is new, or the store has just come back.
      answer = object("HEAD", key, query, headers);
    }
    answer.readAll(0);
    return answer.head();
  }

  /** Returns if a GET finds the object. */
  private void throwRefusalOfGet(String key, Map<String, String> query, Map<String, String> headers)
      throws IOException, OriginException {
    counters.abandoned.increment();
    Map<String, String> ranged = new HashMap<>(headers);
    ranged.put("range", "bytes=0-0");
    try {
      get(key, query.containsKey("versionId") ? query : Map.of(), ranged).close();
    } catch (S3Refusal refusal) {
      if (refusal.status() != StoreRefusal.RANGE_NOT_SATISFIABLE) { // That is an empty object.
        throw refusal;
      }
    }
  }

  /** The caller reads or closes the answer. */
  Download<ResponseHead> get(String key, Map<String, String> query, Map<String, String> headers)
      throws IOException, OriginException {
    try {
      return object("GET", key, query, headers);
    } catch (S3Refusal refusal) {
      if (isOfName(refusal)) {
        throw new StoreRefusal(refusal.head, refusal.code, Kind.NOT_FOUND);
      }
      if (refusal.isDoubtful() && isGone(key, headers.get("if-match"), refusal.status())) {
        String text = "without an S3 error code, and a listing confirms it";
        throw new StoreRefusal(refusal.head, text, Kind.NOT_FOUND);
      }
      throw refusal;
    }
  }

  private Download<ResponseHead> object(
      String method, String key, Map<String, String> query, Map<String, String> headers)
      throws IOException, OriginException {
    if (key.isEmpty()) {
      throw new OriginException(Kind.NOT_FOUND, "no object has an empty key");
    }
    Download<ResponseHead> answer = send(method, key, query, headers);
    try {
      if (mayBeErrorPage(answer.head(), headers.get("if-match"))) {
        requireListed(key, answer.head());
      }
      return answer;
    } catch (IOException | OriginException | RuntimeException e) {
      answer.close();
      throw e;
    }
  }

  private boolean isGone(String key, @Nullable String etag, int status)
      throws IOException, OriginException {
    boolean isOfCondition = status == 412 || status == StoreRefusal.RANGE_NOT_SATISFIABLE;
    if (status != 404 && !(isOfCondition && etag != null)) {
      return false;
    }
    Page page = namesLike(key);
    Element listed = page == null ? null : page.find(key);
    return listed == null
        || (etag != null && !etag.equals(S3Identities.quoted(listed.text("ETag"))));
  }

  private void requireListed(String key, ResponseHead answer) throws IOException, OriginException {
    Page page = namesLike(key);
    if (page == null) {
      return;
    }
    String range = answer.header("content-range");
    String size =
        range.isEmpty()
            ? answer.header("content-length")
            : range.substring(range.lastIndexOf('/') + 1);
    Element listed = page.find(key);
    // A gateway answers for a directory, but does not list it as an object.
    boolean isPlausible =
        listed == null ? key.endsWith("/") || page.isTruncated() : size.equals(listed.text("Size"));
    if (!isPlausible) {
      throw foreign(answer, "with an object that a listing does not show");
    }
  }

  /** Returns null if the store denies the listing. That too shows that the store answers. */
  private @Nullable Page namesLike(String key) throws IOException, OriginException {
    counters.abandoned.increment();
    try {
      return list(key, "/", CONFIRMING_NAMES, Map.of("list-type", "2"));
    } catch (S3Refusal refusal) {
      if (refusal.code.equals("AccessDenied")) {
        return null;
      }
      throw refusal;
    }
  }

  /** One answer of ListObjectsV2 or ListObjectVersions. */
  record Page(Element root, boolean isEncoded, ResponseHead head) {
    /** Returns the key or the prefix in a field of this page. */
    String name(Element parent, String field) {
      return isEncoded
          ? URLDecoder.decode(parent.text(field), StandardCharsets.UTF_8)
          : parent.text(field);
    }

    boolean isTruncated() {
      return Boolean.parseBoolean(root.text("IsTruncated"));
    }

    private @Nullable Element find(String key) {
      return root.all("Contents").stream()
          .filter(one -> key.equals(name(one, "Key")))
          .findAny()
          .orElse(null);
    }
  }

  /**
   * @param delimiter empty for none
   * @param more the kind of listing, and where it begins
   */
  Page list(String prefix, String delimiter, int maxKeys, Map<String, String> more)
      throws IOException, OriginException {
    Map<String, String> query = new TreeMap<>(more);
    // Keys may hold characters that XML cannot.
    query.putAll(Map.of("prefix", prefix, "max-keys", "" + maxKeys, "encoding-type", "url"));
    if (!delimiter.isEmpty()) {
      query.put("delimiter", delimiter);
    }
    try (Download<ResponseHead> answer = send("GET", "", query, Map.of())) {
      Element listing = Element.parse(answer.readAll(Element.MAX_BYTES));
      if (listing.children().stream().noneMatch(field -> LISTING_FIELDS.contains(field.name()))) {
        throw foreign(answer.head(), "without a listing");
      }
      counters.lastListingEpochMillis.set(answer.head().epochMillis("date"));
      return new Page(listing, listing.text("EncodingType").equals("url"), answer.head());
    } catch (S3Refusal refusal) {
      // MinIO also refuses a bad marker, and the prefix a/. of a/.b. Neither means "no names".
      if (isOfName(refusal) && prefix.matches(ODD_PATH)) {
        return new Page(Element.parse(new byte[0]), false, refusal.head);
      }
      // A listing names no key, so only its bucket can be missing.
      if (refusal.status() == 404 && !refusal.code.equals("NoSuchBucket")) {
        throw foreign(refusal.head, "without the S3 error code NoSuchBucket");
      }
      throw refusal;
    }
  }

  /** Returns whether MinIO refuses a name such as a//b, and the volume's URL is not the cause. */
  private boolean isOfName(S3Refusal refusal) {
    return refusal.code.matches("XMinioInvalid(Object|Resource)Name") && !root.matches(ODD_PATH);
  }

  /** Something other than the store has answered. */
  private static StoreRefusal foreign(ResponseHead head, String why) {
    return new StoreRefusal(head, why + StoreRefusal.FOREIGN, Kind.UNAVAILABLE);
  }

  private static boolean mayBeErrorPage(ResponseHead success, @Nullable String askedEtag) {
    String etag = S3Identities.etag(success);
    boolean hasVersion = !etag.isEmpty() || !success.header("last-modified").isEmpty();
    return !hasRequestId(success) && !etag.equals(askedEtag) && (isHtml(success) || !hasVersion);
  }

  /** The header x-amzn-RequestId does not count, because Amazon's API Gateway sends it too. */
  static boolean hasRequestId(ResponseHead head) {
    return !head.header("x-amz-request-id").isEmpty();
  }

  /** A proxy replaces the header "server". MinIO's id of its host is a SHA-256. */
  static boolean isMinio(ResponseHead head) {
    return head.header("x-amz-id-2").matches("[0-9a-f]{64}");
  }

  static boolean isHtml(ResponseHead head) {
    return head.header("content-type").toLowerCase(Locale.ROOT).startsWith("text/html");
  }
}
