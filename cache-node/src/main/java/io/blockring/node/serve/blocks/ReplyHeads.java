package io.blockring.node.serve.blocks;

import io.blockring.client.names.BlockRange;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.Refusal;
import io.blockring.client.peer.Trouble;
import io.blockring.client.read.ReadAhead.Hint;
import io.blockring.client.read.TierName;
import io.blockring.wire.v1.WriteReply;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes the heads of replies. */
final class ReplyHeads {
  /** Every head fits into this many bytes, without its checksums. */
  static final int HEAD_BYTES = 1024;

  /** A keep-alive. */
  static final byte[] PROCESSING = ascii("HTTP/1.1 102 Processing\r\n\r\n");

  /** A keep-alive for a block that is here. */
  static final byte[] LOADING =
      ascii(
          "HTTP/1.1 102 Processing\r\n" + BlockWire.FORM + ": " + BlockWire.RESIDENT + "\r\n\r\n");

  private ReplyHeads() {}

  /** A keep-alive that names a member with a local copy of the block. */
  static byte[] copyAt(String member) {
    return ascii("HTTP/1.1 102 Processing\r\n" + BlockWire.COPY + ": " + member + "\r\n\r\n");
  }

  /**
   * Writes the head of a reply with bytes.
   *
   * @param form the form that a verified reader gets; a plain reader gets only the bytes
   * @param heartbeats the number of empty frames in the filling form
   */
  static void data(ByteBuf out, Reply reply, TierName tier, String form, int heartbeats) {
    BlockRequest request = reply.request;
    BlockRange range = reply.range;
    boolean isFramed = request.isVerified() && form.equals(BlockWire.FILLING);
    long length = range.length();
    if (isFramed) {
      length = BlockWire.fillingBytes(range.length(), heartbeats);
    } else if (request.isVerified()) {
      length = BlockWire.residentBytes(range.length());
    }
    StringBuilder head = new StringBuilder(512);
    boolean isPart = request.range() != null || request.isVerified();
    head.append(isPart ? "HTTP/1.1 206 Partial Content" : "HTTP/1.1 200 OK");
    field(head, "content-length").append(length);
    if (isPart) {
      field(head, "content-range")
          .append(BlockWire.contentRange(range.offset(), range.length(), range.blockLength()));
    }
    field(head, BlockWire.CACHE).append(tier.label());
    if (request.isVerified()) {
      field(head, BlockWire.FORM).append(form);
    } else {
      field(head, "content-type").append("application/octet-stream");
      field(head, "accept-ranges").append("bytes");
    }
    if (isFramed) {
      field(head, BlockWire.HEARTBEATS).append(heartbeats);
    }
    field(head, BlockWire.BLOCK)
        .append(request.named().digest())
        .append('/')
        .append(range.blockIndex());
    end(out, head, request.scope().traceId(), reply.port.ring().get(), reply.exchange.isLast());
  }

  /** Returns a head with a word about a write. */
  static ByteBuf ofWrite(Connection connection, WriteReply reply, boolean isLast) {
    StringBuilder head =
        new StringBuilder(
            reply.getIsWorking() ? "HTTP/1.1 102 Processing" : "HTTP/1.1 204 No Content");
    String message =
        reply
            .getMessage()
            .substring(0, Math.min(reply.getMessage().length(), 2 * BlockWire.MAX_REASON_BYTES));
    field(head, BlockWire.WRITE_REPLY)
        .append(
            Base64.getEncoder()
                .encodeToString(reply.toBuilder().setMessage(message).build().toByteArray()));
    ByteBuf out = connection.buffer(HEAD_BYTES);
    end(out, head, "", "", isLast);
    return out;
  }

  /** Writes the answer to a hint. */
  static void hint(ByteBuf out, List<Hint> answers, boolean isLast) {
    StringBuilder head = new StringBuilder("HTTP/1.1 ").append(status(answers.getFirst()));
    for (int i = 1; i < answers.size(); i++) {
      field(head, BlockWire.FURTHER).append(status(answers.get(i)), 0, 3); // It has no phrase.
    }
    end(out, field(head, "content-length").append(0), "", "", isLast);
  }

  private static String status(Hint hint) {
    return switch (hint) {
      case TAKEN -> BlockWire.HINT_TAKEN + " Accepted";
      case NEEDLESS -> BlockWire.HINT_NEEDLESS + " OK";
      case REFUSED -> BlockWire.HINT_REFUSED + " Too Many Requests";
    };
  }

  /**
   * Writes a whole refusal.
   *
   * @param trace empty when the request did not get that far
   * @param range null when the request did not get that far
   */
  static void refusal(
      ByteBuf out,
      Trouble trouble,
      String trace,
      @Nullable BlockRange range,
      String ring,
      boolean isHead,
      boolean isLast) {
    Refusal refusal = trouble.refusal();
    byte[] reason = (trouble.message() + "\n").getBytes(StandardCharsets.UTF_8);
    reason = Arrays.copyOf(reason, Math.min(reason.length, BlockWire.MAX_REASON_BYTES));
    StringBuilder head = new StringBuilder(512);
    head.append("HTTP/1.1 ").append(refusal.status()).append(' ').append(refusal.phrase());
    field(head, "content-length").append(reason.length);
    field(head, "content-type").append("text/plain; charset=utf-8");
    field(head, BlockWire.REASON).append(refusal.label());
    if (trouble.origin() != null) {
      field(head, BlockWire.ORIGIN).append(trouble.origin().name());
    }
    long retryMillis = trouble.retryAfter().toMillis();
    if (retryMillis > 0 || refusal == Refusal.BUSY) {
      field(head, "retry-after").append(Math.max(1, (retryMillis + 999) / 1000));
      field(head, BlockWire.RETRY_AFTER).append(retryMillis);
    }
    if (refusal == Refusal.METHOD) {
      field(head, "allow").append("GET, HEAD");
    }
    if (range != null) {
      field(head, BlockWire.BLOCK).append(range.key());
    }
    end(out, head, trace, ring, isLast);
    if (!isHead) {
      out.writeBytes(reason);
    }
  }

  private static void end(
      ByteBuf out, StringBuilder head, String trace, String ring, boolean isLast) {
    if (!trace.isEmpty()) {
      field(head, BlockWire.TRACE).append(trace);
    }
    if (!ring.isEmpty()) {
      field(head, BlockWire.RING).append(ring);
    }
    if (isLast) {
      field(head, "connection").append("close");
    }
    // One call writes the head, because each call on a direct buffer has a cost.
    out.writeBytes(ascii(head.append("\r\n\r\n").toString()));
  }

  /** Ends the previous line and starts a field. */
  private static StringBuilder field(StringBuilder head, String name) {
    return head.append("\r\n").append(name).append(": ");
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
