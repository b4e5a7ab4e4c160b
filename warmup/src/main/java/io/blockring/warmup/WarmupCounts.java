package io.blockring.warmup;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.warmup.WarmupResult.Outcome;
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
  private static final int MAX_REASON_CHARS = 300;

  /** A count of objects or of bytes. */
  private static final class Count {
    private long totalBefore; // This and the next are those of the previous pass.
    private long residentBefore;
    private long fetchedBefore; // This is the sum of all earlier passes.
    private long total;
    private long resident;
    private long fetched;
    private long failed;
    private long missingAtFirst; // This and the next are those of the first pass.
    private long othersAtFirst;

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

    void beginFetching() {
      othersAtFirst = resident + failed;
      missingAtFirst = total - othersAtFirst;
    }

    /** While a pass has not seen everything, what the pass before found counts as well. */
    WarmupAmount shown(boolean isPassOver, boolean isRetried) {
      long all = isPassOver ? total : Math.max(total, totalBefore);
      long there =
          isPassOver ? resident : Math.max(resident, Math.min(all, residentBefore + fetched));
      // An owner goes on fetching when a call fails, and a later pass only finds the blocks there.
      long arrived = Math.min(missingAtFirst, there - othersAtFirst);
      return WarmupAmount.newBuilder()
          .setTotal(all)
          .setResident(there)
          .setFetched(Math.max(fetchedBefore + fetched, arrived))
          .setFailed(isRetried ? 0 : failed)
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
  private long links;

  @GuardedBy("this")
  private long linkBytes;

  @GuardedBy("this")
  private final Set<Outcome> seen = EnumSet.noneOf(Outcome.class);

  @GuardedBy("this")
  private boolean isPassOver;

  /** Resets the counts, because the next pass counts everything again. */
  synchronized void beginPass() {
    objects.beginPass();
    bytes.beginPass();
    firstFailures.clear();
    failures = 0;
    links = 0;
    linkBytes = 0;
    seen.clear();
    isPassOver = false;
  }

  /** Notes what the first pass found missing. Whatever arrives of that counts as fetched. */
  synchronized void beginFetching() {
    objects.beginFetching();
    bytes.beginFetching();
  }

  synchronized void endPass() {
    isPassOver = true;
  }

  /** Adds a listed object to the totals, or corrects the totals for one that has changed. */
  synchronized void found(ListPage.Entry listed, int moreObjects, long moreBytes) {
    if (listed.name().endsWith(ObjectName.LINK_SUFFIX)) {
      links += moreObjects;
      linkBytes += moreBytes;
    }
    objects.total += moreObjects;
    bytes.total += moreBytes;
  }

  synchronized void add(Outcome outcome, int objectCount, long byteCount) {
    objects.add(outcome, objectCount);
    bytes.add(outcome, byteCount);
    seen.add(outcome);
  }

  /** Records why an object or a path has failed. */
  synchronized void failure(String path, String reason) {
    failures++;
    if (firstFailures.size() < MAX_FAILURES) {
      String brief =
          reason.length() <= MAX_REASON_CHARS
              ? reason
              : reason.substring(0, MAX_REASON_CHARS) + "…";
      firstFailures.add(WarmupFailure.newBuilder().setPath(path).setReason(brief).build());
    }
  }

  /** Whether any object had this outcome in this pass. */
  synchronized boolean has(Outcome outcome) {
    return seen.contains(outcome);
  }

  /** Whether another pass is needed to show that everything is resident. */
  synchronized boolean isUnfinished() {
    return has(Outcome.FETCHED) || has(Outcome.MISSING) || has(Outcome.FAILED);
  }

  synchronized boolean hasFailures() {
    return failures > 0;
  }

  /** A folder with only links or empty files, such as {@code .keep}, has no model. */
  synchronized boolean isEmpty() {
    return bytes.total == linkBytes;
  }

  /**
   * What is tried again is not counted as failed. Its reasons stay, because they explain the wait.
   *
   * @param mayRetry whether a pass with failures is followed by another
   */
  synchronized void addTo(Warmup.Builder warmup, boolean mayRetry) {
    boolean isRetried = mayRetry && seen.contains(Outcome.FAILED);
    warmup
        .setObjects(objects.shown(isPassOver, isRetried))
        .setBytes(bytes.shown(isPassOver, isRetried))
        .setLinks(links)
        .setFailures(isRetried ? 0 : failures)
        .addAllFirstFailures(firstFailures);
  }
}
