package io.blockring.node.serve.blocks;

import io.blockring.client.names.BlockRange;
import io.blockring.client.peer.Trouble;

/** Sends the bytes that one exchange asks for. Use it only on the connection's event loop. */
abstract sealed class Reply permits FillingReply, ResidentReply {
  final PortExchange exchange;
  final Connection connection;
  final PortContext port;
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

  /** Sends a keep-alive behind the head if one is needed. It is called every 200 ms. */
  void keepAlive() {}

  /** Returns the keep-alive to send while the head has not left. */
  byte[] keepAliveHead() {
    return ReplyHeads.PROCESSING;
  }

  /** The head has left, and the bytes behind it cannot all follow. */
  abstract void breakOff(Trouble trouble);

  /**
   * The connection is gone. The reply releases what it holds as soon as neither the kernel nor
   * another thread uses it.
   */
  abstract void abandon();
}
