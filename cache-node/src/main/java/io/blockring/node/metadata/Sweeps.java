package io.blockring.node.metadata;

import com.github.benmanes.caffeine.cache.Cache;
import com.google.common.util.concurrent.Futures;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.flow.Caches;
import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.metadata.OwnerCalls;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Shard;
import io.blockring.client.metadata.Span;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.metadata.MetadataCache.Members;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.wire.v1.SweepReply;
import io.blockring.wire.v1.SweepRequest;
import java.time.Duration;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks many small folders with one listing without a delimiter, a <i>sweep</i> (ADR 0066).
 *
 * <p>Neighbouring folders have different owners, so these meet at the owner of the parent. It
 * divides the parent into <i>stretches</i> of one listing each, and sweeps a stretch when several
 * of its folders need a check. A sweep only offers evidence: whoever has asked for one looks at its
 * own pages afterwards, and asks the origin itself if they are still old. Safe for many threads.
 */
public final class Sweeps {
  private static final Logger log = LoggerFactory.getLogger(Sweeps.class);
  private static final SweepReply NOT_SWEPT = SweepReply.getDefaultInstance();
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Checks of this many different folders are worth a sweep. */
  private static final int FOLDERS_FOR_SWEEP = 4;

  /** This leaves room in a listing for folders that are larger than expected. */
  private static final int KEYS_IN_STRETCH = 900;

  private static final int MAX_KEYS_IN_FOLDER = KEYS_IN_STRETCH / FOLDERS_FOR_SWEEP;

  /** The next sweep of a stretch asks for this many keys more than the last one found. */
  private static final int SPARE_KEYS = 32;

  /** With a shorter freshness, most of a sweep would expire before anybody reads it. */
  private static final long MIN_FRESHNESS_MICROS = TimeUnit.SECONDS.toMicros(2);

  private static final int NAMES_DIVIDED_AT_ONCE = 2_000;
  private static final Duration DIVIDED_FOR = Duration.ofMinutes(10);
  private static final int MAX_STRETCHES = 20_000;
  private static final int MAX_CONCURRENT = 32;

  private final VolumeTable volumes;
  private final OwnedPages pages;
  private final EvidenceClock clock;
  private final Members members;
  private final Semaphore free = new Semaphore(MAX_CONCURRENT);

  /** A reader of a few folders does not even cost a call to another member. */
  private final Map<VolumeId, Demand> ownDemand = new ConcurrentHashMap<>();

  private final Cache<Shard, Parent> parents =
      Caches.weighed(MAX_STRETCHES, (Shard _, Parent parent) -> parent.weight)
          .expireAfterWrite(DIVIDED_FOR)
          .build();

  Sweeps(VolumeTable volumes, OwnedPages pages, EvidenceClock clock, Members members) {
    this.volumes = volumes;
    this.pages = pages;
    this.clock = clock;
    this.members = members;
  }

  /**
   * Reports that a folder of this owner needs a check. If that leads to a sweep, it waits for the
   * sweep, or for a quarter of the scope's time. The rest is for a request of the caller's own.
   */
  SweepReply ask(Volume volume, Folder folder, long freshness, ReadScope scope) {
    long now = System.nanoTime();
    return ask(volume, folder, 0, freshness, scope.until(now + (scope.deadlineNanos() - now) / 4));
  }

  private SweepReply ask(
      Volume volume, Folder folder, int keysInChild, long freshness, ReadScope scope) {
    if (folder.isRoot() || freshness < MIN_FRESHNESS_MICROS || !maySweep(volume)) {
      return NOT_SWEPT;
    }
    int keys = keysIfSmall(folder, keysInChild);
    Demand demand = ownDemand.computeIfAbsent(volume.id(), _ -> new Demand());
    if (keys == 0 || !demand.isEnoughWith(folder.prefix(), freshness)) {
      return NOT_SWEPT;
    }
    SweepRequest request =
        SweepRequest.newBuilder()
            .setVolumeId(volume.id().toString())
            .setVolumeName(volume.name())
            .setFolder(folder.prefix())
            .setKeys(keys)
            .setFreshnessMicros(freshness)
            .build();
    OwnerCalls calls = members.calls();
    Routes.Member owner =
        calls.candidates(shardAbove(folder)).stream()
            .filter(calls::mayAsk)
            .findFirst()
            .orElse(null);
    try {
      return owner == null || owner.isSelf()
          ? answer(volume, request, scope)
          : calls.to(owner, _ -> members.control().sweep(ControlAddress.of(owner), request, scope));
    } catch (ControlException e) {
      return NOT_SWEPT; // This is also what a member of 0.3 answers.
    }
  }

  /** Only the clock of a name's own owner tells for certain whether a listing followed a write. */
  private boolean maySweep(Volume volume) {
    return volume.origin().listsTreesCheaply()
        && !volumes.showsWrites(volume)
        && volume.settings().checksPerSecond() > 0
        && volume.health().outage() == null;
  }

  private Shard shardAbove(Folder folder) {
    return pages.placement().shardOf(folder.parent(), folder.prefix());
  }

  /**
   * Estimates the keys below a folder. Returns 0 unless listings have shown that it is small.
   *
   * @param keysInChild 0 to guess that each folder inside has as many files as this one
   */
  private int keysIfSmall(Folder folder, int keysInChild) {
    int maxNames = MAX_KEYS_IN_FOLDER / Math.max(1, keysInChild);
    List<Page> own = listed(new Shard(folder, "", Folder.END), Folder.justAfter(""), maxNames);
    if (own.isEmpty() || !own.getLast().through().equals(Folder.END)) {
      return 0;
    }
    List<Fact> facts = facts(own);
    long files = facts.stream().filter(fact -> !folder.isChild(fact.name())).count();
    long keys = files + (facts.size() - files) * (keysInChild > 0 ? keysInChild : files);
    boolean isSmall = keys <= MAX_KEYS_IN_FOLDER;
    return isSmall && facts.stream().allMatch(Evidence::isConfirmedByListing) ? (int) keys : 0;
  }

  /** Returns the pages from the one that covers a name, as far as they were ever listed. */
  private List<Page> listed(Shard range, String name, int maxNames) {
    return pages.readStored(range, name, Folder.END, maxNames).stream()
        .takeWhile(page -> !page.listed().isNever())
        .toList();
  }

  private static List<Fact> facts(List<Page> pages) {
    return pages.stream().flatMap(page -> page.facts("", Folder.END).stream()).toList();
  }

  /**
   * Answers another member, as the owner of a folder's parent.
   *
   * @throws IllegalArgumentException when the request is malformed
   */
  public SweepReply answer(SweepRequest request) {
    Volume volume = volumes.of(request.getVolumeName(), VolumeId.parse(request.getVolumeId()));
    return answer(volume, request, ReadScope.of(TrafficClass.READ_AHEAD, TIMEOUT));
  }

  private SweepReply answer(Volume volume, SweepRequest request, ReadScope scope) {
    Folder folder = new Folder(volume.id(), request.getFolder());
    if (folder.isRoot() || !maySweep(volume)) {
      return NOT_SWEPT;
    }
    int keys = Math.clamp(request.getKeys(), 1, MAX_KEYS_IN_FOLDER);
    long freshness = request.getFreshnessMicros();
    // A parent that is small itself is better swept with its own neighbours.
    SweepReply above = ask(volume, folder.parent(), keys, freshness, scope);
    if (above.getIsSwept() || above.getRequests() > 0) {
      return above;
    }
    Parent parent = parents.get(shardAbove(folder), Parent::new);
    Stretch stretch = parent.stretchOf(folder.prefix(), keys, freshness);
    if (stretch == null) {
      return NOT_SWEPT;
    }
    boolean isBegun = stretch.sweepIfWorthIt(volume, folder.prefix(), freshness);
    return SweepReply.newBuilder()
        .setRequests(isBegun ? 1 : 0)
        .setIsSwept(stretch.awaitSweep(folder.prefix(), scope))
        .build();
  }

  /** The last few different folders that have needed a check. */
  private final class Demand {
    @GuardedBy("this")
    private final SequencedMap<String, Long> askedAt = new LinkedHashMap<>();

    /** The last period counts too, so that a data set in use need not prove itself each time. */
    synchronized boolean isEnoughWith(String folder, long freshness) {
      long now = clock.now();
      askedAt.putLast(folder, now);
      if (askedAt.size() > FOLDERS_FOR_SWEEP) {
        askedAt.pollFirstEntry();
      }
      return askedAt.size() == FOLDERS_FOR_SWEEP
          && (now - askedAt.firstEntry().getValue()) / 2 < freshness;
    }
  }

  /** A shard of a folder of small folders. It is divided only where checks are needed. */
  private final class Parent {
    private final Shard shard;
    private final Demand demand = new Demand();
    private volatile int weight = 1;

    @GuardedBy("this")
    private final IntSummaryStatistics keysInChild = new IntSummaryStatistics();

    /** They do not overlap, and are ordered by their first bounds. */
    @GuardedBy("this")
    private final NavigableMap<String, Stretch> stretches = new TreeMap<>(KeyOrder.UTF_8);

    Parent(Shard shard) {
      this.shard = shard;
    }

    /** Returns null until a few folders have told their sizes, and where nothing was listed. */
    synchronized @Nullable Stretch stretchOf(String child, int keys, long freshness) {
      keysInChild.accept(keys);
      Map.Entry<String, Stretch> before = stretches.lowerEntry(child);
      String after = before == null ? shard.after() : before.getValue().range.through();
      if (demand.isEnoughWith(child, freshness) && Folder.isBefore(after, child)) {
        String through = Objects.requireNonNullElse(stretches.ceilingKey(child), shard.through());
        Shard gap = new Shard(shard.folder(), after, through);
        divide(listed(gap, child, NAMES_DIVIDED_AT_ONCE));
        before = stretches.lowerEntry(child);
      }
      return before != null && before.getValue().reaches(child) ? before.getValue() : null;
    }

    @GuardedBy("this")
    private void divide(List<Page> known) {
      List<Fact> names = facts(known);
      if (names.isEmpty()) {
        return;
      }
      int count = Math.ceilDiv(names.size(), (int) (KEYS_IN_STRETCH / keysInChild.getAverage()));
      String after = known.getFirst().after();
      for (int i = 1; i <= count; i++) {
        String through =
            i == count ? known.getLast().through() : names.get(i * names.size() / count - 1).name();
        stretches.put(after, new Stretch(new Shard(shard.folder(), after, through)));
        after = through;
      }
      weight = 1 + stretches.size();
      parents.asMap().replace(shard, this, this); // This weighs it again.
    }
  }

  /** A range of a parent, with all keys below its names. */
  private final class Stretch {
    // A sweep corrects these three.
    private volatile Shard range;
    private volatile int maxKeys = MetadataClient.LISTING_NAMES;
    private volatile Demand demand = new Demand();

    /** The sweep that runs or is recent, even if it has failed. */
    private volatile @Nullable Future<Shard> sweep;

    @GuardedBy("this")
    private long sweptAt;

    Stretch(Shard range) {
      this.range = range;
    }

    boolean reaches(String child) {
      return !Folder.isBefore(range.through(), child);
    }

    /** Returns whether it has begun one. A sweep outlasts those who wait for it. */
    synchronized boolean sweepIfWorthIt(Volume volume, String child, long freshness) {
      boolean isWorthIt = demand.isEnoughWith(child, freshness);
      Future<Shard> last = sweep;
      if (last != null && (!last.isDone() || clock.now() - sweptAt < freshness / 2)) {
        return false;
      }
      sweep = null;
      if (!isWorthIt || !free.tryAcquire()) {
        return false;
      }
      sweptAt = clock.now();
      var next = Futures.submit(() -> list(volume), Thread.ofVirtual().name("sweep")::start);
      next.addListener(free::release, Runnable::run);
      sweep = next;
      return true;
    }

    /** Returns whether a recent sweep has covered the child. */
    boolean awaitSweep(String child, ReadScope scope) {
      Future<Shard> recent = sweep;
      try {
        return recent != null
            && !Folder.isBefore(
                recent.get(scope.remainingMillis(), TimeUnit.MILLISECONDS).through(), child);
      } catch (ExecutionException | TimeoutException e) {
        log.debug("{} is checked without a sweep: {}", child, e.toString());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      return false;
    }

    /**
     * Sends one request, and returns the range that it has proven. Only whole folders are offered,
     * so that their pages keep their bounds.
     */
    private Shard list(Volume volume) throws OriginException {
      Folder parent = range.folder();
      String start = behind(range.after());
      ListPage.Query query = new ListPage.Query(parent.prefix(), "", start, maxKeys);
      long sent = clock.now();
      ListPage listed = volume.origin().list(query, System.nanoTime() + TIMEOUT.toNanos());
      Span span = new Span(sent, clock.now());
      String unfinished = parent.bound(listed.nextStartAfter());
      if (!listed.isLast() && reaches(unfinished)) {
        // The rest is divided anew. A folder that fills a listing stays alone, and is never swept.
        String through =
            listed.entries().reversed().stream()
                .map(entry -> parent.nameOf(entry.name()))
                .filter(name -> Folder.isBefore(name, unfinished))
                .findFirst()
                .orElse(unfinished);
        range = new Shard(parent, range.after(), through);
        demand = new Demand();
        if (through.equals(unfinished)) {
          return new Shard(parent, range.after(), range.after());
        }
      }
      List<ListPage.Entry> inside =
          listed.entries().stream().filter(entry -> reaches(parent.nameOf(entry.name()))).toList();
      maxKeys = Math.min(MetadataClient.LISTING_NAMES, inside.size() + SPARE_KEYS);
      String end = range.through().equals(Folder.END) ? "" : behind(range.through());
      pages.offer(
          Evidence.ofTree(volume.id(), parent.prefix(), start, new ListPage(inside, end), span));
      return range;
    }

    /** Returns the place among all keys that stands for a bound of the parent. */
    private String behind(String bound) {
      return range.folder().isChild(bound) ? Folder.lastWith(bound) : bound;
    }
  }
}
