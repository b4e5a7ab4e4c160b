package io.blockring.client.peer;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.PeerTls;
import io.blockring.client.flow.RetryBudget;
import io.blockring.client.flow.Ticker;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.CountedSink;
import io.blockring.client.read.ReadAhead.Hint;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.Tier;
import io.blockring.client.read.TrafficClass;
import io.blockring.wire.v1.PendingBlock;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads parts of blocks from the block ports of other nodes. Calls block, so they belong on virtual
 * threads. Every byte is verified against the checksum of its cell or frame before the sink keeps
 * it. Every wait ends at the peer's silence or at the reader's deadline. Safe for many threads.
 */
public final class PeerClient implements AutoCloseable {
  /** Called on a reading thread when a reply names another ring. Must return soon. */
  @FunctionalInterface
  public interface OtherRing {
    void seen(PeerAddress peer, String fingerprint);
  }

  /** A probe of a peer that is left alone reads at most this many bytes. */
  private static final int PROBE_BYTES = 64 * 1024;

  final PeerSettings settings;
  final PeerCredentials credentials;

  /** Null without a certificate. */
  final @Nullable TlsEngines tls;

  /** Null where all connections must go to the block port. */
  final @Nullable LocalSocket localSocket;

  /** Empty in a process that is no node. */
  final String memberId;

  final OtherRing otherRing;
  final PeerCounters counters = new PeerCounters();
  final PeerHealth health;
  final PeerLatencies latencies;
  final PeerNames names = new PeerNames();

  /**
   * One read in 25 may cost a second request, and eight in a burst. In a cluster that is slow
   * everywhere, more hedged requests would only add load.
   */
  final RetryBudget hedges = new RetryBudget(25, 0, 8, System::nanoTime);

  /** All connections, in use or idle. */
  final Set<PeerConnection> open = ConcurrentHashMap.newKeySet();

  private final AtomicInteger inUse = new AtomicInteger();
  private final Ticker watchdog =
      new Ticker(
          "blockring-peer-watchdog",
          Duration.ofNanos(Watchdog.TICK_NANOS),
          Duration.ofSeconds(5), // Idle connections expire too.
          () -> inUse.get() > 0,
          new Watchdog(now -> open.forEach(connection -> connection.closeIfOverdue(now))));
  private final ConcurrentMap<PeerAddress, PeerConnections> forReaders = new ConcurrentHashMap<>();

  /**
   * Other traffic has its own connections, because the port marks their packets: see
   * docs/operate/limits.md.
   */
  private final ConcurrentMap<PeerAddress, PeerConnections> forOthers = new ConcurrentHashMap<>();

  /** While the readers' connections all wait for a bucket, stored blocks come over these. */
  private final ConcurrentMap<PeerAddress, PeerConnections> forPeeks = new ConcurrentHashMap<>();

  /** Writes take no connection from reads. Their callers bound them. */
  private final ConcurrentMap<PeerAddress, PeerConnections> forWrites = new ConcurrentHashMap<>();

  volatile boolean isClosed;

  /** Creates an application's client. */
  public PeerClient(PeerSettings settings, PeerCredentials credentials, OtherRing otherRing) {
    this("", settings, credentials, otherRing);
  }

  /**
   * Creates a node's client. A node passes on what it reads, so its peers do not count those bytes
   * as delivered.
   */
  public PeerClient(
      String memberId, PeerSettings settings, PeerCredentials credentials, OtherRing otherRing) {
    this.credentials = credentials;
    this.tls =
        credentials instanceof PeerCredentials.Mtls(PeerTls own) ? TlsEngines.ofCaller(own) : null;
    // Members encrypt what they send each other, also on one host.
    boolean isPortOnly = !memberId.isEmpty() || credentials instanceof PeerCredentials.None;
    this.localSocket = isPortOnly ? null : LocalSocket.ofHost();
    this.memberId = memberId;
    this.settings = settings;
    this.otherRing = otherRing;
    this.health = new PeerHealth(settings, System::nanoTime);
    this.latencies = new PeerLatencies(health, settings.silence(), System::nanoTime);
  }

  /** Counts a connection that the watchdog has to watch closely: 1 at the start, -1 at the end. */
  void countInUse(int change) {
    inUse.addAndGet(change);
    watchdog.wake();
  }

  public PeerCounters counters() {
    return counters;
  }

  /** Returns what this client knows about the health of its peers. */
  public PeerHealth health() {
    return health;
  }

  /**
   * Notes that another port of a node was silent, so that no read waits for that node again. A node
   * whose block port is sending is only busy. Leaving it would fetch its blocks a second time.
   */
  public void silentElsewhere(PeerAddress peer) {
    PeerConnections connections = forReaders.get(peer);
    if (connections == null || !connections.isHeard()) {
      health.silentElsewhere(peer);
    }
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
   * Returns whether to peek at a member before the bucket is asked. A slow member takes longer than
   * the bucket, so it is only probed now and then.
   */
  public boolean isWorthAPeek(Routes.Member member, BlockRange range) {
    PeerAddress peer = addressOf(member);
    if (!health.isSlow(peer)) {
      return true;
    }
    probeIfDue(peer, range);
    return false;
  }

  /**
   * Returns whether to ask a member for a fill. An owner that is only late is still asked, because
   * its host may just be busy.
   */
  public boolean isWorthAFill(Routes.Member member, BlockRange range) {
    return !latencies.isTrickling(addressOf(member)) || isWorthAPeek(member, range);
  }

  /** Whether a member is well, and a request to it would not wait for a connection. */
  boolean isReady(Routes.Member member) {
    return !health.isLeftAlone(addressOf(member))
        && inFlight(member) < settings.connectionsPerPeer();
  }

  /** This process ranks before all others, because asking it needs no network. */
  private int inFlight(Routes.Member member) {
    PeerConnections connections = forReaders.get(addressOf(member));
    return member.isSelf() ? -1 : connections == null ? 0 : connections.inUse();
  }

  /**
   * Puts the members that are left alone last. Now and then it probes them in the background with a
   * part of the range, to learn whether they are well again.
   */
  private List<Routes.Member> wellFirst(List<Routes.Member> candidates, BlockRange range) {
    List<Routes.Member> last = new ArrayList<>(0);
    for (Routes.Member member : candidates) {
      if (!member.isSelf() && health.isLeftAlone(addressOf(member))) {
        last.add(member);
      }
    }
    if (last.isEmpty() || last.size() == candidates.size()) {
      return candidates; // When nobody else is there, the reader itself is the probe.
    }
    last.forEach(member -> probeIfDue(addressOf(member), range));
    List<Routes.Member> ordered = new ArrayList<>(candidates);
    ordered.removeAll(last);
    ordered.addAll(last);
    return ordered;
  }

  /** Returns a sink for bytes that nobody reads. */
  private static ByteSink unread(int bytes) {
    return new ByteSink.IntoBuffer(ByteBuffer.allocate(bytes));
  }

  /** Returns the address of a member's block port. */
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
    // The probe must be served as readers are.
    ReadScope scope = ReadScope.of(TrafficClass.READ, settings.silence().multipliedBy(2));
    Question peek = new Question(peer, BlockWire.Kind.PEEK, List.of(), "");
    Thread.ofVirtual()
        .name("probe-" + peer)
        .start(() -> {
          try {
            new BlockExchange(this, peek, part, unread(bytes), scope).run();
          } catch (IOException e) {
            throw new IllegalStateException("bytes that nobody reads are never refused", e);
          }
        });
  }

  /**
   * Whom to ask for a block, and how.
   *
   * @param others the peers that may have the block too, in the order to ask. If the peer is late,
   *     the read moves to one of them that has the block
   * @param ringFingerprint identifies the ring that named this peer; empty when there is none
   * @param members finds a member that the peer names, as {@link Routes#member} does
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
   * Returns the members as tiers, in the same order. While one is late, those after it are asked
   * whether they have the block.
   *
   * @param members must not include this process
   * @param kind what each member is asked for
   * @param routes the routes that named the members
   */
  public List<Tier> tiers(List<Routes.Member> members, BlockWire.Kind kind, Routes routes) {
    List<PeerAddress> addresses = new ArrayList<>(members.size());
    for (Routes.Member member : members) {
      addresses.add(addressOf(member));
    }
    List<Tier> tiers = new ArrayList<>(members.size());
    for (int i = 0; i < members.size(); i++) {
      Routes.Member member = members.get(i);
      List<PeerAddress> others = addresses.subList(i + 1, addresses.size());
      Question question =
          new Question(addresses.get(i), kind, others, routes.fingerprint(), routes::member);
      tiers.add(
          new Tier(
              member.id(), (range, sink, scope) -> read(member, question, range, sink, scope)));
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
      // The requests on the busy connections may be waiting for this very read, so ask the next
      // tier.
      return answer instanceof Answer.Busy busy && question.kind() == BlockWire.Kind.PEEK
          ? new Answer.Failed(busy.reason())
          : answer;
    } finally {
      if (!member.isNear()) {
        counters.crossZoneBytes.add(counted.delivered() - before);
      }
    }
  }

  /**
   * Reads a range from one peer. A kept connection that turns out to be closed is replaced once,
   * and bytes that fail their checksum are requested once more. Any other fault gives {@link
   * Answer.Failed}; the bytes that were committed before it stay valid.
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

  /** Reads a whole block from a peer's store when only its digest is known, and not its name. */
  public Answer readHeld(PeerAddress peer, BlockKey key, int length, ByteSink sink, ReadScope scope)
      throws IOException {
    Version version = Version.unnamed(key.version(), key.index(), length);
    Question peek = new Question(peer, BlockWire.Kind.PEEK, List.of(), "");
    return read(peek, BlockRange.whole(version, key.index()), sink, scope);
  }

  Answer ask(Question question, BlockRange range, ByteSink sink, ReadScope scope)
      throws IOException {
    Answer no = whyNotToAsk(question.peer(), scope);
    return no != null ? no : new BlockExchange(this, question, range, sink, scope).run();
  }

  /**
   * Hints blocks as {@link ReadAhead.Owners#hintAll} says, with one request for each first owner. A
   * hint that fails is lost, because the read finds the fault too.
   */
  public List<Hint> hintAll(
      List<BlockRange> blocks, Function<BlockRange, List<Routes.Member>> owners, ReadScope scope) {
    Map<PeerAddress, List<BlockRange>> byOwner = new LinkedHashMap<>();
    for (BlockRange block : blocks) {
      List<Routes.Member> order = owners.apply(block);
      if (!order.isEmpty()) {
        byOwner.computeIfAbsent(addressOf(order.getFirst()), peer -> new ArrayList<>()).add(block);
      }
    }
    Map<Integer, Hint> byIndex = new HashMap<>();
    byOwner.forEach((peer, owned) -> hint(peer, owned, scope, byIndex));

    List<Hint> answers = new ArrayList<>(blocks.size());
    for (BlockRange block : blocks) {
      answers.add(byIndex.getOrDefault(block.blockIndex(), Hint.TAKEN));
      if (answers.getLast() == Hint.REFUSED) {
        break;
      }
    }
    return answers;
  }

  /**
   * A node of 0.3 answers only for the first block of a request, and is asked again for the rest.
   */
  private void hint(
      PeerAddress peer, List<BlockRange> blocks, ReadScope scope, Map<Integer, Hint> byIndex) {
    for (int done = 0; done < blocks.size() && !health.isLeftAlone(peer); ) {
      for (int status :
          head(peer, BlockWire.Kind.READ, blocks.subList(done, blocks.size()), scope)) {
        int index = blocks.get(done++).blockIndex();
        if (status == BlockWire.HINT_NEEDLESS) {
          byIndex.put(index, Hint.NEEDLESS);
        } else if (status != BlockWire.HINT_TAKEN) {
          byIndex.put(index, status == BlockWire.HINT_REFUSED ? Hint.REFUSED : Hint.TAKEN);
          return;
        }
      }
    }
  }

  /** Sends a block of a write to its owner, which may refuse it. A push that fails is lost. */
  public void push(Routes.Member owner, PendingBlock block, ByteBuffer bytes, ReadScope scope) {
    PeerAddress peer = addressOf(owner);
    if (whyNotToAsk(peer, scope) == null) {
      WriteCall call =
          new WriteCall(
              WriteRequest.newBuilder().setBlock(block).build(),
              (connection, offset, length) ->
                  connection.sendWrite(
                      bytes.slice((int) offset, Math.min(length, WriteClient.PIECE_BYTES))),
              () -> scope.deadlineNanos() - System.nanoTime());
      WriteReply reply;
      try {
        reply = call.send(writesTo(owner), "");
      } catch (IOException e) {
        throw new IllegalStateException("a buffer always lends its bytes", e);
      }
      if (call.isNodeGone) {
        health.failed(peer, reply.getMessage());
      } else {
        health.answered(peer);
      }
    }
  }

  PeerConnections writesTo(Routes.Member member) {
    return connectionsTo(addressOf(member), forWrites);
  }

  /** Whether a peer says that it has the block. */
  boolean isThere(PeerAddress peer, BlockRange range, ReadScope scope) {
    return head(peer, BlockWire.Kind.PEEK, List.of(range), scope).getFirst()
        == ReplyHead.PARTIAL_CONTENT;
  }

  /** Returns the statuses of a HEAD request, or one 0 when none came. */
  private List<Integer> head(
      PeerAddress peer, BlockWire.Kind kind, List<BlockRange> ranges, ReadScope scope) {
    Question question = new Question(peer, kind, List.of(), "");
    return whyNotToAsk(peer, scope) != null
        ? List.of(0)
        : new BlockExchange(this, question, ranges.getFirst(), unread(0), scope)
            .head(ranges.subList(1, ranges.size()));
  }

  /** Returns null if this peer may be asked now. */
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

  boolean isStalled(PeerAddress peer, ReadScope scope) {
    return scope.trafficClass().isForReader() && connectionsTo(peer, forReaders).isStalled();
  }

  PeerConnections connectionsTo(PeerAddress peer, boolean needsNoBucket, ReadScope scope) {
    if (needsNoBucket && isStalled(peer, scope)) {
      return connectionsTo(peer, forPeeks);
    }
    return connectionsTo(peer, scope.trafficClass().isForReader() ? forReaders : forOthers);
  }

  private PeerConnections connectionsTo(
      PeerAddress peer, ConcurrentMap<PeerAddress, PeerConnections> peers) {
    PeerConnections known = peers.get(peer);
    return known != null ? known : peers.computeIfAbsent(peer, p -> new PeerConnections(this, p));
  }

  /** Closes all connections. Reads that are waiting fail. */
  @Override
  public void close() {
    isClosed = true;
    watchdog.close();
    open.forEach(PeerConnection::close);
    names.close();
  }
}
