package io.blockring.warmup;

import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.Warmup;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The names of a warm set, for one run. The bucket lists each path once, the metadata cache keeps
 * the pages, and every pass reads them from there. One thread uses it, but for {@link #addTo}.
 */
final class SetListing {
  private static final int MAX_CONCURRENT_PATHS = 4;

  /** Takes the objects of one page. */
  interface Pages {
    /** Returns whether any of the objects belongs to the set. */
    boolean take(List<ListPage.Entry> objects) throws InterruptedException;
  }

  /** One outermost path of the set. */
  private static final class Root {
    private final String path;
    private final String folder;
    private boolean isListed;

    /** Whether the bucket has listed an object of this name, and nothing below it. */
    private boolean isOnlyObject;

    /** The object that has the path as its name, if there is one. */
    private List<ListPage.Entry> itself = List.of();

    /** Why the last attempt to list the path has failed. */
    private @Nullable ReadException failure;

    Root(String path) {
      this.path = path;
      this.folder = path.endsWith("/") ? path : path + "/";
    }

    /** If the path itself is an object, it is the first of all names that begin like it. */
    void findItselfIn(ListPage first) {
      itself = first.entries().stream().limit(1).filter(one -> one.name().equals(path)).toList();
    }
  }

  private final WarmupCluster cluster;
  private final BoundedCalls calls;

  final boolean isFiltered;
  private final Map<String, Root> roots = new ConcurrentHashMap<>();
  private final Map<String, ParallelListing> listings = new ConcurrentHashMap<>();

  /** A gate does not wait until an outage is certain: it takes the known names soon. */
  boolean isGate;

  /** Whether the last pass has taken the known names of a path that the bucket did not list. */
  volatile boolean hasStaleNames;

  SetListing(WarmupCluster cluster, WarmSet set, BoundedCalls calls) {
    this.cluster = cluster;
    this.calls = calls;
    this.isFiltered = set.getIncludeCount() + set.getExcludeCount() > 0;
  }

  /** Has the bucket list those of the paths that it has not listed yet in this run. */
  void list(List<String> paths) throws InterruptedException {
    hasStaleNames = false;
    List<Root> unlisted =
        paths.stream()
            .map(path -> roots.computeIfAbsent(path, Root::new))
            .filter(root -> !root.isListed)
            .toList();
    BoundedThreads.<Root, RuntimeException>forEach(MAX_CONCURRENT_PATHS, unlisted, this::list);
  }

  private void list(Root root) throws InterruptedException {
    try {
      if (!root.path.equals(root.folder)) {
        root.findItselfIn(fromBucket(new ListPage.Query(root.path, "", "", 1)));
      }
      ParallelListing listing = new ParallelListing(this::fromBucket, root.folder);
      listings.put(root.path, listing);
      listing.run();
      root.isListed = true;
      root.isOnlyObject = !root.itself.isEmpty() && listing.names() == 0;
      root.failure = null;
    } catch (ReadException e) {
      root.failure = e;
    }
  }

  private ListPage fromBucket(ListPage.Query query) throws ReadException, InterruptedException {
    BoundedCalls.Call<ListPage> call = scope -> cluster.list(query, scope);
    return isGate || cluster.servesKnownNames(query.prefix())
        ? calls.askBriefly(1, call)
        : calls.ask(1, call);
  }

  /**
   * Hands over all objects at or below a path that {@link #list} was called for.
   *
   * @return whether any of them belongs to the set
   * @throws ReadException when the path could not be listed, or its pages cannot be read
   */
  boolean read(String path, Pages pages) throws ReadException, InterruptedException {
    Root root = roots.computeIfAbsent(path, Root::new);
    ReadException failure = root.failure;
    if (failure == null) {
      return read(root, pages);
    }
    if (!isOutage(failure) || !(isGate || cluster.servesKnownNames(path))) {
      throw failure;
    }
    cluster.originIsAway();
    if (!read(root, pages)) {
      throw failure; // Old names do not show that a path is empty.
    }
    hasStaleNames = true;
    return true;
  }

  private static boolean isOutage(ReadException e) {
    return (e.kind() == ReadException.Kind.UNAVAILABLE || e.kind() == ReadException.Kind.THROTTLED)
        && !(e.getCause() instanceof OriginException why
            && why.kind() == OriginException.Kind.BROKEN);
  }

  private boolean read(Root root, Pages pages) throws ReadException, InterruptedException {
    try {
      // Only the known names have the version that a fetch has learnt.
      if (!root.path.equals(root.folder) && (root.failure != null || !root.itself.isEmpty())) {
        root.findItselfIn(calls.askBriefly(0, scope -> cluster.listKnown(root.path, "", scope)));
      }
    } catch (ReadException e) {
      // The bucket's own entry stays, if it has listed one. Otherwise the path must be a folder.
    }
    boolean isFound = pages.take(root.itself);
    if (root.isOnlyObject) {
      return isFound;
    }
    for (String next = ""; ; ) {
      String after = next;
      ListPage page = calls.ask(0, scope -> cluster.listKnown(root.folder, after, scope));
      isFound |= pages.take(page.entries());
      if (page.isLast()) {
        return isFound;
      }
      next = page.nextStartAfter();
      if (next.equals(after)) {
        throw new ReadException(
            ReadException.Kind.UNAVAILABLE, "the listing does not get beyond '" + after + "'");
      }
    }
  }

  /** Raises the totals to what the bucket has listed so far, unless patterns may leave some out. */
  void addTo(Warmup.Builder progress) {
    if (!isFiltered) {
      long names = listings.values().stream().mapToLong(ParallelListing::names).sum();
      long bytes = listings.values().stream().mapToLong(ParallelListing::bytes).sum();
      progress.getObjectsBuilder().setTotal(Math.max(names, progress.getObjects().getTotal()));
      progress.getBytesBuilder().setTotal(Math.max(bytes, progress.getBytes().getTotal()));
    }
  }
}
