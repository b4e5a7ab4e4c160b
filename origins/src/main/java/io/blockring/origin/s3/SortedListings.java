package io.blockring.origin.s3;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;

/**
 * Lists a bucket in key order, whatever order the bucket has. Everything above an origin pages by
 * name and relies on that order.
 *
 * <p>A bucket with another order is scanned: all of the prefix is read by continuation tokens, and
 * a window of the first names after the start is kept. The following pages come from the window,
 * and the next window takes another scan. See ADR 0026. Safe for many threads.
 */
final class SortedListings {
  private static final Logger log = LoggerFactory.getLogger(SortedListings.class);

  /** About 15 MB of heap. */
  static final int WINDOW_NAMES = 50_000;

  /** This many windows may be filled at once, and as many may wait for their next page. */
  private static final int MAX_WINDOWS = 2;

  private static final int MAX_PARKED = 256;
  private static final Duration LONGEST_PARKED = Duration.ofMinutes(1);

  private final boolean isKnownUnordered;
  private final int windowNames;
  private final Semaphore longScans = new Semaphore(MAX_WINDOWS, true);
  private volatile boolean isUnordered;

  /** Scans that no caller is using, the newest first. */
  @GuardedBy("this")
  private final Deque<Scan> parked = new ArrayDeque<>();

  /**
   * @param isKnownUnordered else the bucket's order is trusted until an answer contradicts it
   */
  SortedListings(boolean isKnownUnordered, int windowNames) {
    this.isKnownUnordered = isKnownUnordered;
    this.isUnordered = isKnownUnordered;
    this.windowNames = windowNames;
  }

  ListPage page(S3Listing listing, int maxKeys, S3Listing.Ask ask, long deadlineNanos)
      throws OriginException {
    if (!isUnordered || listing.wantsAnyName()) {
      ListPage page = listing.page(maxKeys, ask);
      if (page != null) {
        return page;
      }
      isUnordered = true;
      log.warn(
          "{}: not in key order; this node sorts listings from now on. Set unorderedListing",
          listing.what());
    }
    Scan scan = take(listing);
    try {
      scan.finish(ask, deadlineNanos);
    } catch (OriginException e) {
      if (scan.seen > 0 && e.kind() != Kind.BROKEN) {
        park(scan); // The caller's next attempt goes on from here.
      }
      throw e;
    }
    ListPage page = scan.nextPage(maxKeys);
    if (!page.isLast()) {
      scan.listing = listing.after(page.nextStartAfter());
      park(scan.window.isEmpty() ? new Scan(scan.listing, false) : scan);
    }
    return page;
  }

  private synchronized Scan take(S3Listing listing) {
    parked.removeIf(scan -> System.nanoTime() - scan.parkedNanos > LONGEST_PARKED.toNanos());
    for (Iterator<Scan> scans = parked.iterator(); scans.hasNext(); ) {
      Scan scan = scans.next();
      if (scan.listing.equals(listing)) {
        scans.remove();
        return scan;
      }
    }
    return new Scan(listing, !isKnownUnordered);
  }

  private synchronized void park(Scan scan) {
    scan.parkedNanos = System.nanoTime();
    parked.addFirst(scan);
    int names = parked.stream().mapToInt(one -> one.window.size()).sum();
    while (names > MAX_WINDOWS * windowNames || parked.size() > MAX_PARKED) {
      names -= parked.removeLast().window.size();
    }
  }

  /** One pass over a prefix, and its window. One caller uses it at a time. */
  private final class Scan {
    private final NavigableMap<String, ListPage.Entry> window = new TreeMap<>(KeyOrder.UTF_8);

    /** The greatest name so far of objects (false) and of common prefixes (true). */
    private final Map<Boolean, String> greatest = new HashMap<>();

    private S3Listing listing;
    private @Nullable ListObjectsV2Request next;
    private boolean mayFollowUnsortedPages;
    private boolean hasNamesBeyond;
    private long seen;
    private long parkedNanos;

    Scan(S3Listing listing, boolean mayFollowUnsortedPages) {
      this.listing = listing;
      this.next = listing.fromStart();
      this.mayFollowUnsortedPages = mayFollowUnsortedPages;
    }

    void finish(S3Listing.Ask ask, long deadlineNanos) throws OriginException {
      readAnswer(ask); // A small directory does not wait for long scans.
      if (next == null) {
        return;
      }
      try {
        if (!longScans.tryAcquire(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          throw unfinished();
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw unfinished();
      }
      try {
        while (next != null) {
          readAnswer(ask);
        }
      } catch (OriginException e) {
        // A bucket that is too large for one deadline is not in an outage.
        throw e.kind() == Kind.UNAVAILABLE && deadlineNanos - System.nanoTime() <= 0
            ? unfinished()
            : e;
      } finally {
        longScans.release();
      }
    }

    private OriginException unfinished() {
      String why =
          "%s: the bucket has no key order, and %d names are sorted so far: ask again"
              .formatted(listing.what(), seen);
      return OriginException.ofCaller(Kind.THROTTLED, why, Duration.ofSeconds(1), null);
    }

    private void readAnswer(S3Listing.Ask ask) throws OriginException {
      ListObjectsV2Request request = next;
      if (request == null) {
        return;
      }
      ListObjectsV2Response response = ask.send(listing.what(), request);
      for (ListPage.Entry entry : listing.entries(request, response)) {
        seen++;
        if (mayFollowUnsortedPages) {
          requireNotMissed(entry);
        }
        if (listing.isAfterStart(entry.name())) {
          window.put(entry.name(), entry);
        }
        if (window.size() > windowNames) {
          window.pollLastEntry();
          hasNamesBeyond = true;
        }
      }
      next = listing.next(request, response);
    }

    /**
     * The caller's earlier pages may have come in the bucket's order, which looked right then. They
     * lack a name that sorts before the start and that the bucket lists after the start.
     */
    private void requireNotMissed(ListPage.Entry entry) throws OriginException {
      String name = entry.name();
      String before = greatest.getOrDefault(entry.isPrefix(), "");
      if (KeyOrder.UTF_8.compare(name, before) >= 0) {
        greatest.put(entry.isPrefix(), name);
      } else if (seen < S3Listing.MIN_PER_PAGE) {
        mayFollowUnsortedPages = false; // No node has trusted even the first page.
      } else if (!listing.isAfterStart(name)
          && KeyOrder.UTF_8.compare(before, listing.startAfter()) >= 0) {
        throw listing.broken(
            ("not in key order: '%s' follows '%s', so earlier pages may lack it."
                    + " List again from the start, and set unorderedListing")
                .formatted(name, before));
      }
    }

    ListPage nextPage(int maxKeys) {
      List<ListPage.Entry> entries = new ArrayList<>();
      while (entries.size() < maxKeys && !window.isEmpty()) {
        entries.add(window.pollFirstEntry().getValue());
      }
      boolean isMore = hasNamesBeyond || !window.isEmpty();
      return new ListPage(entries, isMore ? entries.getLast().name() : "", 0, true);
    }
  }
}
