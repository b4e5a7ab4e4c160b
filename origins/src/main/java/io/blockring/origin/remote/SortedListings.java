package io.blockring.origin.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.remote.BucketOrigin.Batch;
import io.blockring.origin.remote.BucketOrigin.Query;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns a store's batches into pages in key order. Everything above an origin pages by name, so
 * that any node can continue a listing.
 *
 * <p>A store with another order is scanned: the whole prefix is read, and a window of the first
 * names after the start is kept. The following pages come from the window, and the next window
 * takes another scan. See ADR 0026. Safe for many threads.
 */
public final class SortedListings {
  private static final Logger log = LoggerFactory.getLogger(SortedListings.class);

  /** A window of this many names takes about 15 MB of heap. */
  public static final int WINDOW_NAMES = 50_000;

  /** A shorter batch could be in key order by chance. */
  private static final int MIN_BATCH_KEYS = 32;

  private static final int MAX_BATCH_KEYS = 1000;

  /** This many windows may be filled at once, and as many may wait for their next page. */
  private static final int MAX_WINDOWS = 2;

  private static final int MAX_PARKED = 256;
  private static final Duration MAX_PARKED_TIME = Duration.ofMinutes(1);

  private final BucketOrigin source;
  private final boolean isKnownUnordered;
  private final int windowNames;
  private final Semaphore longScans = new Semaphore(MAX_WINDOWS, true);
  private volatile boolean isUnordered;

  /** Scans that no caller is using, the newest first. */
  @GuardedBy("this")
  private final Deque<Scan> parked = new ArrayDeque<>();

  /**
   * @param isKnownUnordered if false, the store's order is trusted until an answer contradicts it
   */
  public SortedListings(BucketOrigin source, boolean isKnownUnordered, int windowNames) {
    this.source = source;
    this.isKnownUnordered = isKnownUnordered;
    this.isUnordered = isKnownUnordered;
    this.windowNames = windowNames;
  }

  /** Whether a page can begin at any name without a scan, as far as the answers have shown. */
  public boolean canSeek() {
    return !isUnordered;
  }

  /** Returns one page, see {@link io.blockring.origin.Origin#list}. */
  public ListPage page(Query query, int maxKeys, long deadlineNanos) throws OriginException {
    if (!isUnordered || query.wantsAnyName()) {
      ListPage page = orderedPage(query, maxKeys, deadlineNanos);
      if (page != null) {
        return page;
      }
      isUnordered = true;
      log.warn(
          "{}: not in key order; this node sorts listings from now on. Set unorderedListing",
          source.what("LIST", query.prefix()));
    }
    Scan scan = take(query);
    try {
      scan.finish(deadlineNanos);
    } catch (OriginException e) {
      if (scan.seen > 0 && e.kind() != Kind.BROKEN) {
        park(scan); // The caller's next attempt goes on from here.
      }
      throw e;
    }
    ListPage page = scan.nextPage(maxKeys);
    if (!page.isLast()) {
      scan.query = query.after(page.nextStartAfter());
      park(scan.window.isEmpty() ? new Scan(scan.query, false) : scan);
    }
    return page;
  }

  /** Returns null when a batch is not in key order, because paging by name would lose keys. */
  private @Nullable ListPage orderedPage(Query query, int maxKeys, long deadlineNanos)
      throws OriginException {
    int batchKeys = Math.clamp(maxKeys, MIN_BATCH_KEYS, MAX_BATCH_KEYS);
    for (String cursor = ""; cursor != null; ) {
      Batch batch = source.batch(query, cursor, batchKeys, deadlineNanos);
      boolean isInOrder = isInOrder(query, batch.entries());
      if (!isInOrder && !query.wantsAnyName()) {
        return null;
      }
      List<ListPage.Entry> entries =
          batch.entries().stream()
              .filter(entry -> query.isAfterStart(entry.name()))
              .sorted(Comparator.comparing(ListPage.Entry::name, KeyOrder.UTF_8))
              .toList();
      if (!entries.isEmpty()) {
        List<ListPage.Entry> page = entries.subList(0, Math.min(maxKeys, entries.size()));
        boolean isLast = entries.size() <= maxKeys && batch.nextCursor() == null;
        boolean isSortedHere = query.wantsAnyName() && (isUnordered || !isInOrder);
        return new ListPage(page, isLast ? "" : page.getLast().name(), 0, isSortedHere);
      }
      cursor = nextCursor(query, cursor, batch);
    }
    return new ListPage(List.of(), "");
  }

  private boolean isInOrder(Query query, List<ListPage.Entry> entries) {
    String start = query.startAfter();
    ListPage.Entry previous = null;
    for (ListPage.Entry entry : entries) {
      String name = entry.name();
      // After a seek, only the start itself or the prefix that it is folded into may come again.
      boolean isStart = entry.isPrefix() ? start.startsWith(name) : start.equals(name);
      boolean isEarly = !isStart && !query.isAfterStart(name);
      boolean isLate =
          previous != null
              && previous.isPrefix() == entry.isPrefix()
              && KeyOrder.UTF_8.compare(previous.name(), name) >= 0;
      if (isEarly || isLate) {
        return false;
      }
      previous = entry;
    }
    return true;
  }

  private @Nullable String nextCursor(Query query, String cursor, Batch batch)
      throws OriginException {
    String next = batch.nextCursor();
    if (next != null && (next.isEmpty() || next.equals(cursor))) {
      throw broken(query, "the listing says that it goes on, but not where");
    }
    return next;
  }

  private OriginException broken(Query query, String detail) throws OriginException {
    return new OriginException(Kind.BROKEN, source.what("LIST", query.prefix()) + ": " + detail);
  }

  private synchronized Scan take(Query query) {
    parked.removeIf(scan -> System.nanoTime() - scan.parkedNanos > MAX_PARKED_TIME.toNanos());
    Optional<Scan> begun = parked.stream().filter(scan -> scan.query.equals(query)).findFirst();
    begun.ifPresent(parked::remove);
    return begun.orElseGet(() -> new Scan(query, !isKnownUnordered));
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

    private Query query;
    private @Nullable String cursor = "";
    private boolean mayFollowUnsortedPages;
    private boolean hasNamesBeyond;
    private long seen;
    private long parkedNanos;

    Scan(Query query, boolean mayFollowUnsortedPages) {
      this.query = query;
      this.mayFollowUnsortedPages = mayFollowUnsortedPages;
    }

    void finish(long deadlineNanos) throws OriginException {
      readBatch(deadlineNanos); // A small directory does not wait for long scans.
      if (cursor == null) {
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
        while (cursor != null) {
          readBatch(deadlineNanos);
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

    private OriginException unfinished() throws OriginException {
      String why =
          "%s: the bucket has no key order, and %d names are sorted so far: ask again"
              .formatted(source.what("LIST", query.prefix()), seen);
      return OriginException.ofCaller(Kind.THROTTLED, why, Duration.ofSeconds(1), null);
    }

    private void readBatch(long deadlineNanos) throws OriginException {
      String from = cursor;
      if (from == null) {
        return;
      }
      Batch batch = source.batch(query.after(""), from, MAX_BATCH_KEYS, deadlineNanos);
      for (ListPage.Entry entry : batch.entries()) {
        seen++;
        if (mayFollowUnsortedPages) {
          requireNotMissed(entry);
        }
        if (query.isAfterStart(entry.name())) {
          window.put(entry.name(), entry);
        }
        if (window.size() > windowNames) {
          window.pollLastEntry();
          hasNamesBeyond = true;
        }
      }
      cursor = nextCursor(query, from, batch);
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
      } else if (seen < MIN_BATCH_KEYS) {
        mayFollowUnsortedPages = false; // No node has trusted even the first page.
      } else if (!query.isAfterStart(name)
          && KeyOrder.UTF_8.compare(before, query.startAfter()) >= 0) {
        throw broken(
            query,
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
