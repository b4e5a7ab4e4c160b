package io.blockring.client.peer;

import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Predicate;

/** One request and its reply on one connection. */
final class BlockExchange {
  private final PeerAddress peer;
  private final PeerConnection connection;
  private final Delivery delivery;
  private final BlockRange cells;
  private final ReadScope scope;
  private final PeerCounters counters;
  private final PeerLatencies latencies;

  // The peer waited for its bucket or its queue, so the wait does not show that it is slow.
  private boolean isWaitExplained;
  // True when the reply was read to its end, so the next byte belongs to the next reply.
  private boolean mayBeKept;
  private String ring = "";

  BlockExchange(
      PeerConnection connection,
      Delivery delivery,
      ReadScope scope,
      PeerCounters counters,
      PeerLatencies latencies) {
    this.latencies = latencies;
    this.peer = connection.peer();
    this.connection = connection;
    this.delivery = delivery;
    this.cells = delivery.missingCells();
    this.scope = scope;
    this.counters = counters;
    connection.begin(scope);
  }

  /**
   * Sends the request and delivers the reply.
   *
   * @param hasCopy is called with each member that the peer names; true ends the exchange
   * @throws IOException only what the sink throws
   */
  Answer run(
      PeerClient.Question question, String memberId, boolean isSuspect, Predicate<String> hasCopy)
      throws PeerFault, IOException {

    send(request("GET", question, memberId, isSuspect));
    ReplyHead head = finalHead(hasCopy);
    ring = head.ring();
    boolean isLast = head.isLast();
    // Only a client has no bucket to turn to: it waits for its last candidate.
    PeerLatencies.Usual usual =
        question.kind() != BlockWire.Kind.READ
            ? latencies.othersOrBuckets(peer)
            : question.others().isEmpty() ? PeerLatencies.Usual.UNKNOWN : latencies.others(peer);
    Answer answer = head.isRefusal() ? refused(head) : take(head, usual);
    mayBeKept = !isLast && (head.isRefusal() || answer instanceof Answer.Complete);
    return answer;
  }

  /**
   * Sends a request that fetches no bytes, and returns its status and those of the further blocks.
   */
  List<Integer> head(BlockWire.Kind kind, List<BlockRange> further, String memberId)
      throws PeerFault {
    PeerClient.Question question = new PeerClient.Question(peer, kind, List.of(), "");
    StringBuilder text = request("HEAD", question, memberId, false);
    for (BlockRange block : further) {
      field(text, BlockWire.FURTHER, Integer.toString(block.blockIndex()));
    }
    send(text);
    ReplyHead head = finalHead(interim -> false);
    mayBeKept = !head.isLast();
    return head.statuses(further.size());
  }

  private void send(StringBuilder request) throws PeerFault {
    connection.send(request.append("\r\n").toString().getBytes(StandardCharsets.US_ASCII));
  }

  /** Skips keep-alives. No hedged request is sent once the peer reports a fill or a queue. */
  private ReplyHead finalHead(Predicate<String> hasCopy) throws PeerFault {
    while (true) {
      ReplyHead head = ReplyHead.read(connection);
      if (!head.isKeepAlive()) {
        connection.settled();
        return head;
      }
      counters.keepAlives.increment();
      if (!head.isLoading()) {
        isWaitExplained = true;
        connection.settled();
      }
      String member = head.memberWithCopy();
      if (member != null && hasCopy.test(member)) {
        throw new PeerFault(
            PeerFault.Kind.COPIED, peer + " named " + member + ", which has a copy");
      }
    }
  }

  /** Ends the exchange. The connection is kept if another request can be sent on it. */
  void end() {
    connection.end(mayBeKept);
  }

  /** Returns the fingerprint of the peer's ring, which is empty if the peer sent none. */
  String ring() {
    return ring;
  }

  private Answer take(ReplyHead head, PeerLatencies.Usual usual) throws PeerFault, IOException {
    long firstNanos = connection.waitedNanos();
    head.requireAbout(cells, scope.traceId());
    head.requireRange(cells);
    ReplyBody body = new ReplyBody(connection, delivery, cells, head.tier(), counters);
    if (head.isResident()) {
      head.requireLength(BlockWire.residentBytes(cells.length()));
      takeResident(body, firstNanos, usual);
      return new Answer.Complete();
    }
    head.requireLength(BlockWire.fillingBytes(cells.length(), head.heartbeats()));
    Trouble trouble = body.takeFilling(head.heartbeats());
    if (trouble != null && trouble.refusal() == Refusal.LAGGED) {
      throw new PeerFault(PeerFault.Kind.LAGGED, peer + ": " + trouble.message());
    }
    return trouble == null ? new Answer.Complete() : trouble.toAnswer(peer);
  }

  private void takeResident(ReplyBody body, long firstNanos, PeerLatencies.Usual usual)
      throws PeerFault, IOException {
    boolean isJudged = scope.trafficClass().isForReader() && !isWaitExplained;
    connection.expect(isJudged ? usual : PeerLatencies.Usual.UNKNOWN);
    try {
      body.takeResident();
    } catch (PeerFault fault) {
      if (isJudged && fault.kind() == PeerFault.Kind.SLOW) {
        latencies.brokeOff(peer, firstNanos, connection.waitedNanos(), connection.receivedBytes());
      }
      throw fault;
    }
    if (isJudged) {
      // Other traffic has a lower priority: its latency says nothing of the peer.
      latencies.waited(peer, firstNanos, connection.waitedNanos(), connection.receivedBytes());
    }
  }

  private Answer refused(ReplyHead head) throws PeerFault {
    Refusal refusal = head.refusal();
    if (refusal == Refusal.ABSENT || refusal == Refusal.CHANGED) {
      head.requireAbout(cells, scope.traceId());
    }
    return head.readRefusal(connection).toAnswer(peer);
  }

  private StringBuilder request(
      String method, PeerClient.Question question, String memberId, boolean isSuspect) {
    StringBuilder text = new StringBuilder(512).append(method);
    name(text);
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
    if (!memberId.isEmpty()) {
      field(text, BlockWire.MEMBER, WireText.escapeValue(memberId));
    }
    if (isSuspect) {
      field(text, BlockWire.SUSPECT, "1");
    }
    return text;
  }

  private void name(StringBuilder text) {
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
