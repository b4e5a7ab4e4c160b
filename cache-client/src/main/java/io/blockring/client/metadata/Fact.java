package io.blockring.client.metadata;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What is known of one name, and since when.
 *
 * @param entry null when the name is absent, or the fact has no {@linkplain #hasValue value}
 * @param details the version id and the headers, which only a HEAD or GET tells; else null
 * @param described when the details were last confirmed, as {@link Span#sent}
 */
public record Fact(
    String name,
    ListPage.@Nullable Entry entry,
    @Nullable ObjectMetadata details,
    long described,
    Span span,
    Trust trust) {
  /** Details with this time serve only in an outage. */
  static final long UNCONFIRMED = 1;

  /** A listing has milliseconds, and a header has seconds. */
  private static final long TIME_STEP_MILLIS = 1_000;

  /** Whether the origin has to be asked again. Pages on disk hold the ordinals. */
  public enum Trust {
    SETTLED,
    /** The value is the last known state, which serves only in an outage. */
    DOUBTED,
    /** Something may have happened to the name. An older value becomes doubted. */
    QUESTIONED,
    /** The name has changed in an unknown way. No older value serves any more. */
    REPLACED
  }

  /** Returns what a listing said. */
  public static Fact listed(ListPage.Entry entry, Span span) {
    return new Fact(entry.name(), entry, null, 0, span, Trust.SETTLED);
  }

  /** Returns the fact that a folder exists. */
  public static Fact folder(String prefix, Span span) {
    return listed(new ListPage.Entry(prefix, true, 0, "", 0), span);
  }

  /**
   * Returns what a HEAD or GET said.
   *
   * @param details null when there is no such key
   */
  public static Fact described(String key, @Nullable ObjectMetadata details, Span span) {
    if (details == null) {
      return absent(key, span);
    }
    String storageClass = details.headers().getOrDefault("x-amz-storage-class", "");
    Identity identity = details.identity();
    ListPage.Entry entry =
        new ListPage.Entry(
            key,
            false,
            details.size(),
            details.etag(),
            details.lastModifiedEpochMillis(),
            storageClass.equals("STANDARD") ? "" : storageClass,
            identity != null && identity.isContent() ? identity : Identity.ofEtag(details.etag()));
    return new Fact(key, entry, details, span.sent(), span, Trust.SETTLED);
  }

  public static Fact absent(String name, Span span) {
    return new Fact(name, null, null, 0, span, Trust.SETTLED);
  }

  public Fact with(Trust other) {
    return new Fact(name, entry, details, described, span, other);
  }

  public boolean isSettled() {
    return trust == Trust.SETTLED;
  }

  /** Whether the fact says that the name exists, or that it does not. */
  public boolean hasValue() {
    return trust == Trust.SETTLED || trust == Trust.DOUBTED;
  }

  /**
   * Returns the entry with the identity under which the version is stored, if that is confirmed.
   */
  ListPage.@Nullable Entry entryOfVersion() {
    return entry == null || details == null || described != span.sent()
        ? entry
        : entry.withIdentityText(Objects.toString(details.identity(), ""));
  }

  /** Returns the details, or else what the listing tells; null unless that names a version. */
  public @Nullable ObjectMetadata lastKnown() {
    ObjectMetadata known =
        details != null || entry == null
            ? details
            : new ObjectMetadata(
                entry.identity(), entry.size(), entry.lastModifiedEpochMillis(), entry.etag(), "");
    return known == null || known.identity() == null ? null : known;
  }

  /**
   * Combines two facts about one name, in either order. The request that was sent later wins. If
   * the requests overlap and disagree, either may have seen the later state, so a doubt remains.
   */
  public static Fact merge(Fact one, Fact other) {
    int order = Long.compare(one.span.sent(), other.span.sent());
    boolean isOneNewer = (order != 0 ? order : one.trust.compareTo(other.trust)) >= 0;
    Fact newer = isOneNewer ? one : other;
    Fact older = isOneNewer ? other : one;
    if (newer.trust == Trust.QUESTIONED) {
      Trust trust = older.hasValue() ? Trust.DOUBTED : older.trust;
      return new Fact(newer.name, older.entry, older.details, older.described, newer.span, trust);
    }
    if (!newer.hasValue() || !older.hasValue()) {
      return newer;
    }
    if (newer.agreesWith(older)) {
      return newer.completedBy(older);
    }
    if (older.span.answered() < newer.span.sent()) {
      return newer.withIdentityOf(older);
    }
    Span both = new Span(newer.span.sent(), Math.max(newer.span.answered(), older.span.answered()));
    return new Fact(newer.name, newer.entry, newer.details, newer.described, both, Trust.DOUBTED);
  }

  /**
   * A listing does not show the identity under which a write was cached. With that identity, the
   * first reader only asks whether it still holds, and fetches no block.
   */
  private Fact withIdentityOf(Fact written) {
    ListPage.Entry theirs = written.entry;
    if (entry == null
        || details != null
        || !isSettled()
        || theirs == null
        || written.details != null
        || theirs.size() != entry.size()
        || !theirs.etag().equals(entry.etag())
        || written.isSettled()
        || mayBeEqual(theirs.identity(), entry.identity())) {
      return this;
    }
    var guess =
        new ObjectMetadata(
            theirs.identity(), entry.size(), entry.lastModifiedEpochMillis(), entry.etag(), "");
    return new Fact(name, entry, guess, UNCONFIRMED, span, trust);
  }

  /** Compares two values by the strongest evidence that both have. */
  boolean agreesWith(Fact other) {
    ListPage.Entry theirs = other.entry;
    if (entry == null || theirs == null) {
      return entry == null && theirs == null;
    }
    Identity identity = details == null ? null : details.identity();
    Identity theirIdentity = other.details == null ? null : other.details.identity();
    long apartMillis = Math.abs(entry.lastModifiedEpochMillis() - theirs.lastModifiedEpochMillis());
    return entry.size() == theirs.size()
        && apartMillis < TIME_STEP_MILLIS
        && mayBeEqual(entry.identity(), theirs.identity())
        && mayBeEqual(identity, theirIdentity);
  }

  private static boolean mayBeEqual(@Nullable Identity one, @Nullable Identity other) {
    return one == null || other == null || one.equals(other);
  }

  /** A HEAD keeps the finer entry of a listing, and a listing keeps the details of a HEAD. */
  private Fact completedBy(Fact older) {
    if (entry == null || older.entry == null) {
      return this;
    }
    if (details != null) {
      boolean isSameTag = entry.etag().equals(older.entry.etag());
      boolean isFiner = isSameTag && entry.lastModifiedEpochMillis() % TIME_STEP_MILLIS == 0;
      return isFiner ? new Fact(name, older.entry, details, described, span, trust) : this;
    }
    if (older.details == null || !entry.etag().equals(older.details.etag())) {
      return this;
    }
    // A write may have kept the bytes, and changed the headers or the version id.
    boolean mayDiffer = !isSettled() || !older.isSettled();
    boolean confirms = entry.identity() != null && older.described == older.span.sent();
    long confirmed = mayDiffer ? UNCONFIRMED : confirms ? span.sent() : older.described;
    return new Fact(name, entry, older.details, confirmed, span, trust);
  }
}
