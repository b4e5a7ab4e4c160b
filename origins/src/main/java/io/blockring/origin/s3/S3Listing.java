package io.blockring.origin.s3;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.model.EncodingType;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;

/**
 * One page of names, out of as many ListObjectsV2 answers as it takes to have one name (nearly
 * always one). Places in a listing are names, not tokens, so that any node can go on.
 */
record S3Listing(
    String bucket, String volumePrefix, String prefix, String delimiter, String startAfter) {
  private static final int MAX_PER_PAGE = 1000;
  // No key sorts after a prefix followed by this but those that contain it themselves.
  private static final String LAST_CHARACTER = Character.toString(Character.MAX_CODE_POINT);

  /** A shorter page could be in key order by chance. */
  static final int MIN_PER_PAGE = 32;

  /** Asks for one answer. */
  interface Ask {
    ListObjectsV2Response send(String what, ListObjectsV2Request request) throws OriginException;
  }

  /**
   * Buckets of S3 Express have no order, no start-after, and only prefixes that end with a slash.
   */
  static boolean isDirectoryBucket(String bucket) {
    return bucket.endsWith("--x-s3");
  }

  String what() {
    return "LIST s3://" + bucket + "/" + volumePrefix + prefix;
  }

  /** The same listing from another name on. */
  S3Listing after(String name) {
    return new S3Listing(bucket, volumePrefix, prefix, delimiter, name);
  }

  boolean wantsAnyName() {
    return delimiter.equals(ListPage.ANY_NAME) && startAfter.isEmpty();
  }

  /** Returns null when the bucket's answer is not in key order: paging by name would lose keys. */
  @Nullable ListPage page(int maxKeys, Ask ask) throws OriginException {
    var first = fromStart().toBuilder().maxKeys(Math.clamp(maxKeys, MIN_PER_PAGE, MAX_PER_PAGE));
    // Older versions of MinIO list nothing after a place that is before the prefix.
    if (!startAfter.isEmpty() && KeyOrder.UTF_8.compare(startAfter, prefix) >= 0) {
      first.startAfter(volumePrefix + startAfter + (isFolded(startAfter) ? LAST_CHARACTER : ""));
    }
    for (ListObjectsV2Request request = first.build(); request != null; ) {
      ListObjectsV2Response response = ask.send(what(), request);
      List<ListPage.Entry> entries = entries(request, response);
      if (!wantsAnyName() && !isInOrder(entries)) {
        return null;
      }
      entries.removeIf(entry -> !isAfterStart(entry.name()));
      entries.sort(Comparator.comparing(ListPage.Entry::name, KeyOrder.UTF_8));
      if (!entries.isEmpty()) {
        boolean isMore = Boolean.TRUE.equals(response.isTruncated()) || entries.size() > maxKeys;
        List<ListPage.Entry> page = entries.subList(0, Math.min(maxKeys, entries.size()));
        return new ListPage(page, isMore ? page.getLast().name() : "");
      }
      request = next(request, response);
    }
    return new ListPage(List.of(), "");
  }

  /** The request that continues an answer by its token; null after the last answer. */
  @Nullable ListObjectsV2Request next(ListObjectsV2Request request, ListObjectsV2Response response)
      throws OriginException {
    if (!Boolean.TRUE.equals(response.isTruncated())) {
      return null;
    }
    String token = response.nextContinuationToken();
    if (token == null || token.isEmpty() || token.equals(request.continuationToken())) {
      throw broken("the listing says that it goes on, but not where");
    }
    return request.toBuilder().startAfter(null).continuationToken(token).build();
  }

  ListObjectsV2Request fromStart() {
    String asked =
        isDirectoryBucket(bucket) ? prefix.substring(0, prefix.lastIndexOf('/') + 1) : prefix;
    return ListObjectsV2Request.builder()
        .bucket(bucket)
        .prefix(volumePrefix + asked)
        .delimiter(delimiter.isEmpty() || delimiter.equals(ListPage.ANY_NAME) ? null : delimiter)
        .maxKeys(MAX_PER_PAGE)
        // Keys may hold characters that XML cannot.
        .encodingType(EncodingType.URL)
        .build();
  }

  /** Whether this is a common prefix of this listing: the page starts after all that is in it. */
  private boolean isFolded(String name) {
    return !delimiter.isEmpty()
        && name.startsWith(prefix)
        && name.indexOf(delimiter, prefix.length()) == name.length() - delimiter.length()
        && name.length() >= prefix.length() + delimiter.length();
  }

  /** The objects of an answer, then its common prefixes, both in the bucket's order. */
  List<ListPage.Entry> entries(ListObjectsV2Request request, ListObjectsV2Response response)
      throws OriginException {
    List<ListPage.Entry> entries = new ArrayList<>();
    for (var object : response.contents()) {
      String storageClass = object.storageClassAsString();
      entries.add(
          new ListPage.Entry(
              relative(request, object.key()),
              false,
              Objects.requireNonNullElse(object.size(), 0L),
              S3Identities.quoted(object.eTag()),
              millis(object.lastModified()),
              storageClass == null || storageClass.equals("STANDARD") ? "" : storageClass));
    }
    for (var folded : response.commonPrefixes()) {
      entries.add(new ListPage.Entry(relative(request, folded.prefix()), true, 0, "", 0));
    }
    // The empty name is the object that marks the volume's own prefix as a folder.
    entries.removeIf(entry -> entry.name().isEmpty() || !entry.name().startsWith(prefix));
    return entries;
  }

  boolean isAfterStart(String name) {
    return KeyOrder.UTF_8.compare(name, startAfter) > 0;
  }

  private boolean isInOrder(List<ListPage.Entry> entries) {
    ListPage.Entry previous = null;
    for (ListPage.Entry entry : entries) {
      String name = entry.name();
      // Only the start itself, or the prefix that it is folded into, may come again.
      boolean isStart = entry.isPrefix() ? startAfter.startsWith(name) : startAfter.equals(name);
      boolean isLate =
          previous != null
              && previous.isPrefix() == entry.isPrefix()
              && KeyOrder.UTF_8.compare(previous.name(), name) >= 0;
      if (isLate || !(isStart || isAfterStart(name))) {
        return false;
      }
      previous = entry;
    }
    return true;
  }

  private String relative(ListObjectsV2Request request, @Nullable String key)
      throws OriginException {
    if (key == null || !key.startsWith(request.prefix())) {
      throw broken("'" + key + "' does not start with '" + request.prefix() + "'");
    }
    return key.substring(volumePrefix.length());
  }

  OriginException broken(String detail) {
    return new OriginException(Kind.BROKEN, what() + ": " + detail);
  }

  static long millis(@Nullable Instant time) {
    return time == null ? 0 : time.toEpochMilli();
  }
}
