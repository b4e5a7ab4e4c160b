package io.blockring.client.peer;

import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * One write on its way to one block port. The node asks for bytes when it has room for them, so
 * only a node that is gone lets this side wait in a send. The call ends early when it stands still,
 * or the node is silent.
 */
final class WriteCall {
  private static final Duration LONGEST = Duration.ofMinutes(25);

  /** Sends some bytes of a write, and returns how many. */
  interface Body {
    int send(PeerConnection to, long offset, int maxBytes) throws PeerFault, IOException;
  }

  private final byte[] request;
  private final long length;
  private final Body body;
  private final WriteClient.Progress progress;
  private final ReadScope scope = ReadScope.of(TrafficClass.READ, LONGEST);
  private boolean isRequestSent;
  private boolean mayBeKept;
  private long sent;

  /** Whether the call has ended without a word from the node. */
  boolean isNodeGone;

  /** Whether the node has refused to hear the request, as those of version 0.3 do. */
  boolean isTurnedAway;

  WriteCall(WriteRequest request, Body body, WriteClient.Progress progress) {
    this.request = request.toByteArray();
    this.length =
        request.hasBlock()
            ? request.getBlock().getLength()
            : WriteClient.bodyLength(request.getChange());
    this.body = body;
    this.progress = progress;
  }

  /** See {@link WriteClient#send}. */
  WriteReply send(PeerConnections node, String token) throws IOException {
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        PeerConnection connection = isFirst ? node.take(scope) : node.takeNew(scope);
        connection.begin(scope);
        try {
          return exchange(connection, token);
        } finally {
          connection.end(mayBeKept);
        }
      } catch (PeerFault fault) {
        if (fault.kind() != PeerFault.Kind.STALE || !isFirst || isRequestSent) {
          isNodeGone = true;
          return unanswered(node.peer, "does not answer: " + fault.getMessage());
        }
      }
    }
  }

  private WriteReply exchange(PeerConnection connection, String token)
      throws PeerFault, IOException {
    StringBuilder text = new StringBuilder(BlockWire.WRITE_LINE).append("\r\n");
    BlockExchange.field(text, "host", connection.peer.toString());
    BlockExchange.field(text, BlockWire.SIZE, Integer.toString(request.length));
    if (!token.isEmpty()) {
      BlockExchange.field(text, BlockWire.WRITE_TOKEN, WireText.escapeValue(token));
    }
    connection.sendWrite(
        ByteBuffer.wrap(text.append("\r\n").toString().getBytes(StandardCharsets.US_ASCII)));
    while (true) {
      ReplyHead head = connection.readHead();
      WriteReply reply = head.writeReply();
      if (reply == null) {
        isTurnedAway = !isRequestSent;
        return unanswered(
            connection.peer, "takes no writes: " + head.readRefusal(connection).message().strip());
      } else if (!reply.getIsWorking()) {
        mayBeKept = !head.isLast();
        return reply;
      } else if (reply.getWantedBytes() > 0) {
        sendNext(connection, reply.getWantedBytes());
      } else if (reply.getHasAdvanced()) {
        progress.advanced();
      } else if (progress.remainingNanos() <= 0) {
        return unanswered(connection.peer, "waits for " + reply.getMessage());
      }
    }
  }

  private void sendNext(PeerConnection connection, int wanted) throws PeerFault, IOException {
    if (isRequestSent && sent == length && wanted == 1) {
      connection.sendWrite(ByteBuffer.allocate(1)); // The node asks whether this side still waits.
      return;
    }
    if (isRequestSent ? wanted > length - sent : wanted != request.length) {
      throw PeerFault.broken("it wants " + wanted + " bytes that the write does not have");
    }
    if (!isRequestSent) {
      isRequestSent = true;
      connection.sendWrite(ByteBuffer.wrap(request));
      return;
    }
    for (long end = sent + wanted; sent < end; ) {
      sent += body.send(connection, sent, (int) (end - sent));
      progress.advanced();
    }
  }

  private WriteReply unanswered(PeerAddress node, String why) {
    return WriteReply.newBuilder()
        .setIsWorking(isRequestSent)
        .setNodeIsCutOff(true)
        .setMessage("the node at " + node + " " + why)
        .build();
  }
}
