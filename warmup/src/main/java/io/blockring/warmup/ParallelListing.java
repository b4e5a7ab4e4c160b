package io.blockring.warmup;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.metadata.Folder;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.ReadException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Lists all names with a prefix. Several requests run at once, each for a range of names of its
 * own: a worker without a range divides one that another worker is listing. The flat pages cover
 * the prefix without a gap. This class only counts their names: its {@link Source} keeps them.
 *
 * <p>Dividing costs requests. A listing of up to five pages spends none, and a longer one spends
 * about one for every three pages. An instance runs once. Any thread may read the counts.
 */
public final class ParallelListing {
  /** The number of ranges that are listed at the same time. */
  public static final int CONCURRENT_REQUESTS = 16;

  private static final int PAGE = 1_000;
  private static final int UNDIVIDED_PAGES = 5;
  private static final int PAGES_PER_EXTRA_REQUEST = 3;

  /** The requests that a search for places usually takes. */
  private static final int SEARCH_REQUESTS = 6;

  /** Lists one page, and retries when that may help. Many threads call it at once. */
  public interface Source {
    /**
     * Returns a page as {@link WarmupCluster#list} does. Its start need not be an object's name.
     */
    ListPage list(ListPage.Query query) throws ReadException, InterruptedException;
  }

  /** The names after {@code last}, up to and including {@code end}. An empty end means no end. */
  private static final class Range {
    private volatile String last;
    private volatile String end;
    private volatile boolean isOver;
    private long pages;
    private long pagesAtNextDivision = 1;

    Range(String after, String end) {
      this.last = after;
      this.end = end;
    }

    boolean isBehind(String name) {
      return !end.isEmpty() && KeyOrder.UTF_8.compare(name, end) > 0;
    }

    /** Whether both parts may have names when the range is divided here. */
    boolean hasInside(String place) {
      return KeyOrder.UTF_8.compare(place, last) > 0
          && (end.isEmpty() || KeyOrder.UTF_8.compare(place, end) < 0);
    }
  }

  private final Source source;
  private final String prefix;

  @GuardedBy("this")
  private final Deque<Range> waiting = new ArrayDeque<>(List.of(new Range("", "")));

  @GuardedBy("this")
  private final List<Range> active = new ArrayList<>();

  /** The known names at which ranges can be divided. */
  @GuardedBy("this")
  private final NavigableSet<String> places = new TreeSet<>(KeyOrder.UTF_8);

  /** In a bucket without key order, every further range would cost a scan of all names. */
  @GuardedBy("this")
  private boolean isDivisible = true;

  /** The pages that did not end a range. One worker alone would have needed them too. */
  @GuardedBy("this")
  private long fullPages;

  /** The requests of searches, and one for the last page of each further range. */
  @GuardedBy("this")
  private long extraRequests;

  @GuardedBy("this")
  private long names;

  @GuardedBy("this")
  private long bytes;

  public ParallelListing(Source source, String prefix) {
    this.source = source;
    this.prefix = prefix;
  }

  /**
   * Returns when all names are listed. No request outlives this call.
   *
   * @throws ReadException the first failure of the source, which ends the listing
   * @throws InterruptedException when the caller is interrupted, which cancels the listing
   */
  public void run() throws ReadException, InterruptedException {
    CompletableFuture<Boolean> end = new CompletableFuture<>();
    try (BoundedThreads threads = new BoundedThreads(CONCURRENT_REQUESTS)) {
      for (int i = 0; i < CONCURRENT_REQUESTS; i++) {
        threads.submit(() -> work(end));
      }
      // A worker ends when all names are listed. Others may still be looking for places.
      end.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof ReadException refusal) {
        throw refusal;
      }
      throw new IllegalStateException("the listing broke: " + e.getCause(), e);
    }
  }

  /** Returns the number of names so far. Each name counts once. */
  public synchronized long names() {
    return names;
  }

  /** Returns the sum of the sizes of the {@link #names}. */
  public synchronized long bytes() {
    return bytes;
  }

  private void work(CompletableFuture<Boolean> end) {
    try {
      for (Range range = take(); range != null; range = take()) {
        while (!range.isOver) {
          count(range, source.list(new ListPage.Query(prefix, "", range.last, PAGE)));
        }
      }
      end.complete(true);
    } catch (Throwable e) {
      end.completeExceptionally(e);
    }
  }

  /** Counts the names of a page that lie in its range, and moves the range on. */
  private synchronized void count(Range range, ListPage page) throws ReadException {
    String next = page.nextStartAfter();
    if (!page.isLast() && next.equals(range.last)) {
      throw new ReadException(
          ReadException.Kind.UNAVAILABLE, "the listing does not get beyond '" + next + "'");
    }
    for (ListPage.Entry entry : page.entries()) {
      if (!range.isBehind(entry.name())) {
        names++;
        bytes += entry.size();
      }
    }
    // A place within this page would divide nothing off.
    NavigableSet<String> ahead = places.tailSet(range.last, true);
    while (!ahead.isEmpty()
        && (page.isLast() || KeyOrder.UTF_8.compare(ahead.first(), next) <= 0)) {
      ahead.pollFirst();
    }
    if (page.isLast() || range.isBehind(next)) {
      range.isOver = true;
      active.remove(range);
    } else {
      range.last = next;
      range.pages++;
      fullPages++;
    }
    isDivisible &= !page.isSortedHere();
    notifyAll();
  }

  /** Waits for a range, or makes one from what another worker would list; null when all is done. */
  private @Nullable Range take() throws ReadException, InterruptedException {
    while (true) {
      Range other;
      synchronized (this) {
        while ((other = divisible()) == null && waiting.isEmpty() && !active.isEmpty()) {
          wait();
        }
        if (other == null || !waiting.isEmpty()) {
          Range next = waiting.poll();
          if (next != null) {
            active.add(next);
          }
          return next;
        }
        if (divide(other)) {
          continue;
        }
        other.pagesAtNextDivision = 2 * other.pages; // This slows a search that finds nothing.
        extraRequests += SEARCH_REQUESTS; // Other workers must not spend the same requests.
      }
      List<String> found = findPlaces(other);
      synchronized (this) {
        extraRequests -= SEARCH_REQUESTS;
        places.addAll(found);
        divide(other);
        notifyAll();
      }
    }
  }

  @GuardedBy("this")
  private long spareRequests() {
    return fullPages < UNDIVIDED_PAGES
        ? 0
        : SEARCH_REQUESTS + fullPages / PAGES_PER_EXTRA_REQUEST - extraRequests;
  }

  /** Returns the range with the most pages since its last division, if it may be divided. */
  @GuardedBy("this")
  private @Nullable Range divisible() {
    if (!isDivisible || spareRequests() <= 0) {
      return null;
    }
    return active.stream()
        .filter(range -> range.pages >= range.pagesAtNextDivision)
        .max(Comparator.comparingLong(range -> range.pages))
        .orElse(null);
  }

  /** Divides a range at known places, for the idle workers. Returns whether it knew any. */
  @GuardedBy("this")
  private boolean divide(Range range) {
    List<String> inside = places.tailSet(range.last).stream().filter(range::hasInside).toList();
    if (inside.isEmpty() || range.isOver) {
      return false;
    }
    int idle = CONCURRENT_REQUESTS - active.size() - waiting.size();
    int parts = Math.clamp(Math.min(spareRequests(), idle), 1, inside.size());
    for (int i = parts; i > 0; i--) {
      String place = inside.get(i * inside.size() / (parts + 1));
      waiting.add(new Range(place, range.end));
      range.end = place;
    }
    extraRequests += parts;
    range.pages = 0;
    range.pagesAtNextDivision = 1;
    notifyAll();
    return true;
  }

  private ListPage search(String parent, String delimiter, String after, int maxKeys)
      throws ReadException, InterruptedException {
    synchronized (this) {
      extraRequests++;
    }
    return source.list(new ListPage.Query(parent, delimiter, after, maxKeys));
  }

  /** Finds folders at which the rest of a range can be divided. */
  private List<String> findPlaces(Range range) throws ReadException, InterruptedException {
    String last = range.last;
    Map<String, String> childByParent = new HashMap<>();
    for (int from = prefix.length(); ; ) {
      int slash = last.indexOf('/', from);
      String parent = last.substring(0, from);
      if (slash < 0 || parent.contains("..")) {
        break; // An origin may refuse a prefix with two dots.
      }
      from = slash + 1;
      childByParent.put(parent, last.substring(0, from));
    }
    List<String> found =
        BoundedThreads.map(
                CONCURRENT_REQUESTS,
                childByParent.entrySet(),
                level -> search(level.getKey(), "/", level.getValue(), PAGE))
            .stream()
            .filter(ListPage::isLast) // The next few of very many folders divide nothing off.
            .flatMap(level -> level.entries().stream())
            .filter(entry -> entry.isPrefix() && range.hasInside(entry.name()))
            .map(ListPage.Entry::name)
            .toList();
    return found.isEmpty() ? findPlacesInFolder(range, last) : found;
  }

  /**
   * Finds places to divide a folder with many names. Its names share their beginnings, so this
   * searches for the first character that still changes, and returns each value that it may have.
   */
  private List<String> findPlacesInFolder(Range range, String last)
      throws ReadException, InterruptedException {
    int[] characters = last.codePoints().toArray(); // A bucket knows no halves of surrogate pairs.
    int shared = prefix.codePointCount(0, prefix.length());
    int changing = characters.length + 1;
    String next = "";
    while (changing - shared > 1 && !range.isOver) {
      int middle = (shared + changing) >>> 1;
      ListPage page = search(prefix, "", Folder.lastWith(new String(characters, 0, middle)), 1);
      String behind =
          page.entries().isEmpty() ? page.nextStartAfter() : page.entries().getFirst().name();
      if (behind.isEmpty() || range.isBehind(behind)) {
        shared = middle;
      } else {
        changing = middle;
        next = behind;
      }
    }
    String beginning = new String(characters, 0, shared);
    if (next.length() <= beginning.length()) {
      return List.of();
    }
    int first = next.codePointAt(beginning.length());
    return IntStream.rangeClosed(first, lastOfKind(first))
        .filter(Character::isLetterOrDigit) // MinIO refuses a start whose last segment is a dot.
        .mapToObj(c -> beginning + Character.toString(c))
        .toList();
  }

  /** What follows a digit is most likely a digit. */
  private static int lastOfKind(int c) {
    return c <= '9' ? '9' : c <= 'Z' ? 'Z' : Math.max(c, 'z');
  }
}
