package io.blockring.node.metadata;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.Caches;
import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.OwnerCalls;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.PageMerge;
import io.blockring.client.metadata.Shard;
import io.blockring.client.metadata.Span;
import io.blockring.client.metadata.Validity;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.metadata.MetadataCache.Members;
import io.blockring.wire.v1.PageChanges;
import io.blockring.wire.v1.PageData;
import io.blockring.wire.v1.PageOffer;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * The pages that this node owns, and the way by which any evidence reaches its owner. Safe for many
 * threads.
 *
 * <p>The other owner gets each change soon ({@link PageHandoff}), and gets a contradiction before
 * anybody is shown it. For a minute after the members have changed, a range is first completed with
 * what the next candidates have, because their changes may still be on their way here. A node that
 * only stands in always does that.
 */
public final class OwnedPages {
  static final long SETTLING_MICROS = TimeUnit.MINUTES.toMicros(1);

  private static final int MAX_COMPLETED_RANGES = 50_000;
  private static final int MAX_PAGES_IN_OFFER = 2_000;
  private static final int MAX_CONCURRENT_OFFERS = 32;
  private static final int MAX_REPLACED = 10_000;
  private static final int EMPTYING_SECONDS = 2;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final PageStore store;
  private final EvidenceClock clock;
  private final Members members;
  private final Map<PageMerge, CompletableFuture<Boolean>> applying = new ConcurrentHashMap<>();
  private volatile Map<Folder, NavigableSet<String>> splits = Map.of();
  private volatile long unsettledAt;
  private volatile long folderChangedAt;

  /** The shards that have taken evidence since {@link PageHandoff} last looked at their sizes. */
  final Set<Shard> grown = ConcurrentHashMap.newKeySet();

  /** The files that {@link DeadVersions} has yet to look at. One that does not fit is left out. */
  final BlockingQueue<PageMerge.Replaced> replaced = new LinkedBlockingQueue<>(MAX_REPLACED);

  /** The end of each range that was completed from other members, by its start. */
  private final Cache<Folder, NavigableMap<String, String>> completed =
      Caches.weighed(
              MAX_COMPLETED_RANGES,
              (Folder _, NavigableMap<String, String> ranges) -> 2 + ranges.size())
          .expireAfterWrite(SETTLING_MICROS, TimeUnit.MICROSECONDS)
          .build();

  OwnedPages(PageStore store, EvidenceClock clock, Members members) {
    this.store = store;
    this.clock = clock;
    this.members = members;
    this.unsettledAt = clock.now();
  }

  Placement placement() {
    return new Placement(members.cluster().view(), splits);
  }

  void followSplits() {
    splits = Placement.splitsIn(members.state());
    unsettle();
  }

  /** Notes that other members may know more than this one. */
  void unsettle() {
    unsettledAt = clock.now();
    completed.invalidateAll();
  }

  /** Returns how long ago a folder was last seen to come or go. */
  long calmMicros(long now) {
    return folderChangedAt == 0 ? Validity.IMMUTABLE : now - folderChangedAt;
  }

  /**
   * Consecutive pages of one shard.
   *
   * @param mayLag whether other members may know more of them, and none has answered
   */
  record Read(List<Page> pages, boolean mayLag) {}

  /**
   * See {@link PageStore#read}.
   *
   * @param mustAsk whether to ask the other holders anew, which may know of later writes
   */
  Read read(Folder folder, String name, String through, int maxFacts, boolean mustAsk) {
    if (mustAsk) {
      completed.invalidate(folder);
    }
    Placement placement = placement();
    Shard shard = placement.shardOf(folder, name);
    boolean isSettled = clock.now() - unsettledAt >= SETTLING_MICROS && placement.isHeldHere(shard);
    Shard done = isSettled && !mustAsk ? shard : complete(placement, shard, name, maxFacts);
    boolean mayLag = done == null && placement.view().ring().owningMembers().size() > 1;
    Shard range = done == null ? shard : done;
    List<Page> stored = readStored(range, name, through, maxFacts);
    stored = awaitEmptied(stored) ? readStored(range, name, through, maxFacts) : stored;
    return new Read(stored, mayLag);
  }

  /** Waits until the vanished children of these pages have no names. Returns whether it waited. */
  private boolean awaitEmptied(List<Page> shown) {
    if (applying.isEmpty()) {
      return false;
    }
    Set<Folder> parents = shown.stream().map(Page::folder).collect(Collectors.toSet());
    Predicate<Page> isChild = gone -> parents.contains(gone.folder().parent());
    List<CompletableFuture<Boolean>> waits =
        applying.entrySet().stream()
            .filter(one -> one.getKey().emptiedFolders().stream().anyMatch(isChild))
            .map(one -> clock.limit(one.getValue(), EMPTYING_SECONDS))
            .toList();
    waits.forEach(CompletableFuture::join);
    return !waits.isEmpty();
  }

  /** Like {@link #read}, but asks no other member. */
  List<Page> readStored(Shard range, String name, String through, int maxFacts) {
    return store
        .read(range.folder(), name, Folder.earlier(through, range.through()), maxFacts)
        .stream()
        .map(page -> page.slice(range.after(), range.through()))
        .toList();
  }

  /** Returns what this node has stored from a name on, whoever owns it. */
  PageReply stored(Folder folder, String name, int maxFacts) {
    List<PageData> stored =
        store.read(folder, name, Folder.END, maxFacts).stream().map(Page::data).toList();
    return PageReply.newBuilder().addAllPages(stored).setNow(clock.now()).build();
  }

  /** Returns what any member has {@link #stored}, if it answers. */
  Optional<PageReply> storedAt(
      Routes.Member member, Folder folder, String name, int maxFacts, ReadScope scope) {
    PageRequest request =
        PageRequest.newBuilder()
            .setVolumeId(folder.volume().toString())
            .setFolder(folder.prefix())
            .setName(name)
            .setMaxNames(maxFacts)
            .setNeed(PageRequest.Need.STORED)
            .setFromMember(true)
            .build();
    return member.isSelf()
        ? Optional.of(stored(folder, name, maxFacts))
        : members.tryAsk(member, (control, node) -> control.pages(node, request, scope));
  }

  /** Merges what the next candidates have around a name. Returns that range, if any answered. */
  private @Nullable Shard complete(Placement placement, Shard shard, String name, int maxFacts) {
    Folder folder = shard.folder();
    NavigableMap<String, String> ranges =
        completed.get(folder, _ -> new ConcurrentSkipListMap<>(KeyOrder.UTF_8));
    Map.Entry<String, String> done = ranges.lowerEntry(name);
    if (done != null && !Folder.isBefore(done.getValue(), name)) {
      return new Shard(folder, done.getKey(), done.getValue());
    }
    Set<Routes.Member> others = new LinkedHashSet<>(nextCandidates(shard));
    if (!shard.after().isEmpty()) { // The names were part of the shard before, until it was split.
      others.addAll(nextCandidates(placement.shardOf(folder, shard.after())));
    }
    String after = shard.after();
    String through = shard.through();
    int answered = 0;
    for (Routes.Member other : others) {
      PageReply reply = storedAt(other, folder, name, maxFacts, scope()).orElse(null);
      if (reply != null) {
        take(reply.getPagesList(), reply.getNow(), true);
        after = Folder.later(after, reply.getPages(0).getAfter());
        through = Folder.earlier(through, Page.of(reply.getPagesList().getLast()).through());
        answered++;
      }
    }
    if (answered > 0 && answered == others.size() && placement.isHeldHere(shard)) {
      ranges.put(after, through);
      completed.asMap().replace(folder, ranges, ranges); // This weighs them again.
    }
    return answered > 0 ? new Shard(folder, after, through) : null;
  }

  private List<Routes.Member> nextCandidates(Shard shard) {
    return members.calls().candidates(shard).stream()
        .filter(member -> !member.isSelf())
        .limit(Shard.OWNERS)
        .toList();
  }

  /**
   * Takes what another member has sent.
   *
   * @throws IllegalArgumentException when a page is malformed
   */
  public PageChanges take(PageOffer offer) {
    return take(offer.getPagesList(), offer.getNow(), offer.getIsCopy());
  }

  private PageChanges take(List<PageData> sent, long theirNow, boolean isCopy) {
    long now = clock.now();
    long skew = theirNow - now;
    long ahead = skew > (isCopy ? Span.SKEW_MICROS : 0) ? skew : 0;
    List<Page> pages = new ArrayList<>();
    for (PageData data : sent) {
      Page page = Page.checked(data);
      boolean isLate = ahead > 0 || data.getLatest() > now;
      pages.add(isLate ? page.retimed(at -> Math.min(now, at - ahead)) : page);
    }
    if (!isCopy) {
      return apply(pages);
    }
    PageMerge merge = new PageMerge();
    pages.stream()
        .filter(page -> !page.isUnknown())
        .forEach(page -> store.merge(page, merge, List.of()));
    if (merge.changes().getContradicted() > 0) {
      store.commit();
    }
    return merge.changes();
  }

  /** Takes and returns an answer of the origin. The parents hear of a new folder first. */
  Page takeFound(Page found) {
    if (found.data().getHasEntries() && !hasEntriesAround(found.folder(), found.fact(0).name())) {
      reportFolders(List.of(found));
    }
    apply(List.of(found));
    return found;
  }

  private boolean hasEntriesAround(Folder folder, String name) {
    return store.read(folder, name, "", 1).getFirst().data().getHasEntries();
  }

  /** Tells the owners of the folders above that the folders of these pages exist. */
  void reportFolders(List<Page> found) {
    if (offer(Evidence.ofExistence(found)).getContradicted() > 0) {
      noteFolderChange();
    }
  }

  /** Takes evidence as its owner. The folders that have vanished lose their names too. */
  PageChanges apply(List<Page> evidence) {
    PageMerge merge = new PageMerge();
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    applying.put(merge, done);
    try {
      return apply(evidence, merge);
    } finally {
      applying.remove(merge, done);
      done.complete(true);
      awaitEmptied(evidence.stream().filter(page -> !page.listed().isNever()).toList());
    }
  }

  private PageChanges apply(List<Page> evidence, PageMerge merge) {
    Placement placement = placement();
    Map<String, List<Page>> urgent = new HashMap<>();
    for (Page page : evidence.stream().flatMap(one -> placement.cut(one).stream()).toList()) {
      Shard shard = placement.shardOf(page);
      Set<String> others = placement.otherHolders(shard);
      long contradicted = merge.changes().getContradicted();
      if (store.merge(page, merge, others)) {
        noteFolderChange();
      }
      grown.add(shard);
      boolean isEmptied = page.size() == 0 && page.after().isEmpty() && page.covers(Folder.END);
      isEmptied &= !page.listed().equals(Span.PARTIAL);
      if (isEmptied && hasEntriesAround(page.folder(), Folder.justAfter(""))) {
        // A newer name has stayed, of which the parents may never have heard.
        // A doubt without a value would renew their old absence, which an outage then shows.
        Function<Folder, Fact> exists =
            one -> Fact.folder(one.prefix(), Span.ON_ARRIVAL).with(Fact.Trust.DOUBTED);
        offer(Evidence.ofNames(page.folder().chain().stream(), Folder::parent, exists));
      }
      if (merge.changes().getContradicted() > contradicted) {
        others.forEach(other -> urgent.computeIfAbsent(other, _ -> new ArrayList<>()).add(page));
      }
    }
    if (merge.changes().getContradicted() > 0) {
      store.commit();
    }
    merge.replaced().forEach(replaced::offer);
    urgent.forEach(this::sendCopies);
    evidence.stream()
        .filter(page -> page.data().getHasDoubts())
        .map(Page::folder)
        .distinct()
        .forEach(this::reportIfEmpty);
    PageChanges changes = sum(merge.changes(), offer(merge.emptiedFolders()));
    if (!merge.emptiedFolders().isEmpty()) {
      noteFolderChange();
    }
    return changes;
  }

  /** A folder whose last name was deleted is gone too. In an outage the origin cannot say so. */
  void reportIfEmpty(Folder folder) {
    if (folder.isRoot() || splits.containsKey(folder)) {
      return;
    }
    for (String after = ""; !after.equals(Folder.END); ) {
      Page page = store.read(folder, Folder.justAfter(after), "", 1).getFirst();
      if (page.listed().isNever()
          || page.data().getHasEntries()
          || !page.facts("", Folder.END).stream().allMatch(Fact::hasValue)) {
        return;
      }
      after = page.through();
    }
    Fact gone = Fact.absent(folder.prefix(), Span.ON_ARRIVAL).with(Fact.Trust.DOUBTED);
    offer(List.of(Page.ofFacts(folder.parent(), List.of(gone))));
  }

  void noteFolderChange() {
    folderChangedAt = clock.now();
  }

  /** Stores the facts of a write, which the other owner hears of too. The caller commits them. */
  void keep(Collection<Page> evidence) {
    Placement placement = placement();
    PageMerge merge = new PageMerge();
    for (Page page : evidence.stream().flatMap(one -> placement.cut(one).stream()).toList()) {
      Shard shard = placement.shardOf(page);
      store.merge(page, merge, placement.otherHolders(shard));
      grown.add(shard);
    }
    merge.replaced().forEach(replaced::offer);
  }

  /** Gives pages to another holder. Returns whether it has taken them. */
  boolean sendCopies(String memberId, List<Page> pages) {
    Member member = members.cluster().view().member(memberId).filter(Member::isAlive).orElse(null);
    PageOffer offer = message(pages).setIsCopy(true).build();
    return member != null
        && members
            .tryAsk(member.route(), (control, node) -> control.offerPages(node, offer, scope()))
            .isPresent();
  }

  /** Gives evidence to its owners, and waits for them. What no owner takes is handed on later. */
  public PageChanges offer(Collection<Page> evidence) {
    // Names go from the top down, so that nobody sees one before its folder.
    Map<Integer, List<Page>> byDepth = new TreeMap<>();
    for (Page page : evidence) {
      int depth = page.data().getHasDoubts() ? 0 : page.folder().chain().size();
      byDepth.computeIfAbsent(depth, _ -> new ArrayList<>()).add(page);
    }
    return byDepth.values().stream()
        .map(this::offerAtOnce)
        .reduce(PageChanges.getDefaultInstance(), OwnedPages::sum);
  }

  private PageChanges offerAtOnce(List<Page> evidence) {
    Placement placement = placement();
    Map<String, List<Page>> byOwner = new HashMap<>();
    for (Page page : evidence.stream().flatMap(one -> placement.cut(one).stream()).toList()) {
      List<Routes.Member> candidates = members.calls().candidates(placement.shardOf(page));
      String owner = candidates.isEmpty() ? "" : candidates.getFirst().id();
      byOwner.computeIfAbsent(owner, _ -> new ArrayList<>()).add(page);
    }
    List<List<Page>> batches =
        byOwner.values().stream()
            .flatMap(pages -> pages.stream().gather(Gatherers.windowFixed(MAX_PAGES_IN_OFFER)))
            .toList();
    try {
      return BoundedThreads.map(MAX_CONCURRENT_OFFERS, batches, batch -> offer(placement, batch))
          .stream()
          .reduce(PageChanges.getDefaultInstance(), OwnedPages::sum);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return PageChanges.getDefaultInstance();
    }
  }

  private PageChanges offer(Placement placement, List<Page> batch) {
    PageOffer offer = message(batch).build();
    ReadScope scope = scope();
    try {
      OwnerCalls calls = members.calls();
      return calls.first(
          placement.shardOf(batch.getFirst()),
          scope,
          member ->
              member.isSelf()
                  ? take(offer)
                  : members.control().offerPages(ControlAddress.of(member), offer, scope));
    } catch (ReadException e) {
      return take(offer).toBuilder().setUndelivered(batch.size()).build();
    }
  }

  private PageOffer.Builder message(List<Page> pages) {
    return PageOffer.newBuilder()
        .addAllPages(pages.stream().map(Page::data).toList())
        .setNow(clock.now());
  }

  /** Evidence reaches its owners even if the reader that caused it has left. */
  private static ReadScope scope() {
    return ReadScope.of(TrafficClass.REPAIR, TIMEOUT);
  }

  /** Adds up the changes of two merges. */
  public static PageChanges sum(PageChanges one, PageChanges other) {
    return PageChanges.newBuilder()
        .setAdded(one.getAdded() + other.getAdded())
        .setChanged(one.getChanged() + other.getChanged())
        .setDeleted(one.getDeleted() + other.getDeleted())
        .setContradicted(one.getContradicted() + other.getContradicted())
        .setUndelivered(one.getUndelivered() + other.getUndelivered())
        .build();
  }
}
