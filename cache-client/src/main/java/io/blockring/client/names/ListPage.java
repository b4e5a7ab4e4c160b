package io.blockring.client.names;

import java.util.List;

/**
 * One page of a listing.
 *
 * @param nextStartAfter where the next page starts; empty after the last
 * @param asOfEpochMillis when the origin was listed; 0 when it was asked now
 * @param isSortedHere the bucket has no key order, so a listing that starts at any other name than
 *     {@code nextStartAfter} costs a scan of the whole prefix
 */
public record ListPage(
    List<Entry> entries, String nextStartAfter, long asOfEpochMillis, boolean isSortedHere) {

  /**
   * A delimiter for callers who only ask whether a prefix has any name. It folds nothing, and
   * spares a bucket without order a scan of the whole prefix. The page cannot be continued.
   */
  public static final String ANY_NAME = "\0";

  /** A page of an origin or index that lists in key order. */
  public ListPage(List<Entry> entries, String nextStartAfter, long asOfEpochMillis) {
    this(entries, nextStartAfter, asOfEpochMillis, false);
  }

  /** What the origin says now. */
  public ListPage(List<Entry> entries, String nextStartAfter) {
    this(entries, nextStartAfter, 0);
  }

  /**
   * A name in a listing.
   *
   * @param name a key, or a common prefix with its delimiter
   * @param etag with quotes; empty when unknown or a prefix
   * @param storageClass as the bucket names it; empty for STANDARD
   */
  public record Entry(
      String name,
      boolean isPrefix,
      long size,
      String etag,
      long lastModifiedEpochMillis,
      String storageClass) {
    /** A name without a storage class. */
    public Entry(String name, boolean isPrefix, long size, String etag, long modified) {
      this(name, isPrefix, size, etag, modified, "");
    }
  }

  public boolean isLast() {
    return nextStartAfter.isEmpty();
  }
}
