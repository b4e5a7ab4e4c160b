package io.blockring.client.metadata;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.VolumeInfo;
import io.blockring.wire.v1.PageReply;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The pages that this process has got from their owners, in a bounded amount of memory. A copy
 * answers only during its lease. It stays after that, so that a reply of another owner cannot take
 * this process back behind what it has shown. Safe for many threads; readers take no lock.
 */
final class PageCopies {
  /** This holds about 200,000 names. Tests shrink it with a system property. */
  private static final long MAX_BYTES = 24 << 20;

  private static final int BYTES_PER_PAGE = 800;
  private static final int BYTES_PER_FACT = 40;
  private static final int STRIPES = 1_024;

  private record Start(Folder folder, String after) {
    static final Comparator<Start> ORDER =
        Comparator.comparing((Start start) -> start.folder().prefix())
            .thenComparingLong(start -> start.folder().volume().digest().high())
            .thenComparingLong(start -> start.folder().volume().digest().low())
            .thenComparing(Start::after, KeyOrder.UTF_8);
  }

  /** A page with the terms on which an owner gave it. */
  static final class Copy {
    final Page page;
    final Validity validity;
    private final long askedNanos;

    /** The owner that knows all that this copy has; empty when it has more than any one knows. */
    private final String owner;

    /** A copy that is no longer kept cannot be merged with what comes after it. */
    private volatile boolean isGone;

    /** A bit for the hash of each name that was used. A race may lose one. */
    private long names;

    Copy(Page page, Validity validity, long askedNanos, String owner) {
      this.page = page;
      this.validity = validity;
      this.askedNanos = askedNanos;
      this.owner = owner;
    }

    PageReply terms() {
      return validity.terms();
    }

    long ageMicros(long nowNanos) {
      return (nowNanos - askedNanos) / 1_000;
    }

    void noteUse(String name) {
      names |= 1L << name.hashCode();
    }

    int namesUsed() {
      return Long.bitCount(names);
    }
  }

  private final LongSupplier nanoTime;
  private final long startNanos;
  private final NavigableMap<Start, Copy> byStart = new ConcurrentSkipListMap<>(Start.ORDER);

  /**
   * A copy in use is replaced at the end of each lease, so the first one here was unused for
   * longest.
   */
  @GuardedBy("this")
  private final SequencedSet<Copy> oldestFirst = new LinkedHashSet<>();

  @GuardedBy("this")
  private long bytes;

  private final long maxBytes = Long.getLong("blockring.pageCopyBytes", MAX_BYTES);

  // A lease that was asked for before these times has ended. They count from startNanos.
  private final AtomicLong allEnded = new AtomicLong(-1);
  private final AtomicLongArray foldersEnded = new AtomicLongArray(STRIPES);

  PageCopies(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong() - 1;
  }

  @GuardedBy("this")
  private void remove(Copy copy) {
    copy.isGone = true;
    byStart.remove(new Start(copy.page.folder(), copy.page.after()), copy);
    bytes -= oldestFirst.remove(copy) ? bytes(copy.page) : 0;
  }

  private static int bytes(Page page) {
    return BYTES_PER_PAGE + BYTES_PER_FACT * page.size() + page.data().getSerializedSize();
  }

  /** Returns the copy that covers a name, even if its lease has ended. */
  @Nullable Copy covering(Folder folder, String name) {
    Map.Entry<Start, Copy> before = byStart.lowerEntry(new Start(folder, name));
    Copy copy = before == null ? null : before.getValue();
    return copy != null && copy.page.folder().equals(folder) && copy.page.covers(name)
        ? copy
        : null;
  }

  /** Whether a copy may answer without its owner. */
  boolean isLeased(Copy copy, VolumeInfo volume, long nowNanos) {
    return copy.ageMicros(nowNanos) < copy.terms().getLeaseMicros() && isUncontested(copy, volume);
  }

  /** Whether nothing that this process has heard since speaks against a copy. */
  boolean isUncontested(Copy copy, VolumeInfo volume) {
    long asked = copy.askedNanos - startNanos;
    return !copy.isGone
        && copy.terms().getVolumeName().equals(volume.name())
        && asked > allEnded.get()
        && asked > foldersEnded.get(stripe(copy.page.folder()));
  }

  /** Ends the leases of a folder, also those that are on their way. */
  void endLeases(Folder folder) {
    foldersEnded.accumulateAndGet(stripe(folder), nanoTime.getAsLong() - startNanos, Math::max);
  }

  /** Ends all leases that were asked for before this time. */
  void endLeasesBefore(long nanos) {
    allEnded.accumulateAndGet(nanos - startNanos, Math::max);
  }

  private static int stripe(Folder folder) {
    return Math.floorMod(folder.hashCode(), STRIPES);
  }

  /** Keeps a page in place of the copies that it overlaps, and returns the new copies. */
  synchronized List<Copy> keep(Page page, Validity validity, long askedNanos, String owner) {
    Folder folder = page.folder();
    List<Copy> overlapped =
        new ArrayList<>(
            byStart
                .subMap(
                    new Start(folder, page.after()),
                    false,
                    new Start(folder, page.through()),
                    false)
                .values());
    Copy first = covering(folder, Folder.justAfter(page.after()));
    if (first != null) {
      overlapped.addFirst(first);
    }
    List<Page> pages = List.of(page);
    boolean knowsMore = false;
    for (Copy old : overlapped) {
      // An owner's pages only get newer, but two of its replies may overtake each other.
      if (!old.owner.equals(owner) || old.terms().getNow() >= validity.terms().getSince()) {
        PageMerge merge = new PageMerge();
        pages = merge.into(pages, old.page);
        knowsMore |= merge.changes().getSerializedSize() > 0;
      }
    }
    List<Copy> copies = new ArrayList<>();
    for (Copy old : overlapped) {
      remove(old);
    }
    for (Page one : pages) {
      Copy copy = new Copy(one, validity, askedNanos, knowsMore ? "" : owner);
      byStart.put(new Start(folder, one.after()), copy);
      oldestFirst.add(copy);
      bytes += bytes(one);
      copies.add(copy);
    }
    while (bytes > maxBytes && oldestFirst.size() > 1) {
      remove(oldestFirst.getFirst());
    }
    return copies;
  }
}
