package io.blockring.client.peer;

import io.blockring.client.read.ByteSink;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.ReferenceCounted;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.ByteChannel;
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
  /** One system call moves up to this many records for a native engine. */
  private static final int NATIVE_RECORDS = 8;

  /** The head of a record ends with the length of its body (RFC 8446, section 5.1). */
  private static final int RECORD_HEAD_BYTES = 5;

  private final ByteChannel channel;
  private final AtomicBoolean isReleased = new AtomicBoolean();
  private final SSLEngine engine;
  private final ByteBuffer encryptedIn;
  private ByteBuffer encryptedOut;
  // Holds decrypted bytes that did not fit into the caller's buffer.
  private final ByteBuffer decrypted;

  /** Wraps a connected channel. Call {@link #handshake} next. */
  public TlsChannel(ByteChannel channel, SSLEngine engine) {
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
        case NEED_TASK -> runTasks(engine);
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

  /** Waits for one byte, and goes on through the records that have come with it. */
  @Override
  public int read(ByteBuffer target) throws IOException {
    int before = target.position();
    while (target.hasRemaining()) {
      boolean hasRead = target.position() > before;
      if (decrypted.hasRemaining()) {
        ByteSink.move(decrypted, target);
      } else if (hasRead && !hasWholeRecord()) {
        break;
      } else if ((takesRecord(target) ? unwrap(target) : unwrapToBuffer()) < 0) {
        return hasRead ? target.position() - before : -1;
      }
    }
    return target.position() - before;
  }

  /** A native engine would allocate a direct buffer for each record that goes to the heap. */
  private boolean takesRecord(ByteBuffer target) {
    return target.remaining() >= decrypted.capacity()
        && (target.isDirect() || !decrypted.isDirect());
  }

  private boolean hasWholeRecord() {
    int body = encryptedIn.remaining() - RECORD_HEAD_BYTES;
    return body >= 0
        && body
            >= encryptedIn.getChar(encryptedIn.position() + RECORD_HEAD_BYTES - Character.BYTES);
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
        runTasks(engine);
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
    if (encryptedOut.isDirect()
        && encryptedOut.capacity() < Math.min(source.remaining(), encryptedIn.capacity())) {
      encryptedOut = ByteBuffer.allocateDirect(encryptedIn.capacity()); // Only writers need this.
    }
    wrap(source);
    return source.position() - before;
  }

  private void wrap(ByteBuffer source) throws IOException {
    encryptedOut.clear();
    SSLEngineResult result;
    do {
      result = engine.wrap(source, encryptedOut);
    } while (result.bytesConsumed() > 0
        && source.hasRemaining()
        && encryptedOut.remaining() >= decrypted.capacity());
    encryptedOut.flip();
    while (encryptedOut.hasRemaining()) {
      channel.write(encryptedOut);
    }
    if (result.getStatus() == SSLEngineResult.Status.CLOSED && source.hasRemaining()) {
      throw new EOFException("the peer has ended the TLS session");
    }
    if (result.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
      runTasks(engine);
    }
  }

  /** Runs the tasks that an engine has delegated, on this thread. */
  public static void runTasks(SSLEngine engine) {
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
