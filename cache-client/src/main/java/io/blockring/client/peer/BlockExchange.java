package io.blockring.client.peer;

import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.peer.PeerClient.Question;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.CountedSink;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One question to one peer: the first attempt, and one more for each kind of fault that allows it.
 * Each attempt asks for the bytes that are still missing.
 */
final class BlockExchange {
  /** How often a queued read asks a member that the owner names whether it has a copy. */
  private static final int MAX_COPIES_ASKED = 3;

  private final PeerClient client;
  private final Question question;
  private final PeerAddress peer;
  private final BlockRange range;
  private final CountedSink sink;
  private final long deliveredBefore;
  private final ReadScope scope;
  private final PeerConnections connections;

  /** The race of this attempt's reply with a hedged request. It is empty if the reply has won. */
  private CompletableFuture<Optional<PeerAddress>> foundAt = new CompletableFuture<>();

  private volatile boolean isHedged;
  // The peer waited for its bucket or its queue, so the wait does not show that it is slow.
  private boolean isWaitExplained;
  private @Nullable PeerAddress copyAt;
  private int copiesAsked;
  private boolean isSuspect;
  private boolean wasStale;
  private boolean hasLagged;

  BlockExchange(
      PeerClient client, Question question, BlockRange range, ByteSink sink, ReadScope scope) {
    this.client = client;
    this.question = question;
    this.peer = question.peer();
    this.range = range;
    this.sink = CountedSink.of(sink);
    this.deliveredBefore = this.sink.delivered();
    this.scope = scope;
    this.connections = client.connectionsTo(peer, question.kind() == BlockWire.Kind.PEEK, scope);
  }

  /**
   * Delivers the range, or says why not.
   *
   * @throws IOException only what the sink throws
   */
  Answer run() throws IOException {
    if (question.kind() != BlockWire.Kind.PEEK && client.isStalled(peer, scope)) {
      Answer stored = peekForRest(peer);
      if (!(stored instanceof Answer.Absent)) {
        return stored;
      }
    }
    Answer answer = connections.enter(scope);
    if (answer != null) {
      return answer;
    }
    try {
      while (answer == null) {
        try {
          answer = attempt();
        } catch (PeerFault fault) {
          answer = answerTo(fault);
        }
      }
    } finally {
      connections.leave(answer instanceof Answer.Complete);
    }
    // "Absent" promises that nothing was committed, so after some bytes it becomes a failure.
    return answer instanceof Answer.Absent(String reason) && delivered() > 0
        ? new Answer.Failed(reason)
        : answer;
  }

  /** Asks without fetching bytes. Returns the statuses of the blocks, or one 0 when none came. */
  List<Integer> head(List<BlockRange> further) {
    PeerConnections pool = client.connectionsTo(peer, true, scope);
    if (pool.enter(scope) != null) {
      return List.of(0);
    }
    try {
      PeerConnection connection = pool.take(scope);
      connection.begin(scope);
      boolean mayBeKept = false;
      try {
        ReplyHead head = ask(connection, "HEAD", range.wholeCells(), further);
        mayBeKept = !head.isLast();
        return head.statuses(further.size());
      } finally {
        connection.end(mayBeKept);
      }
    } catch (PeerFault fault) {
      return List.of(0);
    } finally {
      pool.leave(false);
    }
  }

  private int delivered() {
    return (int) (sink.delivered() - deliveredBefore);
  }

  private Answer attempt() throws PeerFault, IOException {
    PeerConnection connection = wasStale ? connections.takeNew(scope) : connections.take(scope);
    connection.begin(scope);
    boolean mayBeKept = false;
    try {
      if (!question.others().isEmpty()) {
        hedgeWhenLate(connection);
      }
      BlockRange missing = range.after(delivered());
      ReplyHead head = ask(connection, "GET", missing.wholeCells(), List.of());
      String ring = head.ring();
      Answer answer =
          head.isRefusal() ? refused(connection, head) : take(connection, head, missing);
      // Only after a whole reply does the next byte belong to the next reply.
      mayBeKept = !head.isLast() && (head.isRefusal() || answer instanceof Answer.Complete);
      client.health.answered(peer);
      if (!ring.isEmpty() && !ring.equals(question.ringFingerprint())) {
        client.otherRing.seen(peer, ring);
      }
      return answer;
    } finally {
      if (endRace() != null) {
        client.latencies.waited(peer, connection.waitedNanos(), 0, 0);
      }
      connection.end(mayBeKept);
    }
  }

  /**
   * Sends a request and skips keep-alives. No request is hedged once the peer reports a fill or a
   * queue.
   */
  private ReplyHead ask(
      PeerConnection connection, String method, BlockRange cells, List<BlockRange> further)
      throws PeerFault {
    connection.send(request(method, cells, further));
    isWaitExplained = false;
    while (true) {
      ReplyHead head = connection.readHead();
      isWaitExplained |= head.isKeepAlive() && !head.isResident();
      if ((isWaitExplained || !head.isKeepAlive()) && endRace() != null) {
        throw new PeerFault(PeerFault.Kind.GIVEN_UP, peer + " was late");
      }
      if (!head.isKeepAlive()) {
        return head;
      }
      client.counters.keepAlives.increment();
      String member = head.memberWithCopy();
      if (member != null && hasCopy(member)) {
        throw new PeerFault(PeerFault.Kind.COPIED, member + " has a copy");
      }
    }
  }

  private Answer refused(PeerConnection connection, ReplyHead head) throws PeerFault {
    Refusal refusal = head.refusal();
    if (refusal == Refusal.ABSENT || refusal == Refusal.CHANGED) {
      head.requireAbout(range, scope.traceId());
    }
    return head.readRefusal(connection).toAnswer(peer);
  }

  private Answer take(PeerConnection connection, ReplyHead head, BlockRange missing)
      throws PeerFault, IOException {
    BlockRange cells = missing.wholeCells();
    int length = cells.length();
    head.requireAbout(cells, scope.traceId());
    head.require(
        "content-range", BlockWire.contentRange(cells.offset(), length, cells.blockLength()));
    ReplyBody body = new ReplyBody(connection, missing, sink, head.tier(), client.counters);
    if (head.isResident()) {
      head.require("content-length", Long.toString(BlockWire.residentBytes(length)));
      takeResident(connection, body);
      return new Answer.Complete();
    }
    head.require(BlockWire.FORM, BlockWire.FILLING);
    int heartbeats = head.count(BlockWire.HEARTBEATS, BlockWire.heartbeats(Long.MAX_VALUE));
    head.require("content-length", Long.toString(BlockWire.fillingBytes(length, heartbeats)));
    Trouble trouble = body.takeFilling(heartbeats);
    if (trouble != null && trouble.refusal() == Refusal.LAGGED) {
      throw new PeerFault(PeerFault.Kind.LAGGED, peer + ": " + trouble.message());
    }
    return trouble == null ? new Answer.Complete() : trouble.toAnswer(peer);
  }

  private void takeResident(PeerConnection connection, ReplyBody body)
      throws PeerFault, IOException {
    // Other traffic has a lower priority: its latency says nothing of the peer.
    if (!scope.trafficClass().isForReader() || isWaitExplained) {
      body.takeResident();
      return;
    }
    PeerLatencies latencies = client.latencies;
    long firstNanos = connection.waitedNanos();
    // Only a client has no bucket to turn to: it waits for its last candidate.
    connection.expect(
        question.kind() != BlockWire.Kind.READ
            ? latencies.othersOrBuckets(peer)
            : question.others().isEmpty() ? PeerLatencies.Usual.UNKNOWN : latencies.others(peer));
    try {
      body.takeResident();
    } catch (PeerFault fault) {
      if (fault.kind() == PeerFault.Kind.SLOW) {
        latencies.brokeOff(peer, firstNanos, connection.waitedNanos(), connection.receivedBytes());
      }
      throw fault;
    }
    latencies.waited(peer, firstNanos, connection.waitedNanos(), connection.receivedBytes());
  }

  /** Returns null if another attempt should be made. */
  private @Nullable Answer answerTo(PeerFault fault) throws IOException {
    PeerAddress other = endRace();
    if (other != null) { // If that peer fails too, the next tier is asked.
      client.counters.leftLate.increment();
      Answer answer = peekForRest(other);
      return answer instanceof Answer.Complete
          ? answer
          : new Answer.Failed(peer + " was late, and " + other + ": " + answer);
    }
    if (delivered() == range.length()) {
      return new Answer.Complete();
    }
    String why = String.valueOf(fault.getMessage());
    switch (fault.kind()) {
      case STALE -> {
        wasStale = true;
        if (!scope.isExpired() && !client.isClosed) {
          return null;
        }
      }
      case COPIED -> {
        client.counters.leftQueued.increment();
        copiesAsked = MAX_COPIES_ASKED;
        peekForRest(Objects.requireNonNull(copyAt));
        // If the copy fails, the next candidate would ask the bucket. So the owner is asked again.
        return delivered() == range.length() ? new Answer.Complete() : null;
      }
      case LAGGED -> {
        client.health.answered(peer);
        if (!hasLagged) {
          hasLagged = true;
          return null;
        }
      }
      case CHECKSUM -> {
        client.counters.checksumMismatches.increment();
        if (!isSuspect) {
          isSuspect = true;
          return null;
        }
        client.health.failed(peer, why);
      }
      case BROKEN -> client.health.failed(peer, why);
      case SILENT -> {
        client.counters.silences.increment();
        client.health.silent(peer, why);
        connections.silent();
      }
      case SLOW -> client.counters.leftSlow.increment();
      case GIVEN_UP -> {}
    }
    return new Answer.Failed(why);
  }

  private Answer peekForRest(PeerAddress other) throws IOException {
    Question peek = new Question(other, BlockWire.Kind.PEEK, List.of(), question.ringFingerprint());
    return client.ask(peek, range.after(delivered()), sink, scope);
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
        && !client.health.isLeftAlone(copyAt)
        && copiesAsked++ < MAX_COPIES_ASKED
        && client.isThere(copyAt, range, scope);
  }

  /** Has the watchdog start one search for the block at the other peers, if the reply is late. */
  private void hedgeWhenLate(PeerConnection connection) {
    long lateNanos = System.nanoTime() + client.latencies.timeoutNanos(peer);
    var race = foundAt.isDone() ? new CompletableFuture<Optional<PeerAddress>>() : foundAt;
    foundAt = race;
    isHedged = false;
    connection.whileWaiting =
        now -> {
          if (now - lateNanos >= 0 && !race.isDone() && !isHedged) {
            isHedged = true;
            Thread.ofVirtual().name("hedged-request").start(() -> search(connection, race));
          }
        };
  }

  private void search(PeerConnection late, CompletableFuture<Optional<PeerAddress>> race) {
    for (PeerAddress other : question.others()) {
      if (!race.isDone() && !client.health.isLeftAlone(other) && client.hedges.mayRetry()) {
        client.counters.hedges.increment();
        if (client.isThere(other, range, scope) && race.complete(Optional.of(other))) {
          late.close();
        }
      }
    }
  }

  /** Returns the peer that a hedged request has found. If there is none, there will be none. */
  private @Nullable PeerAddress endRace() {
    foundAt.complete(Optional.empty());
    return foundAt.join().orElse(null);
  }

  private byte[] request(String method, BlockRange cells, List<BlockRange> further) {
    StringBuilder text = new StringBuilder(512).append(method);
    name(text, cells);
    field(text, "host", peer.toString());
    field(text, BlockWire.KIND, question.kind().label());
    field(text, BlockWire.FORM, BlockWire.VERIFIED);
    if (scope.trafficClass() == TrafficClass.READ_AHEAD) {
      field(text, BlockWire.LARGE_FRAMES, "1");
    }
    field(text, "range", BlockWire.rangeHeader(cells));
    field(text, BlockWire.TRACE, scope.traceId());
    field(text, BlockWire.TRAFFIC_CLASS, scope.trafficClass().label());
    field(text, BlockWire.DEADLINE, Long.toString(Math.max(1, scope.remainingMillis())));
    if (!question.ringFingerprint().isEmpty()) {
      field(text, BlockWire.RING, question.ringFingerprint());
    }
    if (!client.memberId.isEmpty()) {
      field(text, BlockWire.MEMBER, WireText.escapeValue(client.memberId));
    }
    if (isSuspect) {
      field(text, BlockWire.SUSPECT, "1");
    }
    for (BlockRange block : further) {
      field(text, BlockWire.FURTHER, Integer.toString(block.blockIndex()));
    }
    return text.append("\r\n").toString().getBytes(StandardCharsets.US_ASCII);
  }

  private static void name(StringBuilder text, BlockRange cells) {
    Version version = cells.version();
    if (!version.isNamed()) {
      text.append(' ').append(BlockWire.HELD_PATH).append(cells.key()).append(" HTTP/1.1\r\n");
      field(text, BlockWire.SIZE, Integer.toString(cells.blockLength()));
      return;
    }
    text.append(' ').append(BlockWire.PATH).append(version.name().volume()).append('/');
    text.append(cells.blockIndex()).append('/');
    text.append(WireText.escapeKey(version.name().key())).append(" HTTP/1.1\r\n");
    field(text, BlockWire.IDENTITY, WireText.escapeValue(version.identity().toString()));
    field(text, BlockWire.SIZE, Long.toString(version.size()));
  }

  static void field(StringBuilder text, String name, String value) {
    text.append(name).append(": ").append(value).append("\r\n");
  }
}
