package io.blockring.warmup;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.read.ReadException;
import io.blockring.client.units.Durations;
import io.blockring.client.units.Human;
import io.blockring.warmup.WarmupPass.Kind;
import io.blockring.warmup.WarmupResult.Outcome;
import io.blockring.wire.v1.RoomReply;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.Warmup.State;
import io.blockring.wire.v1.WarmupAmount;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of a warm set: lists its objects once, has the owners fetch what they lack, and checks
 * that all of it is there. A run is complete when a pass over the whole listing has found nothing
 * missing.
 */
final class WarmupRun {
  private static final Logger LOG = LoggerFactory.getLogger(WarmupRun.class);

  /** A run gives up if objects are evicted or overwritten after each of this many passes. */
  private static final int MAX_PASSES = 3;

  /** A run gives up after so many failed passes, but not before a node could have restarted. */
  private static final int MAX_FAILED_PASSES = 6;

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final WarmupCluster cluster;
  private final WarmSet set;
  private final PinnedVersions pins;
  private final Predicate<String> isPinnedBeside;
  private final Predicate<String> isKeptBeside;
  private final long reservedBytes;
  private final WarmupClock clock;
  private final BoundedCalls calls;
  private final SetListing listing;
  private final WarmupCounts progress = new WarmupCounts();
  private final long startedEpochMillis;
  private final long startNanos;
  private volatile State state = State.LISTING;
  private volatile boolean isListed;
  private volatile long fetchNanos;
  private volatile long endNanos;
  private volatile long neededBytes;
  private volatile long spareBytes;

  @GuardedBy("this")
  private @Nullable Thread runner;

  @GuardedBy("this")
  private boolean isCancelled;

  /**
   * @param pins what earlier runs have pinned
   * @param keptAhead the kept sets whose room comes first; shared objects count as theirs
   */
  WarmupRun(
      WarmupCluster cluster,
      WarmSet set,
      PinnedVersions pins,
      List<Warmup> keptAhead,
      WarmupClock clock) {
    this.isPinnedBeside = pins.pathsOfOthers();
    this.reservedBytes = keptAhead.stream().mapToLong(Warmup::getNeededBytes).sum();
    this.isKeptBeside =
        keptAhead.stream()
            .map(Warmup::getSet)
            .filter(other -> other.getReplicas() >= set.getReplicas())
            .map(WarmSets::taken)
            .reduce(isPinnedBeside, Predicate::or);
    this.cluster = cluster.withReplicas(set.getReplicas());
    this.set = set;
    this.pins = pins;
    this.clock = clock;
    this.calls = new BoundedCalls(set, clock);
    this.listing = new SetListing(this.cluster, set, calls);
    this.startedEpochMillis = clock.epochMillis();
    this.startNanos = clock.nanoTime();
  }

  /** Returns a dry run that soon goes on with the known names when the bucket does not answer. */
  static WarmupRun ofGate(WarmupCluster cluster, WarmSet set, WarmupClock clock) {
    WarmSet dry = set.toBuilder().setDryRun(true).build();
    WarmupRun run = new WarmupRun(cluster, dry, new PinnedVersions(List::of), List.of(), clock);
    run.listing.isGate = true;
    return run;
  }

  /** Does all the work, and returns how it ended. A run can be run only once. */
  Warmup run() {
    return run(this::warm);
  }

  /**
   * Unpins what runs of this set have pinned; call it instead of {@link #run}. If the result is not
   * {@code isListed}, the bucket did not answer, and another attempt may find more.
   */
  Warmup unpin() {
    return run(() -> {
      WarmupPass pass = pass(Kind.UNPIN);
      isListed = pass.run(listing) || progress.has(Outcome.REFUSED);
      pass.unpinOutdated(isPinnedBeside); // These versions are no longer listed.
      return progress.hasFailures() ? State.INCOMPLETE : State.COMPLETE;
    });
  }

  private Warmup run(Callable<State> work) {
    State end;
    try {
      end = begin() ? work.call() : State.CANCELLED;
    } catch (InterruptedException e) {
      end = State.CANCELLED; // Only cancel() interrupts the thread of a run.
    } catch (Exception e) {
      LOG.error("a run of warm set {} broke", set.getName(), e);
      progress.failure(set.getName(), "the warm-up broke: " + e);
      end = State.INCOMPLETE;
    }
    end(end);
    return now();
  }

  private synchronized boolean begin() {
    runner = Thread.currentThread();
    return !isCancelled;
  }

  private synchronized void end(State end) {
    runner = null;
    Thread.interrupted(); // The thread goes on to write down how the run ended.
    endNanos = clock.nanoTime();
    state = end;
  }

  /** Ends the run soon. What was fetched stays. This may be called at any time. */
  synchronized void cancel() {
    isCancelled = true;
    if (runner != null) {
      runner.interrupt();
    }
  }

  /** Returns the progress of the run. Any thread may call this at any time. */
  Warmup now() {
    State seen = state;
    long elapsedNanos = (WarmSets.isEnd(seen) ? endNanos : clock.nanoTime()) - startNanos;
    Warmup.Builder now =
        Warmup.newBuilder()
            .setSet(set)
            .setState(seen)
            .setIsListed(isListed)
            .setHasStaleNames(listing.hasStaleNames)
            .setStartedEpochMillis(startedEpochMillis)
            .setElapsedMillis(Duration.ofNanos(elapsedNanos).toMillis())
            .setNeededBytes(neededBytes)
            .setSpareBytes(spareBytes);
    progress.addTo(now, !WarmSets.isEnd(seen) && !set.getDryRun() && !set.getVerify());
    if (seen == State.LISTING && !isListed) {
      listing.addTo(now);
    }
    if (seen == State.FETCHING) {
      WarmupAmount bytes = now.getBytes();
      long millis = Duration.ofNanos(clock.nanoTime() - fetchNanos).toMillis();
      Durations.millisLeft(millis, bytes.getFetched(), bytes.getTotal() - bytes.getResident())
          .ifPresent(now::setEtaMillis);
    }
    return now.setCheckedEpochMillis(startedEpochMillis + now.getElapsedMillis()).build();
  }

  /** Whether the run has ended, and the bucket and all owners answered its last pass. */
  boolean isConclusive() {
    return isListed && state != State.CANCELLED && !progress.has(Outcome.FAILED);
  }

  /** Returns how many requests this run may have caused at the bucket. */
  long requests() {
    return calls.requests();
  }

  /** Returns what a failure of the whole set names. No single one of several paths is to blame. */
  private String subject() {
    return set.getPathsCount() == 1 ? set.getPaths(0) : set.getName();
  }

  private WarmupPass pass(Kind kind) {
    return new WarmupPass(kind, cluster, set, calls, progress, pins, isKeptBeside);
  }

  /** Ends a run after a pass that found nothing to fetch. */
  private State end(WarmupPass pass) throws InterruptedException {
    // A refusal may hide current versions.
    if (!progress.has(Outcome.REFUSED) && !progress.has(Outcome.DIFFERENT)) {
      pass.unpinOutdated(isPinnedBeside);
    }
    return checkHashes(pass, endOr(State.COMPLETE));
  }

  /** Files that are named by hashes must match them. Of the dry runs, only a gate may ask that. */
  private State checkHashes(WarmupPass last, State end) throws InterruptedException {
    if (end != State.COMPLETE || (set.getDryRun() && !set.getNeedsHashes())) {
      return end;
    }
    if (last.hasHashes()) {
      state = State.CHECKING;
      pass(Kind.HASH).run(listing);
    } else if (set.getNeedsHashes()) {
      progress.failure(subject(), "its origin names no hashes, so it cannot be verified");
    }
    return endOr(State.COMPLETE);
  }

  private State endOr(State success) {
    if (progress.has(Outcome.DIFFERENT)) {
      return State.DIFFERENT;
    }
    if (isListed && progress.isEmpty() && !progress.has(Outcome.REFUSED)) {
      if (!progress.hasFailures()) {
        progress.failure(subject(), "has no bytes; empty files and symbolic links do not count");
      }
      return State.NOT_FOUND;
    }
    return progress.hasFailures() ? State.INCOMPLETE : success;
  }

  private State verify() throws InterruptedException {
    isListed = pass(Kind.VERIFY).run(listing);
    if (progress.has(Outcome.DIFFERENT)) {
      return State.DIFFERENT;
    }
    if (!isListed || progress.has(Outcome.FAILED) || progress.has(Outcome.REFUSED)) {
      return State.INCOMPLETE;
    }
    return progress.has(Outcome.NO_CHECKSUM) ? State.NO_CHECKSUM : endOr(State.VERIFIED);
  }

  private State warm() throws InterruptedException {
    if (set.getVerify()) {
      return verify();
    }
    WarmupPass look = pass(Kind.LOOK);
    isListed = look.run(listing);
    neededBytes = look.needs().values().stream().mapToLong(Long::longValue).sum();
    boolean hasNoPinsToSet = !set.getPin() || (set.getDryRun() && neededBytes == 0);
    if (!progress.isUnfinished() && hasNoPinsToSet) {
      return end(look);
    }
    if (!fits(look.needs())) {
      return State.DOES_NOT_FIT;
    }
    return set.getDryRun() ? endOr(State.FITS) : fetch();
  }

  /** Each owner must have room for its own blocks: room on other nodes does not help. */
  private boolean fits(Map<String, Long> needs) throws InterruptedException {
    LongSummaryStatistics spare = new LongSummaryStatistics();
    for (Map.Entry<String, Long> need : new TreeMap<>(needs).entrySet()) {
      String owner = need.getKey();
      try {
        RoomReply reply = calls.ask(0, scope -> cluster.room(owner, set, reservedBytes, scope));
        calls.limit(owner, reply.getFillBytes());
        long room = reply.getBytes();
        long needed = need.getValue();
        spare.accept(room - needed);
        if (room < needed) {
          progress.failure(
              subject(),
              "needs %s on %s, which has %s beside pins, kept sets and what is reserved for other volumes: short by %s"
                  .formatted(
                      Human.bytes(needed), owner, Human.bytes(room), Human.bytes(needed - room)));
        }
      } catch (ReadException e) {
        // A dry run cannot say that the set fits. A real run goes on with the next owners.
        progress.add(Outcome.FAILED, 0, 0);
        progress.failure(subject(), String.valueOf(e.getMessage()));
      }
    }
    spareBytes = spare.getCount() == 0 ? 0 : spare.getMin();
    return spareBytes >= 0;
  }

  private State fetch() throws InterruptedException {
    progress.beginFetching();
    if (progress.has(Outcome.MISSING) && now().getBytes().getResident() > 0) {
      // The rest of a set that lost blocks is next to be evicted: each fetch would evict another.
      new WarmupPass(Kind.RENEW, cluster, set, calls, new WarmupCounts(), pins, isKeptBeside)
          .run(listing);
    }
    fetchNanos = clock.nanoTime();
    state = State.FETCHING;
    long listingBefore = 0;
    int passes = 0;
    int failedPasses = 0;
    long giveUpNanos = 0;
    while (true) {
      WarmupPass pass = pass(Kind.FETCH);
      isListed |= pass.run(listing);
      if (progress.has(Outcome.NO_SPACE)) {
        return State.DOES_NOT_FIT;
      }
      if (!progress.isUnfinished()) {
        return end(pass);
      }
      if (progress.has(Outcome.FAILED)) {
        if (++failedPasses == 1) {
          giveUpNanos = clock.nanoTime() + PATIENCE.toNanos();
        } else if (failedPasses >= MAX_FAILED_PASSES && clock.nanoTime() - giveUpNanos >= 0) {
          return State.INCOMPLETE;
        }
        calls.pause(failedPasses);
      } else {
        passes++;
        if (passes == MAX_PASSES) {
          return giveUp(pass.listingHash() == listingBefore);
        }
        listingBefore = pass.listingHash();
        state = State.CHECKING;
      }
    }
  }

  /**
   * Counts again before giving up, because the last pass counted all fetched blocks as resident.
   */
  private State giveUp(boolean isEvicted) throws InterruptedException {
    WarmupPass look = pass(Kind.LOOK);
    look.run(listing);
    if (!progress.isUnfinished() && !set.getPin()) {
      return checkHashes(look, endOr(State.COMPLETE));
    }
    progress.failure(
        subject(),
        "blocks were missing each time the set was checked: "
            + (isEvicted ? "the owners evict them for lack of room" : "objects are being written"));
    return isEvicted ? State.DOES_NOT_FIT : State.INCOMPLETE;
  }
}
