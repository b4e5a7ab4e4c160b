package io.blockring.node.cluster.state;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.wire.v1.StateExchange;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the cluster states of all members equal: asks every peer after each change and at every
 * interval whether its cluster state differs, and then exchanges what each lacks. An exchange also
 * proves that the other lives.
 *
 * <p>One thread starts the rounds. Each peer has its own virtual thread and one talk at a time, so
 * a hanging peer delays nobody else.
 */
public final class StateExchanger implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StateExchanger.class);
  private static final int MAX_TALKS = 64;
  private static final int MAX_ROUNDS = 16;
  private static final Duration FIRST_TALKS = Duration.ofSeconds(3);

  /** The pause between rounds when nothing changes. */
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  /** Changes come in bursts, and one round serves a whole burst. */
  private static final Duration ROUNDS_APART = Duration.ofMillis(20);

  /** The time of the last exchange is kept for this many members, more than a cluster has. */
  private static final int MAX_HEARD = 10_000;

  private static final long RINGS_SETTLE_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long NOT_AGAIN_NANOS = Duration.ofMinutes(10).toNanos();

  private final ClusterState clusterState;
  private final StateMessages messages;
  private final String nodeId;
  private final Supplier<Collection<ControlAddress>> peers;
  private final Courier courier;
  private final Duration deadline;
  private final LongSupplier nanoTime;
  private final Semaphore talks = new Semaphore(MAX_TALKS);
  private final Map<ControlAddress, AtomicInteger> wantedTalks = new ConcurrentHashMap<>();
  private final Map<String, Long> heardNanos = new ConcurrentHashMap<>();
  private final Map<String, String> equalState = new ConcurrentHashMap<>();
  private final Map<String, Long> ringsDifferSinceNanos = new ConcurrentHashMap<>();
  private final Supplier<String> ringFingerprint;
  private final LongAdder exchanges = new LongAdder();
  private final LongAdder failures = new LongAdder();
  private final PeriodicTask rounds =
      PeriodicTask.onPlatformThread("cluster-state-exchange", INTERVAL, this::startRound)
          .gatheringWakeUps(ROUNDS_APART);

  /** Each peer's last error, or an empty text once it has answered. */
  private final Map<ControlAddress, String> firstContact = new ConcurrentHashMap<>();

  /** This time is on the real clock, because callers sleep until then. */
  private volatile long firstTalksEndNanos = System.nanoTime() + FIRST_TALKS.toNanos();

  private volatile boolean isClosed;

  /**
   * @param ringFingerprint identifies the ring that this node uses now; a lasting difference with a
   *     peer whose cluster state is equal is logged
   * @param peers whom to talk to; asked at every round. This node itself may be among them
   * @param deadline the timeout of each call
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  public StateExchanger(
      ClusterState clusterState,
      String cluster,
      Supplier<String> ringFingerprint,
      Supplier<Collection<ControlAddress>> peers,
      Courier courier,
      Duration deadline,
      LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.clusterState = clusterState;
    this.messages = new StateMessages(clusterState, cluster, ringFingerprint);
    this.ringFingerprint = ringFingerprint;
    this.nodeId = clusterState.nodeId();
    this.peers = peers;
    this.courier = courier;
    this.deadline = deadline;
  }

  /** Begins to talk to peers. */
  public void start() {
    clusterState.onChange(changed -> poke());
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

  /** Returns a new map of the given peers that never answered, each with its last error. */
  public Map<ControlAddress, String> neverAnswered(Collection<ControlAddress> asked) {
    Map<ControlAddress, String> errors = new LinkedHashMap<>();
    asked.forEach(peer -> errors.put(peer, firstContact.getOrDefault(peer, "no answer yet")));
    errors.values().removeIf(String::isEmpty);
    return errors;
  }

  /**
   * Talks with one peer after the other, on the caller's thread: for tests with a clock of their
   * own.
   */
  public void exchangeNow() {
    peers.get().forEach(this::talkOnce);
  }

  /** Talks with these peers at the same time, and returns when each talk has ended or failed. */
  public void exchangeWith(Collection<ControlAddress> chosen) {
    try (ExecutorService threads =
        Executors.newFixedThreadPool(MAX_TALKS, Thread.ofVirtual().factory())) {
      chosen.forEach(peer -> threads.execute(() -> talkOnce(peer)));
    }
  }

  /** Starts a round now, because peers or records changed. */
  public void poke() {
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
   * Whether a member's cluster state was equal to this one, which had that fingerprint, when last
   * seen.
   */
  public boolean wasEqual(String memberId, String fingerprint) {
    return fingerprint.equals(equalState.get(memberId));
  }

  /** The number of talks that succeeded. */
  public long exchanges() {
    return exchanges.sum();
  }

  /** The number of talks that failed. */
  public long failures() {
    return failures.sum();
  }

  /**
   * Answers a peer's message.
   *
   * @throws IllegalArgumentException when it comes from another cluster
   */
  public StateExchange answer(StateExchange request) {
    StateExchange answer = messages.answer(request);
    heard(request);
    return answer;
  }

  private void startRound() {
    Collection<ControlAddress> all = peers.get();
    all.forEach(this::want);
    wantedTalks.keySet().retainAll(all);
    firstContact.keySet().retainAll(all);
  }

  /** Starts a talk, or has the running one followed by another. */
  private void want(ControlAddress peer) {
    AtomicInteger wanted = wantedTalks.computeIfAbsent(peer, p -> new AtomicInteger());
    if (wanted.getAndIncrement() == 0) {
      Thread.ofVirtual()
          .name("cluster-state-talk-" + peer)
          .start(() -> talkWhileWanted(peer, wanted));
    }
  }

  private void talkWhileWanted(ControlAddress peer, AtomicInteger wanted) {
    int served;
    do {
      served = wanted.get();
      talks.acquireUninterruptibly();
      try {
        talkOnce(peer);
      } finally {
        talks.release();
      }
    } while (!isClosed && !wanted.compareAndSet(served, 0));
  }

  private void talkOnce(ControlAddress peer) {
    try {
      talk(peer);
      exchanges.increment();
      firstContact.put(peer, "");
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

  /** Repeats until both states are equal, because one message carries a limited size of records. */
  private void talk(ControlAddress peer) throws IOException {
    String before = "";
    for (int round = 0; round < MAX_ROUNDS; round++) {
      StateExchange theirs = ask(peer, messages.question());
      if (theirs.getFromMember().equals(nodeId)) {
        return;
      }
      if (theirs.getStateFingerprint().equals(clusterState.fingerprint())) {
        if (heardNanos.containsKey(theirs.getFromMember())) { // This bounds the map.
          equalState.put(theirs.getFromMember(), theirs.getStateFingerprint());
        }
        compareRings(theirs);
        return;
      }
      String both = theirs.getStateFingerprint() + clusterState.fingerprint();
      if (both.equals(before)) {
        return; // One side refuses what the other has.
      }
      before = both;
      ask(peer, messages.offer(theirs));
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

  /**
   * Rings follow the cluster state with a little delay, so only a difference that lasts means
   * something.
   */
  private void compareRings(StateExchange theirs) {
    String own = ringFingerprint.get();
    String member = theirs.getFromMember();
    if (own.equals(theirs.getRingFingerprint())) {
      ringsDifferSinceNanos.remove(member);
      return;
    }
    long now = nanoTime.getAsLong();
    Long since = ringsDifferSinceNanos.putIfAbsent(member, now);
    if (since != null && now - since > RINGS_SETTLE_NANOS) {
      ringsDifferSinceNanos.put(member, now + NOT_AGAIN_NANOS);
      LOG.warn(
          "node {} has an equal cluster state but another ring: its cluster.slotBits, epsilonPpm or"
              + " seed differ from this node's; both go on serving",
          member);
    }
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
