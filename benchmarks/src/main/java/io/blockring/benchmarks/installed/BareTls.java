package io.blockring.benchmarks.installed;

import io.blockring.client.peer.TlsChannel;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.EOFException;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;

/** The probes' connections with TLS. They use the certificate of the server on which they run. */
final class BareTls {
  /** The far end of a connection, which has a thread of its own. */
  interface Peer {
    void serve(ByteChannel caller) throws IOException;
  }

  private BareTls() {}

  /** Connects to a new peer in this process, over loopback. */
  static ByteChannel connect(Peer peer) throws IOException {
    try (ServerSocketChannel listener = listen(0)) {
      SslContext tls =
          SslContextBuilder.forClient()
              .sslProvider(SslProvider.OPENSSL)
              .endpointIdentificationAlgorithm(null)
              .trustManager(etc("ca.pem"))
              .build();
      TlsChannel caller = encrypted(SocketChannel.open(listener.getLocalAddress()), tls);
      accept(listener, forServer(), peer);
      caller.handshake();
      return caller;
    }
  }

  static ServerSocketChannel listen(int port) throws IOException {
    return ServerSocketChannel.open()
        .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
  }

  static SslContext forServer() throws IOException {
    return SslContextBuilder.forServer(etc("node.pem"), etc("node-key.pem"))
        .sslProvider(SslProvider.OPENSSL)
        .build();
  }

  /** Waits for one caller, and starts its peer. */
  static void accept(ServerSocketChannel listener, SslContext tls, Peer peer) throws IOException {
    SocketChannel socket = listener.accept();
    BareWork.start(_ -> {
      try (socket) {
        TlsChannel caller = encrypted(socket, tls);
        caller.handshake();
        peer.serve(caller);
      }
    });
  }

  /** Fills the front of a buffer with so many bytes, and returns it for reading. */
  static ByteBuffer receive(ByteChannel from, ByteBuffer bytes, int count) throws IOException {
    for (bytes.clear().limit(count); bytes.hasRemaining(); ) {
      if (from.read(bytes) < 0) {
        throw new EOFException("the other end has left");
      }
    }
    return bytes.flip();
  }

  static void send(ByteChannel to, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      to.write(bytes);
    }
  }

  private static File etc(String name) {
    return new File("/etc/blockring", name);
  }

  private static TlsChannel encrypted(SocketChannel socket, SslContext tls) throws IOException {
    return new TlsChannel(
        socket.setOption(StandardSocketOptions.TCP_NODELAY, true),
        tls.newEngine(ByteBufAllocator.DEFAULT));
  }
}
