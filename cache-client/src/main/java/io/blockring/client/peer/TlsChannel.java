package io.blockring.client.peer;

import io.netty.util.ReferenceCountUtil;
import io.netty.util.ReferenceCounted;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;

/**
 * TLS over a blocking socket. A close without close_notify counts as a normal end: replies announce
 * their length, so the caller notices a short one. Any thread may close it, which releases the
 * engine.
 */
public final class TlsChannel implements ByteChannel {
  /** One system call reads up to this many records for a native engine. */
  private static final int NATIVE_RECORDS = 8;

  private final SocketChannel channel;
  private final AtomicBoolean isReleased = new AtomicBoolean();
  private final SSLEngine engine;
  private final ByteBuffer encryptedIn;
  private final ByteBuffer encryptedOut;
  // Holds decrypted bytes that did not fit into the caller's buffer.
  private final ByteBuffer decrypted;

  /** Wraps a connected channel. Call {@link #handshake} next. */
  public TlsChannel(SocketChannel channel, SSLEngine engine) {
    this.channel = channel;
    this.engine = engine;
    int packet = engine.getSession().getPacketBufferSize();
    // Each kind of engine copies the other kind of buffer.
    boolean isNative = engine instanceof ReferenceCounted;
    IntFunction<ByteBuffer> allocate = isNative ? ByteBuffer::allocateDirect : ByteBuffer::allocate;
    this.encryptedIn = allocate.apply((isNative ? NATIVE_RECORDS : 2) * packet).limit(0);
    this.encryptedOut = allocate.apply(packet);
    this.decrypted = allocate.apply(packet).limit(0);
  }

  /** Runs the handshake, in which both sides show their certificates. */
  public void handshake() throws IOException {
    engine.beginHandshake();
    ByteBuffer nothing = ByteBuffer.allocate(0);
    for (HandshakeStatus status = engine.getHandshakeStatus();
        status != HandshakeStatus.NOT_HANDSHAKING && status != HandshakeStatus.FINISHED;
        status = engine.getHandshakeStatus()) {
      switch (status) {
        case NEED_TASK -> runTasks();
        case NEED_WRAP -> wrap(nothing);
        case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
          if (unwrapToBuffer() < 0) {
            throw new EOFException("closed during the TLS handshake: is it a TLS port?");
          }
        }
        case NOT_HANDSHAKING, FINISHED -> {}
      }
    }
  }

  /**
   * Returns the encrypted bytes that wait here, for a caller that goes on with the engine alone.
   */
  public ByteBuffer unread() {
    return encryptedIn;
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    while (true) {
      if (decrypted.hasRemaining()) {
        return PeerConnection.move(decrypted, target);
      }
      int before = target.position();
      if (target.remaining() >= decrypted.capacity()) {
        if (unwrap(target) < 0) {
          return -1;
        }
      } else if (unwrapToBuffer() < 0) {
        return -1;
      }
      if (target.position() > before) {
        return target.position() - before;
      }
    }
  }

  private int unwrapToBuffer() throws IOException {
    decrypted.clear();
    try {
      return unwrap(decrypted);
    } finally {
      decrypted.flip();
    }
  }

  /**
   * Decrypts one record, or takes one step of the handshake. Returns -1 at the end of the stream.
   */
  private int unwrap(ByteBuffer target) throws IOException {
    while (true) {
      SSLEngineResult result = engine.unwrap(encryptedIn, target);
      if (result.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
        runTasks();
      } else if (result.getHandshakeStatus() == HandshakeStatus.NEED_WRAP
          && !engine.isOutboundDone()) {
        wrap(ByteBuffer.allocate(0));
      }
      switch (result.getStatus()) {
        case OK -> {
          return result.bytesProduced();
        }
        case CLOSED -> {
          if (!channel.isOpen()) {
            throw new AsynchronousCloseException();
          }
          return -1;
        }
        case BUFFER_OVERFLOW ->
            throw new SSLException("a record larger than " + target.remaining() + " bytes");
        case BUFFER_UNDERFLOW -> {
          if (result.getHandshakeStatus() == HandshakeStatus.FINISHED) {
            return 0;
          }
          encryptedIn.compact();
          int received;
          try {
            received = channel.read(encryptedIn);
          } finally {
            encryptedIn.flip();
          }
          if (received < 0) {
            return -1;
          }
        }
      }
    }
  }

  @Override
  public int write(ByteBuffer source) throws IOException {
    int before = source.position();
    wrap(source);
    return source.position() - before;
  }

  private void wrap(ByteBuffer source) throws IOException {
    encryptedOut.clear();
    SSLEngineResult result = engine.wrap(source, encryptedOut);
    encryptedOut.flip();
    while (encryptedOut.hasRemaining()) {
      channel.write(encryptedOut);
    }
    if (result.getStatus() == SSLEngineResult.Status.CLOSED && source.hasRemaining()) {
      throw new EOFException("the peer has ended the TLS session");
    }
    if (result.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
      runTasks();
    }
  }

  private void runTasks() {
    for (Runnable task = engine.getDelegatedTask();
        task != null;
        task = engine.getDelegatedTask()) {
      task.run();
    }
  }

  @Override
  public boolean isOpen() {
    return channel.isOpen();
  }

  @Override
  public void close() throws IOException {
    try {
      channel.close();
    } finally {
      releaseEngine();
    }
  }

  /** Ends TLS and leaves the socket open. */
  void releaseEngine() {
    if (!isReleased.getAndSet(true)) {
      ReferenceCountUtil.release(engine);
    }
  }
}
