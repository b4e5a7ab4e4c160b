package io.blockring.mirror;

import io.blockring.client.names.Digest;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.origin.Copies;
import io.blockring.origin.Registry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Finds the objects that the mirror's bucket lacks. It walks both listings side by side, with one
 * page of each in memory. Only its mark shows that an object of the right size is a copy of the
 * listed version, and reading the mark costs a HEAD. A lossy table remembers the current copies, so
 * that the next walk need not ask again. Several workers may share a walk, but only one walk runs
 * at a time.
 */
final class BucketDiff {
  private static final int PAGE = 1_000;
  static final int REMEMBERED = 1 << 18;
  private static final long SECOND = 1_000;

  private final Replicator.Source source;
  private final Copies own;
  private final long callNanos;
  private final long[] current;
  private final Listing theirs = new Listing(this::listSource);
  private final Listing ours;
  private boolean hasFailed;

  /**
   * @param callNanos the timeout of each request
   * @param current the lossy table, which outlives this walk
   */
  BucketDiff(Replicator.Source source, Copies own, long callNanos, long[] current) {
    this.source = source;
    this.own = own;
    this.callNanos = callNanos;
    this.current = current;
    this.ours = new Listing(after -> own.list(after, PAGE, deadline()));
  }

  /**
   * Returns the next object that has to be copied. Names that end with a slash are left out.
   *
   * @return null at the end, and after a call that failed
   */
  synchronized ListPage.@Nullable Entry next() throws OriginException {
    try {
      for (ListPage.Entry wanted; !hasFailed && (wanted = theirs.peek()) != null; ) {
        theirs.skip();
        boolean isFolder = wanted.isPrefix() || wanted.name().endsWith("/");
        if (!isFolder && !isCurrent(wanted, counterpart(wanted))) {
          return wanted;
        }
      }
      return null;
    } catch (OriginException e) {
      hasFailed = true;
      throw e;
    }
  }

  /** A registry cannot list its names. The cluster knows those that readers have asked for. */
  private ListPage listSource(String after) throws OriginException {
    ListPage.Query query = new ListPage.Query("", "", after, PAGE);
    if (source.origin().unwrap(Registry.class) == null) {
      return source.origin().list(query, deadline());
    }
    ReadScope scope = ReadScope.of(TrafficClass.MIRROR, Duration.ofNanos(callNanos));
    try {
      return source.cluster().list(source.volume(), query, scope);
    } catch (ReadException e) {
      throw new OriginException(
          OriginException.Kind.UNAVAILABLE, String.valueOf(e.getMessage()), e);
    }
  }

  private ListPage.@Nullable Entry counterpart(ListPage.Entry wanted) throws OriginException {
    for (ListPage.Entry at = ours.peek(); at != null; at = ours.peek()) {
      int order = KeyOrder.UTF_8.compare(at.name(), wanted.name());
      if (order >= 0) {
        return order == 0 ? at : null;
      }
      ours.skip(); // The source no longer has this object, but a mirror deletes nothing.
    }
    return null;
  }

  private boolean isCurrent(ListPage.Entry wanted, ListPage.@Nullable Entry have)
      throws OriginException {
    if (have == null || have.size() != wanted.size()) {
      return false;
    }
    long fingerprint = fingerprint(wanted, have);
    int place = (int) (fingerprint >>> 46) & (REMEMBERED - 1);
    if (current[place] == fingerprint) {
      return true;
    }
    ObjectMetadata copied = own.head(wanted.name(), deadline());
    if (copied == null
        || !isListed(wanted, copied.size(), copied.etag(), copied.lastModifiedEpochMillis())) {
      return false;
    }
    current[place] = fingerprint;
    return true;
  }

  /** A HEAD gives whole seconds, and the listing of a file system has no ETags. */
  static boolean isListed(ListPage.Entry listed, long size, String etag, long epochMillis) {
    return size == listed.size()
        && (listed.etag().isEmpty() || etag.equals(listed.etag()))
        && epochMillis / SECOND == listed.lastModifiedEpochMillis() / SECOND;
  }

  /** Returns 64 bits that change when the object changes on either side. */
  private static long fingerprint(ListPage.Entry wanted, ListPage.Entry have) {
    String times = wanted.lastModifiedEpochMillis() + " " + have.lastModifiedEpochMillis();
    return Digest.of(wanted.name(), "" + wanted.size(), wanted.etag(), have.etag(), times).high();
  }

  private long deadline() {
    return System.nanoTime() + callNanos;
  }

  /** The names of one bucket in order, with one page of them in memory. */
  private static final class Listing {
    /** Asks for the page after a name; empty for the first. */
    @FunctionalInterface
    interface Pages {
      ListPage after(String startAfter) throws OriginException;
    }

    private final Pages pages;
    private final Deque<ListPage.Entry> page = new ArrayDeque<>();
    private String next = "";
    private boolean isLastPage;

    Listing(Pages pages) {
      this.pages = pages;
    }

    /** Returns the next entry without taking it; null after the last. */
    ListPage.@Nullable Entry peek() throws OriginException {
      while (page.isEmpty() && !isLastPage) {
        ListPage fetched = pages.after(next);
        page.addAll(fetched.entries());
        next = fetched.nextStartAfter();
        isLastPage = fetched.isLast();
      }
      return page.peekFirst();
    }

    void skip() {
      page.removeFirst();
    }
  }
}
