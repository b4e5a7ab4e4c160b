package io.blockring.node.cluster.state;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.wire.v1.StateExchange;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the cluster states of all members equal by gossip: push-pull anti-entropy (Demers et al.,
 * 1987). After each change and at every interval it asks the peers that {@link GossipRounds} names
 * whether their cluster states differ, and then exchanges what each lacks. An exchange also proves
 * that the other lives.
 *
 * <p>One thread starts the rounds. Each peer has its own virtual thread and one talk at a time, so
 * a hanging peer delays nobody else.
 */
public final class StateExchanger implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StateExchanger.class);
  private static final int MAX_TALKS = 64;
  private static final int MAX_ROUNDS = 16;
  private static final int MAX_NEWS = 4;
  private static final Duration FIRST_TALKS = Duration.ofSeconds(3);

  /** A neighbour is in touch for this long after a talk, which outlasts one failed call. */
  private static final Duration IN_TOUCH = GossipRounds.INTERVAL.multipliedBy(5);

  /** Changes come in bursts, and one round serves a whole burst. */
  private static final Duration ROUNDS_APART = Duration.ofMillis(20);

  /** The time of the last exchange is kept for this many members, more than a cluster has. */
  private static final int MAX_HEARD = 10_000;

  private final ClusterState clusterState;
  private final StateMessages messages;
  private final String nodeId;
  private final GossipRounds schedule;
  private final Courier courier;
  private final Duration deadline;
  private final LongSupplier nanoTime;

  private final Map<ControlAddress, AtomicInteger> wantedTalks = new ConcurrentHashMap<>();
  private final Map<String, Long> heardNanos = new ConcurrentHashMap<>();
  private final Map<ControlAddress, Long> talkedNanos = new ConcurrentHashMap<>();

  // These count the talks that succeeded, and those that failed.
  public final LongAdder exchanges = new LongAdder();
  public final LongAdder failures = new LongAdder();

  private final PeriodicTask rounds;

  /** Each peer's last error, or an empty text once it has answered. */
  private final Map<ControlAddress, String> firstContact = new ConcurrentHashMap<>();

  /** This time is on the real clock, because callers sleep until then. */
  private volatile long firstTalksEndNanos = System.nanoTime() + FIRST_TALKS.toNanos();

  private volatile boolean isClosed;

  /**
   * The control addresses that this node may talk to.
   *
   * @param alive the other members that are alive
   * @param away the other members that are not
   * @param seeds further addresses, among which may be those of members and of this node
   */
  public record Peers(
      List<ControlAddress> alive, List<ControlAddress> away, List<ControlAddress> seeds) {}

  /**
   * @param ringFingerprint identifies the ring in use. Members of 0.3 warn if it is not theirs
   * @param peers is asked at every round
   * @param deadline the timeout of each call
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  public StateExchanger(
      ClusterState clusterState,
      String cluster,
      Supplier<String> ringFingerprint,
      Supplier<Peers> peers,
      Courier courier,
      Duration deadline,
      LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.clusterState = clusterState;
    this.messages = new StateMessages(clusterState, cluster, ringFingerprint);
    this.nodeId = clusterState.nodeId();
    this.schedule = new GossipRounds(nodeId, peers, nanoTime.getAsLong());
    this.courier = courier;
    this.deadline = deadline;
    this.rounds =
        new PeriodicTask(
                Thread.ofPlatform().daemon().name("cluster-state-exchange").factory(),
                () -> schedule.pause(nanoTime.getAsLong()),
                () -> startRound(Thread.ofVirtual().name("cluster-state-talk")::start))
            .gatheringWakeUps(ROUNDS_APART);
    clusterState.onChange(this::changed);
  }

  /**
   * The author of a change in a small cluster tells all members itself. Only news of members is
   * passed on at once, because a node that joins knows few of them.
   */
  private void changed(Set<RecordKey> keys) {
    if (schedule.isLarge()
        || keys.stream()
            .anyMatch(key -> key.kind().equals("member") || !clusterState.isByPeer(key))) {
      poke();
    }
  }

  /** Begins to talk to peers. */
  public void start() {
    schedule.want();
    firstTalksEndNanos = System.nanoTime() + FIRST_TALKS.toNanos();
    rounds.startNow();
  }

  /**
   * Waits until a talk with each of these peers has ended, until 3 s after the start at most.
   *
   * @return false when that time was over before the call
   */
  public boolean awaitFirstTalks(Collection<ControlAddress> awaited) throws InterruptedException {
    boolean isEarly = System.nanoTime() - firstTalksEndNanos < 0;
    while (System.nanoTime() - firstTalksEndNanos < 0
        && !firstContact.keySet().containsAll(awaited)) {
      Thread.sleep(ROUNDS_APART);
    }
    return isEarly;
  }

  /**
   * Returns a new map of the given peers that never answered, each with its last error. A node of a
   * large cluster has not called most peers, and leaves those out.
   */
  public Map<ControlAddress, String> neverAnswered(Collection<ControlAddress> asked) {
    Map<ControlAddress, String> errors = new LinkedHashMap<>();
    String uncalled = schedule.isLarge() ? "" : "no answer yet";
    asked.forEach(peer -> errors.put(peer, firstContact.getOrDefault(peer, uncalled)));
    errors.values().removeIf(String::isEmpty);
    return errors;
  }

  /** Talks with these peers at the same time, and returns when each talk has ended or failed. */
  public void exchangeWith(Collection<ControlAddress> chosen) {
    try {
      BoundedThreads.forEach(MAX_TALKS, chosen, this::talkOnce);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Starts a round now, or within half a second in a large cluster. Never blocks. */
  public void poke() {
    schedule.want();
    rounds.wake();
  }

  /**
   * Returns when a member last took part in an exchange, on {@link System#nanoTime}'s clock; null
   * when it never did.
   */
  public @Nullable Long heardNanos(String memberId) {
    return heardNanos.get(memberId);
  }

  /**
   * Whether this node has just talked with most of the living members that are its neighbours. Then
   * it has what they had.
   */
  public boolean isInTouch() {
    long now = nanoTime.getAsLong();
    List<ControlAddress> neighbours = schedule.livingNeighbours();
    long reached =
        neighbours.stream()
            .map(talkedNanos::get)
            .filter(talked -> talked != null && now - talked < IN_TOUCH.toNanos())
            .count();
    return neighbours.isEmpty() || 2 * reached > neighbours.size();
  }

  /**
   * Answers a peer's message.
   *
   * @throws IllegalArgumentException when it comes from another cluster or is malformed
   */
  public StateExchange answer(StateExchange request) {
    StateExchange answer = messages.answer(request);
    heard(request);
    return answer;
  }

  /** Starts the talks of a round on these threads, if a round is due. */
  public void startRound(Executor threads) {
    List<ControlAddress> called = schedule.begin(nanoTime.getAsLong());
    if (called.isEmpty()) {
      return;
    }
    Set<ControlAddress> all = schedule.all();
    wantedTalks.keySet().retainAll(all);
    firstContact.keySet().retainAll(all);
    talkedNanos.keySet().retainAll(all);
    for (ControlAddress peer : called) {
      // A talk that is running is followed by another.
      AtomicInteger wanted = wantedTalks.computeIfAbsent(peer, p -> new AtomicInteger());
      if (wanted.getAndIncrement() == 0) {
        threads.execute(() -> talkWhileWanted(peer, wanted));
      }
    }
  }

  private void talkWhileWanted(ControlAddress peer, AtomicInteger wanted) {
    int served;
    do {
      served = wanted.get();
      talkOnce(peer);
    } while (!isClosed && !wanted.compareAndSet(served, 0));
  }

  /** Returns when a talk with a peer has ended or failed. */
  public void talkOnce(ControlAddress peer) {
    try {
      talk(peer);
      exchanges.increment();
      firstContact.put(peer, "");
      talkedNanos.put(peer, nanoTime.getAsLong());
    } catch (IOException e) {
      failed(peer, e);
      LOG.debug("cluster state exchange with {} failed: {}", peer, e.getMessage());
    } catch (RuntimeException e) {
      failed(peer, e);
      LOG.warn("cluster state exchange with {} failed", peer, e);
    }
  }

  private void failed(ControlAddress peer, Exception e) {
    failures.increment();
    firstContact.merge(peer, String.valueOf(e.getMessage()), (was, is) -> was.isEmpty() ? was : is);
  }

  /**
   * Takes one call if the peer lacks at most the last few writes of this node, and two if the
   * difference fits into one message.
   */
  private void talk(ControlAddress peer) throws IOException {
    String before = "";
    for (int round = 0; round < MAX_ROUNDS; round++) {
      Long last = round == 0 ? talkedNanos.get(peer) : null;
      StateExchange question =
          messages.question(last == null ? List.of() : clusterState.writtenSince(last, MAX_NEWS));
      StateExchange theirs = ask(peer, question);
      if (theirs.getFromMember().equals(nodeId)
          || theirs.getStateFingerprint().equals(question.getStateFingerprint())) {
        return;
      }
      String both = theirs.getStateFingerprint() + clusterState.fingerprint();
      if (both.equals(before)) {
        return; // One side refuses what the other has.
      }
      before = both;
      StateExchange offer = messages.offer(theirs);
      if (!ask(peer, offer).getHasMore() && !offer.getHasMore()) {
        return;
      }
    }
  }

  private StateExchange ask(ControlAddress peer, StateExchange message) throws IOException {
    StateExchange answer = courier.exchange(peer, message, deadline);
    try {
      messages.accept(answer);
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
    heard(answer);
    return answer;
  }

  private void heard(StateExchange message) {
    String member = message.getFromMember();
    if (member.isEmpty() || member.equals(nodeId) || member.length() > RecordKey.MAX_LENGTH) {
      return;
    }
    if (heardNanos.size() >= MAX_HEARD && !heardNanos.containsKey(member)) {
      return;
    }
    heardNanos.put(member, nanoTime.getAsLong());
  }

  /** Stops talking; a talk that runs ends by its deadline. */
  @Override
  public void close() {
    isClosed = true;
    rounds.stop();
  }

  /** Carries messages about the cluster state to a peer and brings the answer. */
  @FunctionalInterface
  public interface Courier {

    /**
     * Blocks until the answer is there.
     *
     * @throws IOException when there is none within the deadline, or the peer refuses
     */
    StateExchange exchange(ControlAddress peer, StateExchange message, Duration deadline)
        throws IOException;
  }
}
