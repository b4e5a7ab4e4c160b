package io.blockring.node.cluster.membership;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.TokenBucket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether the members that Hazelcast does not report are alive, by calling them (ADR
 * 0056). A member is silent only after a call to it has failed, so a member that waits for its turn
 * is never taken for away. Safe for many threads.
 *
 * <p>Each member has one call at a time. The limit is on the calls that start, so a call that hangs
 * takes nothing from the others. Members that have failed let the others pass, but only for {@link
 * #SILENCE}.
 */
final class Probes {
  /** Without Hazelcast's word, a member must also be unheard for this long to be silent. */
  static final Duration SILENCE = Duration.ofMillis(5500);

  /** The most calls that start in a second. */
  static final int MAX_PER_SECOND = 256;

  /** In the long run, all failing members together get this many calls a second. */
  static final int FAILING_PER_SECOND = 8;

  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private final Function<String, @Nullable Long> heardNanos;
  private final LongSupplier nanoTime;
  private final TokenBucket starts;

  @GuardedBy("this")
  private final Map<String, Target> targets = new HashMap<>();

  @GuardedBy("this")
  private Set<String> reported = Set.of();

  /** A call to make. The caller must run {@code ended} afterwards, whatever the outcome. */
  record Call(ControlAddress address, Runnable ended) {}

  /** A member that Hazelcast does not report. The lock of the {@code Probes} guards its fields. */
  private static final class Target {
    final String id;
    ControlAddress address;

    /** Whether Hazelcast has dropped it, and it has not been heard since. */
    boolean isDropped;

    /** When it was last heard, or else when it became a target. */
    long seenNanos;

    long dueNanos;
    int failures;
    boolean isCalled;

    Target(String id, ControlAddress address, boolean isDropped, long nowNanos) {
      this.id = id;
      this.address = address;
      this.isDropped = isDropped;
      this.seenNanos = nowNanos;
      this.dueNanos = nowNanos;
    }

    void heardAt(long nanos) {
      isDropped = false;
      failures = 0;
      seenNanos = nanos;
      dueNanos = nanos + INTERVAL.toNanos();
    }
  }

  /**
   * @param heardNanos when a member last answered or called this node; null if it never did
   */
  Probes(Function<String, @Nullable Long> heardNanos, LongSupplier nanoTime) {
    this.heardNanos = heardNanos;
    this.nanoTime = nanoTime;
    this.starts = new TokenBucket(MAX_PER_SECOND, MAX_PER_SECOND / 4, nanoTime);
  }

  /**
   * Takes note of whom Hazelcast reports now.
   *
   * @param unreported all other members, by id
   */
  synchronized void follow(Set<String> nowReported, Map<String, ControlAddress> unreported) {
    long now = nanoTime.getAsLong();
    targets.keySet().retainAll(unreported.keySet());
    for (Map.Entry<String, ControlAddress> member : unreported.entrySet()) {
      String id = member.getKey();
      boolean isDropped = reported.contains(id);
      Target target =
          targets.computeIfAbsent(id, _ -> new Target(id, member.getValue(), isDropped, now));
      target.address = member.getValue();
      Long heard = heardNanos.apply(id);
      if (heard != null && heard - target.seenNanos > 0) {
        target.heardAt(heard);
      }
    }
    reported = nowReported;
  }

  /** Whether a member's last call failed, and Hazelcast or the silence before it agrees. */
  synchronized boolean isSilent(String id) {
    Target target = targets.get(id);
    return target != null
        && target.failures > 0
        && (target.isDropped || nanoTime.getAsLong() - target.seenNanos >= SILENCE.toNanos());
  }

  /** Whether Hazelcast reports all other members. */
  synchronized boolean isIdle() {
    return targets.isEmpty();
  }

  /** Returns the calls that should start now. */
  synchronized List<Call> due() {
    long now = nanoTime.getAsLong();
    List<Target> waiting =
        targets.values().stream()
            .filter(target -> !target.isCalled && now - target.dueNanos >= 0)
            .sorted(
                Comparator.comparingLong(target ->
                    target.dueNanos - now + (target.failures > 0 ? SILENCE.toNanos() : 0)))
            .toList();
    List<Call> calls = new ArrayList<>();
    for (Target target : waiting) {
      if (starts.tryTake(1) > 0) {
        break;
      }
      target.isCalled = true;
      calls.add(new Call(target.address, () -> ended(target, now)));
    }
    return calls;
  }

  private synchronized void ended(Target target, long sentNanos) {
    target.isCalled = false;
    // Another node may answer at the member's address, so only the member's own word counts.
    Long heard = heardNanos.apply(target.id);
    if (heard != null && heard - sentNanos >= 0) {
      target.heardAt(heard);
      return;
    }
    target.failures++;
    long failing = targets.values().stream().filter(one -> one.failures > 0).count();
    Duration longest =
        Duration.ofMillis(Math.max(INTERVAL.toMillis(), failing * 1000 / FAILING_PER_SECOND));
    target.dueNanos =
        sentNanos
            + Backoff.exact(INTERVAL, longest)
                .pauseNanos(target.failures, ThreadLocalRandom.current());
  }
}
