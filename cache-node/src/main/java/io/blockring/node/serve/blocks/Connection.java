package io.blockring.node.serve.blocks;

import io.blockring.client.credentials.Role;
import io.blockring.client.credentials.TokenGate;
import io.blockring.client.credentials.TokenHandshake;
import io.blockring.client.flow.Permits;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.peer.LocalSocket;
import io.blockring.client.peer.Refusal;
import io.blockring.client.peer.TokenHandshakeHandler;
import io.blockring.client.peer.Trouble;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.serve.blocks.BlockRequest.RefusedException;
import io.blockring.node.serve.http.BlockTransfer;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.node.serve.http.HttpPort;
import io.blockring.node.write.WriteService;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.DuplexChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** A connection of the block port: checks who asks, and starts an exchange for each request. */
final class Connection extends HttpConnection {
  /** {@code TCP_ESTABLISHED} of Linux: neither side has ended the connection. */
  private static final int ESTABLISHED = 1;

  /** DSCP CS1 in an IP header's traffic class. */
  static final int BACKGROUND = 0x20;

  private static final int HEAD_READ_BYTES = 4096;

  /** The completion of 10,000 parts fits into this. */
  private static final int MAX_WRITE_REQUEST_BYTES = 2 << 20;

  private final PortContext port;
  private final long loginExpiresNanos =
      System.nanoTime() + PeerAdmission.MAX_CONNECTION_AGE.toNanos();
  private @Nullable Role role;
  private String credential = ApiKey.ANYONE.name();
  private @Nullable PortExchange exchange;
  private @Nullable WriteExchange write;
  private @Nullable NamedVersion named;

  /** The room of a write, while the socket is read straight into it. */
  private @Nullable ByteBuf lent;

  private boolean isMarked;
  private boolean takesWholePieces;

  Connection(PortContext port, DuplexChannel channel) {
    super(channel, port.settings().ofConnection(), port.connections());
    this.port = port;
    channel.config().setRecvByteBufAllocator(new Reads());
    port.counters().openConnections.increment();
    port.counters().connections.increment();
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    boolean isLocal = !(channel() instanceof SocketChannel);
    if (port.admission() instanceof PeerAdmission.ByToken(TokenGate gate)) {
      TokenHandshake handshake = handshake(gate);
      context
          .pipeline()
          .addBefore(
              context.name(),
              null,
              new TokenHandshakeHandler(
                  handshake,
                  shown -> {
                    role = isLocal && shown != null ? Role.READER : shown;
                    credential = handshake.name();
                  }));
    } else if (isLocal) {
      SslHandler tls = context.pipeline().get(SslHandler.class);
      tls.handshakeFuture().addListener(done -> onLoop(() -> endTls(tls, done.isSuccess())));
    }
  }

  /** On the {@link LocalSocket}, a caller must name the port's published address. */
  private TokenHandshake handshake(TokenGate gate) {
    if (channel() instanceof SocketChannel tcp) {
      return gate.accept(tcp.localAddress(), tcp.remoteAddress());
    }
    InetSocketAddress own = channel().parent().attr(HttpPort.OWN_ADDRESS).get();
    return gate.accept(own, own);
  }

  /** Goes on in plain text on the {@link LocalSocket}, where every certificate is a reader's. */
  private void endTls(SslHandler tls, boolean isProved) {
    if (isProved && channel().isActive()) {
      role = Role.READER;
      credential = Role.nameOf(tls.engine().getSession());
      channel().writeAndFlush(buffer(1).writeByte(LocalSocket.PLAIN_FROM_HERE));
      channel().pipeline().remove(tls);
    }
  }

  @Override
  protected void onClosed() {
    port.counters().openConnections.decrement();
    if (exchange != null) {
      exchange.abandon();
    } else if (write != null) {
      write.abandon();
    }
  }

  @Override
  protected void onTick(long nowNanos, boolean isStalled) {
    if (exchange != null) {
      exchange.tick(nowNanos, isStalled);
    } else if (isStalled) {
      reset();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (exchange != null && channel().isWritable()) {
      exchange.writable();
    }
  }

  /**
   * Whether the reader has left. A process that stood still for seconds finds the requests of that
   * time before it hears that nobody waits for their replies any more.
   */
  boolean isLeft() {
    return channel() instanceof EpollSocketChannel socket
        && socket.tcpInfo().state() != ESTABLISHED;
  }

  /** Whether the reply to this request is the connection's last. */
  boolean isClosingAfter(BlockRequest request) {
    return isDraining() || !isAdmitted() || request.isLast();
  }

  /** The last byte of a reply has been handed to the kernel. */
  void exchangeEnded(boolean isLast) {
    exchange = null;
    write = null;
    replied(isLast);
  }

  @Override
  protected void onRequest(byte[] bytes) throws HttpHead.MalformedHeadException {
    try {
      HttpHead head = HttpHead.parse(bytes, bytes.length);
      Role caller = requireRole();
      requireKnownHost(head);
      if (head.startLine().equals(BlockWire.WRITE_LINE)) {
        beginWrite(head, caller);
        return;
      }

      BlockRequest request =
          BlockRequest.parse(head, named, new Permits.Holder(credential, address()));
      if (caller != Role.MEMBER && !request.isForReaders()) {
        throw new RefusedException(
            Refusal.FORBIDDEN, request + " needs the role member, not reader");
      }
      named = request.named();
      mark(request.scope().trafficClass());
      exchange = new PortExchange(this, port, request);
      if (admit(caller, credential)) {
        exchange.start();
      } else {
        exchange.refuse(
            new Trouble(Refusal.BUSY, port.connections().refusal(), Duration.ofSeconds(1), null));
      }
    } catch (RefusedException e) {
      refuse(e.trouble());
    }
  }

  private void beginWrite(HttpHead head, Role caller)
      throws RefusedException, HttpHead.MalformedHeadException {
    // A browser sends no such header to another site, so no web page can write.
    long size = head.number(BlockWire.SIZE);
    if (size <= 0 || size > MAX_WRITE_REQUEST_BYTES) {
      throw new RefusedException(
          Refusal.MALFORMED,
          "%s is %d, and must be 1 to %d".formatted(BlockWire.SIZE, size, MAX_WRITE_REQUEST_BYTES));
    }
    if (!admit(caller, credential)) {
      throw new RefusedException(Refusal.BUSY, port.connections().refusal());
    }
    String token = Objects.requireNonNullElse(head.value(BlockWire.WRITE_TOKEN), "");
    write =
        new WriteExchange(
            this,
            port.writes(),
            new WriteService.Caller(token, caller == Role.MEMBER, address(), (int) size));
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // Only the very buffer has its bytes in their place.
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    if (write == null) {
      super.channelRead(context, bytes);
      return;
    }
    ByteBuffer room = write.room();
    int count = bytes.readableBytes();
    if (count > room.remaining()) {
      reset(); // Nobody has asked for these bytes.
    } else {
      if (bytes != lent) {
        bytes.readBytes(room.slice(room.position(), count));
      }
      write.received(count);
    }
    bytes.release();
  }

  /** Reads heads into small buffers. The plain bytes of a write go straight to their place. */
  private final class Reads extends DefaultMaxMessagesRecvByteBufAllocator {
    @Override
    public ExtendedHandle newHandle() {
      return new MaxMessageHandle() {
        @Override
        public int guess() {
          return HEAD_READ_BYTES
              + (write == null
                  ? 0
                  : Math.min(write.room().remaining(), BlockWire.LARGE_FRAME_BYTES));
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
          if (write == null || isEncrypted() || !write.room().isDirect()) {
            return super.allocate(allocator);
          }
          lent = Unpooled.wrappedBuffer(write.room().slice()).clear();
          return lent;
        }
      };
    }
  }

  /**
   * Lets the socket take a whole piece in one call, or ends that. Stored blocks leave through a
   * small buffer, so that the {@link SendQueue} notices a slow reader.
   */
  void takeWholePieces(boolean isWanted) {
    if (isWanted != takesWholePieces && channel().isActive()) {
      takesWholePieces = isWanted;
      HttpPort.boundUnsent(
          channel(), isWanted ? 2 * BlockTransfer.LARGE_CHUNK_BYTES : BlockPort.SEND_BUFFER_BYTES);
    }
  }

  /** Marks background traffic for good: readers send it on connections of its own. */
  private void mark(TrafficClass trafficClass) {
    if (!isMarked && !trafficClass.isForReader() && channel() instanceof SocketChannel tcp) {
      isMarked = true;
      tcp.config().setTrafficClass(BACKGROUND);
    }
  }

  /** Runs first, so that a stranger learns nothing, not even that its request is malformed. */
  private Role requireRole() throws RefusedException {
    if (port.admission() instanceof PeerAdmission.Everyone) {
      return Role.MEMBER;
    }
    if (role == null && isEncrypted()) {
      SSLSession session = channel().pipeline().get(SslHandler.class).engine().getSession();
      role = Role.of(session);
      credential = Role.nameOf(session);
    }
    if (role == null) {
      throw new RefusedException(Refusal.UNAUTHORISED, "this port needs a token of its cluster");
    }
    if (System.nanoTime() - loginExpiresNanos > 0) {
      drain();
    }
    return role;
  }

  /** Checks the first request only: a browser uses a connection for one host. */
  private void requireKnownHost(HttpHead head)
      throws RefusedException, HttpHead.MalformedHeadException {
    if (!isAdmitted() && port.admission() instanceof PeerAdmission.Everyone) {
      String refusal = port.settings().hostNames().refusal(head.value("host"));
      if (refusal != null) {
        throw new RefusedException(Refusal.BAD_HOST, refusal);
      }
    }
  }

  /** Refuses a bad head and ends the connection, because the start of the next is in doubt. */
  private void refuse(Trouble trouble) {
    ByteBuf reply = buffer(2 * ReplyHeads.HEAD_BYTES);
    String ring = trouble.refusal() == Refusal.UNAUTHORISED ? "" : port.ring().get();
    ReplyHeads.refusal(reply, trouble, "", null, ring, false, true);
    write(reply, true, _ -> replied(true));
  }

  @Override
  protected void onBadHead(BadHead kind, String message) {
    Refusal refusal =
        switch (kind) {
          case MALFORMED -> Refusal.MALFORMED;
          case TOO_LARGE -> Refusal.HEAD_TOO_LARGE;
          case TOO_SLOW -> Refusal.HEAD_TIMEOUT;
        };
    refuse(new Trouble(refusal, message));
  }
}
