package io.blockring.client.metadata;

import io.blockring.client.names.FolderOwner;
import io.blockring.wire.v1.PageReply;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The one rule that says how long facts stay fresh. An owner and the holders of copies apply it
 * alike. All times are microseconds, counted from the owner's {@code now}; a result that is not
 * positive means that the origin has to be asked.
 *
 * @param terms a reply without its pages
 */
public record Validity(PageReply terms) {
  /** The freshness of names that never change. */
  public static final long IMMUTABLE = TimeUnit.DAYS.toMicros(36_500);

  /** A silent holder delays a write by this time, so no lease on a name with writes is longer. */
  public static final Duration REVOCABLE_LEASE = Duration.ofSeconds(2);

  /** New names appear among immutable ones too. */
  private static final long MAX_IMMUTABLE_LISTING = TimeUnit.MINUTES.toMicros(1);

  /** Without a listing, an absence counts this long at most: people create what they miss. */
  private static final long MAX_SINGLE_ABSENCE = TimeUnit.SECONDS.toMicros(1);

  /** Returns how long the listing of the folder counts. */
  public long listingFreshness() {
    long freshness = terms.getFreshnessMicros();
    return freshness >= IMMUTABLE ? MAX_IMMUTABLE_LISTING : freshness;
  }

  /** Returns how long an entry with this name counts. */
  public long freshness(String name) {
    return terms.getFreshnessMicrosByNameOrDefault(name, terms.getFreshnessMicros());
  }

  /**
   * Returns how long a fact of a page stays fresh.
   *
   * @param needsDetails whether the question is about a key's version, and not only its entry
   */
  public long left(Page page, @Nullable Fact fact, boolean needsDetails) {
    if (fact == null || !fact.isSettled()) {
      return 0;
    }
    String name = fact.name();
    boolean isFolder = fact.entry() != null && fact.entry().isPrefix();
    if (!isFolder && terms.getMarkedList().contains(name)) {
      return 0;
    }
    long freshness = freshness(name);
    if (fact.entry() == null) {
      long ofListing = Math.min(freshness, listingFreshness());
      // Every write below a top-level folder asks for that folder's marker.
      boolean isTopMarker =
          terms.getShowsWrites() && name.equals(FolderOwner.topOf(page.folder().prefix()));
      long ofSingle = isTopMarker ? ofListing : Math.min(ofListing, MAX_SINGLE_ABSENCE);
      return Math.max(left(page.listed().sent(), ofListing), left(fact.span().sent(), ofSingle));
    }
    if (!needsDetails) {
      return left(fact.span().sent(), freshness);
    }
    // An object without an identity may get one when it is older.
    boolean hasVersion = fact.details() != null && fact.details().identity() != null;
    return hasVersion ? left(fact.described(), freshness) : 0;
  }

  /** Returns how long a page stays a fresh listing of its range. */
  public long leftOfListing(Page page) {
    if (page.data().getHasDoubts() || terms.getMarkedList().stream().anyMatch(page::covers)) {
      return 0;
    }
    long freshness = listingFreshness();
    for (Map.Entry<String, Long> own : terms.getFreshnessMicrosByNameMap().entrySet()) {
      freshness = page.covers(own.getKey()) ? Math.min(freshness, own.getValue()) : freshness;
    }
    return left(page.listed().sent(), freshness);
  }

  private long left(long sent, long freshness) {
    return sent <= Math.max(Fact.UNCONFIRMED, terms.getNotBefore())
        ? 0
        : freshness - Math.max(0, terms.getNow() - sent);
  }
}
