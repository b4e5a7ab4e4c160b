package io.blockring.node.metadata;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Shard;
import io.blockring.client.names.VolumeId;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.state.ClusterState;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps each page with its two owners. It sends the pages that have changed, moves pages with the
 * ring, splits large shards, and evicts. What a member has yet to get is noted on disk, so a member
 * that was away catches up, whichever of the two restarts meanwhile (hinted handoff, as in Dynamo).
 */
final class PageHandoff {
  /** A shard has up to 128,000 names, so that no node has to keep all of a large folder. */
  static final int MAX_PAGES_IN_SHARD = 1_024;

  /** Changes collect into batches during this pause. */
  private static final Duration PAUSE = Duration.ofMillis(250);

  private static final int BATCH = 64;
  private static final int MAX_CONCURRENT = 16;

  private final PageStore store;
  private final OwnedPages pages;
  private final ClusterState clusterState;
  private final Predicate<VolumeId> maySplit;
  private final MetadataCounters counters;
  private final int maxPagesInShard;
  final PeriodicTask task = PeriodicTask.onVirtualThread("page-handoff", PAUSE, this::step);

  /** The placement for which all sending is planned; null before the first step. */
  @GuardedBy("this")
  private @Nullable Placement planned;

  PageHandoff(
      PageStore store,
      OwnedPages pages,
      ClusterState clusterState,
      Predicate<VolumeId> maySplit,
      MetadataCounters counters,
      int maxPagesInShard) {
    this.store = store;
    this.pages = pages;
    this.clusterState = clusterState;
    this.maySplit = maySplit;
    this.counters = counters;
    this.maxPagesInShard = maxPagesInShard;
  }

  /** Returns when every member that answers has its pages. */
  synchronized void step() throws InterruptedException {
    boolean isMore = true;
    while (isMore) {
      split();
      plan(pages.placement());
      counters.evictedPages.add(store.evict());
      List<String> behind = store.membersBehind();
      isMore =
          !behind.isEmpty()
              && BoundedThreads.map(MAX_CONCURRENT, behind, this::send).contains(true);
    }
  }

  private void split() {
    for (Shard shard : List.copyOf(pages.grown)) {
      pages.grown.remove(shard);
      String middle = store.middle(shard, maxPagesInShard);
      Placement now = pages.placement();
      if (middle != null
          && maySplit.test(shard.folder().volume())
          && now.shardOf(shard.folder(), middle).equals(shard)
          && now.view().owners(shard.placementHash(), Shard.OWNERS).stream()
              .limit(1)
              .allMatch(Member::isSelf)) {
        Placement.split(clusterState, shard.folder(), middle);
        pages.grown.add(new Shard(shard.folder(), shard.after(), middle));
      }
    }
  }

  @GuardedBy("this")
  private void plan(Placement now) {
    Placement before = planned;
    if (now.equals(before)) {
      return;
    }
    String fingerprint = now.fingerprint();
    if (fingerprint.equals(before == null ? store.placement() : before.fingerprint())) {
      planned = now;
      return;
    }
    if (before == null
        || !before.view().ring().fingerprint().equals(now.view().ring().fingerprint())) {
      store.planSending(null, page -> newOwners(page, before, now));
    } else {
      for (Folder folder : now.splits().keySet()) {
        now.splitsOf(folder).stream()
            .filter(split -> !before.splitsOf(folder).contains(split))
            .map(split -> now.shardOf(folder, Folder.justAfter(split)))
            .forEach(shard -> store.planSending(shard, page -> newOwners(page, before, now)));
      }
    }
    planned = now;
    store.notePlacement(fingerprint);
  }

  /** A page that leaves this node goes to both owners, so that it can be removed here. */
  private static Set<String> newOwners(Page page, @Nullable Placement before, Placement now) {
    Set<String> owners = new HashSet<>(now.owners(now.shardOf(page)));
    if (owners.remove(now.view().selfId()) && before != null) {
      owners.removeAll(before.owners(before.shardOf(page)));
    }
    return owners;
  }

  /** Sends a member one batch. Returns whether it may have more to get at once. */
  private boolean send(String memberId) {
    Placement placement = pages.placement();
    Member member = placement.view().member(memberId).orElse(null);
    if (member != null && !member.isAlive()) {
      return false;
    }
    List<PageStore.Unsent> ranges = store.unsent(memberId, BATCH);
    if (member != null
        && !pages.sendCopies(memberId, ranges.stream().flatMap(this::read).toList())) {
      return false;
    }
    for (PageStore.Unsent range : ranges) {
      Shard shard = placement.shardOf(range.folder(), Folder.justAfter(range.after()));
      boolean isEverywhere = store.sent(range, placement.holders(shard));
      if (isEverywhere && member != null && !placement.isHeldHere(shard)) {
        store.remove(
            range.folder(), range.after(), Folder.earlier(range.through(), shard.through()));
      } else if (placement.isHeldHere(shard)) {
        pages.grown.add(shard);
      }
    }
    return ranges.size() == BATCH;
  }

  private Stream<Page> read(PageStore.Unsent range) {
    Shard bounds = new Shard(range.folder(), range.after(), range.through());
    return pages
        .readStored(bounds, Folder.justAfter(range.after()), Folder.END, Integer.MAX_VALUE)
        .stream()
        .filter(page -> !page.isUnknown());
  }
}
