package io.blockring.warmup;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.names.Blocks;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.Version;
import io.blockring.client.read.ReadException;
import io.blockring.warmup.WarmupResult.Outcome;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.WarmSet;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One pass over all objects of a warm set. It reads their names page by page, and treats each as
 * its {@link Kind} says. It holds a bounded number of objects, so a set may have any number of
 * them.
 */
final class WarmupPass {
  /** So many large objects are handled at the same time, and more if the owners can fill them. */
  private static final int MIN_CONCURRENT = 32;

  /** This is lower because each comparison reads a whole object. */
  private static final int MAX_CONCURRENT_COMPARISONS = 4;

  /**
   * The least limit of the calls for one object. On many owners each call has only a block or two.
   */
  private static final int MIN_CALLS_FOR_OBJECT = 256;

  private static final int OBJECTS_IN_CALL = 256;

  /** A call has fewer objects if they are larger than this. */
  private static final int USUAL_OBJECT_BYTES = 1 << 20;

  enum Kind {
    LOOK,
    RENEW,
    FETCH,
    VERIFY,
    HASH,
    UNPIN;

    /** Whether small objects go in batches: a call for each would cost more than its bytes. */
    boolean hasBatches() {
      return this == LOOK || this == RENEW || this == FETCH;
    }
  }

  /** An object of one block, whose version the listing names. */
  private record Small(ListPage.Entry listed, Version version) {}

  /** The blocks that one owner is asked for in one call. */
  private record Batch(String owner, List<Integer> blocks) {}

  private final Kind kind;

  private final WarmupCluster cluster;
  private final WarmSet set;
  private final Predicate<String> filter;
  private final BoundedCalls calls;
  private final WarmupCounts progress;
  private final PinnedVersions pins;
  private final Predicate<String> isKeptBeside;

  private final Map<String, Long> needs = new ConcurrentHashMap<>();

  /** The first version that this pass found at each owner. */
  private final Map<String, Version> firstFound = new ConcurrentHashMap<>();

  private final int blocksInFlight;

  /** An object takes a permit for each of its blocks, up to an equal share. */
  private final Semaphore turns;

  private long listingHash;
  private boolean hasHashes;

  /**
   * @param pins what earlier runs have pinned
   * @param isKeptBeside accepts the paths that other sets pin, or have reserved room for
   */
  WarmupPass(
      Kind kind,
      WarmupCluster cluster,
      WarmSet set,
      BoundedCalls calls,
      WarmupCounts progress,
      PinnedVersions pins,
      Predicate<String> isKeptBeside) {
    this.kind = kind;
    this.cluster = cluster;
    this.set = set;
    this.filter = WarmSets.filter(set);
    this.calls = calls;
    this.blocksInFlight = Math.max(MIN_CONCURRENT, calls.blocksInFlight());
    this.turns = new Semaphore(blocksInFlight);
    this.progress = progress;
    this.pins = pins;
    this.isKeptBeside = isKeptBeside;
  }

  /** Returns the room on disk that the set takes, by owner. Only a LOOK pass adds it up. */
  Map<String, Long> needs() {
    return needs;
  }

  /** Returns a hash that is equal for two passes if no object was written between them. */
  long listingHash() {
    return listingHash;
  }

  /** Whether a hash of its bytes names any object of the set. */
  boolean hasHashes() {
    return hasHashes;
  }

  /** Goes over all objects. Returns whether all of them could be listed. */
  boolean run(SetListing listing) throws InterruptedException {
    boolean isWhole = true;
    List<String> roots = WarmSets.outermostPaths(set);
    listing.list(roots);
    progress.beginPass();
    pins.beginPass();
    boolean readsObjects = kind == Kind.VERIFY || (kind == Kind.HASH && !set.getDryRun());
    try (BoundedThreads threads =
            new BoundedThreads(readsObjects ? MAX_CONCURRENT_COMPARISONS : blocksInFlight);
        OwnerQueues<Small> queues =
            new OwnerQueues<>(calls.batchSize(OBJECTS_IN_CALL), this::batch)) {
      for (String root : roots) {
        try {
          if (!listing.read(root, page -> take(page, threads, queues))) {
            String what = listing.isFiltered ? "nothing that matches" : "nothing";
            progress.failure(root, what + " is at or below this path");
          }
        } catch (ReadException e) {
          // A volume that is gone has nothing more to unpin.
          isWhole &= kind == Kind.UNPIN && e.kind() == ReadException.Kind.NOT_FOUND;
          progress.add(WarmupResult.of(e).outcome(), 0, 0);
          progress.failure(root, "could not be listed: " + e.getMessage());
        }
      }
      queues.finish();
      threads.join();
      if (!progress.isUnfinished()) {
        for (Version version : Set.copyOf(firstFound.values())) {
          threads.submit(() -> confirm(version));
        }
        threads.join();
      }
    }
    progress.endPass();
    return isWhole;
  }

  /** An owner that answered early in the pass may have died since, or come back empty. */
  private void confirm(Version version) throws InterruptedException {
    String reason = "an owner lost it during the check";
    try {
      if (residency(version).cardinality() == version.blockCount()) {
        return;
      }
    } catch (ReadException | RuntimeException e) {
      reason = String.valueOf(e.getMessage());
    }
    progress.add(Outcome.FAILED, 0, 0);
    progress.failure(version.name().key(), reason);
  }

  /**
   * Gives the objects of one page to threads and queues. Returns whether the set has any of them.
   */
  private boolean take(List<ListPage.Entry> page, BoundedThreads threads, OwnerQueues<Small> queues)
      throws InterruptedException {
    boolean isFound = false;
    for (ListPage.Entry entry : page) {
      if (!filter.test(entry.name())) {
        continue;
      }
      isFound = true;
      progress.found(entry, 1, entry.size());
      listingHash = 31 * listingHash + entry.hashCode();

      // Objects are pinned one by one, so a set with pins has no batches.
      Version version = kind.hasBatches() && !set.getPin() ? cluster.listed(entry) : null;
      boolean hasHash = entry.identity() != null && entry.identity().isContent();
      hasHashes |= hasHash;
      String rejection = hasHash && kind != Kind.UNPIN ? cluster.rejection(entry) : null;
      if (rejection != null) {
        count(entry, entry.size(), new WarmupResult(Outcome.DIFFERENT, rejection));
      } else if (entry.size() == 0 || (kind == Kind.HASH && !hasHash)) {
        progress.add(Outcome.RESIDENT, 1, entry.size());
      } else if (kind == Kind.HASH) {
        threads.submit(() -> checkHash(entry));
      } else if (version == null) {
        int blocks =
            Math.clamp(
                entry.size() / Blocks.DEFAULT_BLOCK_BYTES, 1, blocksInFlight / MIN_CONCURRENT);
        turns.acquire(blocks);
        threads.submit(() -> {
          try {
            object(entry);
          } finally {
            turns.release(blocks);
          }
        });
      } else {
        int weight = (int) Math.ceilDiv(version.size(), USUAL_OBJECT_BYTES);
        queues.add(cluster.owner(version, 0), new Small(entry, version), weight);
      }
    }

    return isFound;
  }

  /**
   * Divides blocks among their owners. The batches alternate between owners, so that all are busy.
   */
  private List<Batch> batches(Version version, List<Integer> blocks, int size) {
    Map<String, List<Integer>> byOwner =
        blocks.stream().collect(Collectors.groupingBy(block -> cluster.owner(version, block)));
    List<Batch> batches = new ArrayList<>();
    for (int from = 0; from < blocks.size(); from += size) {
      for (Map.Entry<String, List<Integer>> one : byOwner.entrySet()) {
        List<Integer> all = one.getValue();
        if (from < all.size()) {
          int to = Math.min(from + size, all.size());
          batches.add(new Batch(one.getKey(), all.subList(from, to)));
        }
      }
    }
    return batches;
  }

  private void batch(String owner, List<Small> objects) throws InterruptedException {
    try {
      switch (kind) {
        case LOOK -> look(owner, objects);
        case RENEW -> renew(owner, objects);
        default -> fetch(owner, objects);
      }
    } catch (ReadException | RuntimeException e) {
      objects.forEach(one -> count(one.listed(), one.listed().size(), WarmupResult.of(e)));
    }
  }

  /** Finds the current version of an object, and treats it. */
  private void object(ListPage.Entry listed) throws InterruptedException {
    Version version = null;
    try {
      version = stat(listed);
      if (version == null) {
        String reason = "has no identity: it is read through and never stored";
        count(listed, listed.size(), new WarmupResult(Outcome.REFUSED, reason));
      } else {
        progress.found(listed, 0, version.size() - listed.size());
        switch (kind) {
          case LOOK -> look(listed, version);
          case RENEW -> renew(version);
          case FETCH -> fetch(listed, version);
          case VERIFY, HASH -> verify(listed, version);
          case UNPIN -> unpin(listed, version);
        }
      }
    } catch (ReadException | RuntimeException e) {
      if (version != null) {
        count(listed, version.size(), WarmupResult.of(e));
      } else if (e instanceof ReadException read && read.kind() == ReadException.Kind.NOT_FOUND) {
        progress.found(listed, -1, -listed.size()); // It was deleted after it was listed.
      } else {
        count(listed, listed.size(), WarmupResult.of(e));
      }
    }
  }

  /** Counts an object, and those of its bytes that are not counted yet. */
  private void count(ListPage.Entry object, long bytes, WarmupResult result) {
    progress.add(result.outcome(), 1, bytes);
    if (!result.reason().isEmpty()) {
      progress.failure(object.name(), result.reason());
    }
  }

  private @Nullable Version stat(ListPage.Entry listed) throws ReadException, InterruptedException {
    return calls.ask(1, scope -> cluster.stat(listed.name(), listed.etag(), scope)).version();
  }

  private BitSet residency(Version version) throws ReadException, InterruptedException {
    return calls.ask(0, scope -> cluster.residency(version, scope));
  }

  /** Counts the resident bytes of a version, and returns the blocks that are missing. */
  private List<Integer> missing(Version version) throws ReadException, InterruptedException {
    BitSet resident = residency(version);
    List<Integer> missing =
        IntStream.range(0, version.blockCount())
            .filter(block -> !resident.get(block))
            .boxed()
            .toList();
    progress.add(Outcome.RESIDENT, 0, version.size() - bytes(version, missing));
    if (missing.isEmpty()) {
      resident.stream()
          .forEach(block -> firstFound.putIfAbsent(cluster.owner(version, block), version));
    }
    return missing;
  }

  private static long bytes(Version version, Collection<Integer> blocks) {
    return blocks.stream().mapToLong(version::blockLength).sum();
  }

  private static List<Version> versions(List<Small> objects) {
    return objects.stream().map(Small::version).toList();
  }

  /** Asks the owners what they have, and adds up the room that the set needs. */
  private void look(ListPage.Entry listed, Version version)
      throws ReadException, InterruptedException {
    if (set.getPin()) {
      addNeeds(calls.ask(0, scope -> cluster.needsToPin(version, scope)));
    } else if (cluster.listed(listed) == null) {
      addNeeds(listed, version); // A small object was added with its batch.
    }
    count(listed, 0, missing(version).isEmpty() ? WarmupResult.OK : WarmupResult.MISSING);
  }

  private void look(String owner, List<Small> objects) throws ReadException, InterruptedException {
    objects.forEach(one -> addNeeds(one.listed(), one.version()));
    BitSet held = calls.ask(0, scope -> cluster.held(owner, versions(objects), scope));
    if (held.get(0)) {
      firstFound.putIfAbsent(owner, objects.getFirst().version());
    }
    int first = held.nextClearBit(0);
    // Only a dry run needs this: a fetch learns the true versions anyway.
    boolean needsStats =
        set.getDryRun() && first < objects.size() && isNamedOtherwise(objects.get(first));
    for (int i = 0; i < objects.size(); i++) {
      ListPage.Entry listed = objects.get(i).listed();
      if (needsStats) {
        object(listed);
      } else {
        count(listed, listed.size(), held.get(i) ? WarmupResult.OK : WarmupResult.MISSING);
      }
    }
  }

  /** Whether the bucket's versions have another kind of identity than its listing shows. */
  private boolean isNamedOtherwise(Small small) throws InterruptedException {
    try {
      Version current = stat(small.listed());
      return current != null && current.identity().kind() != small.version().identity().kind();
    } catch (ReadException e) {
      return false; // It was deleted, or the next pass reports the failure.
    }
  }

  /** Resident blocks need room as well: the rest of the set could evict them. */
  private void addNeeds(ListPage.Entry listed, Version version) {
    if (!isKeptBeside.test(listed.name())) {
      addNeeds(cluster.needs(version));
    }
  }

  private void addNeeds(Map<String, Long> more) {
    more.forEach((owner, bytes) -> needs.merge(owner, bytes, Long::sum));
  }

  /** Fills the resident blocks again, which makes them the last that their owners evict. */
  private void renew(Version version) throws ReadException, InterruptedException {
    List<Integer> resident = residency(version).stream().boxed().toList();
    for (Batch batch : batches(version, resident, OBJECTS_IN_CALL)) {
      calls.ask(0, scope -> cluster.fill(batch.owner(), version, batch.blocks(), scope));
    }
  }

  private void renew(String owner, List<Small> objects) throws ReadException, InterruptedException {
    List<Version> versions = versions(objects);
    BitSet held = calls.ask(0, scope -> cluster.held(owner, versions, scope));
    List<Version> resident = held.stream().mapToObj(versions::get).toList();
    calls.ask(0, scope -> cluster.fillObjects(owner, resident, scope));
  }

  /** Has the owners fetch what they lack. */
  private void fetch(ListPage.Entry listed, Version version)
      throws ReadException, InterruptedException {
    // Pinning comes first, so that no block that is found afterwards can be evicted again.
    if (set.getPin()) {
      pins.add(version, listed.name()); // Some owners may pin theirs before another refuses.
      WarmupResult pinned = calls.ask(0, scope -> cluster.pin(version, scope));
      if (!pinned.equals(WarmupResult.OK)) {
        count(listed, version.size(), pinned);
        return;
      }
    }
    List<Integer> missing = missing(version);
    int inCall = calls.blocksInCall();
    List<WarmupResult> results =
        BoundedThreads.map(
            Math.max(MIN_CALLS_FOR_OBJECT, blocksInFlight / inCall),
            batches(version, missing, inCall),
            batch -> fill(batch.owner(), version, batch.blocks()));
    count(listed, 0, results.stream().reduce(WarmupResult.OK, WarmupResult::orWorse));
  }

  /** Has an owner fetch blocks, and counts their bytes. Returns the worst result. */
  private WarmupResult fill(String owner, Version version, List<Integer> blocks)
      throws InterruptedException {
    Set<Integer> unanswered = new HashSet<>(blocks);
    WarmupResult worst = WarmupResult.OK;
    String silence = owner + " did not say how it ended";
    try {
      List<FillResult> filled =
          calls.fetch(
              owner,
              blocks.size(),
              bytes(version, blocks),
              scope -> cluster.fill(owner, version, blocks, scope));
      for (FillResult block : filled) {
        if (unanswered.remove(block.getBlock())) {
          long length = version.blockLength(block.getBlock());
          WarmupResult result = settle(owner, block, length);
          progress.add(result.outcome(), 0, length);
          worst = worst.orWorse(result);
        }
      }
    } catch (ReadException | RuntimeException e) {
      silence = owner + ": " + e.getMessage();
    }
    if (unanswered.isEmpty()) {
      return worst;
    }
    progress.add(Outcome.FAILED, 0, bytes(version, unanswered));
    return worst.orWorse(new WarmupResult(Outcome.FAILED, silence));
  }

  private void fetch(String owner, List<Small> objects) throws ReadException, InterruptedException {
    List<Version> versions = versions(objects);
    long bytes = versions.stream().mapToLong(Version::size).sum();
    List<FillResult> fills =
        calls.fetch(
            owner, versions.size(), bytes, scope -> cluster.fillObjects(owner, versions, scope));
    for (int i = 0; i < objects.size(); i++) {
      ListPage.Entry listed = objects.get(i).listed();
      FillResult fill = fills.get(i);
      if (!fill.hasVersion()) {
        object(listed);
        continue;
      }
      if (ControlWire.isResident(fill)) {
        firstFound.computeIfAbsent(owner, _ -> ControlWire.version(fill.getVersion()));
      }
      long size = fill.getVersion().getSize();
      progress.found(listed, 0, size - listed.size());
      count(listed, size, settle(owner, fill, size));
    }
  }

  /** Returns the result of a fill. Bytes that were resident do not count against the set's rate. */
  private WarmupResult settle(String owner, FillResult fill, long bytes) {
    WarmupResult result = WarmupResult.of(owner, fill);
    if (result.outcome() == Outcome.RESIDENT) {
      calls.notFetched(bytes);
    }
    return result;
  }

  /** Compares an object with the bucket's checksum, if all of its blocks are resident. */
  private void verify(ListPage.Entry listed, Version version)
      throws ReadException, InterruptedException {
    if (missing(version).isEmpty()) {
      count(listed, 0, calls.ask(0, scope -> cluster.compare(listed.name(), scope)));
    } else {
      count(listed, 0, WarmupResult.MISSING);
    }
  }

  private void checkHash(ListPage.Entry listed) throws InterruptedException {
    WarmupResult result;
    try {
      result = calls.ask(0, scope -> cluster.checkHash(listed, !set.getDryRun(), scope));
    } catch (ReadException | RuntimeException e) {
      result = WarmupResult.of(e);
    }
    count(listed, listed.size(), result);
  }

  /** Unpins an object, unless another set keeps it. */
  private void unpin(ListPage.Entry listed, Version version) throws InterruptedException {
    if (!isKeptBeside.test(listed.name())) {
      unpin(version).ifPresent(why -> progress.failure(listed.name(), "is still pinned: " + why));
    }
  }

  /** Returns the reason if the version may still be pinned somewhere. */
  private Optional<String> unpin(Version version) throws InterruptedException {
    try {
      List<String> away =
          pins.isPinnedByOthers(version, cluster, calls)
              ? List.of()
              : calls.ask(0, scope -> cluster.unpin(version, scope));
      if (!away.isEmpty()) {
        return Optional.of(String.join(", ", away) + " away");
      }
      pins.remove(version);
      return Optional.empty();
    } catch (ReadException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /** After this pass has ended, unpins what earlier runs pinned and this pass has not seen. */
  void unpinOutdated(Predicate<String> isPinnedBeside) throws InterruptedException {
    // Other versions of the set's own objects are of no use to anybody.
    Predicate<String> isOwn = WarmSets.taken(set);
    Predicate<String> isOfOthers = path -> !isOwn.test(path) && isPinnedBeside.test(path);
    boolean isPinning = kind != Kind.UNPIN && set.getPin();
    for (Version version : pins.outdated(isPinning ? isOfOthers : isPinnedBeside)) {
      unpin(version);
    }
  }
}
