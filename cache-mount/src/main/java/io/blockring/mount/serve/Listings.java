package io.blockring.mount.serve;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.tree.Page;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SequencedSet;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The cached pages of directory listings. Each page expires on its own, so one request renews a
 * name in a directory of any size. Equal requests in flight are joined. An expired page stays until
 * its memory is needed, as the last known state for an outage. Safe for many threads.
 */
final class Listings {
  private static final int PAGE_ENTRIES = 1_000;

  /** About 300,000 names. */
  private static final long MAX_BYTES = 24 << 20;

  private static final int MAX_AHEAD = 8;

  /** Without a lower bound, each open in a volume with {@code always} would list each folder. */
  private static final Duration MIN_LIFETIME = Duration.ofSeconds(5);

  /** New keys appear in immutable volumes too. */
  static final Duration MAX_LIFETIME = Duration.ofMinutes(1);

  private static final long OLD_INDEX_LIFETIME_NANOS = Duration.ofSeconds(1).toNanos();

  private final Namespace cluster;
  private final @Nullable Duration freshness;
  private final LongSupplier nanoTime;
  private final ConcurrentMap<Page.Start, Request<Page>> running = new ConcurrentHashMap<>();
  private final Runs walks = new Runs(MAX_AHEAD);

  @GuardedBy("this")
  private final NavigableMap<Page.Start, Page> pages = new TreeMap<>(Page.Start.ORDER);

  @GuardedBy("this")
  private final SequencedSet<Page> oldestFirst = new LinkedHashSet<>();

  @GuardedBy("this")
  private long bytes;

  /**
   * @param freshness the lifetime of a page; null to follow each volume's setting
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  Listings(Namespace cluster, @Nullable Duration freshness, LongSupplier nanoTime) {
    this.cluster = cluster;
    this.freshness = freshness;
    this.nanoTime = nanoTime;
  }

  /** How long the names of a volume are valid. */
  Duration lifetime(VolumeInfo volume) {
    return freshness != null
        ? freshness
        : Duration.ofMillis(
            Math.clamp(
                volume.freshness().toMillis(), MIN_LIFETIME.toMillis(), MAX_LIFETIME.toMillis()));
  }

  /** How much longer the names of a page are valid; zero when the page has expired. */
  Duration remaining(VolumeInfo volume, Page page) {
    long lifetime = lifetime(volume).toNanos();
    long now = nanoTime.getAsLong();
    // In an outage an index of any age answers, and another request would bring the same page.
    long least = page.askedNanos() - now + Math.min(lifetime, OLD_INDEX_LIFETIME_NANOS);
    return Duration.ofNanos(Math.max(0, Math.max(least, page.asOfNanos() - now + lifetime)));
  }

  /**
   * The last cached page that starts before a key or prefix. It may be expired, or end too soon.
   */
  synchronized @Nullable Page before(VolumeInfo volume, String key) {
    String prefix = key.substring(0, key.lastIndexOf('/', key.length() - 2) + 1);
    Map.Entry<Page.Start, Page> found = pages.lowerEntry(new Page.Start(volume.id(), prefix, key));
    return found != null
            && found.getKey().prefix().equals(prefix)
            && found.getKey().volume().equals(volume.id())
        ? found.getValue()
        : null;
  }

  /** Returns a valid page for a program that reads the directory. */
  Page get(VolumeInfo volume, Page.Start start, ReadScope scope) throws ErrnoException {
    if (start.after().isEmpty()) {
      listSiblingsAhead(volume, start.prefix(), scope);
    }
    Page page = valid(volume, start);
    if (page == null && lifetime(volume).isPositive()) {
      page =
          renew(volume, start, null, scope)
              .resultWithin(Duration.ofMillis(scope.remainingMillis()));
    }
    if (page == null) {
      page = ErrnoException.retrying(scope, () -> list(volume, start, scope));
    }
    listAhead(volume, page.next(), scope);
    return page;
  }

  /**
   * Requests a page, without retries, unless another caller has just done so.
   *
   * @param old the cached page that is too old for the caller
   */
  Request<Page> renew(VolumeInfo volume, Page.Start start, @Nullable Page old, ReadScope scope) {
    return Request.joined(
        running,
        start,
        "/" + volume.name() + "/" + start.prefix(),
        () -> {
          Page cached = valid(volume, start);
          return cached != null && !cached.equals(old) ? cached : list(volume, start, scope);
        });
  }

  /** Requests a page that will be needed soon, unless many requests are running. */
  void listAhead(VolumeInfo volume, Page.@Nullable Start start, ReadScope scope) {
    if (start != null
        && running.size() <= MAX_AHEAD
        && lifetime(volume).isPositive()
        && valid(volume, start) == null) {
      renew(volume, start, null, scope);
    }
  }

  synchronized void remove(Page page) {
    if (oldestFirst.remove(page)) {
      pages.remove(page.start());
      bytes -= page.bytes();
    }
  }

  private void listSiblingsAhead(VolumeInfo volume, String prefix, ReadScope scope) {
    Page parent = before(volume, prefix);
    int index = parent == null ? -1 : parent.indexOf(prefix);
    if (parent != null && index >= 0) {
      for (ListPage.Entry sibling : walks.visit(parent, index)) {
        if (sibling.isPrefix()) {
          listAhead(volume, new Page.Start(volume.id(), sibling.name(), ""), scope);
        }
      }
    }
  }

  private synchronized @Nullable Page valid(VolumeInfo volume, Page.Start start) {
    Page page = pages.get(start);
    return page != null && remaining(volume, page).isPositive() ? page : null;
  }

  private Page list(VolumeInfo volume, Page.Start start, ReadScope scope) throws ReadException {
    long askedNanos = nanoTime.getAsLong();
    Page page =
        new Page(
            start,
            cluster.list(volume, start.prefix(), "/", start.after(), PAGE_ENTRIES, scope),
            askedNanos);
    add(page);
    return page;
  }

  /** Adds a page, which replaces all pages that start within its range. */
  private synchronized void add(Page page) {
    Page.Start start = page.start();
    Page.Start end = page.next();
    Map.Entry<Page.Start, Page> old = pages.ceilingEntry(start);
    while (old != null
        && old.getKey().at(start.after()).equals(start)
        && (end == null || Page.Start.ORDER.compare(old.getKey(), end) < 0)) {
      remove(old.getValue());
      old = pages.higherEntry(old.getKey());
    }
    pages.put(start, page);
    oldestFirst.add(page);
    bytes += page.bytes();
    while (bytes > MAX_BYTES) {
      remove(oldestFirst.getFirst());
    }
  }
}
