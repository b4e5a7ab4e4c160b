package io.blockring.warmup.listing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.Retry;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.client.read.TrafficClass;
import io.blockring.origin.Origin;
import io.blockring.wire.v1.Import;
import io.blockring.wire.v1.RefusedKey;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Lists a bucket into a new {@link ListingIndex}. Several requests run at once, each for a range of
 * names of its own: a worker without a range divides one that another worker is listing. Runs once.
 */
public final class ListingImport {
  /** The number of listing requests that run at the same time. */
  public static final int CONCURRENT_REQUESTS = 16;

  private static final int MAX_NAME_BYTES = 4096;

  /** How many refused names are kept with their reasons. */
  private static final int MAX_REFUSED = 10;

  private static final int MAX_SHOWN = 500;

  // S3 sends 1,000 at most, whatever is asked for; a directory is read again for each page.
  private static final int PAGE = 10_000;
  private static final Duration PAGE_DEADLINE = Duration.ofMinutes(1);
  private static final int ATTEMPTS = 5;
  private static final Backoff PAUSES = new Backoff(Duration.ofMillis(200), Duration.ofSeconds(10));

  private final Origin origin;
  private final Path file;
  private final long maxBytes;
  private final @Nullable Path before;

  @GuardedBy("this")
  private final Deque<Range> waiting = new ArrayDeque<>();

  @GuardedBy("this")
  private final List<Range> listed = new ArrayList<>();

  @GuardedBy("this")
  private final Import.Builder counts = Import.newBuilder();

  @GuardedBy("this")
  private int idle;

  /** In a bucket without key order, every further range would cost a scan of all names. */
  @GuardedBy("this")
  private boolean isDivisible = true;

  /** The known names at which ranges can be divided. */
  @GuardedBy("this")
  private final Set<String> places = new TreeSet<>(KeyOrder.UTF_8);

  /** The names after {@code last}, up to and including {@code end}. An empty end means no end. */
  private static final class Range {
    private volatile String last;
    private volatile String end;
    private int pages;
    private int pagesAtNextDivision = 1;
    private volatile boolean isOver;

    Range(String after, String end) {
      this.last = after;
      this.end = end;
    }

    boolean isBehind(String name) {
      return !end.isEmpty() && KeyOrder.UTF_8.compare(name, end) > 0;
    }

    /** Whether both parts would have names when divided here. */
    boolean hasInside(String place) {
      return KeyOrder.UTF_8.compare(place, last) > 0
          && (end.isEmpty() || KeyOrder.UTF_8.compare(place, end) < 0);
    }
  }

  /**
   * Prepares an import, which {@link #run} begins.
   *
   * @param file where the index is written; it must not exist yet
   * @param maxBytes the largest size that the file may reach
   * @param before the index file of the last import, which says where to divide and what is new;
   *     null for the first import
   */
  public ListingImport(Origin origin, Path file, long maxBytes, @Nullable Path before) {
    this.origin = origin.askedFor(() -> TrafficClass.WARM_UP);
    this.file = file;
    this.maxBytes = maxBytes;
    this.before = before;
  }

  /**
   * Lists all names, and returns when the index is complete.
   *
   * @return whether anything differs from the index before
   * @throws IOException when the bucket refuses a page for good, or the file cannot be written or
   *     would be too large: the file is worth nothing then
   * @throws InterruptedException when the caller is interrupted, which cancels the import
   */
  @SuppressWarnings("GuardedBy") // It sets the fields before it starts the other threads.
  public boolean run() throws IOException, InterruptedException {
    waiting.add(new Range("", ""));
    try (ListingIndex old = openBefore();
        ListingIndex index = ListingIndex.create(file)) {
      if (old != null) {
        places.addAll(old.places());
      }
      listInto(index);
      boolean isNew = old == null || differs(old.names(), index.names());
      index.finish();
      return isNew;
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /**
   * Opens a copy of the last index, because the node has the file open and it can be opened only
   * once.
   */
  private @Nullable ListingIndex openBefore() throws IOException {
    if (before == null) {
      return null;
    }
    Path copy = file.resolveSibling(file.getFileName() + ".before");
    try {
      Files.copy(before, copy, StandardCopyOption.REPLACE_EXISTING);
      return ListingIndex.open(copy);
    } finally {
      Files.deleteIfExists(copy); // It can be read until it is closed.
    }
  }

  private void listInto(ListingIndex index) throws IOException, InterruptedException {
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("import-", 0).factory())) {
      try {
        CompletionService<Boolean> workers = new ExecutorCompletionService<>(threads);
        for (int i = 0; i < CONCURRENT_REQUESTS; i++) {
          workers.submit(() -> work(index));
        }
        // A worker ends when all names are in the index. Others may still be looking for places.
        workers.take().get();
      } catch (ExecutionException e) {
        throw e.getCause() instanceof IOException known
            ? known
            : new IOException("the import broke: " + e.getCause(), e);
      } finally {
        threads.shutdownNow();
      }
    }
  }

  /** Copies the counts so far into a report. */
  public synchronized void countInto(Import.Builder state) {
    state.mergeFrom(counts.build());
  }

  private boolean work(ListingIndex index) throws IOException, InterruptedException {
    for (Range range; (range = take()) != null; ) {
      while (!range.isOver) {
        ListPage page = page("", "", range.last, PAGE);
        index.add(taken(range, page));
        if (index.fileBytes() > maxBytes) {
          throw new IOException(
              "the listing index takes more than the %d bytes that limits.listingIndex leaves it"
                  .formatted(maxBytes));
        }
      }
      finished(range);
    }
    return true;
  }

  private synchronized void finished(Range range) {
    listed.remove(range);
    notifyAll();
  }

  /** Waits for a range, or makes one from what another worker would list; null when all is done. */
  private @Nullable Range take() throws IOException, InterruptedException {
    while (true) {
      Range other;
      synchronized (this) {
        idle++;
        while ((other = divisible()) == null && waiting.isEmpty() && !listed.isEmpty()) {
          wait();
        }
        idle--;
        if (other == null || !waiting.isEmpty()) {
          Range next = waiting.poll();
          if (next != null) {
            listed.add(next);
          }
          return next;
        }
        other.pagesAtNextDivision = 2 * other.pages; // This slows a search that finds nothing.
      }
      if (places(other).isEmpty()) {
        List<String> found = findPlaces(other);
        synchronized (this) {
          places.addAll(found);
        }
      }
      divide(other);
    }
  }

  @GuardedBy("this")
  @SuppressWarnings("GuardedBy") // The lambda runs within this call.
  private @Nullable Range divisible() {
    return listed.stream()
        .filter(range -> isDivisible && !range.isOver && range.pages >= range.pagesAtNextDivision)
        .findFirst()
        .orElse(null);
  }

  private synchronized List<String> places(Range range) {
    return places.stream().filter(range::hasInside).toList();
  }

  private synchronized void divide(Range range) {
    List<String> inside = places(range);
    int parts = range.isOver ? 0 : Math.min(inside.size(), idle + 1);
    for (int i = parts; i > 0; i--) {
      String place = inside.get(i * inside.size() / (parts + 1));
      waiting.add(new Range(place, range.end));
      range.end = place;
    }
    notifyAll();
  }

  /** Takes note of a page; returns those of its names that belong to the index. */
  private synchronized List<ListPage.Entry> taken(Range range, ListPage page) {
    List<ListPage.Entry> names = new ArrayList<>(page.entries().size());
    long bytes = 0;
    range.isOver = page.isLast();
    for (ListPage.Entry entry : page.entries()) {
      if (range.isBehind(entry.name())) {
        range.isOver = true;
        break;
      }
      range.last = entry.name();
      if (isTooLong(entry.name())) {
        refuse(entry.name());
      } else {
        names.add(entry);
        bytes += entry.size();
      }
    }
    counts.setBytes(counts.getBytes() + bytes);
    counts.setListed(counts.getListed() + names.size());
    counts.setAdded(before == null ? counts.getListed() : 0);
    range.pages++;
    isDivisible &= !page.isSortedHere();
    notifyAll();
    return names;
  }

  private static boolean isTooLong(String name) {
    return name.length() > MAX_NAME_BYTES / 4
        && name.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES;
  }

  @GuardedBy("this")
  private void refuse(String name) {
    counts.setRefused(counts.getRefused() + 1);
    if (counts.getFirstRefusedCount() < MAX_REFUSED) {
      counts.addFirstRefused(
          RefusedKey.newBuilder()
              .setKey(name.substring(0, Math.min(name.length(), MAX_SHOWN)))
              .setReason("it is longer than " + MAX_NAME_BYTES + " bytes"));
    }
  }

  /** Finds directories at which the rest of a range can be divided. */
  private List<String> findPlaces(Range range) throws IOException, InterruptedException {
    String last = range.last;
    Map<String, String> childByParent = new HashMap<>();
    for (int from = 0, slash = 0; slash >= 0; from = slash + 1) {
      slash = last.indexOf('/', from);
      String parent = last.substring(0, from);
      if (parent.contains("..")) {
        break; // An origin may refuse such a prefix.
      }
      childByParent.put(parent, slash < 0 ? last : last.substring(0, slash + 1));
    }
    List<ListPage> levels =
        BoundedThreads.map(
            childByParent.size(),
            childByParent.entrySet(),
            level -> page(level.getKey(), "/", level.getValue(), PAGE));
    List<String> found =
        levels.stream()
            .flatMap(level -> level.entries().stream())
            .filter(entry -> entry.isPrefix() && range.hasInside(entry.name()))
            .map(ListPage.Entry::name)
            .toList();
    return found.isEmpty() ? findPlacesInDirectory(range, last) : found;
  }

  /**
   * Finds places to divide a directory with many names. Its names share their beginnings, so this
   * searches for the first character that still changes, and returns each value that it may have.
   */
  private List<String> findPlacesInDirectory(Range range, String last)
      throws IOException, InterruptedException {
    int[] characters = last.codePoints().toArray(); // A bucket knows no halves of surrogate pairs.
    int shared = 0;
    int changing = characters.length + 1;
    String next = "";
    while (changing - shared > 1 && !range.isOver) {
      int middle = (shared + changing) >>> 1;
      List<ListPage.Entry> behind =
          page("", "", new String(characters, 0, middle) + ListingIndex.LAST_CHARACTER, 1)
              .entries();
      if (behind.isEmpty() || range.isBehind(behind.getFirst().name())) {
        shared = middle;
      } else {
        changing = middle;
        next = behind.getFirst().name();
      }
    }
    List<String> found = new ArrayList<>();
    String beginning = new String(characters, 0, shared);
    if (next.length() > beginning.length()) {
      int first = next.codePointAt(beginning.length());
      for (int c = first; c <= lastOfKind(first); c++) {
        found.add(beginning + Character.toString(c));
      }
    }
    return found;
  }

  /** What follows a digit is most likely a digit. */
  private static int lastOfKind(int c) {
    for (char last : new char[] {'9', 'Z', 'z'}) {
      if (c <= last) {
        return last;
      }
    }
    return c;
  }

  private ListPage page(String prefix, String delimiter, String after, int maxKeys)
      throws IOException, InterruptedException {
    // A budget that is spent for the day asks for hours: it is better to fail and name it.
    Retry retry = new Retry(PAUSES).maxAttempts(ATTEMPTS).maxRetryAfter(PAGE_DEADLINE);
    for (int attempt = 1; ; attempt++) {
      try {
        long deadlineNanos = System.nanoTime() + PAGE_DEADLINE.toNanos();
        return origin.list(
            prefix, delimiter, after.isEmpty() ? null : after, maxKeys, deadlineNanos);
      } catch (OriginException e) {
        boolean mayPass = e.kind() == Kind.UNAVAILABLE || e.kind() == Kind.THROTTLED;
        if (mayPass && retry.pause(e.retryAfter())) {
          continue;
        }
        if (Thread.interrupted()) {
          throw new InterruptedException("cancelled while listing after '" + after + "'");
        }
        throw new IOException(
            "the bucket refused the page after '%s' (attempt %d of %d): %s"
                .formatted(after, attempt, ATTEMPTS, e.getMessage()),
            e);
      }
    }
  }

  /** Counts what is new, changed and gone; returns whether anything is. */
  private boolean differs(Iterator<ListPage.Entry> before, Iterator<ListPage.Entry> now) {
    long[] differences = new long[3];
    ListPage.Entry old = next(before);
    ListPage.Entry fresh = next(now);
    while (old != null || fresh != null) {
      int order =
          old == null ? 1 : fresh == null ? -1 : KeyOrder.UTF_8.compare(old.name(), fresh.name());
      if (order != 0 || !Objects.equals(old, fresh)) {
        differences[1 + Integer.signum(order)]++;
      }
      old = order <= 0 ? next(before) : old;
      fresh = order >= 0 ? next(now) : fresh;
    }
    synchronized (this) {
      counts.setDeleted(differences[0]).setChanged(differences[1]).setAdded(differences[2]);
    }
    return LongStream.of(differences).sum() > 0;
  }

  private static ListPage.@Nullable Entry next(Iterator<ListPage.Entry> names) {
    return names.hasNext() ? names.next() : null;
  }
}
