package io.blockring.benchmarks.hitpath;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.WritableByteChannel;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/** One connection of the load generator, to any server. Its channel blocks by default. */
record Wire(ReadableByteChannel in, WritableByteChannel out) implements Closeable {

  /** Makes connections to one port. */
  @FunctionalInterface
  interface Dial {
    Wire connect() throws IOException;
  }

  /** From the kernel straight into the reader's buffer. */
  static Dial plain(int port) {
    return () -> {
      SocketChannel channel = SocketChannel.open();
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
      channel.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      return new Wire(channel, channel);
    };
  }

  /** Over heap arrays: all that the JDK's sockets can do with TLS. */
  static Dial tls(int port, SSLContext trust) {
    return () -> {
      SSLSocket socket = (SSLSocket) trust.getSocketFactory().createSocket("127.0.0.1", port);
      socket.setTcpNoDelay(true);
      socket.setEnabledProtocols(new String[] {"TLSv1.3"});
      socket.startHandshake();
      return new Wire(
          Channels.newChannel(socket.getInputStream()),
          Channels.newChannel(socket.getOutputStream()));
    };
  }

  void write(ByteBuffer request) throws IOException {
    while (request.hasRemaining()) {
      out.write(request);
    }
  }

  /** Appends at least one byte, or what is there if it does not wait. */
  void read(ByteBuffer target) throws IOException {
    if (in.read(target) < 0) {
      throw new EOFException("the server closed the connection");
    }
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
