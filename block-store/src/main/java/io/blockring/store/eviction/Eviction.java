package io.blockring.store.eviction;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the entry to evict. Entries belong to shares. A share keeps its owned entries in a {@link
 * SegmentedOrder}, under the policy that {@link PolicyChoice} finds best for the current reads, and
 * its local copies in LRU order. See docs/design/on-disk-format.md. Not thread-safe.
 *
 * <p>Memory: 10.4 bytes an entry of all shares together, and 0.7 MiB a share.
 */
public final class Eviction {
  /** No entry. */
  public static final int NONE = Links.NONE;

  public static final int MAX_SHARES = Links.SHARE_LIMIT;

  /** Every mark is at least 0 and below this. */
  public static final int MARKS = Links.MARK_LIMIT;

  public static final int MAX_USES = UseCounts.MAX_COUNT;

  /** The ages of copies that go before owned entries. */
  private static final int SPARE = 2;

  private static final int UNUSED = 3;
  private static final int MAX_PERIOD_SECONDS = 3_600;
  private static final int MAX_RECENT = 64;
  private static final int ENTRIES_PER_RECENT = 16;

  /**
   * The limits of a group of blocks.
   *
   * @param floor bytes of owned entries that no other share takes away
   * @param ceiling bytes above which the share evicts its own entries
   * @param rank shares of the lowest rank give entries first, and none takes one of a higher rank
   */
  public record Share(long floor, long ceiling, int rank, boolean isEvictable) {
    public static final Share UNLIMITED = new Share(0, Long.MAX_VALUE, 0, true);
  }

  /** The entries of one share. */
  private final class Order {
    final SegmentedOrder owned = new SegmentedOrder(links, fingerprints, counts);
    final SegmentedOrder copies = new SegmentedOrder(links, fingerprints, counts);
    final SegmentedOrder spares = new SegmentedOrder(links, fingerprints, counts);
    @Nullable PolicyChoice choice;
    long bytes;
    long copyBytes;
  }

  private List<Share> shares;
  private final double copyFraction;
  private final long entryBytes;
  private final Links links;
  private final UseCounts counts;
  private final IntToLongFunction fingerprints;
  private final Order[] orders = new Order[MAX_SHARES];

  /** The last used fingerprints, so that a block read in a thousand ranges counts as used once. */
  private final long[] recent;

  private final int firstEntries;

  /** The number of entries that the use counts and the policy choices are sized for. */
  private int plannedEntries;

  private long evictableBytes;
  private long copyBytes;
  private final BitSet copies = new BitSet();

  /** The copies that were used in this period, and in the period before. */
  private BitSet usedNow = new BitSet();

  private BitSet usedBefore = new BitSet();
  private long periodBytes;
  private long periodStartSeconds;

  /** The copies that have no claim to the copies' share. */
  private final BitSet spare = new BitSet();

  /**
   * Creates an eviction without entries: call {@link #growTo} before one is added.
   *
   * @param entries how many full entries there will be
   * @param entryBytes the size of a full entry
   * @param copyFraction the part of all evictable bytes above which copies are evicted first
   * @param fingerprints names what an entry holds now; asked only for entries that were added
   */
  public Eviction(
      int entries,
      long entryBytes,
      List<Share> shares,
      double copyFraction,
      IntToLongFunction fingerprints) {
    this.shares = shares;
    this.copyFraction = copyFraction;
    this.entryBytes = entryBytes;
    this.firstEntries = entries;
    this.plannedEntries = entries;
    this.links = new Links(0);
    this.counts = new UseCounts(entries);
    this.fingerprints = fingerprints;
    this.recent = new long[Math.clamp(entries / ENTRIES_PER_RECENT, 1, MAX_RECENT)];
    Arrays.setAll(orders, _ -> new Order());
  }

  /**
   * Allows the entries 0 to {@code entries} - 1. They may be more than planned if not all are full.
   */
  public void growTo(int entries) {
    links.growTo(entries);
    if (entries > plannedEntries + plannedEntries / 2) {
      plannedEntries = entries;
      counts.resize(entries);
      for (Order order : orders) {
        order.choice = null;
      }
    }
  }

  /**
   * Sets new limits. Each share keeps its number, and shrinks to its ceiling as it takes entries.
   */
  public void limit(List<Share> now) {
    shares = now;
  }

  /** Adds an entry without counting a use. */
  public void add(int entry, int share, boolean isCopy, long bytes) {
    links.setShare(entry, share);
    copies.set(entry, isCopy);
    usedNow.set(entry, isCopy);
    spare.clear(entry);
    list(entry).add(entry);
    charge(entry, bytes);
  }

  /** Adds an owned entry that is {@linkplain #withhold withheld}, without counting a use. */
  public void addWithheld(int entry, int share, long bytes) {
    links.setShare(entry, share);
    copies.clear(entry);
    list(entry).addWithheld();
    charge(entry, bytes);
  }

  /** Keeps an entry from being a victim until it is used, renewed or admitted. */
  public void withhold(int entry) {
    list(entry).remove(entry);
    list(entry).addWithheld();
  }

  /** Lets a withheld entry compete as a newcomer. Does nothing to another entry. */
  public void admit(int entry) {
    if (links.list(entry) == NONE) {
      list(entry).remove(entry);
      list(entry).add(entry);
    }
  }

  public void remove(int entry, long bytes) {
    list(entry).remove(entry);
    charge(entry, -bytes);
  }

  /** The entry's size changes by this many bytes. */
  public void charge(int entry, long bytes) {
    Order order = orders[share(entry)];
    order.bytes += bytes;
    evictableBytes += shares.get(share(entry)).isEvictable() ? bytes : 0;
    if (isCopy(entry)) {
      order.copyBytes += bytes;
      copyBytes += bytes;
    }
  }

  /**
   * Counts new bytes, by which copies age. Two periods are as long as an unused owned entry lasts
   * under LRU.
   */
  public void admitted(long bytes) {
    periodBytes += bytes;
    if (periodBytes > evictableBytes * Math.max(copyFraction, 1 - copyFraction) / 2) {
      endPeriod();
    }
  }

  /** Ends a period each hour, so that copies also age on a disk that takes no blocks. */
  public void endPeriodIfDue(long nowSeconds) {
    if (nowSeconds - periodStartSeconds >= MAX_PERIOD_SECONDS) {
      periodStartSeconds = nowSeconds;
      endPeriod();
    }
  }

  private void endPeriod() {
    periodBytes = 0;
    usedBefore = usedNow;
    usedNow = new BitSet();
  }

  /** Makes a copy go before every owned entry, however often it is used. */
  public void setSpare(int entry) {
    if (isCopy(entry)) {
      list(entry).remove(entry);
      spare.set(entry);
      list(entry).add(entry);
    }
  }

  /** Like {@link #victim}, for a spare copy. That replaces only a copy that nobody uses. */
  public int idleCopy(int share, long bytes, IntPredicate mayGo) {
    int copy = oldestCopy(one -> one == share || !exceedsCeiling(share, bytes), mayGo);
    return copy != NONE && age(copy) == UNUSED ? copy : NONE;
  }

  /** Makes a copy the first to go, until it is used. */
  public void setUnused(int entry) {
    usedNow.clear(entry);
    usedBefore.clear(entry);
    list(entry).remove(entry);
    list(entry).addUnused(entry);
  }

  /** Counts a use of what the entry holds. */
  public void use(int entry) {
    admit(entry);
    Order order = orders[share(entry)];
    if (isCopy(entry)) {
      usedNow.set(entry);
      list(entry).remove(entry);
      list(entry).add(entry);
      return;
    }
    long fingerprint = fingerprints.applyAsLong(entry);
    int place = (int) (((fingerprint >>> Integer.SIZE) * recent.length) >>> Integer.SIZE);
    if (recent[place] != fingerprint) {
      recent[place] = fingerprint;
      counts.add(fingerprint);
      if (order.choice == null) {
        order.choice = new PolicyChoice(likelyEntries(shares.get(share(entry))), counts);
      }
      order.owned.follow(order.choice.after(fingerprint));
      order.owned.use(entry);
    }
  }

  /** Makes an entry the last of its share to go. */
  public void renew(int entry) {
    list(entry).renew(entry);
  }

  private int likelyEntries(Share share) {
    long full =
        Math.clamp(
            (share.floor() > 0 ? share.floor() : share.ceiling()) / entryBytes, 1, firstEntries);
    return (int) (full * plannedEntries / firstEntries);
  }

  /** An estimate of how often the entry was used recently. */
  public int uses(int entry) {
    return counts.of(fingerprints.applyAsLong(entry));
  }

  /** The share that the entry belongs to, or belonged to last. */
  public int share(int entry) {
    return links.share(entry);
  }

  public boolean isCopy(int entry) {
    return copies.get(entry);
  }

  /** A number that the caller keeps with an entry. */
  public int mark(int entry) {
    return links.mark(entry);
  }

  public void setMark(int entry, int mark) {
    links.setMark(entry, mark);
  }

  /** The size of a share, its copies included. */
  public long bytes(int share) {
    return orders[share].bytes;
  }

  public long copyBytes() {
    return copyBytes;
  }

  /** The bytes of other shares that ranks and floors protect from these shares. */
  public long protectedFrom(List<Integer> takers) {
    int rank = takers.isEmpty() ? 0 : Integer.MAX_VALUE;
    for (int taker : takers) {
      rank = Math.min(rank, shares.get(taker).rank());
    }
    long sum = 0;
    for (int share = 0; share < shares.size(); share++) {
      long owned = takers.contains(share) ? 0 : bytes(share) - orders[share].copyBytes;
      sum += shares.get(share).rank() > rank ? owned : Math.min(owned, shares.get(share).floor());
    }
    return sum;
  }

  public boolean exceedsCeiling(int share, long moreBytes) {
    return bytes(share) + moreBytes > shares.get(share).ceiling();
  }

  /**
   * The entry to evict for new bytes of a share.
   *
   * @return {@link #NONE} when a bounded search found none
   */
  public int victim(int share, boolean isCopy, long bytes, IntPredicate mayGo) {
    long newCopyBytes = isCopy ? bytes : 0;
    if (exceedsCeiling(share, bytes)) {
      boolean isAbove = orders[share].copyBytes + newCopyBytes > copyFraction * bytes(share);
      return victimAmong(one -> one == share, one -> true, isAbove, mayGo);
    }
    boolean isAbove = copyBytes + newCopyBytes > copyFraction * evictableBytes;
    int victim = oldestCopy(one -> true, mayGo);
    if (victim != NONE && !isAbove && age(victim) < SPARE) {
      victim = NONE;
    }
    int lowest = shares.stream().mapToInt(Share::rank).min().orElseThrow();
    for (int next = lowest; victim == NONE && next <= shares.get(share).rank(); next++) {
      int rank = next;
      victim =
          victimAmong(
              one -> shares.get(one).rank() == rank,
              one -> (one == share && !isCopy) || isAboveFloor(one),
              false,
              mayGo);
    }
    return victim;
  }

  /** The entry to evict when the store itself must shrink: copies first, floors last. */
  public int anyVictim(IntPredicate mayGo) {
    int victim = victimAmong(one -> true, this::isAboveFloor, true, mayGo);
    return victim == NONE ? leastUsedOwned(one -> true, mayGo) : victim;
  }

  /**
   * Copies compete by their last use. Under use counts, every new copy would evict the one before.
   */
  private int victimAmong(
      IntPredicate isAsked, IntPredicate givesOwned, boolean areCopiesFirst, IntPredicate mayGo) {
    int copy = oldestCopy(isAsked, mayGo);
    if (copy != NONE && (areCopiesFirst || age(copy) >= SPARE)) {
      return copy;
    }
    int owned = leastUsedOwned(isAsked.and(givesOwned), mayGo);
    return owned == NONE ? copy : owned;
  }

  private int oldestCopy(IntPredicate isAsked, IntPredicate mayGo) {
    int oldest = NONE;
    for (int share = 0; share < shares.size(); share++) {
      for (SegmentedOrder list : List.of(orders[share].copies, orders[share].spares)) {
        int copy = isAsked.test(share) ? list.victim(mayGo) : NONE;
        if (copy != NONE && (oldest == NONE || isOlder(copy, oldest))) {
          oldest = copy;
        }
      }
    }
    return oldest;
  }

  private boolean isOlder(int copy, int other) {
    return age(copy) == age(other)
        ? orders[share(copy)].copyBytes > orders[share(other)].copyBytes
        : age(copy) > age(other);
  }

  /** Unused copies go first, then spare ones, and then the others by their last use. */
  private int age(int copy) {
    if (usedNow.get(copy) || usedBefore.get(copy)) {
      return spare.get(copy) ? SPARE : usedNow.get(copy) ? 0 : 1;
    }
    return UNUSED;
  }

  private int leastUsedOwned(IntPredicate isAsked, IntPredicate mayGo) {
    int least = NONE;
    int leastUses = Integer.MAX_VALUE;
    for (int share = 0; share < shares.size(); share++) {
      if (!shares.get(share).isEvictable() || !isAsked.test(share)) {
        continue;
      }
      int victim = orders[share].owned.victim(mayGo);
      int uses = victim == NONE ? Integer.MAX_VALUE : uses(victim);
      boolean isLarger = least != NONE && bytes(share) > bytes(share(least));
      if (uses < leastUses || (uses == leastUses && isLarger)) {
        least = victim;
        leastUses = uses;
      }
    }
    return least;
  }

  private boolean isAboveFloor(int share) {
    return bytes(share) - orders[share].copyBytes > shares.get(share).floor();
  }

  private SegmentedOrder list(int entry) {
    Order order = orders[share(entry)];
    return !isCopy(entry) ? order.owned : spare.get(entry) ? order.spares : order.copies;
  }
}
