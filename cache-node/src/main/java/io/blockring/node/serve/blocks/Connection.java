package io.blockring.node.serve.blocks;

import io.blockring.client.credentials.Role;
import io.blockring.client.credentials.TokenGate;
import io.blockring.client.credentials.TokenHandshake;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.BlockRange;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.peer.LocalSocket;
import io.blockring.client.peer.Refusal;
import io.blockring.client.peer.TokenHandshakeHandler;
import io.blockring.client.peer.Trouble;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.serve.http.BlockTransfer;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.node.serve.http.HttpPort;
import io.blockring.node.serve.http.RefusedException;
import io.blockring.node.write.WriteService;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.netty.channel.socket.DuplexChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** A connection of the block port: checks who asks, and starts an exchange for each request. */
final class Connection extends HttpConnection {
  /** DSCP CS1 in an IP header's traffic class. */
  static final int BACKGROUND = 0x20;

  static final long KEEP_ALIVE_NANOS = TimeUnit.MILLISECONDS.toNanos(BlockWire.KEEP_ALIVE_MILLIS);
  private static final int HEAD_READ_BYTES = 4096;

  /** The completion of 10,000 parts fits into this. */
  private static final int MAX_WRITE_REQUEST_BYTES = 2 << 20;

  private final BlockPort port;
  private final long loginExpiresNanos =
      System.nanoTime() + PeerAdmission.MAX_CONNECTION_AGE.toNanos();
  private @Nullable Role role;
  private String credential = ApiKey.ANYONE.name();
  private @Nullable NamedVersion named;

  /** The room of a write, while the socket is read straight into it. */
  private @Nullable ByteBuf lent;

  private boolean isMarked;
  private boolean hasLargeSendBuffer;

  Connection(BlockPort port, DuplexChannel channel) {
    super(port, channel);
    this.port = port;
    channel.config().setRecvByteBufAllocator(new Reads());
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    boolean isLocal = !(channel() instanceof SocketChannel);
    if (port.admission instanceof PeerAdmission.ByToken(TokenGate gate)) {
      TokenHandshake handshake = handshake(gate);
      var handler =
          new TokenHandshakeHandler(
              handshake,
              shown -> {
                role = isLocal && shown != null ? Role.READER : shown;
                credential = handshake.name();
              });
      context.pipeline().addBefore(context.name(), null, handler);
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
  protected void onRequest(byte[] bytes) throws HttpHead.MalformedHeadException, RefusedException {
    HttpHead head = HttpHead.parse(bytes, bytes.length);
    Role caller = requireRole();
    if (!isAdmitted() && port.admission instanceof PeerAdmission.Everyone) {
      requireKnownHost(head); // Once is enough: a browser uses a connection for one host.
    }
    if (head.startLine().equals(BlockWire.WRITE_LINE)) {
      beginWrite(head, caller);
      return;
    }
    BlockRequest request = new BlockRequest(head, named, new Permits.Holder(credential, address()));
    if (caller != Role.MEMBER && !request.isForReaders()) {
      throw new RefusedException(Refusal.FORBIDDEN, request + " needs the role member, not reader");
    }
    if (head.asksToClose()) {
      closeAfterReply();
    }
    admit(caller, credential);
    named = request.named;
    mark(request.scope.trafficClass());
    begin(new PortExchange(this, port, request)).start();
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
    admit(caller, credential);
    String token = Objects.requireNonNullElse(head.value(BlockWire.WRITE_TOKEN), "");
    begin(
        new WriteExchange(
            this,
            port.writes,
            new WriteService.Caller(token, caller == Role.MEMBER, address(), (int) size)));
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // Only the very buffer has its bytes in their place.
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    if (!(exchange() instanceof WriteExchange write)) {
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

  private ByteBuffer room() {
    return exchange() instanceof WriteExchange write ? write.room() : WriteExchange.NO_ROOM;
  }

  /** Reads heads into small buffers. The plain bytes of a write go straight to their place. */
  private final class Reads extends DefaultMaxMessagesRecvByteBufAllocator {
    @Override
    public ExtendedHandle newHandle() {
      return new MaxMessageHandle() {
        @Override
        public int guess() {
          return HEAD_READ_BYTES + Math.min(room().remaining(), BlockWire.LARGE_FRAME_BYTES);
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
          if (isEncrypted() || !room().isDirect()) {
            return super.allocate(allocator);
          }
          lent = Unpooled.wrappedBuffer(room().slice()).clear();
          return lent;
        }
      };
    }
  }

  /** Read-ahead gets a large send buffer, except in a crowd, where a slow reader must show. */
  void sizeSendBuffer(TrafficClass trafficClass, boolean isInCrowd) {
    boolean isWanted = trafficClass == TrafficClass.READ_AHEAD && !isInCrowd;
    if (isWanted != hasLargeSendBuffer && channel().isActive()) {
      hasLargeSendBuffer = isWanted;
      HttpPort.boundUnsent(
          channel(),
          isWanted ? 2 * BlockTransfer.LARGE_CHUNK_BYTES : port.settings.sendBufferBytes());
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
    if (port.admission instanceof PeerAdmission.Everyone) {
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
      closeAfterReply();
    }
    return role;
  }

  @Override
  protected void onBadHead(RefusedException reason) {
    refuse(reason.trouble(), "", null, false);
  }

  /**
   * Sends a whole refusal.
   *
   * @param trace empty when the request did not get that far
   * @param range null when the request did not get that far
   */
  void refuse(Trouble trouble, String trace, @Nullable BlockRange range, boolean isHead) {
    Refusal refusal = trouble.refusal();
    byte[] reason = (trouble.message() + "\n").getBytes(StandardCharsets.UTF_8);
    int length = Math.min(reason.length, BlockWire.MAX_REASON_BYTES);
    StringBuilder head = newHead(refusal.status());
    field(head, "content-length").append(length);
    field(head, "content-type").append("text/plain; charset=utf-8");
    field(head, BlockWire.REASON).append(refusal.label());
    if (trouble.origin() != null) {
      field(head, BlockWire.ORIGIN).append(trouble.origin().name());
    }
    long retryMillis = trouble.retryAfter().toMillis();
    if (retryMillis > 0 || refusal == Refusal.BUSY) {
      field(head, "retry-after").append(Math.max(1, (retryMillis + 999) / 1000));
      field(head, BlockWire.RETRY_AFTER).append(retryMillis);
    }
    if (refusal == Refusal.METHOD) {
      field(head, "allow").append("GET, HEAD");
    }
    if (range != null) {
      field(head, BlockWire.BLOCK).append(range.key());
    }
    if (refusal != Refusal.UNAUTHORISED) {
      identify(head, trace);
    }
    endWith(encode(head, length).writeBytes(reason, 0, isHead ? 0 : length));
  }

  /** Adds the request's trace and this node's ring to a head, as far as they are known. */
  void identify(StringBuilder head, String trace) {
    if (!trace.isEmpty()) {
      field(head, BlockWire.TRACE).append(trace);
    }
    String ring = port.ring.get();
    if (!ring.isEmpty()) {
      field(head, BlockWire.RING).append(ring);
    }
  }

  /** Sends the last bytes of a reply. */
  void endWith(ByteBuf bytes) {
    write(
        bytes,
        true,
        isWritten -> {
          if (isWritten) {
            replied();
          }
        });
  }

  /** Returns a 102 reply. Its field is left out when the value is null. */
  ByteBuf interim(String name, @Nullable String value) {
    String field = value == null ? "" : name + ": " + value + "\r\n";
    return ByteBufUtil.writeAscii(
        channel().alloc(), "HTTP/1.1 102 Processing\r\n" + field + "\r\n");
  }

  /** Runs a step at the pace of keep-alives, until it is cancelled. */
  Future<?> keepAlives(Runnable step, long firstNanos) {
    return channel()
        .eventLoop()
        .scheduleWithFixedDelay(step, firstNanos, KEEP_ALIVE_NANOS, TimeUnit.NANOSECONDS);
  }
}
