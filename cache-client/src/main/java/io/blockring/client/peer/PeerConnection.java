package io.blockring.client.peer;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.TokenHandshake;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadScope;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.function.LongConsumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * One connection to a peer, used by one thread at a time. Every wait ends: at the peer's silence,
 * at the reader's deadline, or with a byte. All faults are {@link PeerFault}s.
 *
 * <p>Its buffer holds what was read beyond what was asked for (heads and frame heads come with the
 * bytes behind them), so it must be drained before reading into anything else.
 */
final class PeerConnection {
  /** The size of the buffer for a frame or for cells that cannot go straight to the sink. */
  private static final int SCRATCH_BYTES = BlockWire.FRAME_BYTES;

  /** A local socket's buffer never grows. The default wakes a save up 20 times for each block. */
  private static final int LOCAL_SEND_BYTES = 2 << 20;

  /** An unused connection is closed after this time, which is shorter than the node's own. */
  private static final long IDLE_NANOS = Duration.ofSeconds(30).toNanos();

  final PeerAddress peer;
  private final WatchedSocket socket;
  // The socket itself, or TLS over it.
  private volatile ByteChannel channel;
  private final PeerConnections pool;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(BlockWire.MAX_HEAD_BYTES).limit(0);

  private ByteBuffer scratch = ByteBuffer.allocate(0);
  private ReadScope scope;
  private boolean isReused;
  private boolean hasReplyBegun;
  private volatile long idleSinceNanos = System.nanoTime();

  /** The watchdog tells it the time while the current exchange waits for the peer. */
  volatile @Nullable LongConsumer whileWaiting;

  private PeerLatencies.Usual usual = PeerLatencies.Usual.UNKNOWN;

  /** When the exchange or the connection began, by the wall clock less the socket's clock. */
  private long beganOwnNanos = System.nanoTime();

  /** The socket's clock when the exchange began, or at the last {@link #expect}. */
  private long markNanos;

  private int receivedBytes;

  private PeerConnection(PeerConnections pool, SocketChannel socket, ReadScope scope) {
    this.pool = pool;
    this.peer = pool.peer;
    this.socket = new WatchedSocket(socket, pool::heard);
    this.channel = this.socket;
    this.scope = scope;
  }

  /** Connects to a block port, or to a {@link LocalSocket}. */
  static PeerConnection open(PeerConnections pool, SocketAddress address, ReadScope scope)
      throws PeerFault {
    PeerConnection connection;
    try {
      SocketChannel socket =
          address instanceof UnixDomainSocketAddress
              ? SocketChannel.open(StandardProtocolFamily.UNIX)
                  .setOption(StandardSocketOptions.SO_SNDBUF, LOCAL_SEND_BYTES)
              : SocketChannel.open().setOption(StandardSocketOptions.TCP_NODELAY, true);
      connection = new PeerConnection(pool, socket, scope);
    } catch (IOException e) {
      throw new PeerFault(
          PeerFault.Kind.GIVEN_UP, "no socket for " + pool.peer + ": " + e.getMessage());
    }
    pool.client.open.add(connection);
    if (pool.client.isClosed) {
      connection.close();
    }
    pool.client.countInUse(1);
    try {
      connection.connect(address);
      return connection;
    } catch (PeerFault e) {
      connection.close();
      throw e;
    } finally {
      pool.client.countInUse(-1);
    }
  }

  private void connect(SocketAddress address) throws PeerFault {
    long timeout = pool.settings.connectTimeout().toNanos();
    String doing = "connecting to";
    try {
      socket.limit(timeout, scope.deadlineNanos());
      socket.connect(address);
      // A handshake gets more time: both sides compute, perhaps for many connections at once.
      socket.limit(3 * timeout, scope.deadlineNanos());
      if (pool.client.tls != null) {
        doing = "the TLS handshake with";
        handshake(pool.client.tls, address instanceof UnixDomainSocketAddress);
      } else if (pool.client.credentials instanceof PeerCredentials.Token token) {
        doing = "the token handshake with";
        var port = address instanceof InetSocketAddress dialled ? dialled : pool.resolve(scope);
        handshake(token.connect(peer.host(), port));
      }
    } catch (IOException e) {
      throw fault(doing, e);
    }
  }

  private void handshake(TlsEngines tls, boolean isLocal) throws IOException {
    TlsChannel encrypted = new TlsChannel(socket, tls.newEngine());
    channel = encrypted;
    try {
      encrypted.handshake();
    } catch (SSLException e) {
      // BoringSSL has only a general message. Its cause says what is wrong with a certificate.
      throw e.getCause() == null ? e : new SSLException(e.getCause().getMessage(), e);
    }
    if (isLocal) {
      ByteBuffer last = ByteBuffer.allocate(1);
      if (encrypted.read(last) != 1 || last.get(0) != LocalSocket.PLAIN_FROM_HERE) {
        throw new IOException("the local socket has not accepted this reader");
      }
      channel = socket;
      encrypted.releaseEngine();
    }
  }

  private void handshake(TokenHandshake handshake) throws IOException {
    for (String line = handshake.greeting(); line != null; line = handshake.answer(readLine())) {
      socket.write(StandardCharsets.US_ASCII.encode(line + "\n"));
    }
  }

  /** A node sends nothing after a line of the handshake, so this cannot read too far. */
  private String readLine() throws IOException {
    ByteBuffer line = ByteBuffer.allocate(TokenHandshake.MAX_LINE_BYTES);
    do {
      if (socket.read(line) <= 0) {
        throw new IOException(TokenHandshake.NOT_A_MEMBER);
      }
    } while (line.get(line.position() - 1) != '\n');
    return new String(line.array(), 0, line.position() - 1, StandardCharsets.US_ASCII);
  }

  /** Begins an exchange on a new or kept connection. */
  void begin(ReadScope newScope) {
    scope = newScope;
    hasReplyBegun = false;
    // With TLS 1.3, only the first request finds that the node has given up on a slow handshake.
    if (isReused) {
      beganOwnNanos = System.nanoTime() - socket.waitedNanos();
    }
    expect(PeerLatencies.Usual.UNKNOWN);
    pool.client.countInUse(1);
  }

  /** From now on bytes must not come much slower than this. */
  void expect(PeerLatencies.Usual latency) {
    usual = latency;
    markNanos = socket.waitedNanos();
    receivedBytes = 0;
  }

  /**
   * Returns how long the reader has waited for the peer since {@link #begin} or {@link #expect}.
   * Time in its sink, and without a processor, does not count.
   */
  long waitedNanos() {
    return socket.waitedNanos() - markNanos;
  }

  /** Bytes that came since {@link #expect}. */
  int receivedBytes() {
    return receivedBytes;
  }

  /** Ends an exchange, and gives the connection back to the pool or closes it. */
  void end(boolean mayBeKept) {
    isReused = true;
    whileWaiting = null;
    idleSinceNanos = System.nanoTime();
    pool.client.countInUse(-1);
    if (mayBeKept && channel.isOpen() && !buffer.hasRemaining()) {
      pool.idle.addFirst(this);
    } else {
      close();
    }
  }

  /** Sends a whole request. */
  void send(byte[] request) throws PeerFault {
    ByteBuffer out = request.length <= buffer.capacity() ? buffer.clear() : scratch(request.length);
    out.put(request).flip();
    socket.limit(pool.settings.silence().toNanos(), scope.deadlineNanos()); // Also for the reply.
    try {
      while (out.hasRemaining()) {
        channel.write(out);
      }
    } catch (IOException e) {
      throw fault("writing to", e);
    }
    buffer.clear().limit(0);
  }

  /** Sends bytes of a write, for which the peer has room, and returns their number. */
  int sendWrite(ByteBuffer bytes) throws PeerFault {
    int count = bytes.remaining();
    while (bytes.hasRemaining()) {
      writeStep(() -> channel.write(bytes));
    }
    return count;
  }

  /**
   * Like {@link #sendWrite}, straight from a file. Returns how many bytes have left: 0 with TLS.
   */
  int sendFile(WriteClient.Bytes file, long offset, long count) throws PeerFault {
    return channel instanceof TlsChannel
        ? 0
        : writeStep(() -> socket.transfer(file, offset, count));
  }

  /**
   * Repeating a write costs more than repeating a read, so its peer may be silent twice as long.
   */
  private int writeStep(WatchedSocket.Io step) throws PeerFault {
    long silence = 2 * pool.settings.silence().toNanos();
    socket.limit(silence, System.nanoTime() + silence);
    try {
      return step.run();
    } catch (IOException e) {
      throw fault("writing to", e);
    } finally {
      socket.limit(silence, scope.deadlineNanos());
    }
  }

  /** Reads the next head. The bytes behind it stay in the buffer. */
  ReplyHead readHead() throws PeerFault {
    try {
      for (int scanned = 0, length; scanned < BlockWire.MAX_HEAD_BYTES; scanned = length) {
        receiveAtLeast(scanned + 1);
        length = Math.min(Math.max(512, 2 * scanned), buffer.remaining());
        byte[] bytes = new byte[length];
        buffer.get(buffer.position(), bytes);
        int end = HttpHead.end(bytes, scanned, length);
        if (end >= 0) {
          buffer.position(buffer.position() + end);
          return new ReplyHead(HttpHead.parse(bytes, end), peer);
        }
      }
    } catch (HttpHead.MalformedHeadException e) {
      throw PeerFault.broken(peer + " sent a malformed head: " + e.getMessage());
    }
    throw PeerFault.broken(peer + " sent a head of more than " + buffer.capacity() + " bytes");
  }

  /** Fills the target up to its limit. */
  void readFully(ByteBuffer target) throws PeerFault {
    ByteSink.move(buffer, target);
    while (target.hasRemaining()) {
      receive(target, null);
    }
  }

  /** Fills the target, and lets the same system call fetch the head of the next frame. */
  void readFullyAndNextHead(ByteBuffer target) throws PeerFault {
    ByteSink.move(buffer, target);
    if (!target.hasRemaining()) {
      return;
    }
    buffer.clear().limit(BlockWire.FRAME_HEAD_BYTES);
    try {
      while (target.hasRemaining()) {
        receive(target, buffer);
      }
    } finally {
      buffer.flip();
    }
  }

  /** Reads the next 4 bytes as a big-endian number. */
  int readInt() throws PeerFault {
    receiveAtLeast(Integer.BYTES);
    return buffer.getInt();
  }

  /** Makes the buffer hold at least this many unread bytes. */
  private void receiveAtLeast(int bytes) throws PeerFault {
    if (buffer.remaining() < bytes) {
      buffer.compact();
      try {
        while (buffer.position() < bytes) {
          receive(buffer, null);
        }
      } finally {
        buffer.flip();
      }
    }
  }

  /** Returns an empty direct buffer for this many bytes. The next call reuses it. */
  ByteBuffer scratch(int bytes) {
    if (scratch.capacity() < bytes) {
      scratch = ByteBuffer.allocateDirect(Math.max(bytes, SCRATCH_BYTES));
    }
    return scratch.clear().limit(bytes);
  }

  @SuppressWarnings("ReferenceEquality") // Without TLS, the channel is the socket itself.
  private void receive(ByteBuffer target, @Nullable ByteBuffer overflow) throws PeerFault {
    int received;
    try {
      received =
          overflow != null && channel == socket
              ? socket.read(target, overflow)
              : channel.read(target);
    } catch (IOException e) {
      throw fault("reading from", e);
    }
    if (received < 0) {
      throw lost(peer + " closed the connection before the reply was whole");
    }
    hasReplyBegun = true;
    pool.heard();
    receivedBytes += received;
    long waited = waitedNanos();
    // Settings that allow a long silence also allow a pause of a busy host within a reply.
    if (waited > pool.settings.silence().toNanos() / 4 && usual.isTooSlow(waited, receivedBytes)) {
      throw new PeerFault(
          PeerFault.Kind.SLOW,
          "%s sent %d bytes that it has in %d ms; usual is %s"
              .formatted(peer, receivedBytes, waited / 1_000_000, usual));
    }
  }

  /** Ends a wait early because the peer is silent on every connection. Any thread may call this. */
  void closeIfWaitingIn(PeerConnections silent) {
    if (pool.equals(silent)) {
      socket.look(System.nanoTime(), true);
    }
  }

  /** On the watchdog's thread. */
  void closeIfOverdue(long now) {
    LongConsumer listener = whileWaiting;
    if (socket.look(now, false) && listener != null) {
      listener.accept(now);
    } else if (now - idleSinceNanos > IDLE_NANOS && pool.idle.removeLastOccurrence(this)) {
      close();
    }
  }

  private PeerFault fault(String doing, IOException e) {
    if (e instanceof ClosedByInterruptException) {
      return new PeerFault(PeerFault.Kind.GIVEN_UP, "interrupted while " + doing + " " + peer);
    }
    if (scope.isExpired()) {
      return new PeerFault(
          PeerFault.Kind.GIVEN_UP, "the reader's deadline passed while " + doing + " " + peer);
    }
    String why = Objects.requireNonNullElse(e.getMessage(), "the connection closed");
    return e instanceof SocketTimeoutException
        ? new PeerFault(PeerFault.Kind.SILENT, doing + " " + peer + ": " + why)
        : lost(doing + " " + peer + " failed: " + why);
  }

  /** A healthy node closes a connection that is idle, or whose reader has kept it waiting. */
  private PeerFault lost(String message) {
    long ownNanos = System.nanoTime() - socket.waitedNanos() - beganOwnNanos;
    boolean isStale = (isReused && !hasReplyBegun) || ownNanos > pool.settings.silence().toNanos();
    return isStale ? new PeerFault(PeerFault.Kind.STALE, message) : PeerFault.broken(message);
  }

  void close() {
    pool.client.open.remove(this);
    try {
      channel.close();
    } catch (IOException e) {
      // The socket is not used again, so a failure to close it changes nothing.
    }
  }
}
