package io.blockring.benchmarks.installed;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.util.ReferenceCountUtil;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;

/**
 * The server's end of a TLS connection, for one thread. It uses BoringSSL and sends many records in
 * one call, because the JDK's sockets would take the processors from the programs that are
 * measured.
 */
final class TlsStreams implements AutoCloseable {
  private static final int BUFFER_BYTES = 128 << 10;

  /** All connections share these, the last used first, so they stay in the processor's cache. */
  private static final Deque<ByteBuffer> IDLE = new ConcurrentLinkedDeque<>();

  private final SSLEngine engine;
  private final Socket socket;
  private final ByteBuffer received = ByteBuffer.allocate(BUFFER_BYTES).limit(0);
  private final ByteBuffer decrypted = ByteBuffer.allocate(BUFFER_BYTES).limit(0);

  TlsStreams(SslContext tls, Socket socket) {
    this.engine = tls.newEngine(ByteBufAllocator.DEFAULT);
    this.socket = socket;
  }

  /** Its first read also shakes hands. */
  InputStream input() {
    return new InputStream() {
      @Override
      public int read() throws IOException {
        return receive() ? Byte.toUnsignedInt(decrypted.get()) : -1;
      }

      @Override
      public int read(byte[] target, int offset, int length) throws IOException {
        if (!receive()) {
          return -1;
        }
        int count = Math.min(length, decrypted.remaining());
        decrypted.get(target, offset, count);
        return count;
      }
    };
  }

  OutputStream output() {
    return new OutputStream() {
      @Override
      public void write(int one) throws IOException {
        write(new byte[] {(byte) one});
      }

      @Override
      public void write(byte[] source, int offset, int length) throws IOException {
        ByteBuffer plain = borrow();
        for (int at = 0; at < length; at += BUFFER_BYTES) {
          send(plain.clear().put(source, offset + at, Math.min(BUFFER_BYTES, length - at)).flip());
        }
        IDLE.push(plain);
      }
    };
  }

  /** Returns false when the client has left. */
  private boolean receive() throws IOException {
    while (!decrypted.hasRemaining()) {
      SSLEngineResult result = engine.unwrap(received, decrypted.clear());
      decrypted.flip();
      if (result.getStatus() == Status.CLOSED) {
        return decrypted.hasRemaining();
      }
      if (result.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
        engine.getDelegatedTask().run();
      } else if (result.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
        send(ByteBuffer.allocate(0));
      } else if (result.getStatus() == Status.BUFFER_UNDERFLOW) {
        int kept = received.compact().position();
        int count = socket.getInputStream().read(received.array(), kept, BUFFER_BYTES - kept);
        if (count < 0) {
          return false;
        }
        received.position(kept + count).flip();
      }
    }
    return true;
  }

  /** BoringSSL and the socket would each copy a buffer on the heap. */
  private static ByteBuffer borrow() {
    ByteBuffer idle = IDLE.poll();
    return idle == null ? ByteBuffer.allocateDirect(2 * BUFFER_BYTES) : idle.clear();
  }

  private void send(ByteBuffer plain) throws IOException {
    ByteBuffer encrypted = borrow();
    do {
      Status status = engine.wrap(plain, encrypted).getStatus();
      if (status == Status.CLOSED) {
        throw new EOFException("the client has closed its connection");
      }
      if (status == Status.BUFFER_OVERFLOW || !plain.hasRemaining()) {
        for (encrypted.flip(); encrypted.hasRemaining(); ) {
          socket.getChannel().write(encrypted);
        }
        encrypted.clear();
      }
    } while (plain.hasRemaining());
    IDLE.push(encrypted);
  }

  @Override
  public void close() {
    ReferenceCountUtil.release(engine);
  }
}
