package io.blockring.client.peer;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.flow.RetryBudget;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.CountedSink;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.Tier;
import io.blockring.client.read.TrafficClass;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads parts of blocks from other nodes' block ports. Calls block and are made on virtual threads;
 * safe for many. Every byte is verified by its cell's or frame's checksum before the sink keeps it,
 * and every wait has an end: the peer's silence or the reader's deadline, whichever comes first.
 */
public final class PeerClient implements AutoCloseable {
  /** Called on a reading thread when a reply names another ring. Must return soon. */
  @FunctionalInterface
  public interface OtherRing {
    void seen(PeerAddress peer, String fingerprint);
  }

  /** A try of a peer that is left alone reads this many bytes at most. */
  private static final int PROBE_BYTES = 64 * 1024;

  /** How often a queued read asks a member that the owner names whether it has a copy. */
  private static final int MAX_COPIES_ASKED = 3;

  private final PeerSettings settings;
  private final PeerCredentials credentials;
  // Empty in a process that is no node.
  private final String memberId;
  private final OtherRing otherRing;
  private final PeerCounters counters = new PeerCounters();
  private final PeerHealth health;
  private final PeerLatencies latencies;
  private final RetryBudget hedges = HedgedRequest.newBudget();
  private final PeerNames names = new PeerNames();
  private final Watchdog watchdog;
  private final ConcurrentMap<PeerAddress, PeerConnections> forReaders = new ConcurrentHashMap<>();

  /** Apart, since the port marks their packets: see docs/operate/limits.md. */
  private final ConcurrentMap<PeerAddress, PeerConnections> forOthers = new ConcurrentHashMap<>();

  private volatile boolean isClosed;

  /** Of an application that keeps the bytes it reads. */
  public PeerClient(PeerSettings settings, OtherRing otherRing) {
    this(settings, PeerCredentials.none(), otherRing, "");
  }

  /** Of an application that keeps the bytes it reads, from ports that ask who it is. */
  public PeerClient(PeerSettings settings, PeerCredentials credentials, OtherRing otherRing) {
    this(settings, credentials, otherRing, "");
  }

  /** Of a node: what it reads it delivers to others, so its peers do not count it as delivered. */
  public static PeerClient ofMember(
      String memberId, PeerSettings settings, PeerCredentials credentials, OtherRing otherRing) {
    return new PeerClient(settings, credentials, otherRing, memberId);
  }

  private PeerClient(
      PeerSettings settings, PeerCredentials credentials, OtherRing otherRing, String memberId) {
    this.credentials = credentials;
    this.memberId = memberId;
    this.settings = settings;
    this.otherRing = otherRing;
    this.health = new PeerHealth(settings);
    this.latencies = new PeerLatencies(health, settings.silence(), System::nanoTime);
    this.watchdog = new Watchdog(this::sweep).start();
  }

  private void sweep() {
    forReaders.values().forEach(PeerConnections::sweep);
    forOthers.values().forEach(PeerConnections::sweep);
  }

  public PeerCounters counters() {
    return counters;
  }

  /** Which peers this client leaves alone at the moment. */
  public PeerHealth health() {
    return health;
  }

  /**
   * Sorts candidates in the order to ask them. The owners come first: those in this zone, then
   * those with the fewest of our requests, ties by chance. Members that are left alone come last.
   *
   * @param equals how many of the first candidates own the block
   */
  public List<Routes.Member> inOrder(List<Routes.Member> candidates, int equals, BlockRange range) {
    if (equals == 1 || candidates.size() < 2) {
      return wellFirst(candidates, range);
    }
    record Ranked(Routes.Member member, boolean isFar, int inFlight) {}
    List<Routes.Member> front =
        new ArrayList<>(candidates.subList(0, Math.min(equals, candidates.size())));
    Collections.shuffle(front, ThreadLocalRandom.current());
    List<Routes.Member> ordered =
        front.stream()
            .map(member -> new Ranked(member, !member.isNear(), inFlight(member)))
            .sorted(Comparator.comparing(Ranked::isFar).thenComparingInt(Ranked::inFlight))
            .map(Ranked::member)
            .collect(Collectors.toCollection(ArrayList::new));
    ordered.addAll(candidates.subList(front.size(), candidates.size()));
    return wellFirst(ordered, range);
  }

  /**
   * Whether to peek at a member before the bucket is asked: one that is slow takes longer than
   * that. It is tried now and then, as candidates are.
   */
  public boolean isWorthAPeek(Routes.Member member, BlockRange range) {
    PeerAddress peer = addressOf(member);
    if (!health.isSlow(peer)) {
      return true;
    }
    probeIfDue(peer, range);
    return false;
  }

  /** The same for a fill. An owner that is only late is still asked: its host may just be busy. */
  public boolean isWorthAFill(Routes.Member member, BlockRange range) {
    return !latencies.isTrickling(addressOf(member)) || isWorthAPeek(member, range);
  }

  /** This process is asked before all others: what is on its way to nobody costs nothing. */
  private int inFlight(Routes.Member member) {
    PeerConnections connections = forReaders.get(addressOf(member));
    return member.isSelf() ? -1 : connections == null ? 0 : connections.inUse();
  }

  /**
   * Puts those who are left alone last. Now and then, beside the reader, a part of what they would
   * have been asked for is asked of them, to learn whether they are well again.
   */
  private List<Routes.Member> wellFirst(List<Routes.Member> candidates, BlockRange range) {
    List<Routes.Member> last = new ArrayList<>(0);
    for (Routes.Member member : candidates) {
      if (!member.isSelf() && health.isLeftAlone(addressOf(member))) {
        last.add(member);
      }
    }
    if (last.isEmpty() || last.size() == candidates.size()) {
      return candidates; // When nobody else is there, the reader itself is the try.
    }
    last.forEach(member -> probeIfDue(addressOf(member), range));
    List<Routes.Member> ordered = new ArrayList<>(candidates);
    ordered.removeAll(last);
    ordered.addAll(last);
    return ordered;
  }

  /** Takes bytes that nobody reads. */
  private static ByteSink unread(int bytes) {
    return new ByteSink.IntoBuffer(ByteBuffer.allocate(bytes));
  }

  /** Where a member's blocks are asked for. */
  public static PeerAddress addressOf(Routes.Member member) {
    return new PeerAddress(member.host(), member.blockPort());
  }

  private void probeIfDue(PeerAddress peer, BlockRange range) {
    if (isClosed || !health.mayAsk(peer)) {
      return;
    }
    counters.probes.increment();
    hedges.charge();
    int bytes = Math.min(range.length(), PROBE_BYTES);
    BlockRange part = new BlockRange(range.version(), range.blockIndex(), range.offset(), bytes);
    ReadScope scope =
        new ReadScope(
            ReadScope.newTraceId(),
            TrafficClass.READ, // As its readers are served, or the try would say nothing of that.
            System.nanoTime() + settings.silence().multipliedBy(2).toNanos());
    Thread.ofVirtual()
        .name("probe-" + peer)
        .start(
            () -> {
              try {
                askNow(
                    new Question(peer, BlockWire.Kind.PEEK, List.of(), ""),
                    part,
                    unread(bytes),
                    scope);
              } catch (IOException e) {
                throw new IllegalStateException("bytes that nobody reads are never refused", e);
              }
            });
  }

  /**
   * Whom to ask for a block, and how.
   *
   * @param others that may have the block too, in the order to ask; while the peer is late they are
   *     asked whether they do, and are read from then. Empty: the peer is waited for
   * @param ringFingerprint of the ring that named this peer, empty when there is none
   * @param members finds a member that the peer names, as {@link Routes#member}
   */
  public record Question(
      PeerAddress peer,
      BlockWire.Kind kind,
      List<PeerAddress> others,
      String ringFingerprint,
      Function<String, Optional<Routes.Member>> members) {

    /** A question that ignores the members that the peer names. */
    public Question(
        PeerAddress peer, BlockWire.Kind kind, List<PeerAddress> others, String ringFingerprint) {
      this(peer, kind, others, ringFingerprint, member -> Optional.empty());
    }
  }

  /**
   * Members as tiers, in this order. While one is late, those behind it are asked whether they have
   * the block.
   *
   * @param members without this process
   * @param kind what each is asked for
   * @param routes that named them
   */
  public List<Tier> tiers(List<Routes.Member> members, BlockWire.Kind kind, Routes routes) {
    List<PeerAddress> addresses = members.stream().map(PeerClient::addressOf).toList();
    List<Tier> tiers = new ArrayList<>(members.size());
    for (int i = 0; i < members.size(); i++) {
      Routes.Member member = members.get(i);
      List<PeerAddress> others = addresses.subList(i + 1, addresses.size());
      Question question =
          new Question(addresses.get(i), kind, others, routes.fingerprint(), routes::member);
      tiers.add(
          new Tier(
              member.id(),
              true,
              (range, sink, scope) -> read(member, question, range, sink, scope)));
    }
    return tiers;
  }

  private Answer read(
      Routes.Member member, Question question, BlockRange range, ByteSink sink, ReadScope scope)
      throws IOException {
    CountedSink counted = CountedSink.of(sink);
    long before = counted.delivered();
    try {
      Answer answer = read(question, range, counted, scope);
      // All connections may be in use by requests that wait for this very read: the next is asked.
      return answer instanceof Answer.Busy busy && question.kind() == BlockWire.Kind.PEEK
          ? new Answer.Failed(busy.reason())
          : answer;
    } finally {
      if (!member.isNear()) {
        counters.crossZoneBytes.add(counted.delivered() - before);
      }
    }
  }

  /** Reads a range from one peer, as {@link #read(Question, BlockRange, ByteSink, ReadScope)}. */
  public Answer read(
      PeerAddress peer,
      BlockWire.Kind kind,
      BlockRange range,
      ByteSink sink,
      ReadScope scope,
      String ringFingerprint)
      throws IOException {
    return read(new Question(peer, kind, List.of(), ringFingerprint), range, sink, scope);
  }

  /**
   * Reads a range from one peer. A kept connection that turns out to be closed is replaced once;
   * bytes that fail their checksum are asked for once more; anything else that goes wrong is {@link
   * Answer.Failed}, with what was committed before standing.
   *
   * @throws IOException only what the sink throws
   */
  public Answer read(Question question, BlockRange range, ByteSink sink, ReadScope scope)
      throws IOException {
    hedges.asked();
    Answer answer = ask(question, range, sink, scope);
    switch (answer) {
      case Answer.Complete complete -> counters.complete.increment();
      case Answer.Absent absent -> counters.absent.increment();
      case Answer.Changed changed -> counters.changed.increment();
      case Answer.Busy busy -> counters.busy.increment();
      case Answer.OriginTrouble trouble -> counters.originTrouble.increment();
      case Answer.Failed failed -> counters.failed.increment();
    }
    return answer;
  }

  /** Reads a whole block that is known by its digest only from a peer's store; as {@link #read}. */
  public Answer readHeld(PeerAddress peer, BlockKey key, int length, ByteSink sink, ReadScope scope)
      throws IOException {
    Version version = Version.unnamed(key.version(), key.index(), length);
    return read(peer, BlockWire.Kind.PEEK, BlockRange.whole(version, key.index()), sink, scope, "");
  }

  private Answer ask(Question question, BlockRange range, ByteSink sink, ReadScope scope)
      throws IOException {
    Answer no = whyNotToAsk(question.peer(), scope);
    return no != null ? no : askNow(question, range, sink, scope);
  }

  private Answer askNow(Question question, BlockRange range, ByteSink sink, ReadScope scope)
      throws IOException {
    PeerConnections connections = connectionsTo(question.peer(), scope);
    Answer no = enter(question.peer(), connections, scope);
    if (no != null) {
      return no;
    }
    try {
      return new Attempts(question, range, sink, scope, connections).run();
    } finally {
      connections.leave();
    }
  }

  /** Whether a peer says that it has the block. */
  private boolean isThere(PeerAddress peer, BlockRange range, ReadScope scope) {
    PeerConnections connections = connectionsTo(peer, scope);
    if (whyNotToAsk(peer, scope) != null || enter(peer, connections, scope) != null) {
      return false;
    }
    try {
      PeerConnection connection = connections.take(scope);
      BlockExchange exchange =
          exchange(peer, connection, new Delivery(range, unread(0), counters), scope);
      connection.begin(scope);
      try {
        return exchange.isThere(memberId);
      } finally {
        finish(connections, connection, exchange);
      }
    } catch (PeerFault fault) {
      return false;
    } finally {
      connections.leave();
    }
  }

  private BlockExchange exchange(
      PeerAddress peer, PeerConnection connection, Delivery delivery, ReadScope scope) {
    return new BlockExchange(peer, connection, delivery, scope, counters, latencies);
  }

  private static void finish(
      PeerConnections connections, PeerConnection connection, BlockExchange exchange) {
    connection.end();
    if (exchange.mayBeKept()) {
      connections.keep(connection);
    } else {
      connection.close();
    }
  }

  /** Null when this peer may be asked now. */
  private @Nullable Answer whyNotToAsk(PeerAddress peer, ReadScope scope) {
    if (isClosed) {
      return new Answer.Failed("the peer client is closed");
    }
    if (scope.isExpired()) {
      return new Answer.Failed("the reader's deadline passed before " + peer + " was asked");
    }
    if (!health.isSlow(peer) && !health.mayAsk(peer)) {
      counters.paused.increment();
      return new Answer.Failed(
          peer + " is left alone after " + health.failures(peer) + " failures in a row");
    }
    return null;
  }

  /** Null when a connection may be used, which the caller then leaves. */
  private @Nullable Answer enter(PeerAddress peer, PeerConnections connections, ReadScope scope) {
    try {
      if (connections.enter(scope)) {
        return null;
      }
      counters.shed.increment();
      return new Answer.Busy(
          "all " + settings.connectionsPerPeer() + " connections to " + peer + " are in use",
          settings.queueing());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Answer.Failed("interrupted while waiting for a connection to " + peer);
    }
  }

  private void reportOtherRing(PeerAddress peer, String theirs, String ours) {
    if (!theirs.isEmpty() && !theirs.equals(ours)) {
      otherRing.seen(peer, theirs);
    }
  }

  private PeerConnections connectionsTo(PeerAddress peer, ReadScope scope) {
    var peers = scope.trafficClass().isForReader() ? forReaders : forOthers;
    PeerConnections known = peers.get(peer);
    return known != null
        ? known
        : peers.computeIfAbsent(
            peer, p -> new PeerConnections(p, settings, credentials, names, watchdog, counters));
  }

  /** Readers that are waiting see their connections fail. */
  @Override
  public void close() {
    isClosed = true;
    watchdog.close();
    names.close();
  }

  /** The attempts of one read: the first, and one more for each kind of fault that allows it. */
  private final class Attempts {
    private final Question question;
    private final PeerAddress peer;
    private final BlockRange range;
    private final ByteSink sink;
    private final ReadScope scope;
    private final PeerConnections connections;
    private final Delivery delivery;
    private volatile @Nullable PeerAddress foundAt;
    private @Nullable PeerAddress copyAt;
    private int copiesAsked;
    private boolean isSuspect;
    private boolean wasStale;
    private boolean hasLagged;

    Attempts(
        Question question,
        BlockRange range,
        ByteSink sink,
        ReadScope scope,
        PeerConnections connections) {
      this.question = question;
      this.peer = question.peer();
      this.range = range;
      this.sink = sink;
      this.scope = scope;
      this.connections = connections;
      this.delivery = new Delivery(range, sink, counters);
    }

    Answer run() throws IOException {
      while (true) {
        try {
          return afterPartial(attempt());
        } catch (PeerFault fault) {
          PeerAddress other = foundAt;
          if (fault.kind() == PeerFault.Kind.ELSEWHERE && other != null) {
            return fromElsewhere(other);
          }
          if (fault.kind() == PeerFault.Kind.COPIED) {
            readCopy(Objects.requireNonNull(copyAt));
          }
          Answer end = delivery.isComplete() ? new Answer.Complete() : answerTo(fault);
          if (end != null) {
            return end;
          }
        }
      }
    }

    private Answer attempt() throws PeerFault, IOException {
      PeerConnection connection = wasStale ? connections.takeNew(scope) : connections.take(scope);
      BlockExchange exchange = exchange(peer, connection, delivery, scope);
      boolean hasOthers = !question.others().isEmpty();
      connection.begin(scope);
      if (hasOthers) {
        connection.hedgeWith(hedge(connection));
      }
      try {
        Answer answer = exchange.run(question, memberId, isSuspect, this::hasCopy);
        health.answered(peer);
        reportOtherRing(peer, exchange.ring(), question.ringFingerprint());
        return answer;
      } catch (PeerFault fault) {
        if (fault.kind() == PeerFault.Kind.ELSEWHERE) {
          latencies.waited(peer, exchange.sinceSentNanos(), 0, 0);
        }
        throw fault;
      } finally {
        finish(connections, connection, exchange);
      }
    }

    /** Asks a member that the owner named. The request keeps its place in the queue meanwhile. */
    private boolean hasCopy(String id) {
      copyAt =
          question
              .members()
              .apply(id)
              .filter(member -> !member.isSelf() && member.isNear())
              .map(PeerClient::addressOf)
              .orElse(null);
      return copyAt != null
          && !health.isLeftAlone(copyAt)
          && copiesAsked++ < MAX_COPIES_ASKED
          && isThere(copyAt, range, scope);
    }

    private void readCopy(PeerAddress member) throws IOException {
      counters.leftQueued.increment();
      copiesAsked = MAX_COPIES_ASKED;
      CountedSink counted = new CountedSink(sink);
      peekForRest(member, counted);
      delivery.skip((int) counted.delivered());
    }

    private Answer peekForRest(PeerAddress other, ByteSink target) throws IOException {
      Question peek =
          new Question(other, BlockWire.Kind.PEEK, List.of(), question.ringFingerprint());
      return ask(peek, range.after(delivery.next() - range.offset()), target, scope);
    }

    private HedgedRequest hedge(PeerConnection connection) {
      return new HedgedRequest(
          System.nanoTime() + latencies.timeoutNanos(peer),
          hedge -> {
            PeerAddress other = whoElseHasIt();
            foundAt = other;
            if (other != null && hedge.leaves()) {
              connection.close();
            }
          });
    }

    private @Nullable PeerAddress whoElseHasIt() {
      for (PeerAddress other : question.others()) {
        if (!health.isLeftAlone(other) && hedges.mayRetry()) {
          counters.hedges.increment();
          if (isThere(other, range, scope)) {
            return other;
          }
        }
      }
      return null;
    }

    /** Reads from the peer that the hedged request found. If that fails, the next tier is asked. */
    private Answer fromElsewhere(PeerAddress other) throws IOException {
      counters.leftLate.increment();
      Answer answer = peekForRest(other, sink);
      return answer instanceof Answer.Complete
          ? answer
          : new Answer.Failed(peer + " was late, and " + other + ": " + answer);
    }

    /** Null when another attempt is to be made. */
    private @Nullable Answer answerTo(PeerFault fault) {
      switch (fault.kind()) {
        case STALE -> {
          counters.staleConnections.increment();
          wasStale = true;
          return null;
        }
        case COPIED -> {
          return null; // The copy failed. The next candidate would ask the bucket, so the owner is
          // asked again.
        }
        case LAGGED -> {
          health.answered(peer);
          if (!hasLagged) {
            hasLagged = true;
            return null;
          }
        }
        case CHECKSUM -> {
          counters.checksumMismatches.increment();
          if (!isSuspect) {
            isSuspect = true;
            return null;
          }
          health.failed(peer, String.valueOf(fault.getMessage()));
        }
        case BROKEN -> health.failed(peer, String.valueOf(fault.getMessage()));
        case SILENT -> {
          counters.silences.increment();
          health.silent(peer, String.valueOf(fault.getMessage()));
          connections.silent();
        }
        case SLOW -> counters.leftSlow.increment();
        case ELSEWHERE, GIVEN_UP -> {}
      }
      return new Answer.Failed(String.valueOf(fault.getMessage()));
    }

    /** Nothing may have been committed when a source says that it is absent. */
    private Answer afterPartial(Answer answer) {
      return answer instanceof Answer.Absent(String reason) && delivery.hasBegun()
          ? new Answer.Failed(reason)
          : answer;
    }
  }
}
