package io.blockring.warmup;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.WarmupAmount;
import io.blockring.wire.v1.WarmupFailure;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * What the passes of one run found: each pass over the listing counts everything anew. Safe for
 * many threads.
 */
final class WarmupCounts {
  private static final int MAX_FAILURES = 10;
  private static final int REASON_CHARACTERS = 300;

  /** What became of an object, or of some of its blocks; the worst is last. */
  enum Outcome {
    /** With their owners, and were there before. */
    RESIDENT,
    FETCHED,
    /** Not asked for yet. */
    MISSING,
    /** The next pass may have more luck. */
    FAILED,
    /** It will not get better. */
    REFUSED,
    NO_SPACE,
    /** There, and the bucket has nothing to compare it with. */
    NO_CHECKSUM,
    /** There, and not what the bucket has. */
    DIFFERENT
  }

  /** Of objects or bytes. */
  private static final class Count {
    private long totalBefore; // by the pass before
    private long residentBefore;
    private long fetchedBefore; // by all passes before
    private long total;
    private long resident;
    private long fetched;
    private long failed;

    void add(Outcome outcome, long count) {
      switch (outcome) {
        case RESIDENT -> resident += count;
        case FETCHED -> {
          resident += count;
          fetched += count;
        }
        case MISSING -> {}
        case FAILED, REFUSED, NO_SPACE, NO_CHECKSUM, DIFFERENT -> failed += count;
      }
    }

    void beginPass() {
      totalBefore = total;
      residentBefore = resident;
      fetchedBefore += fetched;
      total = 0;
      resident = 0;
      fetched = 0;
      failed = 0;
    }

    /** While a pass has not seen everything, what the pass before found counts as well. */
    WarmupAmount shown(boolean isPassOver) {
      return WarmupAmount.newBuilder()
          .setTotal(isPassOver ? total : Math.max(total, totalBefore))
          .setResident(isPassOver ? resident : Math.max(resident, residentBefore + fetched))
          .setFetched(fetchedBefore + fetched)
          .setFailed(failed)
          .build();
    }
  }

  @GuardedBy("this")
  private final Count objects = new Count();

  @GuardedBy("this")
  private final Count bytes = new Count();

  @GuardedBy("this")
  private final List<WarmupFailure> firstFailures = new ArrayList<>();

  @GuardedBy("this")
  private long failures;

  @GuardedBy("this")
  private final Set<Outcome> seen = EnumSet.noneOf(Outcome.class);

  @GuardedBy("this")
  private boolean isPassOver;

  /** Everything is about to be found again. */
  synchronized void beginPass() {
    objects.beginPass();
    bytes.beginPass();
    firstFailures.clear();
    failures = 0;
    seen.clear();
    isPassOver = false;
  }

  synchronized void endPass() {
    isPassOver = true;
  }

  /** Something was listed, or turned out to be more or less than listed. */
  synchronized void found(int moreObjects, long moreBytes) {
    objects.total += moreObjects;
    bytes.total += moreBytes;
  }

  synchronized void add(Outcome outcome, int ofObjects, long ofBytes) {
    objects.add(outcome, ofObjects);
    bytes.add(outcome, ofBytes);
    seen.add(outcome);
  }

  /** Says why something is not as it should be. */
  synchronized void failure(String path, String reason) {
    failures++;
    if (firstFailures.size() < MAX_FAILURES) {
      String brief =
          reason.length() <= REASON_CHARACTERS
              ? reason
              : reason.substring(0, REASON_CHARACTERS) + "…";
      firstFailures.add(WarmupFailure.newBuilder().setPath(path).setReason(brief).build());
    }
  }

  /** Whether this pass has seen an object that was so. */
  synchronized boolean has(Outcome outcome) {
    return seen.contains(outcome);
  }

  /** Whether another pass may find more. */
  synchronized boolean isUnfinished() {
    return seen.contains(Outcome.FETCHED)
        || seen.contains(Outcome.MISSING)
        || seen.contains(Outcome.FAILED);
  }

  synchronized boolean hasFailures() {
    return failures > 0;
  }

  synchronized boolean isEmpty() {
    return objects.total == 0;
  }

  synchronized void addTo(Warmup.Builder warmup) {
    warmup
        .setObjects(objects.shown(isPassOver))
        .setBytes(bytes.shown(isPassOver))
        .setFailures(failures)
        .addAllFirstFailures(firstFailures);
  }
}
