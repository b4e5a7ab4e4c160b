package io.blockring.client.peer;

import io.blockring.client.flow.Breaker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Knows which peers to leave alone for a while. Each peer in trouble has a {@link Breaker}, which
 * opens after a few failures in a row, after one silence, or when the peer is much slower than the
 * others. One answer brings a failed peer back; a slow peer must be quick several times. A healthy
 * peer has no entry. Safe for many threads.
 */
public final class PeerHealth {

  /**
   * A peer that is left alone.
   *
   * @param because what the peer did, for people
   * @param sinceNanos how long ago the trouble began
   * @param lastFaultNanos how long ago the peer last failed
   */
  public record LeftAlone(PeerAddress peer, String because, long sinceNanos, long lastFaultNanos) {}

  private static final Duration PAUSE_AFTER_SILENCE = Duration.ofSeconds(1);

  /** A slow peer is taken back after this many quick probes in a row. */
  private static final int QUICK_PROBES = 3;

  private static final long BETWEEN_QUICK_PROBES_NANOS = Duration.ofMillis(300).toNanos();
  private static final long UNASKED_NANOS = Duration.ofSeconds(30).toNanos();

  /**
   * A slow peer that only sends refusals, which show no speed, is taken back this long after it was
   * last slow. The time doubles whenever the peer is slow again.
   */
  private static final long SLOW_FOR_NANOS = Duration.ofSeconds(30).toNanos();

  private static final int MAX_DOUBLINGS = 4;

  /** The doublings are forgotten after twice the longest of those times. */
  private static final long REMEMBERED_NANOS = SLOW_FOR_NANOS << (MAX_DOUBLINGS + 1);

  /** How often a peer was slow. It outlives the peer's {@link Faults}, so a relapse is noticed. */
  private record Slowness(int times, long lastNanos) {
    boolean isOver(long now) {
      return now - lastNanos >= SLOW_FOR_NANOS << Math.min(times - 1, MAX_DOUBLINGS);
    }
  }

  /** The state of one peer in trouble. Its fields change only under the map's lock for the peer. */
  private final class Faults {
    final Breaker breaker = breakers.get();
    final long sinceNanos = nanoTime.getAsLong();
    volatile long lastFaultNanos;
    volatile boolean isSlow;
    int quickProbes;
  }

  private final ConcurrentMap<PeerAddress, Faults> troubled = new ConcurrentHashMap<>();
  private final ConcurrentMap<PeerAddress, Slowness> slownesses = new ConcurrentHashMap<>();
  private final Supplier<Breaker> breakers;
  private final LongSupplier nanoTime;

  public PeerHealth(PeerSettings settings, LongSupplier nanoTime) {
    this(
        PeerSettings.FAILURES_BEFORE_PAUSE,
        settings.firstPause(),
        PeerSettings.LONGEST_PAUSE,
        nanoTime);
  }

  /** The parameters are those of each peer's {@link Breaker}. */
  public PeerHealth(
      int failuresBeforePause, Duration firstPause, Duration longestPause, LongSupplier nanoTime) {
    this.breakers = () -> new Breaker(failuresBeforePause, firstPause, longestPause, nanoTime);
    this.nanoTime = nanoTime;
  }

  /** Returns whether the peer may be asked now. After a pause, one caller becomes the probe. */
  public boolean mayAsk(PeerAddress peer) {
    return !has(peer, faults -> !faults.breaker.mayAsk());
  }

  /** Returns whether others should be asked first, even if the peer's pause is over. */
  public boolean isLeftAlone(PeerAddress peer) {
    return has(peer, faults -> faults.breaker.isOpen());
  }

  /** Returns whether the peer is only slow. Such a peer is asked last, but never skipped. */
  boolean isSlow(PeerAddress peer) {
    return has(peer, faults -> faults.isSlow);
  }

  private boolean has(PeerAddress peer, Predicate<Faults> condition) {
    Faults faults = troubled.get(peer);
    return faults != null && condition.test(faults);
  }

  /** Returns the number of the peer's failures since its last success. */
  public int failures(PeerAddress peer) {
    Faults faults = troubled.get(peer);
    return faults == null ? 0 : faults.breaker.failures();
  }

  /** Returns the peers that are left alone, except those that nobody has wanted for a long time. */
  public List<LeftAlone> leftAlone() {
    long now = nanoTime.getAsLong();
    List<LeftAlone> all = new ArrayList<>();
    troubled.forEach((peer, faults) -> {
      Breaker breaker = faults.breaker;
      if (breaker.isOpen() && now - breaker.nextProbeNanos() < UNASKED_NANOS) {
        all.add(
            new LeftAlone(
                peer, breaker.reason(), now - faults.sinceNanos, now - faults.lastFaultNanos));
      }
    });
    return all;
  }

  /** Notes that the peer has answered, with bytes or with a refusal. */
  public void answered(PeerAddress peer) {
    forgetIf(peer, faults -> !faults.isSlow || !isStillSlow(peer));
  }

  private boolean isStillSlow(PeerAddress peer) {
    Slowness slowness = slownesses.get(peer);
    return slowness != null && !slowness.isOver(nanoTime.getAsLong());
  }

  /** Notes that the peer has sent stored bytes in time. Only the answer to a probe counts. */
  void wasQuick(PeerAddress peer) {
    forgetIf(
        peer,
        faults -> {
          if (!faults.isSlow || !faults.breaker.isProbing()) {
            return false;
          }
          faults.breaker.pause(BETWEEN_QUICK_PROBES_NANOS);
          return ++faults.quickProbes == QUICK_PROBES;
        });
  }

  private void forgetIf(PeerAddress peer, Predicate<Faults> isWell) {
    if (troubled.containsKey(peer)) { // Reads from healthy peers take no lock.
      troubled.computeIfPresent(peer, (same, faults) -> isWell.test(faults) ? null : faults);
    }
  }

  /** Counts a failure of the peer, and keeps what happened for people. */
  public void failed(PeerAddress peer, String what) {
    note(peer, false, breaker -> breaker.failed(what));
  }

  /** Leaves a peer alone at once because it sent no keep-alive. */
  void silent(PeerAddress peer, String what) {
    note(peer, false, breaker -> failAndOpen(breaker, what));
  }

  /** Leaves this port alone because another port of the same node sent no keep-alive. */
  void silentElsewhere(PeerAddress peer) {
    String what = "no keep-alive from another of its ports";
    note(peer, false, breaker -> breaker.open(what, PAUSE_AFTER_SILENCE));
  }

  /** Leaves a peer alone at once because it sends stored bytes much more slowly than others. */
  void slow(PeerAddress peer, String what) {
    long now = nanoTime.getAsLong();
    slownesses.values().removeIf(slowness -> now - slowness.lastNanos >= REMEMBERED_NANOS);
    int more = has(peer, faults -> faults.breaker.ignoresFailures()) ? 0 : 1;
    slownesses.merge(
        peer, new Slowness(1, now), (before, first) -> new Slowness(before.times + more, now));
    note(peer, true, breaker -> failAndOpen(breaker, what));
  }

  private static void failAndOpen(Breaker breaker, String what) {
    breaker.failed(what);
    breaker.open(what, PAUSE_AFTER_SILENCE);
  }

  private void note(PeerAddress peer, boolean isSlow, Consumer<Breaker> fault) {
    troubled.compute(
        peer,
        (same, known) -> {
          Faults faults = known != null ? known : new Faults();
          if (!faults.breaker.ignoresFailures()) {
            faults.isSlow = isSlow;
            faults.quickProbes = 0;
            faults.lastFaultNanos = nanoTime.getAsLong();
            fault.accept(faults.breaker);
          }
          return faults;
        });
  }
}
