package io.blockring.node.serve.blocks;

import static io.blockring.node.serve.http.HttpConnection.field;
import static io.blockring.node.serve.http.HttpConnection.newHead;

import io.blockring.client.names.BlockRange;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.Trouble;
import io.blockring.client.read.TierName;
import io.netty.buffer.ByteBuf;

/** Sends the bytes that one exchange asks for. Use it only on the connection's event loop. */
abstract sealed class Reply permits FillingReply, ResidentReply {
  final PortExchange exchange;
  final Connection connection;
  final BlockPort port;
  final BlockRequest request;
  final BlockRange range;

  Reply(PortExchange exchange, BlockRange range) {
    this.exchange = exchange;
    this.connection = exchange.connection;
    this.port = exchange.port;
    this.request = exchange.request;
    this.range = range;
  }

  abstract void start();

  /** The connection takes bytes again. */
  void writable() {}

  /** Sends a keep-alive if one is needed. It is called every 200 ms. */
  abstract void keepAlive();

  /**
   * Returns the head of this reply, with room for checksums behind it.
   *
   * @param form the form that a verified reader gets; a plain reader gets only the bytes
   * @param heartbeats the number of empty frames in the filling form
   */
  final ByteBuf head(TierName tier, String form, int heartbeats, int spareBytes) {
    boolean isPart = request.range != null || request.isVerified;
    StringBuilder head = newHead(isPart ? 206 : 200);
    field(head, "content-length");
    if (!request.isVerified) {
      head.append(range.length());
      field(head, "content-type").append("application/octet-stream");
      field(head, "accept-ranges").append("bytes");
    } else if (form.equals(BlockWire.FILLING)) {
      head.append(BlockWire.fillingBytes(range.length(), heartbeats));
      field(head, BlockWire.FORM).append(form);
      field(head, BlockWire.HEARTBEATS).append(heartbeats);
    } else {
      head.append(BlockWire.residentBytes(range.length()));
      field(head, BlockWire.FORM).append(form);
    }
    if (isPart) {
      field(head, "content-range")
          .append(BlockWire.contentRange(range.offset(), range.length(), range.blockLength()));
    }
    field(head, BlockWire.CACHE).append(tier.label());
    field(head, BlockWire.BLOCK)
        .append(request.named.digest())
        .append('/')
        .append(range.blockIndex());
    connection.identify(head, request.scope.traceId());
    return connection.encode(head, spareBytes);
  }

  /** The head has left, and the bytes behind it cannot all follow. */
  abstract void breakOff(Trouble trouble);

  /**
   * The exchange is over. The reply releases what it holds as soon as neither the kernel nor
   * another thread uses it.
   */
  abstract void abandon();
}
