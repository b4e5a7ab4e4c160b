package io.blockring.node.metadata;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.wire.v1.Vote;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * This node's votes for other members: see {@link Quorum}. A vote is a promise that lasts for one
 * term. A witness keeps nothing on disk, so after a restart it waits until its old promises have
 * ended. All times are microseconds. Safe for many threads.
 */
final class Witness {
  static final long TERM = TimeUnit.SECONDS.toMicros(4);

  /** A fence lasts longer than a term, so that the fences of several witnesses overlap. */
  static final long FENCE = TimeUnit.SECONDS.toMicros(5);

  private final EvidenceClock clock;

  @GuardedBy("this")
  private final Map<String, Long> grantedUntil = new HashMap<>();

  @GuardedBy("this")
  private final Map<String, Long> fencedUntil = new HashMap<>();

  /** No other roster gets a vote until then. */
  @GuardedBy("this")
  private long promisedUntil;

  @GuardedBy("this")
  private String promised = "";

  /**
   * @param mayHaveVoted whether an earlier process of this node knew other members
   */
  Witness(EvidenceClock clock, boolean mayHaveVoted) {
    this.clock = clock;
    this.promisedUntil = mayHaveVoted ? FENCE : 0;
  }

  /**
   * @param roster the fingerprint of the roster that this node and the member both have
   */
  synchronized Vote vote(String member, String roster) {
    long now = clock.uptimeMicros();
    if (!roster.equals(promised) && now < promisedUntil) {
      return Vote.REFUSED;
    }
    promised = roster;
    promisedUntil = now + TERM;
    if (now < fencedUntil.getOrDefault(member, 0L)) {
      return Vote.FENCED;
    }
    grantedUntil.put(member, now + TERM);
    return Vote.GRANTED;
  }

  /**
   * Gives no vote for one term. Other witnesses may have promised their votes to the old roster,
   * and new members that have promised nothing can outnumber them.
   */
  synchronized void noteNewRoster() {
    promised = "";
    promisedUntil = Math.max(promisedUntil, clock.uptimeMicros() + TERM);
  }

  /** Grants a member nothing for the next {@link #FENCE}. Returns the rest of its last grant. */
  synchronized long fence(String member) {
    long now = clock.uptimeMicros();
    fencedUntil.put(member, now + FENCE);
    return Math.max(0, grantedUntil.getOrDefault(member, TERM) - now);
  }

  /** Forgets the promises that have ended. */
  synchronized void expire() {
    long now = clock.uptimeMicros();
    grantedUntil.values().removeIf(until -> until < now);
    fencedUntil.values().removeIf(until -> until < now);
  }
}
