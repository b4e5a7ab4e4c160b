package io.blockring.client.metadata;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.VolumeInfo;
import io.blockring.wire.v1.PageReply;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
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

  private static final int BYTES_PER_PAGE = 1_000;
  private static final int BYTES_PER_FACT = 40;
  private static final int STRIPES = 1_024;
  private static final int NAME_STRIPES = 4_096;

  /** Shuffled readers come back to a page after several leases. */
  private static final long RENEWED_UNUSED_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** A page with the terms on which an owner gave it. */
  static final class Copy {
    final Page page;
    final Validity validity;
    private final long askedNanos;
    private long keptNanos;

    /** The owner that knows all that this copy has; empty when it has more than any one knows. */
    private final String owner;

    /** A copy that is no longer kept cannot be merged with what comes after it. */
    private volatile boolean isGone;

    /** A bit for the hash of each name that was used. A race may lose one. */
    private long names;

    /** A name that this copy or one before it was asked for. It is empty if there is none. */
    volatile String usedName = "";

    /** When the last lease began in which a name was used. */
    private volatile long usedNanos;

    /** A renewal cannot tell the owner of listings and absences, so their readers have to. */
    private volatile boolean isUsedAsListing;

    private Copy(Page page, Validity validity, long askedNanos, String owner) {
      this.page = page;
      this.validity = validity;
      this.askedNanos = askedNanos;
      this.usedNanos = askedNanos;
      this.owner = owner;
    }

    /** Returns the pages of a reply, without keeping them. */
    static List<Copy> of(PageReply reply, long askedNanos, String owner) {
      Validity validity = new Validity(reply.toBuilder().clearPages().build());
      return reply.getPagesList().stream()
          .map(data -> new Copy(Page.of(data), validity, askedNanos, owner))
          .toList();
    }

    PageReply terms() {
      return validity.terms();
    }

    long ageMicros(long nowNanos) {
      return (nowNanos - askedNanos) / 1_000;
    }

    /**
     * Returns the page on the clock of a later reply, so that no fact from a clock that is ahead
     * beats a newer write. The two round trips bound the clocks' difference (Cristian, 1989).
     */
    private Page pageBeside(PageReply later, long laterAskedNanos, long nowNanos) {
      long least = terms().getNow() - later.getSince() + (laterAskedNanos - keptNanos) / 1_000;
      long most = terms().getSince() - later.getNow() + ageMicros(nowNanos);
      return least > Span.SKEW_MICROS ? page.retimed(at -> Math.max(1, at - most)) : page;
    }

    void noteUse(String name) {
      long bit = 1L << name.hashCode();
      if ((names & bit) == 0) {
        // The first name of a lease is most likely the one that is read most.
        usedName = names == 0 ? name : usedName;
        names |= bit;
      }
    }

    void noteUseAsListing() {
      if (!isUsedAsListing) {
        isUsedAsListing = true;
      }
    }

    /** Stays in use in place of an older copy, even if no reader comes during this lease. */
    private void takeOverFrom(Copy old) {
      if (page.covers(old.usedName)) {
        usedName = old.usedName;
        usedNanos = old.names == 0 ? old.usedNanos : old.askedNanos;
      }
    }

    private boolean isDueForRenewal(long nowNanos) {
      long lease = terms().getLeaseMicros();
      long age = ageMicros(nowNanos);
      return age >= lease - lease / 3
          && age < lease
          && !usedName.isEmpty()
          && !isUsedAsListing
          && (names != 0 || nowNanos - usedNanos < RENEWED_UNUSED_NANOS)
          && !terms().getIsOutage()
          && !terms().hasTrouble();
    }

    int namesUsed() {
      return Long.bitCount(names);
    }
  }

  private final LongSupplier nanoTime;
  private final long startNanos;

  /** The copies of each folder, by their first bounds. */
  private final Map<Folder, NavigableMap<String, Copy>> byFolder = new ConcurrentHashMap<>();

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

  // The writes of this process, by the hashes of their names: how many run, and when the last one
  // ended.
  private final AtomicIntegerArray writesRunning = new AtomicIntegerArray(NAME_STRIPES);
  private final AtomicLongArray writesEnded = new AtomicLongArray(NAME_STRIPES);

  PageCopies(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong() - 1;
  }

  @GuardedBy("this")
  private void remove(Copy copy) {
    copy.isGone = true;
    NavigableMap<String, Copy> ofFolder = byFolder.get(copy.page.folder());
    if (ofFolder != null && ofFolder.remove(copy.page.after(), copy) && ofFolder.isEmpty()) {
      byFolder.remove(copy.page.folder());
    }
    bytes -= oldestFirst.remove(copy) ? bytes(copy.page) : 0;
  }

  private static int bytes(Page page) {
    return BYTES_PER_PAGE + BYTES_PER_FACT * page.size() + page.data().getSerializedSize();
  }

  /** Returns the copy that covers a name, even if its lease has ended. */
  @Nullable Copy covering(Folder folder, String name) {
    NavigableMap<String, Copy> ofFolder = byFolder.get(folder);
    Map.Entry<String, Copy> before = ofFolder == null ? null : ofFolder.lowerEntry(name);
    return before != null && before.getValue().page.covers(name) ? before.getValue() : null;
  }

  /**
   * Whether a copy may answer for a name without its owner. The empty name stands for a listing.
   */
  boolean isLeased(Copy copy, VolumeInfo volume, String name, long nowNanos) {
    int stripe = stripe(copy.page.folder(), name);
    return copy.ageMicros(nowNanos) < copy.terms().getLeaseMicros()
        && isUncontested(copy, volume)
        && writesRunning.get(stripe) == 0
        && copy.askedNanos - startNanos > writesEnded.get(stripe);
  }

  /** See {@link MetadataClient#beginWrite}. */
  Runnable beginWrite(Folder folder, String key) {
    List<Integer> stripes = List.of(stripe(folder, key), stripe(folder, ""));
    stripes.forEach(writesRunning::incrementAndGet);
    return () ->
        stripes.forEach(stripe -> {
          writesEnded.accumulateAndGet(stripe, nanoTime.getAsLong() - startNanos, Math::max);
          writesRunning.decrementAndGet(stripe);
        });
  }

  /** Whether nothing that this process has heard since speaks against a copy. */
  boolean isUncontested(Copy copy, VolumeInfo volume) {
    return copy.terms().getVolumeName().equals(volume.name()) && !isEnded(copy);
  }

  private boolean isEnded(Copy copy) {
    long asked = copy.askedNanos - startNanos;
    return copy.isGone
        || asked <= allEnded.get()
        || asked <= foldersEnded.get(stripe(copy.page.folder()));
  }

  /** Returns the copies in use whose leases are in their last third. */
  synchronized List<Copy> dueForRenewal(long nowNanos) {
    return oldestFirst.stream()
        .filter(copy -> copy.isDueForRenewal(nowNanos) && !isEnded(copy))
        .toList();
  }

  /** Ends the leases of a folder, also those that are on their way. */
  void endLeases(Folder folder) {
    foldersEnded.accumulateAndGet(stripe(folder), nanoTime.getAsLong() - startNanos, Math::max);
  }

  /** Ends all leases that were asked for before this time. */
  void endLeasesBefore(long nanos) {
    allEnded.accumulateAndGet(nanos - startNanos, Math::max);
  }

  private static int stripe(Folder folder, String name) {
    return Math.floorMod(name.isEmpty() ? folder.hashCode() : name.hashCode(), NAME_STRIPES);
  }

  private static int stripe(Folder folder) {
    return Math.floorMod(folder.hashCode(), STRIPES);
  }

  /**
   * Takes an owner's reply to a reader, and returns its pages together with what was known of them.
   * A direct answer of the origin is not kept.
   */
  List<Copy> keep(PageReply reply, long askedNanos, String owner) {
    if (reply.getPagesCount() == 0) {
      return List.of();
    }
    if (reply.getCalmMicros() < Validity.IMMUTABLE) {
      endLeasesBefore(nanoTime.getAsLong() - reply.getCalmMicros() * 1_000);
    }
    List<Copy> got = Copy.of(reply, askedNanos, owner);
    return reply.getIsDirect() ? got : got.stream().flatMap(copy -> keep(copy).stream()).toList();
  }

  /** Keeps a page in place of the copies that it overlaps, and returns the new copies. */
  private synchronized List<Copy> keep(Copy got) {
    Page page = got.page;
    Folder folder = page.folder();
    NavigableMap<String, Copy> ofFolder =
        byFolder.computeIfAbsent(folder, added -> new ConcurrentSkipListMap<>(KeyOrder.UTF_8));
    List<Copy> overlapped =
        new ArrayList<>(ofFolder.subMap(page.after(), false, page.through(), false).values());
    Copy first = covering(folder, Folder.justAfter(page.after()));
    if (first != null) {
      overlapped.addFirst(first);
    }
    List<Page> pages = List.of(page);
    boolean knowsMore = false;
    long now = nanoTime.getAsLong();
    for (Copy old : overlapped) {
      // An owner's pages only get newer, but two of its replies may overtake each other.
      if (!old.owner.equals(got.owner) || old.terms().getNow() >= got.terms().getSince()) {
        PageMerge merge = new PageMerge();
        pages = merge.into(pages, old.pageBeside(got.terms(), got.askedNanos, now));
        knowsMore |= merge.changes().getSerializedSize() > 0;
      }
    }
    List<Copy> copies = new ArrayList<>();
    // Readers find the old copies until the new ones are in place, and do not use them.
    overlapped.forEach(old -> old.isGone = true);
    for (Page one : pages) {
      Copy copy = new Copy(one, got.validity, got.askedNanos, knowsMore ? "" : got.owner);
      copy.keptNanos = now;
      overlapped.forEach(copy::takeOverFrom);
      ofFolder.put(one.after(), copy);
      oldestFirst.add(copy);
      bytes += bytes(one);
      copies.add(copy);
    }
    overlapped.forEach(this::remove);
    while (bytes > maxBytes && oldestFirst.size() > 1) {
      remove(oldestFirst.getFirst());
    }
    return copies;
  }
}
