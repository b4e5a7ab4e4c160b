package io.blockring.node.cluster.membership;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides who is alive, away or gone from what was last seen of each member. The caller gives all
 * times, on {@link System#nanoTime}'s clock. Only one thread may update it at a time.
 *
 * <p>A mass loss is two or more members, with more than a tenth of the weight, that vanish within a
 * minute. A cut-off switch is then more likely than their deaths, so these members are held: they
 * keep their slots until an operator gives them up. When so many have returned that the rest is no
 * mass loss, the grace of the rest begins anew. If half of the members are missing, it does not
 * matter when they vanished. See ADR 0033.
 */
final class Presence {

  // Losses are noticed some seconds after they happen.
  private static final long LOSS_WINDOW_NANOS = Probes.SILENCE.plusMinutes(1).toNanos();
  private static final int LOSS_DIVISOR = 10;

  /**
   * What is known of a member now.
   *
   * @param isPresent whether the group has it (or it is this node)
   * @param isSilent whether {@link Probes} has found that it does not answer
   * @param heardNanos the time of its last exchange, or null if it had none
   * @param isExcused whether it is in maintenance, and so never counts as gone
   * @param isAwaited whether it may be held, because no operator has given it up
   */
  record Sighting(
      String id,
      int weight,
      boolean isPresent,
      boolean isSilent,
      @Nullable Long heardNanos,
      boolean isExcused,
      boolean isAwaited) {}

  /** The decision about a member. */
  record State(Member.Liveness liveness, boolean isHeld, long seenNanos) {}

  private final long graceNanos;
  private final Map<String, State> states = new ConcurrentHashMap<>();

  /** When a member's record came, or when its hold ended without its return. */
  private final Map<String, Long> graceFromNanos = new HashMap<>();

  /** The members of a mass loss that have not returned. */
  private final Set<String> lostTogether = new HashSet<>();

  Presence(Duration grace) {
    this.graceNanos = grace.toNanos();
  }

  /** Decides about all these members, and forgets all others. */
  void update(Collection<Sighting> sightings, long nowNanos) {
    states.keySet().retainAll(sightings.stream().map(Sighting::id).collect(Collectors.toSet()));

    graceFromNanos.keySet().retainAll(states.keySet());
    sightings.forEach(one -> graceFromNanos.putIfAbsent(one.id(), nowNanos));
    followMassLoss(sightings, nowNanos);
    boolean isHolding =
        !lostTogether.isEmpty()
            && isMassLoss(sightings, one -> lostTogether.contains(one.id()) && !one.isExcused());
    for (Sighting one : sightings) {
      boolean isHeld = isHolding && lostTogether.contains(one.id()) && one.isAwaited();
      states.put(one.id(), new State(liveness(one, nowNanos), isHeld, seenNanos(one, nowNanos)));
    }
  }

  /** Returns the last decision about a member. Any thread may call it. */
  State of(String id, long nowNanos) {
    return states.getOrDefault(id, new State(Member.Liveness.AWAY, false, nowNanos));
  }

  private Member.Liveness liveness(Sighting one, long nowNanos) {
    if (!one.isSilent()) {
      return Member.Liveness.ALIVE;
    }
    // A record that came back through a third member gets a whole grace, as does a released one.
    long earliest = graceFromNanos.getOrDefault(one.id(), nowNanos);
    boolean isOverdue = nowNanos - later(seenNanos(one, nowNanos), earliest) >= graceNanos;
    return isOverdue && !one.isExcused() ? Member.Liveness.GONE : Member.Liveness.AWAY;
  }

  /** A member that was never heard counts as heard when its record came: others may see it. */
  private long seenNanos(Sighting one, long nowNanos) {
    State was = states.get(one.id());
    long before = was == null ? nowNanos : was.seenNanos;
    long heard = one.isPresent() ? nowNanos : Objects.requireNonNullElse(one.heardNanos(), before);
    return was == null ? heard : later(before, heard);
  }

  private void followMassLoss(Collection<Sighting> sightings, long nowNanos) {
    Set<String> missing = new HashSet<>();
    Set<String> recent = new HashSet<>();
    for (Sighting one : sightings) {
      if (one.isSilent()) {
        missing.add(one.id());
        State was = states.get(one.id());
        // The last update may be long ago, when this node was paused.
        if (was == null
            || was.liveness == Member.Liveness.ALIVE
            || nowNanos - was.seenNanos <= LOSS_WINDOW_NANOS) {
          recent.add(one.id());
        }
      }
    }
    lostTogether.retainAll(missing);
    if (missing.isEmpty()) {
      return;
    }
    List<Sighting> owners = sightings.stream().filter(one -> one.weight() > 0).toList();
    if (2 * owners.stream().filter(one -> missing.contains(one.id())).count() >= owners.size()) {
      recent.addAll(missing); // This node may be the one that is cut off, and must not take over.
    }
    if (isMassLoss(sightings, one -> recent.contains(one.id()))) {
      lostTogether.addAll(recent);
    } else if (!isMassLoss(sightings, one -> lostTogether.contains(one.id()))) {
      sightings.stream()
          .filter(one -> lostTogether.contains(one.id()) && one.isAwaited())
          .forEach(one -> graceFromNanos.put(one.id(), nowNanos));
      lostTogether.clear();
    }
  }

  /** A member without weight, such as a drained one, is no loss. */
  private static boolean isMassLoss(Collection<Sighting> all, Predicate<Sighting> isLost) {
    LongSummaryStatistics lost =
        all.stream()
            .filter(isLost)
            .mapToLong(Sighting::weight)
            .filter(weight -> weight > 0)
            .summaryStatistics();
    return lost.getCount() > 1
        && lost.getSum() * LOSS_DIVISOR > all.stream().mapToLong(Sighting::weight).sum();
  }

  /** Compares by difference, because {@link System#nanoTime} may overflow. */
  private static long later(long one, long other) {
    return one - other >= 0 ? one : other;
  }
}
