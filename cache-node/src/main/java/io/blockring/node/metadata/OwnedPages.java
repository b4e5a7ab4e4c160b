package io.blockring.node.metadata;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.OwnerCalls;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.PageMerge;
import io.blockring.client.metadata.Shard;
import io.blockring.client.metadata.Span;
import io.blockring.client.metadata.Validity;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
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
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
  private static final Logger log = LoggerFactory.getLogger(OwnedPages.class);
  static final long SETTLING_MICROS = TimeUnit.MINUTES.toMicros(1);

  /**
   * Copies keep their times unless their sender's clock is further ahead, so that both owners have
   * equal pages.
   */
  private static final long SKEW_MICROS = TimeUnit.MILLISECONDS.toMicros(100);

  private static final int MAX_COMPLETED_RANGES = 50_000;
  private static final int MAX_PAGES_IN_OFFER = 2_000;
  private static final int MAX_CONCURRENT_OFFERS = 32;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final PageStore store;
  private final EvidenceClock clock;
  private final Supplier<ClusterView> view;
  private final MemberClient control;
  private final OwnerCalls calls;
  private volatile Map<Folder, NavigableSet<String>> splits = Map.of();
  private volatile long unsettledAt;
  private volatile long folderChangedAt;

  /** The shards that have taken evidence since {@link PageHandoff} last looked at their sizes. */
  final Set<Shard> grown = ConcurrentHashMap.newKeySet();

  /** The end of each range that was completed from other members, by its start. */
  private final Cache<Folder, NavigableMap<String, String>> completed =
      Caffeine.newBuilder()
          .maximumWeight(MAX_COMPLETED_RANGES)
          .weigher((Folder _, NavigableMap<String, String> ranges) -> 2 + ranges.size())
          .expireAfterWrite(SETTLING_MICROS, TimeUnit.MICROSECONDS)
          .executor(Runnable::run)
          .build();

  OwnedPages(
      PageStore store,
      EvidenceClock clock,
      Supplier<ClusterView> view,
      MemberClient control,
      OwnerCalls calls) {
    this.store = store;
    this.clock = clock;
    this.view = view;
    this.control = control;
    this.calls = calls;
    this.unsettledAt = clock.now();
  }

  Placement placement() {
    return new Placement(view.get(), splits);
  }

  void followSplits(Map<Folder, NavigableSet<String>> now) {
    splits = now;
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

  /** A range for which the other holders were asked. */
  private record Completion(Shard range, boolean isAnswered) {}

  /**
   * See {@link PageStore#read}.
   *
   * @param mustAsk whether to ask the other holders anew, which may know of later writes
   */
  Read read(
      VolumeInfo volume,
      Folder folder,
      String name,
      String through,
      int maxFacts,
      boolean mustAsk) {
    if (mustAsk) {
      completed.invalidate(folder);
    }
    Placement placement = placement();
    Completion done = new Completion(placement.shardOf(folder, name), true);
    if (mustAsk
        || clock.now() - unsettledAt < SETTLING_MICROS
        || !placement.isHeldHere(done.range())) {
      done = complete(volume, placement, done.range(), name, maxFacts);
    }
    boolean mayLag = !done.isAnswered() && placement.view().ring().owningMembers().size() > 1;
    return new Read(readStored(done.range(), name, through, maxFacts), mayLag);
  }

  private @Nullable Shard completedRange(Folder folder, String name) {
    NavigableMap<String, String> ranges = completed.getIfPresent(folder);
    Map.Entry<String, String> done = ranges == null ? null : ranges.lowerEntry(name);
    return done == null || Folder.isBefore(done.getValue(), name)
        ? null
        : new Shard(folder, done.getKey(), done.getValue());
  }

  /** Like {@link #read}, but asks no other member. */
  List<Page> readStored(Shard range, String name, String through, int maxFacts) {
    return store
        .read(range.folder(), name, Folder.earlier(through, range.through()), maxFacts)
        .stream()
        .map(page -> page.slice(range.after(), range.through()))
        .toList();
  }

  /** Merges what the next candidates have around a name. */
  private Completion complete(
      VolumeInfo volume, Placement placement, Shard shard, String name, int maxFacts) {
    Folder folder = shard.folder();
    NavigableMap<String, String> ranges =
        completed.get(folder, _ -> new ConcurrentSkipListMap<>(KeyOrder.UTF_8));
    Shard done = completedRange(folder, name);
    if (done != null) {
      return new Completion(done, true);
    }
    Set<Routes.Member> others = new LinkedHashSet<>(nextCandidates(shard));
    if (!shard.after().isEmpty()) { // The names were part of the shard before, until it was split.
      others.addAll(nextCandidates(placement.shardOf(folder, shard.after())));
    }
    PageRequest request =
        PageRequest.newBuilder()
            .setVolumeId(volume.id().toString())
            .setFolder(folder.prefix())
            .setName(name)
            .setMaxNames(maxFacts)
            .setNeed(PageRequest.Need.STORED)
            .setFromMember(true)
            .build();
    String after = shard.after();
    String through = shard.through();
    int answered = 0;
    for (Routes.Member other : others.stream().filter(calls::mayAsk).toList()) {
      try {
        PageReply reply =
            calls.to(other, member -> control.pages(ControlAddress.of(member), request, scope()));
        take(
            PageOffer.newBuilder()
                .addAllPages(reply.getPagesList())
                .setNow(reply.getNow())
                .setIsCopy(true)
                .build());
        after = Folder.later(after, reply.getPages(0).getAfter());
        through = Folder.earlier(through, Page.of(reply.getPagesList().getLast()).through());
        answered++;
      } catch (ControlException e) {
        log.debug("{} did not send its pages: {}", other.id(), e.getMessage());
      }
    }
    if (answered > 0 && answered == others.size() && placement.isHeldHere(shard)) {
      ranges.put(after, through);
      completed.asMap().replace(folder, ranges, ranges); // This weighs them again.
    }
    return new Completion(new Shard(folder, after, through), answered > 0);
  }

  private List<Routes.Member> nextCandidates(Shard shard) {
    return calls.candidates(shard).stream()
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
    long now = clock.now();
    long skew = offer.getNow() - now;
    long ahead = skew > (offer.getIsCopy() ? SKEW_MICROS : 0) ? skew : 0;
    List<Page> pages = new ArrayList<>();
    for (PageData data : offer.getPagesList()) {
      Page page = Page.checked(data);
      boolean isLate = ahead > 0 || data.getLatest() > now;
      pages.add(isLate ? page.retimed(at -> Math.min(now, at - ahead)) : page);
    }
    if (!offer.getIsCopy()) {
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

  /** Takes evidence as its owner. The folders that have vanished lose their names too. */
  PageChanges apply(List<Page> evidence) {
    Placement placement = placement();
    PageMerge merge = new PageMerge();
    Map<String, List<Page>> urgent = new HashMap<>();
    boolean isFolderNew = false;
    for (Page page : evidence.stream().flatMap(one -> placement.cut(one).stream()).toList()) {
      Shard shard = placement.shardOf(page);
      Set<String> others = placement.otherHolders(shard);
      long contradicted = merge.changes().getContradicted();
      isFolderNew |= store.merge(page, merge, others);
      grown.add(shard);
      if (merge.changes().getContradicted() > contradicted) {
        others.forEach(other -> urgent.computeIfAbsent(other, _ -> new ArrayList<>()).add(page));
      }
    }
    if (merge.changes().getContradicted() > 0) {
      store.commit();
    }
    urgent.forEach(this::sendCopies);
    evidence.stream()
        .filter(page -> page.data().getHasDoubts())
        .map(Page::folder)
        .distinct()
        .forEach(this::reportIfEmpty);
    PageChanges changes = sum(merge.changes(), offer(merge.emptiedFolders()));
    if (isFolderNew || !merge.emptiedFolders().isEmpty()) {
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
    for (Page page : evidence.stream().flatMap(one -> placement.cut(one).stream()).toList()) {
      Shard shard = placement.shardOf(page);
      store.merge(page, new PageMerge(), placement.otherHolders(shard));
      grown.add(shard);
    }
  }

  /** Gives pages to another holder. Returns whether it has taken them. */
  boolean sendCopies(String memberId, List<Page> pages) {
    Routes.Member member =
        view.get().member(memberId).filter(Member::isAlive).map(Member::route).orElse(null);
    try {
      if (member != null && calls.mayAsk(member)) {
        PageOffer offer = message(pages).setIsCopy(true).build();
        calls.to(member, _ -> control.offerPages(ControlAddress.of(member), offer, scope()));
        return true;
      }
    } catch (ControlException e) {
      log.debug("{} did not take pages: {}", memberId, e.getMessage());
    }
    return false;
  }

  /** Gives evidence to its owners, and waits for them. What no owner takes is handed on later. */
  public PageChanges offer(Collection<Page> evidence) {
    Placement placement = placement();
    Map<String, List<Page>> byOwner = new HashMap<>();
    for (Page page : evidence.stream().flatMap(one -> placement.cut(one).stream()).toList()) {
      List<Routes.Member> candidates = calls.candidates(placement.shardOf(page));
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
      return calls.first(
          placement.shardOf(batch.getFirst()),
          scope,
          member ->
              member.isSelf()
                  ? take(offer)
                  : control.offerPages(ControlAddress.of(member), offer, scope));
    } catch (ReadException e) {
      return take(offer);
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
        .build();
  }
}
