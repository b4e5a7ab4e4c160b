package io.blockring.client.peer;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.TokenHandshake;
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
import java.util.Objects;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * One connection to a peer, used by one thread at a time. Every wait ends: at the peer's silence,
 * at the reader's deadline, or with a byte. All faults are {@link PeerFault}s.
 *
 * <p>Its buffer holds what was read beyond what was asked for (heads and frame heads come with the
 * bytes behind them), so it must be drained before reading into anything else.
 */
final class PeerConnection implements Watchdog.Watched {
  /** The size of the buffer for a frame or for cells that cannot go straight to the sink. */
  static final int SCRATCH_BYTES = BlockWire.FRAME_BYTES;

  private final PeerAddress peer;
  private final WatchedSocket socket;
  // The socket itself, or TLS over it.
  private volatile ByteChannel channel;
  private final PeerConnections pool;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(BlockWire.MAX_HEAD_BYTES).limit(0);

  private ByteBuffer scratch = ByteBuffer.allocate(0);
  private ReadScope scope;
  private boolean isReused;
  private boolean hasReplyBegun;
  private long idleSinceNanos;
  private volatile @Nullable HedgedRequest hedge;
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
              : SocketChannel.open().setOption(StandardSocketOptions.TCP_NODELAY, true);
      connection = new PeerConnection(pool, socket, scope);
    } catch (IOException e) {
      throw new PeerFault(
          PeerFault.Kind.GIVEN_UP, "no socket for " + pool.peer + ": " + e.getMessage());
    }
    pool.opened(connection);
    pool.watchdog.began();
    try {
      connection.connect(address);
      return connection;
    } catch (PeerFault e) {
      connection.close();
      throw e;
    } finally {
      pool.watchdog.ended();
    }
  }

  private void connect(SocketAddress address) throws PeerFault {
    long timeout = pool.settings.connectTimeout().toNanos();
    await("connecting to", timeout, () -> socket.connect(address));
    // A handshake gets more time: both sides compute, perhaps for many connections at once.
    TlsEngines tls = pool.login.tls();
    if (tls != null) {
      boolean isLocal = address instanceof UnixDomainSocketAddress;
      await("the TLS handshake with", 3 * timeout, () -> handshake(tls, isLocal));
    } else if (pool.login.credentials() instanceof PeerCredentials.Token token) {
      InetSocketAddress port =
          address instanceof InetSocketAddress dialled ? dialled : pool.resolve(scope);
      await(
          "the token handshake with",
          3 * timeout,
          () -> handshake(token.connect(peer.host(), port)));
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

  PeerAddress peer() {
    return peer;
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
    pool.watchdog.began();
  }

  /** Has the watchdog start this hedged request if the reply is late and not {@link #settled}. */
  void hedgeWith(HedgedRequest request) {
    hedge = request;
  }

  /**
   * Notes that the reply has come, or that the peer has reported a fill.
   *
   * @throws PeerFault if the reader has already left for another peer
   */
  void settled() throws PeerFault {
    HedgedRequest looking = hedge;
    if (looking != null && !looking.settles()) {
      throw elsewhere();
    }
  }

  private PeerFault elsewhere() {
    return new PeerFault(
        PeerFault.Kind.ELSEWHERE, peer + " was late, and somebody else has the block");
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
    hedge = null;
    idleSinceNanos = System.nanoTime();
    pool.watchdog.ended();
    if (mayBeKept && isReusable()) {
      pool.keep(this);
    } else {
      close();
    }
  }

  /** Returns whether the connection is open and holds no unexpected bytes. */
  boolean isReusable() {
    return channel.isOpen() && !buffer.hasRemaining();
  }

  boolean isIdleFor(long nanos, long now) {
    return now - idleSinceNanos > nanos;
  }

  /** Sends a whole request. */
  void send(byte[] request) throws PeerFault {
    ByteBuffer out = request.length <= buffer.capacity() ? buffer.clear() : scratch(request.length);
    out.put(request).flip();
    await(
        "writing to",
        pool.settings.silence().toNanos(),
        () -> {
          while (out.hasRemaining()) {
            channel.write(out);
          }
        });
    buffer.clear().limit(0);
  }

  /** Sends bytes of a write, for which the peer has room. */
  void sendWrite(ByteBuffer bytes) throws PeerFault {
    while (bytes.hasRemaining()) {
      writeStep(() -> channel.write(bytes));
    }
  }

  /**
   * Like {@link #sendWrite}, straight from a file. Returns how many bytes have left: 0 with TLS.
   */
  @SuppressWarnings("ReferenceEquality") // Without TLS, the channel is the socket itself.
  int sendFile(WriteCall.Transfer file, long offset, long count) throws PeerFault {
    return channel != socket ? 0 : writeStep(() -> socket.transfer(file, offset, count));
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

  /** Reads at least one byte, and returns how many. */
  int readSome(byte[] target, int offset, int length) throws PeerFault {
    receiveAtLeast(1);
    int taken = Math.min(length, buffer.remaining());
    buffer.get(target, offset, taken);
    return taken;
  }

  /** Gives back the last bytes taken by {@link #readSome}: they belong to what comes next. */
  void unread(int bytes) {
    buffer.position(buffer.position() - bytes);
  }

  /** Fills the target up to its limit. */
  void readFully(ByteBuffer target) throws PeerFault {
    move(buffer, target);
    while (target.hasRemaining()) {
      receive(target, null);
    }
  }

  /** Fills the target, and lets the same system call fetch the head of the next frame. */
  void readFullyAndNextHead(ByteBuffer target) throws PeerFault {
    move(buffer, target);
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

  /** Moves as many bytes as fit, and returns how many. */
  static int move(ByteBuffer source, ByteBuffer target) {
    int moved = Math.min(source.remaining(), target.remaining());
    target.put(target.position(), source, source.position(), moved);
    target.position(target.position() + moved);
    source.position(source.position() + moved);
    return moved;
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

  private interface Io {
    void run() throws IOException;
  }

  /** Runs blocking calls. The limit of the peer's silence also holds for the reads that follow. */
  private void await(String doing, long silenceNanos, Io io) throws PeerFault {
    socket.limit(silenceNanos, scope.deadlineNanos());
    try {
      io.run();
    } catch (IOException e) {
      throw fault(doing, e);
    }
  }

  /** Ends a wait early because the peer is silent on every connection. Any thread may call this. */
  void closeIfWaiting() {
    socket.look(System.nanoTime(), true);
  }

  /** On the watchdog's thread. */
  @Override
  public void closeIfOverdue(long now) {
    HedgedRequest looking = hedge;
    if (socket.look(now, false) && looking != null) {
      looking.lookIfLate(now);
    }
  }

  private PeerFault fault(String doing, IOException e) {
    HedgedRequest looking = hedge;
    if (looking != null && looking.hasLeft()) {
      return elsewhere();
    }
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

  @Override
  public void close() {
    pool.closed(this);
    try {
      channel.close();
    } catch (IOException e) {
      // The socket is not used again, so a failure to close it changes nothing.
    }
  }
}
