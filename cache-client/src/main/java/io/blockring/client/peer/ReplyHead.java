package io.blockring.client.peer;

import io.blockring.client.names.BlockRange;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.TierName;
import io.blockring.wire.v1.WriteReply;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The status and the fields of a reply. A reply must name the block and the trace of the request,
 * or it is not an answer to it.
 */
final class ReplyHead {
  static final int PARTIAL_CONTENT = 206;
  private static final int PROCESSING = 102;

  private final HttpHead head;
  private final int status;
  private final PeerAddress peer;

  ReplyHead(HttpHead head, PeerAddress peer) throws PeerFault {
    this.head = head;
    this.peer = peer;
    this.status = status(head.startLine());
  }

  boolean isKeepAlive() {
    return status == PROCESSING;
  }

  /** Whether the peer has stored the block. A keep-alive then says that it waits for its disk. */
  boolean isResident() throws PeerFault {
    return BlockWire.RESIDENT.equals(value(BlockWire.FORM));
  }

  /** Returns the status, and then those of the further blocks of a hint. */
  List<Integer> statuses(int maxFurther) throws PeerFault {
    List<Integer> statuses = new ArrayList<>();
    statuses.add(status);
    for (String further : head.getAll(BlockWire.FURTHER)) {
      if (statuses.size() > maxFurther || further.length() != 3 || !HttpHead.isDigits(further)) {
        throw broken("an unexpected " + BlockWire.FURTHER + " '" + further + "'");
      }
      statuses.add(Integer.parseInt(further));
    }
    return statuses;
  }

  boolean isRefusal() {
    return status != PARTIAL_CONTENT;
  }

  /** Reads the rest of a refusal, which is its text. */
  Trouble readRefusal(PeerConnection connection) throws PeerFault {
    Refusal refusal = refusal();
    int length = count("content-length", BlockWire.MAX_REASON_BYTES);
    ByteBuffer reason = ByteBuffer.allocate(length);
    connection.readFully(reason);
    return new Trouble(
        refusal,
        new String(reason.array(), StandardCharsets.UTF_8).stripTrailing(),
        Duration.ofMillis(Math.max(0, number(BlockWire.RETRY_AFTER))),
        refusal == Refusal.ORIGIN_TROUBLE
            ? parse(BlockWire.ORIGIN, OriginException.Kind::valueOf)
            : null);
  }

  /** Returns what a node says about a write; null when its port has refused the request. */
  @Nullable WriteReply writeReply() throws PeerFault {
    String encoded = value(BlockWire.WRITE_REPLY);
    try {
      return encoded == null ? null : WriteReply.parseFrom(Base64.getDecoder().decode(encoded));
    } catch (IOException | IllegalArgumentException e) {
      throw broken("a malformed " + BlockWire.WRITE_REPLY);
    }
  }

  /** The refusal that status and reason agree on. */
  Refusal refusal() throws PeerFault {
    Refusal refusal = Refusal.of(value(BlockWire.REASON));
    if (refusal == null || refusal.status() != status) {
      throw broken("status " + status + " with reason '" + value(BlockWire.REASON) + "'");
    }
    return refusal;
  }

  /** Fails unless the reply says that it is about this block and this read. */
  void requireAbout(BlockRange range, String traceId) throws PeerFault {
    require(BlockWire.BLOCK, range.key().toString());
    require(BlockWire.TRACE, traceId);
  }

  /** Returns a number that the reply must have. */
  int count(String name, int max) throws PeerFault {
    long count = number(name);
    if (count < 0 || count > max) {
      throw broken(name + " '" + value(name) + "', which is not from 0 to " + max);
    }
    return (int) count;
  }

  /** Returns the tier as the reader sees it: the peer's memory and disks all count as "peer". */
  TierName tier() throws PeerFault {
    return TierName.PEER.deeper(parse(BlockWire.CACHE, TierName::of));
  }

  private <T> T parse(String name, Function<String, T> parser) throws PeerFault {
    try {
      return parser.apply(String.valueOf(value(name)));
    } catch (IllegalArgumentException e) {
      throw broken(name + " '" + value(name) + "'");
    }
  }

  /** The member that a keep-alive names as having a copy; null when it names none. */
  @Nullable String memberWithCopy() throws PeerFault {
    String id = value(BlockWire.COPY);
    try {
      return id == null ? null : WireText.unescape(id);
    } catch (IllegalArgumentException e) {
      return null; // The peer only repeats what another reader called itself.
    }
  }

  /** Whether the peer closes the connection after this reply. */
  boolean isLast() throws PeerFault {
    return "close".equalsIgnoreCase(value("connection"));
  }

  /** Returns the fingerprint of the peer's ring, which is empty if the peer sent none. */
  String ring() throws PeerFault {
    String ring = value(BlockWire.RING);
    return ring == null ? "" : ring;
  }

  void require(String name, String expected) throws PeerFault {
    String found = value(name);
    if (!expected.equals(found)) {
      throw broken(name + " '" + found + "' where '" + expected + "' was asked for");
    }
  }

  private @Nullable String value(String name) throws PeerFault {
    try {
      return head.value(name);
    } catch (HttpHead.MalformedHeadException e) {
      throw broken(e.getMessage());
    }
  }

  private long number(String name) throws PeerFault {
    try {
      return head.number(name);
    } catch (HttpHead.MalformedHeadException e) {
      throw broken(e.getMessage());
    }
  }

  private int status(String line) throws PeerFault {
    boolean isStatusLine =
        line.startsWith("HTTP/1.1 ")
            && line.length() >= 13
            && line.charAt(12) == ' '
            && HttpHead.isDigits(line.substring(9, 12));
    if (!isStatusLine) {
      throw broken("no status line but '" + line + "'");
    }
    return Integer.parseInt(line.substring(9, 12));
  }

  private PeerFault broken(@Nullable String what) {
    return PeerFault.broken(peer + " sent " + what);
  }
}
