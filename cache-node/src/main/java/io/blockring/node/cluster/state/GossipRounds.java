package io.blockring.node.cluster.state;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.cluster.ControlAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Decides when this node talks with whom. A round follows each change, and comes every {@link
 * #INTERVAL} without one. Such a quiet round leaves out half of the living members in turn. The
 * caller gives all times, on {@link System#nanoTime}'s clock. Safe for many threads.
 *
 * <p>In a small cluster a round calls all members at once. In a large one it calls {@link
 * #NEIGHBOURS} living members, and rounds are {@link #APART}. Each node ranks the others by a hash
 * of its own, so the neighbours form a random graph that changes little and keeps its connections.
 * Besides, the remaining members and the seeds take turns, which joins the sides of a partition.
 */
final class GossipRounds {
  static final Duration INTERVAL = Duration.ofSeconds(2);

  /** A cluster is small while a node has at most this many other members. */
  static final int FEW_MEMBERS = 16;

  static final int NEIGHBOURS = 4;

  /** A talk takes two calls at most, so the neighbours get at most 16 calls a second. */
  static final Duration APART = Duration.ofMillis(500);

  /** A node that knows few members calls this many seeds in each interval. */
  private static final int SEEDS_PER_TURN = 32;

  private final long salt;
  private final Supplier<StateExchanger.Peers> peers;

  private volatile StateExchanger.Peers known =
      new StateExchanger.Peers(List.of(), List.of(), List.of());

  @GuardedBy("this")
  private List<ControlAddress> neighbours = List.of();

  /** These peers take turns. */
  @GuardedBy("this")
  private List<ControlAddress> others = List.of();

  @GuardedBy("this")
  private Set<ControlAddress> all = Set.of();

  @GuardedBy("this")
  private int turn;

  @GuardedBy("this")
  private int quietRounds;

  @GuardedBy("this")
  private long turnNanos;

  @GuardedBy("this")
  private long roundNanos;

  private final AtomicBoolean isWanted = new AtomicBoolean();

  GossipRounds(String nodeId, Supplier<StateExchanger.Peers> peers, long nowNanos) {
    this.salt = StateHashes.mix(nodeId.hashCode());
    this.peers = peers;
    this.roundNanos = nowNanos - INTERVAL.toNanos();
    this.turnNanos = roundNanos;
  }

  /** Asks for a round as soon as one is allowed. Never blocks. */
  void want() {
    isWanted.set(true);
  }

  /** Returns the time until the next round, which is not positive when one is due. */
  synchronized Duration pause(long nowNanos) {
    Duration apart = isLarge() ? APART : Duration.ZERO;
    return (isWanted.get() ? apart : INTERVAL).minusNanos(nowNanos - roundNanos);
  }

  /** Begins a round if one is due, and returns whom it calls. */
  synchronized List<ControlAddress> begin(long nowNanos) {
    if (pause(nowNanos).isPositive()) {
      return List.of();
    }
    boolean isQuiet = !isWanted.getAndSet(false);
    roundNanos = nowNanos;
    follow(peers.get());
    int perTurn = Math.min(others.size(), isLarge() ? 1 : SEEDS_PER_TURN);
    boolean isNextTurn = nowNanos - turnNanos >= INTERVAL.toNanos();
    if (isNextTurn) {
      turnNanos = nowNanos;
      turn = (turn + perTurn) % Math.max(1, others.size());
    }
    List<ControlAddress> called = new ArrayList<>(neighbours);
    if (isQuiet) {
      List<ControlAddress> living = livingNeighbours();
      for (int i = quietRounds++ & 1; i < living.size(); i += 2) {
        called.remove(living.get(i));
      }
    }
    for (int i = 0; i < perTurn && (isNextTurn || !isLarge()); i++) {
      called.add(others.get((turn + i) % others.size()));
    }
    return List.copyOf(called);
  }

  @GuardedBy("this")
  private void follow(StateExchanger.Peers now) {
    if (now.equals(known)) {
      return;
    }
    known = now;
    Set<ControlAddress> ranked = new LinkedHashSet<>(ranked(now.alive()));
    ranked.addAll(ranked(now.away()));
    int members = ranked.size();
    ranked.addAll(ranked(now.seeds()));
    List<ControlAddress> order = List.copyOf(ranked);
    int count = isLarge() ? Math.min(NEIGHBOURS, members) : members;
    neighbours = order.subList(0, count);
    others = order.subList(count, order.size());
    all = ranked;
  }

  private List<ControlAddress> ranked(Collection<ControlAddress> addresses) {
    record Ranked(long rank, ControlAddress address) {}
    return addresses.stream()
        .map(address -> new Ranked(StateHashes.mix(salt + address.hashCode()), address))
        .sorted(Comparator.comparingLong(Ranked::rank))
        .map(Ranked::address)
        .toList();
  }

  boolean isLarge() {
    StateExchanger.Peers now = known;
    return now.alive().size() + now.away().size() > FEW_MEMBERS;
  }

  /** Returns the members that a round calls after a change, without those that are away. */
  synchronized List<ControlAddress> livingNeighbours() {
    return neighbours.subList(0, Math.min(neighbours.size(), known.alive().size()));
  }

  /** Returns all peers as of the last round. The caller must not change them. */
  synchronized Set<ControlAddress> all() {
    return all;
  }
}
