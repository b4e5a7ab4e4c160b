package io.blockring.node.blockport;

import io.blockring.client.credentials.PeerAdmission;
import io.blockring.client.credentials.Role;
import io.blockring.client.credentials.TokenGate;
import io.blockring.client.credentials.TokenHandshake;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.peer.Refusal;
import io.blockring.client.peer.TokenHandshakeHandler;
import io.blockring.client.peer.Trouble;
import io.blockring.client.read.Answer;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.blockport.BlockRequest.RefusedException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One reader's connection: cuts what comes in into heads and answers them one after the other.
 * Holds at most a head and one read behind it; a reader that sends more is not read from meanwhile.
 * On its event loop only, but for {@link #drain} and {@link #onLoop}.
 */
final class Connection extends ChannelInboundHandlerAdapter {
  /** How long a closing side waits for the other's end, so that its last words are not lost. */
  private static final long LINGER_NANOS = 1_000_000_000;

  /** {@code TCP_ESTABLISHED} of Linux: neither side has ended the connection. */
  private static final int ESTABLISHED = 1;

  /** DSCP CS1 in an IP header's traffic class. */
  static final int BACKGROUND = 0x20;

  private final PortContext port;
  private final Set<Connection> all;
  private final SocketChannel channel;
  private final long proofExpiresNanos =
      System.nanoTime() + PeerAdmission.MAX_CONNECTION_AGE.toNanos();
  private @Nullable Role role;
  private byte[] pending = new byte[1024];
  private int pendingBytes;
  private int scannedBytes;
  private @Nullable PortExchange exchange;
  private @Nullable NamedVersion named;
  private @Nullable Future<?> tick;
  private long quietSinceNanos;
  private boolean isServing;
  private boolean isAdmitted;
  private boolean isLingering;
  private boolean isDraining;
  private boolean isMarked;

  Connection(PortContext port, Set<Connection> all, SocketChannel channel) {
    this.port = port;
    this.all = all;
    this.channel = channel;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    if (port.admission() instanceof PeerAdmission.ByToken(TokenGate gate)) {
      TokenHandshake handshake = gate.accept(channel.localAddress(), channel.remoteAddress());
      context
          .pipeline()
          .addBefore(
              context.name(), null, new TokenHandshakeHandler(handshake, proved -> role = proved));
    }
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    all.add(this);
    port.counters().openConnections.increment();
    port.counters().connections.increment();
    quietSinceNanos = System.nanoTime();
    long tickNanos = tickNanos();
    tick =
        channel
            .eventLoop()
            .scheduleWithFixedDelay(this::tick, tickNanos, tickNanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    if (all.remove(this)) {
      port.counters().openConnections.decrement();
    }
    if (tick != null) {
      tick.cancel(false);
    }
    if (exchange != null) {
      exchange.abandon();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    try {
      if (!isLingering) {
        append(bytes);
        serve();
      }
    } finally {
      bytes.release();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (exchange != null && channel.isWritable()) {
      exchange.writable();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    // The reader has reset the connection, or something that no reply can mend any more.
    channel.close();
  }

  SocketChannel channel() {
    return channel;
  }

  /**
   * Whether the reader has left. A process that stood still for seconds finds the requests of that
   * time before it hears that nobody waits for their replies any more.
   */
  boolean isLeft() {
    return channel instanceof EpollSocketChannel socket && socket.tcpInfo().state() != ESTABLISHED;
  }

  /** Whether the reply to this request is the connection's last. */
  boolean isClosingAfter(BlockRequest request) {
    return isDraining || !isAdmitted || request.isLast();
  }

  /** The last byte of a reply has been handed to the kernel. */
  void replied(boolean isLast) {
    exchange = null;
    quietSinceNanos = System.nanoTime();
    if (isLast || isDraining) {
      linger();
      return;
    }
    channel.config().setAutoRead(true);
    serve();
  }

  /** A reset, so that the reader cannot take a short reply for a whole one. */
  void reset() {
    channel.config().setOption(ChannelOption.SO_LINGER, 0);
    if (port.isEncrypted()) {
      // Past TLS, which would first wait for its farewell to be taken.
      channel.unsafe().close(channel.voidPromise());
    } else {
      channel.close();
    }
  }

  /** Ends this side and waits a little for the other to end its own. */
  private void linger() {
    ignoreInput();
    // Not before the last write is done: this would drop what waits.
    channel.shutdownOutput();
  }

  private void ignoreInput() {
    isLingering = true;
    pendingBytes = 0;
    quietSinceNanos = System.nanoTime();
    channel.config().setAutoRead(true);
  }

  /** On the event loop: runs the step after the delay and after the loop's pending work. */
  Future<?> later(Runnable step, long nanos) {
    return channel.eventLoop().schedule(step, nanos, TimeUnit.NANOSECONDS);
  }

  /** From any thread: runs this on the event loop; when that has ended, here and now. */
  void onLoop(Runnable step) {
    try {
      channel.eventLoop().execute(step);
    } catch (RejectedExecutionException e) {
      // The port is closed and so is the channel; what is held must still be let go of.
      step.run();
    }
  }

  /** From any thread: ends after the reply in progress, or now. */
  void drain() {
    channel
        .eventLoop()
        .execute(
            () -> {
              isDraining = true;
              if (exchange == null) {
                channel.close();
              }
            });
  }

  private void append(ByteBuf bytes) {
    int added = bytes.readableBytes();
    if (pendingBytes + added > pending.length) {
      pending = Arrays.copyOf(pending, Math.max(pending.length * 2, pendingBytes + added));
    }
    if (pendingBytes == 0 && exchange == null) {
      quietSinceNanos = System.nanoTime();
    }
    bytes.readBytes(pending, pendingBytes, added);
    pendingBytes += added;
    if (exchange != null && pendingBytes >= BlockWire.MAX_HEAD_BYTES) {
      channel.config().setAutoRead(false);
    }
  }

  /** Answers what is pending, one by one. A reply that ends at once must not nest another in it. */
  private void serve() {
    if (isServing) {
      return;
    }
    isServing = true;
    try {
      while (exchange == null && !isLingering && pendingBytes > 0 && serveOne()) {}
    } finally {
      isServing = false;
    }
  }

  /** Returns false when more bytes are needed. */
  private boolean serveOne() {
    try {
      int end = HttpHead.end(pending, scannedBytes, pendingBytes);
      if (end > BlockWire.MAX_HEAD_BYTES || (end < 0 && pendingBytes > BlockWire.MAX_HEAD_BYTES)) {
        throw new RefusedException(
            Refusal.HEAD_TOO_LARGE, "a head has at most " + BlockWire.MAX_HEAD_BYTES + " bytes");
      }
      if (end < 0) {
        scannedBytes = pendingBytes;
        return false;
      }
      HttpHead head = HttpHead.parse(pending, end);
      Role caller = requireRole();
      requireKnownHost(head);

      BlockRequest request = BlockRequest.parse(head, port.settings().defaultDeadline(), named);
      if (caller != Role.MEMBER && !request.isForReaders()) {
        throw new RefusedException(
            Refusal.FORBIDDEN, request + " needs the role member, not reader");
      }
      named = request.named();
      consume(end);
      mark(request.scope().trafficClass());
      begin(new PortExchange(this, port, request));
    } catch (HttpHead.MalformedHeadException e) {
      refuse(new Trouble(Refusal.MALFORMED, String.valueOf(e.getMessage())));
    } catch (RefusedException e) {
      refuse(e.trouble());
    }
    return true;
  }

  /** A reader asks on other connections for what nobody waits for: a mark stays. */
  private void mark(TrafficClass trafficClass) {
    if (!isMarked && !trafficClass.isForReader()) {
      isMarked = true;
      channel.config().setTrafficClass(BACKGROUND);
    }
  }

  /** Before anything else is looked at: who may not ask learns nothing, not even of mistakes. */
  private Role requireRole() throws RefusedException {
    if (port.admission() instanceof PeerAdmission.Everyone) {
      return Role.MEMBER;
    }
    if (role == null && port.isEncrypted()) {
      role = Role.of(channel.pipeline().get(SslHandler.class).engine().getSession());
    }
    if (role == null) {
      throw new RefusedException(Refusal.UNAUTHORISED, "this port needs a token of its cluster");
    }
    isDraining |= quietSinceNanos - proofExpiresNanos > 0;
    return role;
  }

  /** Checks the first request only: a browser uses a connection for one host. */
  private void requireKnownHost(HttpHead head)
      throws RefusedException, HttpHead.MalformedHeadException {
    if (!isAdmitted && port.admission() instanceof PeerAdmission.Everyone) {
      String refusal = port.settings().hostNames().refusal(head.value("host"));
      if (refusal != null) {
        throw new RefusedException(Refusal.BAD_HOST, refusal);
      }
    }
  }

  private void begin(PortExchange begun) {
    exchange = begun;
    isAdmitted =
        isAdmitted || port.connections().admit(channel.remoteAddress(), channel.localAddress());
    if (!isAdmitted) {
      begun.refuse(
          Trouble.of(new Answer.Busy(port.connections().refusal(), Duration.ofSeconds(1))));
    } else {
      begun.start();
    }
  }

  /** For a head that is no request: where the next would start is in doubt, so there is none. */
  private void refuse(Trouble trouble) {
    ByteBuf reply = channel.alloc().directBuffer(2 * ReplyHeads.HEAD_BYTES);
    String ring = trouble.refusal() == Refusal.UNAUTHORISED ? "" : port.ring().get();
    ReplyHeads.refusal(reply, trouble, "", null, ring, false, true);
    ignoreInput();
    channel.writeAndFlush(reply).addListener(written -> channel.shutdownOutput());
  }

  private void consume(int bytes) {
    System.arraycopy(pending, bytes, pending, 0, pendingBytes - bytes);
    pendingBytes -= bytes;
    scannedBytes = 0;
  }

  private void tick() {
    long now = System.nanoTime();
    long quiet = now - quietSinceNanos;
    if (exchange != null) {
      exchange.tick(now);
    } else if (isLingering) {
      closeIf(quiet > LINGER_NANOS);
    } else if (pendingBytes == 0) {
      closeIf(quiet > port.settings().idleTimeout().toNanos());
    } else if (quiet > port.settings().headTimeout().toNanos()) {
      refuse(
          new Trouble(
              Refusal.HEAD_TIMEOUT,
              "a head must be whole within " + port.settings().headTimeout().toMillis() + " ms"));
    }
  }

  private void closeIf(boolean isTime) {
    if (isTime) {
      channel.close();
    }
  }

  /** Fine enough for the shortest of its timeouts, and never a burden. */
  private long tickNanos() {
    BlockPortSettings settings = port.settings();
    long shortest =
        Math.min(
            settings.idleTimeout().toNanos(),
            Math.min(settings.headTimeout().toNanos(), settings.stallTimeout().toNanos()));
    return Math.clamp(shortest / 4, 10_000_000, 1_000_000_000);
  }
}
