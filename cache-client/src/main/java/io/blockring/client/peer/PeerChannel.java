package io.blockring.client.peer;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/** The bytes of one connection, plain or encrypted. Used by one thread, closed by any. */
interface PeerChannel extends AutoCloseable {

  /** At least one byte, or -1 at the end. */
  long read(ByteBuffer target) throws IOException;

  /** The same, and what comes right behind it if that costs nothing. */
  long read(ByteBuffer target, ByteBuffer overflow) throws IOException;

  /** Sends all of it. */
  void write(ByteBuffer source) throws IOException;

  boolean isOpen();

  /** Closes at once, even while a thread waits in it. */
  @Override
  void close() throws IOException;

  /** What is sent is what is on the wire. */
  final class PlainChannel implements PeerChannel {
    private final SocketChannel channel;
    private final ByteBuffer[] targetAndOverflow = new ByteBuffer[2];

    PlainChannel(SocketChannel channel) {
      this.channel = channel;
    }

    @Override
    public long read(ByteBuffer target) throws IOException {
      return channel.read(target);
    }

    @Override
    public long read(ByteBuffer target, ByteBuffer overflow) throws IOException {
      targetAndOverflow[0] = target;
      targetAndOverflow[1] = overflow;
      return channel.read(targetAndOverflow);
    }

    @Override
    public void write(ByteBuffer source) throws IOException {
      while (source.hasRemaining()) {
        channel.write(source);
      }
    }

    @Override
    public boolean isOpen() {
      return channel.isOpen();
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
