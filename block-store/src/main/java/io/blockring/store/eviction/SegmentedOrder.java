package io.blockring.store.eviction;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;

/**
 * Entries in three lists, each in order of use. A new entry starts in the <em>window</em>, moves on
 * to <em>probation</em>, and is <em>protected</em> once it is used there. An entry that leaves a
 * full window stays only if it was used more often than the entry it would replace. After W-TinyLFU
 * (Einziger, Friedman and Manes, "TinyLFU: A Highly Efficient Cache Admission Policy", ACM ToS
 * 2017); the policy may change at any time, and the lists follow in small steps.
 */
final class SegmentedOrder {
  static final int NONE = Links.NONE;

  private static final int WINDOW = 0;
  private static final int PROBATION = 1;
  private static final int PROTECTED = 2;
  private static final int LISTS = 3;

  /** The most entries that one call moves between lists, so that a new policy causes no pause. */
  private static final int MAX_MOVES = 64;

  /** The most entries that a search skips in one list because they may not be evicted. */
  private static final int MAX_PASSED = 1024;

  /** A newcomer with this many uses is sometimes admitted although the resident has as many. */
  private static final int WARM = 6;

  private static final int WARM_ODDS = 128;

  /** Under a margin, one newcomer in this many replaces a resident that seems unused. */
  private static final int UNUSED_ODDS = 8;

  private final IntToLongFunction fingerprints;
  private final UseCounts counts;

  private final Links links;
  private final int[] newest = {NONE, NONE, NONE};
  private final int[] oldest = {NONE, NONE, NONE};
  private final int[] sizes = new int[LISTS];

  /** The number of entries that have their room, but are in no list yet. */
  private int withheld;

  private Policy policy = Policy.ALL.getFirst();
  private final SplittableRandom random = new SplittableRandom(0);

  /** Creates an order, which may share its links with other orders. */
  SegmentedOrder(Links links, IntToLongFunction fingerprints, UseCounts counts) {
    this.links = links;
    this.fingerprints = fingerprints;
    this.counts = counts;
  }

  void follow(Policy policy) {
    this.policy = policy;
  }

  int size() {
    return sizes[WINDOW] + sizes[PROBATION] + sizes[PROTECTED];
  }

  /** Adds an entry, which must be in no list, as the newest of the window. */
  void add(int entry) {
    push(WINDOW, entry);
    settle();
  }

  void use(int entry) {
    int list = links.list(entry);
    remove(entry);
    push(list == WINDOW ? WINDOW : PROTECTED, entry);
    settle();
  }

  /** Makes an entry the last to go, whatever its use count. */
  void renew(int entry) {
    boolean isLru = policy.protectedEntries(size()) == 0;
    boolean wasProtected = links.list(entry) == PROTECTED;
    remove(entry);
    push(isLru ? WINDOW : PROTECTED, entry);
    if (!isLru && !wasProtected && sizes[WINDOW] > 0) {
      // Renewed entries bypass the window, so nothing else would push its old entries out.
      move(WINDOW, PROBATION);
    }
    settle();
  }

  /**
   * Adds an entry, which must be in no list, on probation: under LRU it leaves before the window.
   */
  void addUnused(int entry) {
    push(PROBATION, entry);
  }

  /** Counts an entry that is in no list, and so is no victim, until it is removed. */
  void addWithheld() {
    withheld++;
  }

  void remove(int entry) {
    int list = links.list(entry);
    if (list == NONE) {
      withheld--;
      return;
    }
    int towardsNewer = links.newer(entry);
    int towardsOlder = links.older(entry);
    if (towardsNewer == NONE) {
      newest[list] = towardsOlder;
    } else {
      links.setOlder(towardsNewer, towardsOlder);
    }
    if (towardsOlder == NONE) {
      oldest[list] = towardsNewer;
    } else {
      links.setNewer(towardsOlder, list, towardsNewer);
    }
    links.setNewer(entry, NONE, NONE);
    sizes[list]--;
  }

  /**
   * Returns the entry to evict, which stays in its list; {@link #NONE} when the search found none.
   */
  int victim(IntPredicate mayGo) {
    boolean isWindowFull = sizes[WINDOW] >= policy.window(size());
    int candidate = isWindowFull ? oldest(WINDOW, mayGo) : NONE;
    if (candidate == NONE
        && withheld > 0
        && sizes[PROBATION] > 0
        && mayGo.test(newest[PROBATION])) {
      // Withheld entries push others out of the window when no room is needed. Those compete now.
      candidate = newest[PROBATION];
    }
    int resident = oldest(PROBATION, mayGo);
    if (resident == NONE) {
      resident = oldest(PROTECTED, mayGo);
    }
    if (candidate == NONE || resident == NONE) {
      int only = candidate == NONE ? resident : candidate;
      return only == NONE ? oldest(WINDOW, mayGo) : only;
    }
    if (!leads(candidate, resident)) {
      return candidate;
    }
    remove(candidate);
    push(PROBATION, candidate);
    return resident;
  }

  private boolean leads(int candidate, int resident) {
    int uses = counts.of(fingerprints.applyAsLong(candidate));
    int residentUses = counts.of(fingerprints.applyAsLong(resident));
    if (uses > residentUses + policy.margin()) {
      return true;
    }
    if (policy.margin() > 0) {
      // The residents of a running loop are all used now and then. Those of an earlier loop are
      // not, and must go even though no newcomer can lead them by the margin.
      return residentUses == 0 && random.nextInt(UNUSED_ODDS) == 0;
    }
    // Otherwise anyone who knows the counters' hashes could keep everything else out.
    return uses >= WARM && random.nextInt(WARM_ODDS) == 0;
  }

  private void settle() {
    int entries = size();
    int window = policy.window(entries);
    for (int moves = 0; sizes[WINDOW] > window && moves < MAX_MOVES; moves++) {
      move(WINDOW, PROBATION);
    }
    int most = policy.protectedEntries(entries);
    for (int moves = 0; sizes[PROTECTED] > most && moves < MAX_MOVES; moves++) {
      move(PROTECTED, PROBATION);
    }
  }

  private void move(int from, int to) {
    int entry = oldest[from];
    remove(entry);
    push(to, entry);
  }

  private int oldest(int list, IntPredicate mayGo) {
    int entry = oldest[list];
    for (int passed = 0; entry != NONE && passed < MAX_PASSED; passed++) {
      if (mayGo.test(entry)) {
        return entry;
      }
      entry = links.newer(entry);
    }
    return NONE;
  }

  private void push(int list, int entry) {
    int before = newest[list];
    links.setOlder(entry, before);
    links.setNewer(entry, list, NONE);
    if (before == NONE) {
      oldest[list] = entry;
    } else {
      links.setNewer(before, list, entry);
    }
    newest[list] = entry;
    sizes[list]++;
  }

  /**
   * The parameters of an eviction order.
   *
   * @param windowPercent share of the entries for newcomers, which are in order of last use: 100 is
   *     LRU, 1 leaves nearly all to blocks that were read again
   * @param margin by how many uses a newcomer must lead the one it would replace: above 0 a loop
   *     larger than the store keeps what it has instead of replacing it with blocks that are no
   *     more useful
   */
  record Policy(int windowPercent, int margin) {
    /** The policies, from plain LRU to the strictest admission. A store starts with the first. */
    static final List<Policy> ALL =
        List.of(
            new Policy(100, 0),
            new Policy(50, 0),
            new Policy(20, 0),
            new Policy(1, 0),
            new Policy(1, 1),
            new Policy(1, 2));

    /** Entries of the window in an order of this size. */
    int window(int entries) {
      return Math.max(1, (int) ((long) entries * windowPercent / 100));
    }

    /** Entries that may be protected in an order of this size. */
    int protectedEntries(int entries) {
      return (int) ((entries - window(entries)) * 4L / 5);
    }
  }
}
