package io.blockring.warmup;

import io.blockring.warmup.WarmupCounts.Outcome;
import io.blockring.warmup.WarmupPass.Kind;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.Warmup.State;
import java.time.Duration;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of a warm set: lists its objects, has the owners fetch what they lack, and checks that
 * all of it is there. A run is complete when a pass over the whole listing has found nothing
 * missing.
 */
final class WarmupRun {
  private static final Logger LOG = LoggerFactory.getLogger(WarmupRun.class);

  /** Blocks may be evicted for others, or be written anew, again and again. */
  private static final int MOST_PASSES = 3;

  private static final int MOST_FAILED_PASSES = 6;

  private final WarmupCluster cluster;
  private final WarmSet set;
  private final PinnedVersions pins;
  private final Predicate<String> isPinnedBeside;
  private final WarmupClock clock;
  private final BoundedCalls calls;
  private final WarmupCounts progress = new WarmupCounts();
  private final long startedEpochMillis;
  private final long startNanos;
  private volatile State state = State.LISTING;
  private volatile boolean isListed;
  private volatile long endNanos;
  private @Nullable Thread runner; // This and the next: guarded by this.
  private boolean isCancelled;

  /**
   * @param pins of the runs before
   * @param isPinnedBeside which paths other sets pin too
   */
  WarmupRun(
      WarmupCluster cluster,
      WarmSet set,
      PinnedVersions pins,
      Predicate<String> isPinnedBeside,
      WarmupClock clock) {
    this.cluster = cluster.withReplicas(set.getReplicas());
    this.set = set;
    this.pins = pins;
    this.isPinnedBeside = isPinnedBeside;
    this.clock = clock;
    this.calls = new BoundedCalls(set, clock);
    this.startedEpochMillis = clock.epochMillis();
    this.startNanos = clock.nanoTime();
  }

  /** Does all the work and returns how it ended. Blocks; once per run. */
  Warmup run() {
    return run(this::warm);
  }

  /**
   * Unpins what runs of this set have pinned, instead of {@link #run}. It is not listed at the end
   * when the bucket did not answer, and another attempt may find more.
   */
  Warmup unpin() {
    return run(
        () -> {
          WarmupPass pass = pass(Kind.UNPIN);
          isListed = pass.run() || progress.has(Outcome.REFUSED);
          pass.unpinOutdated(); // What is not listed any more, too.
          return end();
        });
  }

  /** All the work; says how it ended. */
  private interface Work {
    State run() throws InterruptedException;
  }

  private Warmup run(Work work) {
    State end = State.CANCELLED;
    try {
      if (begin()) {
        end = work.run();
      }
    } catch (InterruptedException e) {
      end = State.CANCELLED; // By cancel(): nobody else interrupts the thread of a run.
    } catch (RuntimeException e) {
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

  /** Ends the run soon; what was fetched stays. Harmless at any time. */
  synchronized void cancel() {
    isCancelled = true;
    if (runner != null) {
      runner.interrupt();
    }
  }

  /** How far the run is. Any thread, any time. */
  Warmup now() {
    State seen = state;
    long elapsedNanos = (WarmSetRecords.isEnd(seen) ? endNanos : clock.nanoTime()) - startNanos;
    Warmup.Builder now =
        Warmup.newBuilder()
            .setSet(set)
            .setState(seen)
            .setIsListed(isListed)
            .setStartedEpochMillis(startedEpochMillis)
            .setElapsedMillis(Duration.ofNanos(elapsedNanos).toMillis());
    progress.addTo(now);
    return now.build();
  }

  private WarmupPass pass(Kind kind) {
    return new WarmupPass(kind, cluster, set, calls, progress, pins, isPinnedBeside);
  }

  /** Ends a run after a pass that found nothing to fetch. */
  private State end(WarmupPass pass) throws InterruptedException {
    if (!progress.has(Outcome.REFUSED)) { // Else it may not have seen all that is current.
      pass.unpinOutdated();
    }
    return end();
  }

  private State end() {
    return progress.hasFailures() ? State.INCOMPLETE : State.COMPLETE;
  }

  private State verify() throws InterruptedException {
    isListed = pass(Kind.VERIFY).run();
    if (progress.has(Outcome.DIFFERENT)) {
      return State.DIFFERENT;
    }
    if (!isListed || progress.has(Outcome.FAILED) || progress.has(Outcome.REFUSED)) {
      return State.INCOMPLETE;
    }
    if (progress.has(Outcome.NO_CHECKSUM)) {
      return State.NO_CHECKSUM;
    }
    return progress.hasFailures() ? State.INCOMPLETE : State.VERIFIED; // A path without objects.
  }

  private State warm() throws InterruptedException {
    if (set.getVerify()) {
      return verify();
    }
    WarmupPass look = pass(Kind.LOOK);
    isListed = look.run();
    if (!progress.isUnfinished() && !set.getPin()) {
      return end(look);
    }
    String refusal = cluster.refusal(look.missingBytes(), set.getPin());
    if (!refusal.isEmpty()) {
      progress.failure(set.getPaths(0), refusal);
      return State.DOES_NOT_FIT;
    }
    if (set.getDryRun()) {
      return progress.hasFailures() ? State.INCOMPLETE : State.FITS;
    }
    return fetch();
  }

  private State fetch() throws InterruptedException {
    state = State.FETCHING;
    int passes = 0;
    int failedPasses = 0;
    while (true) {
      WarmupPass pass = pass(Kind.FETCH);
      isListed |= pass.run();
      if (progress.has(Outcome.NO_SPACE)) {
        return State.DOES_NOT_FIT;
      }
      if (!progress.isUnfinished()) {
        return end(pass);
      }
      if (progress.has(Outcome.FAILED)) {
        failedPasses++;
        if (failedPasses == MOST_FAILED_PASSES) {
          return State.INCOMPLETE;
        }
        calls.pause(failedPasses, Duration.ZERO);
      } else {
        passes++;
        if (passes == MOST_PASSES) {
          progress.failure(
              set.getName(),
              "some of it was missing each time it was looked over: evicted, or written anew");
          return State.INCOMPLETE;
        }
        state = State.CHECKING;
      }
    }
  }
}
