package io.blockring.warmup;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.Version;
import io.blockring.client.read.ReadException;
import io.blockring.warmup.WarmupCounts.Outcome;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.WarmSet;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One pass over all objects of a warm set: page by page, each object with its owners. Remembers no
 * object: a set may have any number of them.
 */
final class WarmupPass {
  /** Large objects, and calls for small ones. */
  private static final int MAX_CONCURRENT = 32;

  /** Objects to compare: each is read from its beginning to its end. */
  private static final int CONCURRENT_COMPARISONS = 4;

  private static final int OBJECTS_IN_CALL = 64;
  private static final int BLOCKS_IN_CALL = 8;

  /** What is done with each object. */
  enum Kind {
    /** Its owners are asked whether they have it. */
    LOOK,
    /** What its owners have of it becomes the last that they evict. */
    RENEW,
    /** Its owners fetch what they lack of it. */
    FETCH,
    /** What they have is compared with the bucket's checksums. */
    VERIFY,
    UNPIN
  }

  /** An object of one block, whose version the listing names. */
  private record Small(ListPage.Entry listed, Version version) {}

  private final Kind kind;
  private final WarmupCluster cluster;
  private final WarmSet set;
  private final Predicate<String> filter;
  private final BoundedCalls calls;
  private final WarmupCounts progress;
  private final PinnedVersions pins;
  private final Predicate<String> isKeptBeside;

  private final Map<String, Long> needs = new ConcurrentHashMap<>();

  /** By owner: the first version that this pass found there. */
  private final Map<String, Version> firstFound = new ConcurrentHashMap<>();

  private long listingHash;

  /**
   * @param pins of the runs before
   * @param isKeptBeside which paths other sets pin or, for a set without pins, have room for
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
    this.progress = progress;
    this.pins = pins;
    this.isKeptBeside = isKeptBeside;
  }

  /** The room on disk that the set takes, by owner; known after a pass that looks. */
  Map<String, Long> needs() {
    return needs;
  }

  /** Equal for two passes between which no object was written. */
  long listingHash() {
    return listingHash;
  }

  /** Goes over all objects. Returns whether all of them could be listed. */
  boolean run() throws InterruptedException {
    boolean isWhole = true;
    progress.beginPass();
    pins.beginPass();
    try (BoundedThreads threads =
        new BoundedThreads(kind == Kind.VERIFY ? CONCURRENT_COMPARISONS : MAX_CONCURRENT)) {
      for (String root : WarmSets.outermostPaths(set)) {
        try {
          if (!list(root, threads)) {
            progress.failure(
                root,
                "nothing"
                    + (set.getIncludeCount() + set.getExcludeCount() == 0 ? "" : " that matches")
                    + " is at or below this path");
          }
        } catch (ReadException e) {
          // A volume that is gone has nothing more to unpin.
          isWhole &= kind == Kind.UNPIN && e.kind() == ReadException.Kind.NOT_FOUND;
          progress.add(outcome(e), 0, 0);
          progress.failure(root, "could not be listed: " + e.getMessage());
        }
      }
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
      if (calls.ask(0, scope -> cluster.residency(version, scope)).cardinality()
          == version.blockCount()) {
        return;
      }
    } catch (ReadException | RuntimeException e) {
      reason = String.valueOf(e.getMessage());
    }
    progress.add(Outcome.FAILED, 0, 0);
    progress.failure(version.name().key(), reason);
  }

  /** Resident blocks need room as well: the rest of the set could evict them. */
  private void addNeeds(ListPage.Entry listed, Version version) {
    if (kind == Kind.LOOK && !isKeptBeside.test(listed.name())) {
      addNeeds(cluster.needs(version));
    }
  }

  private void addNeeds(Map<String, Long> more) {
    more.forEach((owner, bytes) -> needs.merge(owner, bytes, Long::sum));
  }

  /** Returns whether there is an object at or below a path. */
  private boolean list(String root, BoundedThreads threads)
      throws ReadException, InterruptedException {
    boolean isFound = false;
    if (!root.endsWith("/")) {
      // If the path itself is an object, it is the first of all names that begin like it.
      List<ListPage.Entry> first = page(root, "").entries();
      if (!first.isEmpty() && first.getFirst().name().equals(root)) {
        isFound = take(first.subList(0, 1), threads);
      }
    }
    String directory = root.endsWith("/") ? root : root + "/";
    String after = "";
    while (true) {
      ListPage page = page(directory, after);
      isFound |= take(page.entries(), threads);
      if (page.isLast()) {
        return isFound;
      }
      if (page.nextStartAfter().equals(after)) {
        throw new ReadException(
            ReadException.Kind.UNAVAILABLE, "the listing does not get beyond '" + after + "'");
      }
      after = page.nextStartAfter();
    }
  }

  private ListPage page(String prefix, String after) throws ReadException, InterruptedException {
    return calls.ask(1, scope -> cluster.list(prefix, after, scope));
  }

  /** Gives the objects of one page to threads. Returns whether the set has any of them. */
  private boolean take(List<ListPage.Entry> page, BoundedThreads threads)
      throws InterruptedException {
    boolean isFound = false;
    List<Small> small = new ArrayList<>();
    for (ListPage.Entry entry : page) {
      if (!filter.test(entry.name())) {
        continue;
      }
      isFound = true;
      progress.found(1, entry.size());
      listingHash = 31 * listingHash + entry.hashCode();

      // An object to pin is pinned before it is looked for, by itself.
      boolean isAlone = set.getPin() || kind == Kind.VERIFY;
      Version version = isAlone ? null : cluster.listed(entry);
      if (entry.size() == 0) {
        progress.add(Outcome.RESIDENT, 1, 0);
      } else if (version == null) {
        threads.submit(() -> attempt(List.of(entry), () -> object(entry)));
      } else {
        addNeeds(entry, version);
        small.add(new Small(entry, version));
      }
    }
    for (Batch<Small> batch :
        batches(small, one -> cluster.owner(one.version(), 0), calls.most(OBJECTS_IN_CALL))) {
      List<ListPage.Entry> objects = batch.items().stream().map(Small::listed).toList();
      threads.submit(() -> attempt(objects, () -> small(batch)));
    }
    return isFound;
  }

  /** What one owner is asked for in one call. */
  private record Batch<T>(String owner, List<T> items) {}

  /**
   * Divides things among their owners, and alternates between the owners, so that all of them work.
   */
  private static <T> List<Batch<T>> batches(
      Collection<T> things, Function<T, String> owner, int most) {
    Map<String, List<T>> byOwner = things.stream().collect(Collectors.groupingBy(owner));
    List<Batch<T>> batches = new ArrayList<>();
    for (int from = 0; from < things.size(); from += most) {
      for (Map.Entry<String, List<T>> one : byOwner.entrySet()) {
        List<T> all = one.getValue();
        if (from < all.size()) {
          int to = Math.min(from + most, all.size());
          batches.add(new Batch<>(one.getKey(), all.subList(from, to)));
        }
      }
    }
    return batches;
  }

  private interface Attempt {
    void run() throws ReadException, InterruptedException;
  }

  /** Does something to objects. When it breaks, all of them have failed. */
  private void attempt(List<ListPage.Entry> objects, Attempt attempt) throws InterruptedException {
    try {
      attempt.run();
    } catch (ReadException | RuntimeException e) {
      for (ListPage.Entry one : objects) {
        end(one, one.size(), End.of(e));
      }
    }
  }

  private static Outcome outcome(Exception e) {
    return e instanceof ReadException read
            && (read.kind() == ReadException.Kind.DENIED
                || read.kind() == ReadException.Kind.ARCHIVED)
        ? Outcome.REFUSED
        : Outcome.FAILED;
  }

  /**
   * What became of an object, or of some of its blocks.
   *
   * @param reason empty when all is well
   */
  private record End(Outcome outcome, String reason) {
    private static final End RESIDENT = new End(Outcome.RESIDENT, "");

    static End of(Exception e) {
      return new End(WarmupPass.outcome(e), String.valueOf(e.getMessage()));
    }

    static End of(String owner, FillResult block) {
      return switch (block.getOutcome()) {
        case RESIDENT_BEFORE -> RESIDENT;
        case FETCHED -> new End(Outcome.FETCHED, "");
        case CHANGED, FAILED, UNRECOGNIZED ->
            new End(Outcome.FAILED, owner + ": " + block.getReason());
        case NO_SPACE ->
            new End(Outcome.NO_SPACE, owner + " has no space for it: " + block.getReason());
      };
    }

    End orWorse(End other) {
      return outcome.compareTo(other.outcome) >= 0 ? this : other;
    }
  }

  private void end(ListPage.Entry object, long bytes, End end) {
    progress.add(end.outcome(), 1, bytes);
    if (!end.reason().isEmpty()) {
      progress.failure(object.name(), end.reason());
    }
  }

  /** Objects of one block, many in one call: a call for each would cost more than their bytes. */
  private void small(Batch<Small> batch) throws ReadException, InterruptedException {
    String owner = batch.owner();
    List<Small> objects = batch.items();
    List<Version> versions = objects.stream().map(Small::version).toList();
    if (kind == Kind.LOOK) {
      BitSet held = calls.ask(0, scope -> cluster.held(owner, versions, scope));
      if (held.get(0)) {
        firstFound.putIfAbsent(owner, versions.getFirst());
      }
      look(objects, held);
      return;
    }
    if (kind == Kind.RENEW) {
      BitSet held = calls.ask(0, scope -> cluster.held(owner, versions, scope));
      calls.ask(
          0,
          scope ->
              cluster.fillObjects(owner, held.stream().mapToObj(versions::get).toList(), scope));
      return;
    }
    long bytes = versions.stream().mapToLong(Version::size).sum();
    List<FillResult> fills =
        calls.fetch(
            owner, versions.size(), bytes, scope -> cluster.fillObjects(owner, versions, scope));
    for (int i = 0; i < objects.size(); i++) {
      ListPage.Entry listed = objects.get(i).listed();
      FillResult fill = fills.get(i);
      if (!fill.hasVersion()) {
        // What it is now has to be asked for.
        attempt(List.of(listed), () -> object(listed));
      } else {
        if (ControlWire.isResident(fill)) {
          firstFound.computeIfAbsent(owner, _ -> ControlWire.version(fill.getVersion()));
        }
        long size = fill.getVersion().getSize();
        progress.found(0, size - listed.size());
        end(listed, size, entered(End.of(owner, fill), size));
      }
    }
  }

  private void look(List<Small> objects, BitSet held) throws InterruptedException {
    int first = held.nextClearBit(0);
    // A run that fetches finds out by itself.
    boolean isEachAsked =
        set.getDryRun() && first < objects.size() && isNamedOtherwise(objects.get(first));
    for (int i = 0; i < objects.size(); i++) {
      ListPage.Entry listed = objects.get(i).listed();
      if (isEachAsked) {
        attempt(List.of(listed), () -> object(listed));
      } else {
        progress.add(held.get(i) ? Outcome.RESIDENT : Outcome.MISSING, 1, listed.size());
      }
    }
  }

  /**
   * Whether the bucket names versions otherwise than its listing: then owners know none of them.
   */
  private boolean isNamedOtherwise(Small small) throws InterruptedException {
    try {
      Version current = stat(small.listed());
      return current != null && current.identity().kind() != small.version().identity().kind();
    } catch (ReadException e) {
      return false; // It was deleted, or the next pass reports why.
    }
  }

  private @Nullable Version stat(ListPage.Entry listed) throws ReadException, InterruptedException {
    String etag = listed.etag();
    return calls.ask(1, scope -> cluster.stat(listed.name(), etag, scope)).version();
  }

  private End entered(End end, long bytes) {
    if (end.outcome() == Outcome.RESIDENT) {
      calls.notFetched(bytes);
    }
    return end;
  }

  private void object(ListPage.Entry listed) throws ReadException, InterruptedException {
    String path = listed.name();
    Version version;
    try {
      version = stat(listed);
    } catch (ReadException e) {
      if (e.kind() != ReadException.Kind.NOT_FOUND) {
        throw e;
      }
      progress.found(-1, -listed.size()); // It was deleted since it was listed.
      return;
    }
    if (version == null) {
      String reason = "has no identity: it is read through and never stored";
      end(listed, listed.size(), new End(Outcome.REFUSED, reason));
    } else if (kind == Kind.UNPIN) {
      String trouble = isKeptBeside.test(path) ? "" : unpin(version);
      if (!trouble.isEmpty()) {
        progress.failure(path, "is still pinned: " + trouble);
      }
    } else {
      progress.found(0, version.size() - listed.size());
      try {
        blocks(listed, version);
      } catch (ReadException | RuntimeException e) {
        // The total now has this size, which may differ from the listed one.
        end(listed, version.size(), End.of(e));
      }
    }
  }

  private void blocks(ListPage.Entry listed, Version version)
      throws ReadException, InterruptedException {
    if (kind == Kind.FETCH && set.getPin()) {
      pins.add(version, listed.name()); // Some owners may pin theirs before another refuses.
      // First, so that nothing found afterwards can be evicted again.
      String refusal = calls.ask(0, scope -> cluster.pin(version, scope));
      if (!refusal.isEmpty()) {
        end(listed, version.size(), new End(Outcome.NO_SPACE, "is not pinned: " + refusal));
        return;
      }
    }
    if (kind == Kind.LOOK && set.getPin()) {
      addNeeds(calls.ask(0, scope -> cluster.needsToPin(version, scope)));
    } else if (cluster.listed(listed) == null) {
      addNeeds(listed, version); // Small objects were counted when they were listed.
    }
    BitSet resident = calls.ask(0, scope -> cluster.residency(version, scope));
    if (kind == Kind.RENEW) {
      renew(version, resident.stream().boxed().toList());
      return;
    }
    List<Integer> missing =
        IntStream.range(0, version.blockCount())
            .filter(block -> !resident.get(block))
            .boxed()
            .toList();
    long bytes = bytes(version, missing);
    progress.add(Outcome.RESIDENT, 0, version.size() - bytes);
    if (missing.isEmpty()) {
      resident.stream()
          .forEach(block -> firstFound.putIfAbsent(cluster.owner(version, block), version));
      end(listed, 0, kind == Kind.VERIFY ? compare(listed.name()) : End.RESIDENT);
    } else if (kind == Kind.FETCH) {
      end(listed, 0, fill(version, missing));
    } else {
      end(listed, 0, new End(Outcome.MISSING, ""));
    }
  }

  private void renew(Version version, List<Integer> resident)
      throws ReadException, InterruptedException {
    for (Batch<Integer> batch :
        batches(resident, block -> cluster.owner(version, block), OBJECTS_IN_CALL)) {
      calls.ask(0, scope -> cluster.fill(batch.owner(), version, batch.items(), scope));
    }
  }

  private End compare(String path) throws ReadException, InterruptedException {
    WarmupCluster.Comparison end = calls.ask(0, scope -> cluster.compare(path, scope));
    if (!end.hasChecksum()) {
      return new End(Outcome.NO_CHECKSUM, "the bucket has no full-object checksum of this version");
    }
    return end.difference().isEmpty() ? End.RESIDENT : new End(Outcome.DIFFERENT, end.difference());
  }

  private static long bytes(Version version, Collection<Integer> blocks) {
    return blocks.stream().mapToLong(version::blockLength).sum();
  }

  /** Has owners fetch blocks. Returns the worst that became of one of them. */
  private End fill(Version version, List<Integer> missing) throws InterruptedException {
    Queue<End> ends = new ConcurrentLinkedQueue<>();
    try (BoundedThreads threads = new BoundedThreads(MAX_CONCURRENT)) {
      for (Batch<Integer> batch :
          batches(missing, block -> cluster.owner(version, block), calls.most(BLOCKS_IN_CALL))) {
        threads.submit(() -> ends.add(fill(version, batch)));
      }
      threads.join();
    }
    return ends.stream().reduce(End.RESIDENT, End::orWorse);
  }

  private End fill(Version version, Batch<Integer> batch) throws InterruptedException {
    String owner = batch.owner();
    Set<Integer> unanswered = new HashSet<>(batch.items());
    End worst = End.RESIDENT;
    String silence = owner + " did not say how it ended";
    try {
      List<FillResult> filled =
          calls.fetch(
              owner,
              batch.items().size(),
              bytes(version, batch.items()),
              scope -> cluster.fill(owner, version, batch.items(), scope));
      for (FillResult block : filled) {
        if (unanswered.remove(block.getBlock())) {
          long length = version.blockLength(block.getBlock());
          End end = entered(End.of(owner, block), length);
          progress.add(end.outcome(), 0, length);
          worst = worst.orWorse(end);
        }
      }
    } catch (ReadException | RuntimeException e) {
      silence = owner + ": " + e.getMessage();
    }
    if (unanswered.isEmpty()) {
      return worst;
    }
    progress.add(Outcome.FAILED, 0, bytes(version, unanswered));
    return worst.orWorse(new End(Outcome.FAILED, silence));
  }

  /** Returns why a version may still be pinned somewhere; empty when it is not. */
  private String unpin(Version version) throws InterruptedException {
    try {
      String trouble = calls.ask(0, scope -> cluster.unpin(version, scope));
      if (trouble.isEmpty()) {
        pins.remove(version);
      }
      return trouble;
    } catch (ReadException e) {
      return String.valueOf(e.getMessage());
    }
  }

  /** Unpins what earlier runs have pinned and this pass, which is over, has not seen. */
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
