package io.blockring.node.metadata;

import com.google.common.collect.Table;
import com.google.common.collect.Tables;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.Caches;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.flow.TokenBucket;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Shard;
import io.blockring.client.metadata.Validity;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.volumes.Volume;
import io.blockring.wire.v1.SweepReply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the names that are in use again before they expire, so that no reader waits. Pages in
 * which several names are used are listed, up to 1,000 names with one request. A single name gets a
 * request of its own. A name counts as in use only if it is used again well after its last check,
 * so a key that is read now and then causes nothing here. A small folder is first left to {@link
 * Sweeps}. Safe for many threads.
 *
 * <p>Shuffled readers reach a page by chance, and may miss it for a whole period. So pages that
 * were worth a listing are listed a few more times, whether they are used or not. Among many such
 * pages, the first name in use is enough for a listing. Readers in order would wait at each expired
 * page in turn, so a late listing takes the next ones too.
 */
final class Refresher implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Refresher.class);
  private static final Duration TICK = Duration.ofMillis(250);
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final int MAX_PAGES_IN_USE = 50_000;
  private static final int MAX_CONCURRENT = 32;

  /** A step looks at all pages in use, so only with so few may it come before its tick. */
  private static final int FEW_PAGES = 1_000;

  /** This many names in use are worth the listing of a page whose names are known. */
  private static final int NAMES_FOR_LISTING = 3;

  /**
   * A listing of 1,000 unknown names costs about as much as this many HEADs. The busy pages of
   * neighbouring folders count together, because shuffled readers spread over them.
   */
  private static final int NAMES_FOR_BLIND_LISTING = 12;

  /** When this many pages in or beside a folder are busy, a data set is being read there. */
  private static final int BUSY_PAGES_OF_DATA_SET = 12;

  /** Pages that were worth a listing are listed this many more times without any use. */
  private static final int IDLE_LISTINGS = 2;

  /** A listing asks for this many names beyond those that it expects. */
  private static final int SPARE_NAMES = 100;

  /** A folder whose listing confirms nothing is not listed for this long. */
  private static final Duration SINGLY_FOR = Duration.ofMinutes(10);

  /** How a page has been used since it was last checked. It is guarded by the refresher's lock. */
  private static final class Use {
    private volatile Volume volume;
    private final Shard range;
    private final int size;
    private final long listedAt;
    private final long forgetAt;
    private final Set<String> names = new HashSet<>();

    /** When each of the fresh names in use is due. */
    private final Map<String, Long> singles = new HashMap<>();

    private int namesInCopies;
    private int idleListingsLeft;
    private boolean wasBusy;

    /** Readers of a data set that have come for one name will come for the others. */
    private boolean isInDataSet;

    /** The shortest freshness of the names in use. */
    private long freshness = Validity.IMMUTABLE;

    /** The freshness of the listing, if that is in use. */
    private long listingFreshness = Validity.IMMUTABLE;

    private long dueAt = Long.MAX_VALUE;

    /** When the first name expires that was used while it was fresh. */
    private long expiresAt = Long.MAX_VALUE;

    Use(Volume volume, Page page, long forgetAt) {
      this.volume = volume;
      this.range = new Shard(page.folder(), page.after(), page.through());
      this.size = page.size();
      this.listedAt = page.listed().sent();
      this.forgetAt = forgetAt;
    }

    void count(Used used) {
      namesInCopies = Math.max(namesInCopies, used.namesUsed());
      if (used.name() != null && names.size() < NAMES_FOR_BLIND_LISTING) {
        names.add(used.name());
        freshness = Math.min(freshness, used.freshness());
      }
    }

    int namesUsed() {
      return Math.max(names.size(), namesInCopies);
    }

    boolean isBusy() {
      return wasBusy || namesUsed() >= NAMES_FOR_LISTING;
    }

    boolean isWorthListing() {
      boolean isKnown = listedAt != 0 || size >= NAMES_FOR_BLIND_LISTING;
      int enough = isKnown ? NAMES_FOR_LISTING : NAMES_FOR_BLIND_LISTING;
      return listingFreshness < Validity.IMMUTABLE
          || isInDataSet
          || idleListingsLeft > 0
          || namesUsed() >= enough;
    }
  }

  /** One request that is due: for a run of consecutive pages, or for one name of a page. */
  private record Check(List<Use> run, @Nullable String name, Use due, long dueAt) {}

  private final OwnedPages pages;
  private final OriginLookups lookups;
  private final Sweeps sweeps;
  private final EvidenceClock clock;
  private final MetadataCounters counters;
  final PeriodicTask task = PeriodicTask.onVirtualThread("refresher", TICK, this::step);
  final BoundedThreads threads = new BoundedThreads(MAX_CONCURRENT);

  /** The budgets, by the names and rates of their volumes. */
  private final Map<String, TokenBucket> budgets = new HashMap<>();

  private final Set<Folder> singly = Caches.latest(MAX_PAGES_IN_USE, SINGLY_FOR);

  /** The pages of each folder are ordered by their first bounds. */
  @GuardedBy("this")
  private final Table<Folder, String, Use> uses =
      Tables.newCustomTable(new HashMap<>(), () -> new TreeMap<>(KeyOrder.UTF_8));

  /** The pages that are being listed. They are not noted again meanwhile. */
  private final Set<Shard> running = ConcurrentHashMap.newKeySet();

  @GuardedBy("this")
  private int count;

  Refresher(
      OwnedPages pages,
      OriginLookups lookups,
      Sweeps sweeps,
      EvidenceClock clock,
      MetadataCounters counters) {
    this.pages = pages;
    this.lookups = lookups;
    this.sweeps = sweeps;
    this.clock = clock;
    this.counters = counters;
  }

  /**
   * A reader's use of a page.
   *
   * @param name null when the reader needs the page's listing, or an absence that it proves
   * @param left how much longer the answer is fresh; not positive if the reader waits for a check
   * @param namesUsed how many names the reader's copy of the page has answered
   */
  record Used(Page page, @Nullable String name, long freshness, long left, int namesUsed) {}

  void note(Volume volume, Used used) {
    long freshness = Math.min(used.freshness(), Validity.IMMUTABLE);
    if (freshness <= 0 || volume.settings().checksPerSecond() == 0) {
      return;
    }
    if (used.left() <= freshness - freshness / 5) {
      noteUse(volume, used);
    } else if (freshness < Validity.IMMUTABLE) {
      noteEarlyUse(used);
    }
  }

  /**
   * A use just after a check causes no check, but it shows that a planned one is worth its cost.
   */
  private synchronized void noteEarlyUse(Used used) {
    Use use = uses.get(used.page().folder(), used.page().after());
    if (use != null && use.idleListingsLeft > 0) {
      use.count(used);
    }
  }

  private synchronized void noteUse(Volume volume, Used used) {
    Page page = used.page();
    long now = clock.now();
    Use use = uses.get(page.folder(), page.after());
    if (use != null && use.listedAt > page.listed().sent()) {
      return; // The page was read just before its check.
    }
    if (use == null
        || use.listedAt != page.listed().sent()
        || !use.range.through().equals(page.through())) {
      Use next = new Use(volume, page, now + Math.max(0, used.left()) + kept(used.freshness()));
      if ((use == null && count >= MAX_PAGES_IN_USE) || running.contains(next.range)) {
        return;
      }
      next.idleListingsLeft = use == null ? 0 : use.idleListingsLeft;
      use = next;
      follow(use);
    }
    use.volume = volume; // It may have been opened anew, with another origin or rate.
    long dueAt = now + used.left() - lead(used.freshness());
    use.dueAt = Math.min(use.dueAt, dueAt);
    use.expiresAt = used.left() > 0 ? Math.min(use.expiresAt, now + used.left()) : use.expiresAt;
    boolean wasWorthListing = use.isWorthListing();
    use.count(used);
    if (isLate(page, use.freshness) && !wasWorthListing && use.isBusy() && count < FEW_PAGES) {
      task.wake(); // Until the listing, each name costs a request of its own.
    }
    String name = used.name();
    if (name == null) {
      use.listingFreshness = used.freshness();
    } else if (used.left() > 0 && use.names.contains(name)) {
      use.singles.put(name, dueAt);
    }
  }

  @GuardedBy("this")
  private void follow(Use use) {
    count += uses.put(use.range.folder(), use.range.after(), use) == null ? 1 : 0;
  }

  /** Returns how long the use of a page is still counted after its freshness has ended. */
  private static long kept(long freshness) {
    return Math.min(freshness, TIMEOUT.toNanos() / 1_000);
  }

  /** Returns how long before its end a freshness is renewed. */
  private static long lead(long freshness) {
    return Math.max(freshness / 5, Math.min(freshness / 2, 1_000_000));
  }

  /** Starts the checks that are due, as far as the budgets allow. */
  void step() throws InterruptedException {
    for (Check check : due()) {
      Volume volume = check.due().volume;
      int rate = volume.settings().checksPerSecond();
      TokenBucket budget =
          budgets.computeIfAbsent(
              volume.name() + " " + rate, _ -> new TokenBucket(rate, rate, clock::nanoTime));
      if (volume.health().outage() == null && budget.tryTake(1) == 0) {
        begin(check);
        threads.submit(() -> run(check, budget));
      } else if (volume.health().outage() == null && isExpired(check.due())) {
        counters.noteOverBudget("/" + volume.name() + "/" + check.due().range.folder().prefix());
      }
    }
    forgetOld();
  }

  private synchronized boolean isExpired(Use use) {
    return use.expiresAt <= clock.now();
  }

  /** Returns the checks that are due, the most urgent first. */
  private synchronized List<Check> due() {
    long now = clock.now();
    markDataSets();
    List<Check> checks = new ArrayList<>();
    for (Map<String, Use> ofFolder : uses.rowMap().values()) {
      List<Use> run = new ArrayList<>();
      int size = 0;
      for (Use use : ofFolder.values()) {
        if (use.isWorthListing() && !singly.contains(use.range.folder())) {
          boolean goesOn =
              !run.isEmpty()
                  && run.getLast().range.through().equals(use.range.after())
                  && size + use.size <= MetadataClient.LISTING_NAMES;
          if (!goesOn) {
            addRun(run, checks);
            run = new ArrayList<>();
            size = 0;
          }
          run.add(use);
          size += use.size;
        } else {
          use.singles.forEach((name, dueAt) -> checks.add(new Check(List.of(), name, use, dueAt)));
        }
      }
      addRun(run, checks);
    }
    checks.removeIf(check -> check.dueAt() > now);
    checks.sort(Comparator.comparingLong(Check::dueAt));
    return checks;
  }

  @GuardedBy("this")
  private void markDataSets() {
    Map<Folder, List<Use>> neighbours = new HashMap<>();
    for (Folder folder : uses.rowKeySet()) {
      Folder parent = folder.isRoot() ? folder : folder.parent();
      neighbours.computeIfAbsent(parent, _ -> new ArrayList<>()).addAll(uses.row(folder).values());
    }
    for (List<Use> near : neighbours.values()) {
      List<Use> busy = near.stream().filter(Use::isBusy).toList();
      if (busy.size() >= BUSY_PAGES_OF_DATA_SET) {
        near.forEach(use -> use.isInDataSet |= use.listedAt != 0 && !use.names.isEmpty());
      }
      if (busy.stream().mapToInt(Use::namesUsed).sum() >= NAMES_FOR_BLIND_LISTING) {
        busy.forEach(use -> use.isInDataSet |= use.listedAt == 0);
      }
    }
  }

  private static void addRun(List<Use> run, List<Check> checks) {
    run.stream()
        .min(Comparator.comparingLong(use -> use.dueAt))
        .ifPresent(first -> checks.add(new Check(run, null, first, first.dueAt)));
  }

  private synchronized void begin(Check check) {
    if (check.name() != null) {
      check.due().singles.remove(check.name());
    }
    for (Use use : check.run()) {
      running.add(use.range);
      count -= uses.row(use.range.folder()).remove(use.range.after(), use) ? 1 : 0;
    }
  }

  private synchronized void forgetOld() {
    long now = clock.now() - 2 * TICK.toNanos() / 1_000;
    uses.values().removeIf(use -> use.forgetAt < now);
    count = uses.size();
  }

  /** The check has taken one request from the budget, and pays for what it really causes. */
  private void run(Check check, TokenBucket budget) {
    Use due = check.due();
    Volume volume = due.volume;
    ReadScope scope = ReadScope.of(TrafficClass.READ_AHEAD, TIMEOUT);
    String name = check.name();
    List<Use> run = new ArrayList<>(check.run());
    try {
      String position = name != null ? name : Folder.justAfter(due.range.after());
      Page known = pages.readStored(due.range, position, "", 1).getFirst();
      if (known.listed().sent() == due.listedAt) {
        SweepReply sweep =
            sweeps.ask(
                volume, known.folder(), Math.min(due.freshness, due.listingFreshness), scope);
        budget.take(sweep.getRequests());
        counters.checks.add(sweep.getRequests());
        known = pages.readStored(due.range, position, "", 1).getFirst();
      }
      boolean isListedMeanwhile = known.listed().sent() != due.listedAt;
      budget.giveBack(isListedMeanwhile ? 1 : 0);
      if (name == null) {
        if (!isListedMeanwhile) {
          if (isLate(known, due.freshness)) {
            extend(run, due.freshness);
          }
          list(run, scope);
        }
        planNextListing(check.run());
      } else if (!isListedMeanwhile) {
        counters.checks.increment();
        lookups.name(volume, known, name, scope);
      }
    } catch (OriginException e) {
      if (name == null && e.kind() == OriginException.Kind.DENIED && !e.isOfCredentials()) {
        singly.add(due.range.folder());
      }
      log.debug(
          "a check in /{}/{} failed: {}",
          volume.name(),
          due.range.folder().prefix(),
          e.getMessage());
    } finally {
      run.forEach(use -> running.remove(use.range));
    }
  }

  private boolean isLate(Page page, long freshness) {
    return page.listed().isNever() || clock.now() - page.listed().sent() >= freshness;
  }

  /** Adds the following pages that are late too, as far as one request lists them. */
  private void extend(List<Use> run, long freshness) {
    Use last = run.getLast();
    Shard shard =
        pages.placement().shardOf(last.range.folder(), Folder.justAfter(last.range.after()));
    if (!Folder.isBefore(last.range.through(), shard.through())) {
      return;
    }
    Shard rest = new Shard(shard.folder(), last.range.through(), shard.through());
    int room = MetadataClient.LISTING_NAMES - run.stream().mapToInt(use -> use.size).sum();
    for (Page page : pages.readStored(rest, Folder.justAfter(rest.after()), Folder.END, room)) {
      Use next = new Use(last.volume, page, 0);
      room -= page.size();
      if (room < 0 || !isLate(page, freshness) || !running.add(next.range)) {
        return;
      }
      run.add(next);
    }
  }

  private void list(List<Use> run, ReadScope scope) throws OriginException {
    Volume volume = run.getFirst().volume;
    Folder folder = run.getFirst().range.folder();
    boolean isListed = run.stream().allMatch(use -> use.listedAt != 0);
    int expected = run.stream().mapToInt(use -> use.size).sum() + SPARE_NAMES;
    int maxNames = Math.min(MetadataClient.LISTING_NAMES, isListed ? expected : Integer.MAX_VALUE);
    String after = run.getFirst().range.after();
    String through = run.getLast().range.through();
    // A range that has grown gets a second request. Beyond that, its next readers ask for the rest.
    for (int requests = isListed ? 2 : 1; requests > 0 && !after.equals(through); requests--) {
      counters.checks.increment();
      OriginLookups.Listed listed =
          lookups.listing(
              volume, new Shard(folder, after, through), folder.prefix(), maxNames, scope);
      Page page = listed.page();
      if (!listed.checksInBulk()
          || (page.size() > 0 && !Evidence.isConfirmedByListing(page.fact(0)))) {
        singly.add(folder);
      }
      after = page.through();
    }
  }

  /** Goes on following the pages that have replaced a run, unless it has been idle for too long. */
  private void planNextListing(List<Use> run) {
    long freshness = run.stream().mapToLong(use -> use.freshness).min().orElseThrow();
    int namesUsed = run.stream().mapToInt(Use::namesUsed).sum();
    int idleListingsLeft =
        namesUsed >= NAMES_FOR_LISTING || run.stream().anyMatch(use -> use.isInDataSet)
            ? IDLE_LISTINGS
            : run.stream().mapToInt(use -> use.idleListingsLeft).max().orElseThrow() - 1;
    if (freshness >= Validity.IMMUTABLE || idleListingsLeft <= 0) {
      return;
    }
    Volume volume = run.getFirst().volume;
    List<Page> listed = withSmallNeighbours(run);
    for (Page page : listed) {
      // An old neighbour waits for the next listing of the run, unless a reader needs it sooner.
      long endsAt = Math.max(page.listed().sent(), listed.getFirst().listed().sent()) + freshness;
      Use next = new Use(volume, page, endsAt + kept(freshness));
      next.freshness = freshness;
      next.wasBusy = namesUsed >= NAMES_FOR_LISTING * run.size();
      next.idleListingsLeft = idleListingsLeft;
      next.dueAt = endsAt - lead(freshness);
      synchronized (this) {
        Use use = uses.get(page.folder(), page.after());
        boolean isPlanned = use != null && use.listedAt == next.listedAt && use.isWorthListing();
        if (next.listedAt != 0 && !isPlanned && count < MAX_PAGES_IN_USE) {
          follow(next);
        }
      }
    }
  }

  /**
   * Returns the pages that a run has now, and each small page beside them. Listings with different
   * bounds leave such pages, and they have too few names to become worth a listing by themselves.
   */
  private List<Page> withSmallNeighbours(List<Use> run) {
    Folder folder = run.getFirst().range.folder();
    String after = run.getFirst().range.after();
    String through = run.getLast().range.through();
    Shard shard = pages.placement().shardOf(folder, Folder.justAfter(after));
    List<Page> all =
        new ArrayList<>(
            pages.readStored(
                shard, Folder.justAfter(after), through, MetadataClient.LISTING_NAMES));
    for (String beside : List.of(after, Folder.justAfter(through))) {
      if (Folder.isBefore(shard.after(), beside) && !Folder.isBefore(shard.through(), beside)) {
        Page page = pages.readStored(shard, beside, "", 1).getFirst();
        boolean isRunning = running.contains(new Shard(folder, page.after(), page.through()));
        if (page.size() < Page.MAX_FACTS / 2 && !isRunning) {
          all.add(page);
        }
      }
    }
    return all;
  }

  @Override
  public void close() {
    task.close();
    task.awaitEnd(TIMEOUT);
    threads.close();
  }
}
