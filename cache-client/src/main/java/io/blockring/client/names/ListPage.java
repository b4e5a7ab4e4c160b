package io.blockring.client.names;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One page of a listing.
 *
 * @param nextStartAfter where the next page starts; empty after the last
 * @param asOfEpochMillis when the oldest of the names was listed; 0 when the origin was asked now
 * @param isSortedHere the bucket has no key order, so a listing that starts at any other name than
 *     {@code nextStartAfter} costs a scan of the whole prefix
 */
public record ListPage(
    List<Entry> entries, String nextStartAfter, long asOfEpochMillis, boolean isSortedHere) {

  /**
   * A delimiter for callers who only ask whether a prefix has any name. It groups no names into
   * prefixes, and spares an unordered bucket a scan of the whole prefix. The page cannot be
   * continued.
   */
  public static final String ANY_NAME = "\0";

  /** Creates a page of an origin that lists in key order. */
  public ListPage(List<Entry> entries, String nextStartAfter, long asOfEpochMillis) {
    this(entries, nextStartAfter, asOfEpochMillis, false);
  }

  /** Creates a page that the origin has just listed. */
  public ListPage(List<Entry> entries, String nextStartAfter) {
    this(entries, nextStartAfter, 0);
  }

  /**
   * What a caller lists.
   *
   * @param delimiter empty, or what folds names into common prefixes
   * @param startAfter the page has only later names; empty for the first page
   */
  public record Query(String prefix, String delimiter, String startAfter, int maxKeys) {}

  /**
   * A name in a listing.
   *
   * @param name a key, or a common prefix with its delimiter
   * @param etag with quotes; empty when unknown or a prefix
   * @param storageClass as the bucket names it; empty for STANDARD
   * @param identity with which the listed version can be read; null when the listing cannot tell.
   *     An open may name the same version by a stronger kind of identity
   */
  public record Entry(
      String name,
      boolean isPrefix,
      long size,
      String etag,
      long lastModifiedEpochMillis,
      String storageClass,
      @Nullable Identity identity) {
    private static final String NO_IDENTITY = "-";

    /** Creates an entry whose identity is its ETag, if that is strong. */
    public Entry(
        String name, boolean isPrefix, long size, String etag, long modified, String storageClass) {
      this(name, isPrefix, size, etag, modified, storageClass, Identity.ofEtag(etag));
    }

    /** Creates an entry without a storage class whose identity is its ETag, if that is strong. */
    public Entry(String name, boolean isPrefix, long size, String etag, long modified) {
      this(name, isPrefix, size, etag, modified, "");
    }

    /**
     * Returns the identity as it is stored and sent. The text is empty when the ETag implies the
     * identity, so that entries which were written without this text keep their meaning.
     */
    public String identityText() {
      return Objects.equals(identity, Identity.ofEtag(etag))
          ? ""
          : Objects.toString(identity, NO_IDENTITY);
    }

    /** Gives a newly read entry the identity that {@link #identityText} wrote. */
    public Entry withIdentityText(String text) {
      if (text.isEmpty()) {
        return this;
      }
      Identity read = text.equals(NO_IDENTITY) ? null : Identity.parse(text);
      return new Entry(name, isPrefix, size, etag, lastModifiedEpochMillis, storageClass, read);
    }

    public Entry withName(String other) {
      return new Entry(
          other, isPrefix, size, etag, lastModifiedEpochMillis, storageClass, identity);
    }
  }

  public boolean isLast() {
    return nextStartAfter.isEmpty();
  }
}
