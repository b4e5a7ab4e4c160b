package io.blockring.node.serve.http;

import io.blockring.client.credentials.Role;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.peer.HttpHead.MalformedHeadException;
import io.blockring.client.peer.Refusal;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.FileRegion;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One connection of an {@link HttpPort}. It cuts the input into requests, has them answered one
 * after the other, and writes the replies. It holds at most a head and one read behind the head; a
 * client that sends more is not read from meanwhile. Use it on its event loop only, except where a
 * method says otherwise.
 */
public abstract class HttpConnection extends ChannelInboundHandlerAdapter {
  private static final int TCP_ESTABLISHED = 1;

  /** How long a closing side waits for the other side's end, so that its last reply is not lost. */
  private static final long LINGER_NANOS = 1_000_000_000;

  /** How long a client may go on sending a body that nobody reads. */
  private static final long DISCARD_NANOS = 5 * LINGER_NANOS;

  /** A client that moves too few bytes for this long may lose its permits to others. */
  private static final long SLOW_NANOS = 2_000_000_000;

  /** The answer to the current request. It is called on the event loop. */
  public interface Exchange {
    /**
     * Called about once a second.
     *
     * @param isStalled whether the client has taken no byte for too long: the connection is reset
     *     next
     */
    void tick(long nowNanos, boolean isStalled);

    /** The connection takes bytes again. */
    default void writable() {}

    /** Called once: after the last byte of the reply, or when the connection is gone. */
    void ended(boolean isGone);
  }

  private final DuplexChannel channel;
  private final String address;
  private final HttpPort port;
  private final PortSettings limits;
  private final boolean isEncrypted;
  private final ReadTrace trace;
  private byte[] pending = new byte[1024];
  private int pendingBytes;
  private int scannedBytes;
  private @Nullable Exchange exchange;
  private @Nullable RequestBody body;
  private @Nullable Future<?> tick;
  private long quietSinceNanos;
  private boolean isReplying;
  private boolean isServing;
  private boolean isLingering;
  private boolean isHeadWaiting;
  private boolean hasWritten;
  private long lastProgress;
  private boolean isAdmitted;
  private volatile boolean isDraining;

  protected HttpConnection(HttpPort port, DuplexChannel channel) {
    this.channel = channel;
    InetAddress client =
        channel instanceof SocketChannel tcp
            ? tcp.remoteAddress().getAddress()
            : channel.parent().attr(HttpPort.OWN_ADDRESS).get().getAddress();
    this.address = client.getHostAddress();
    this.port = port;
    this.limits = port.settings;
    // A Unix socket has TLS only for its handshake.
    this.isEncrypted =
        channel instanceof SocketChannel && channel.pipeline().get(SslHandler.class) != null;
    this.trace = new ReadTrace(client, new SendState.Probe(channel), System::currentTimeMillis);
  }

  /** Begins to answer a request. The answer ends with {@link #replied} or {@link #reset}. */
  protected abstract void onRequest(byte[] head) throws MalformedHeadException, RefusedException;

  /** Like {@link #onRequest}, for a head that was refused. This reply is the last. */
  protected abstract void onBadHead(RefusedException reason);

  /** Makes this exchange the current one, until it has ended. */
  protected final <E extends Exchange> E begin(E next) {
    exchange = next;
    return next;
  }

  protected final @Nullable Exchange exchange() {
    return exchange;
  }

  private void endExchange(boolean isGone) {
    trace.ended();
    Exchange last = exchange;
    exchange = null;
    if (last != null) {
      last.ended(isGone);
    }
  }

  @Override
  public final void channelWritabilityChanged(ChannelHandlerContext context) {
    if (exchange != null && channel.isWritable()) {
      exchange.writable();
    }
  }

  @Override
  public final void channelActive(ChannelHandlerContext context) {
    quietSinceNanos = System.nanoTime();
    Duration shortest =
        Collections.min(
            List.of(limits.idleTimeout(), limits.headTimeout(), limits.stallDeadline()));
    long nanos = Math.clamp(shortest.toNanos() / 4, 10_000_000, 1_000_000_000);
    tick =
        channel.eventLoop().scheduleWithFixedDelay(this::tick, nanos, nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public final void channelUnregistered(ChannelHandlerContext context) {
    if (tick != null) {
      tick.cancel(false);
    }
    if (body != null) {
      body.fail("the client closed its connection");
    }
    isLingering = true; // A reply that ends later must not start a request that waits behind it.
    port.counters().openConnections.decrement();
    endExchange(true);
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

  /** A client that ends its output has left. It must not take a short reply for a whole one. */
  @Override
  public final void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent && isReplying) {
      reset();
    } else {
      closeIf(event instanceof ChannelInputShutdownEvent);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    // The reader has reset the connection, or it failed in a way that no reply can mend.
    channel.close();
  }

  public final DuplexChannel channel() {
    return channel;
  }

  /** Returns the client's IP address, on any thread. */
  public final String address() {
    return address;
  }

  /** Returns where replies note what they read. Any thread may call this. */
  public final ReadTrace trace() {
    return trace;
  }

  /** Asks the kernel, on any thread. After a freeze, the event loop may not have seen the end. */
  public final boolean hasClientLeft() {
    try {
      return !channel.isActive()
          || (channel instanceof EpollSocketChannel tcp
              && tcp.tcpInfo().state() != TCP_ESTABLISHED);
    } catch (ChannelException closedMeanwhile) {
      return true;
    }
  }

  /** Whether this process encrypts the bytes, so that the kernel cannot send files by itself. */
  public final boolean isEncrypted() {
    return isEncrypted;
  }

  /** See {@link ConnectionLimit#admit}. */
  public final void admit(Role role, String credential) throws RefusedException {
    if (!isAdmitted && !port.connectionLimit().admit(channel, role, credential)) {
      throw new RefusedException(Refusal.BUSY, port.connectionLimit().refusal());
    }
    isAdmitted = true;
  }

  /** See {@link HostNames}. */
  public final void requireKnownHost(HttpHead head) throws RefusedException {
    String refusal = limits.hostNames().refusal(head.joined("host"));
    if (refusal != null) {
      throw new RefusedException(Refusal.BAD_HOST, refusal);
    }
  }

  protected final boolean isAdmitted() {
    return isAdmitted;
  }

  /** Makes the current reply the last one. Any thread may call this. */
  public final void closeAfterReply() {
    isDraining = true;
  }

  /** Begins the text of a reply's head. */
  public static StringBuilder newHead(int status) {
    String phrase = HttpResponseStatus.valueOf(status).reasonPhrase();
    return new StringBuilder(640).append("HTTP/1.1 ").append(status).append(' ').append(phrase);
  }

  /** Ends the previous line of a head, and starts a field. */
  public static StringBuilder field(StringBuilder head, String name) {
    return head.append("\r\n").append(name).append(": ");
  }

  /**
   * Ends a head, which says whether its reply is the last. The request's thread may call this too.
   *
   * @param spareBytes the room that the caller needs behind the head
   */
  public final ByteBuf encode(StringBuilder head, int spareBytes) {
    if (!port.keepsConnections || (body != null && !body.isComplete())) {
      closeAfterReply();
    }
    head.append(isDraining ? "\r\nConnection: close\r\n\r\n" : "\r\n\r\n");
    // One call writes the head, because each call on a direct buffer has a cost.
    byte[] bytes = head.toString().getBytes(StandardCharsets.ISO_8859_1);
    // The pool would set up a cache for each virtual thread.
    return spareBytes == 0 && Thread.currentThread().isVirtual()
        ? Unpooled.wrappedBuffer(bytes)
        : buffer(bytes.length + spareBytes).writeBytes(bytes);
  }

  /** Expects the body that this head announces, if any. */
  final void openBody(HttpHead head) throws MalformedHeadException {
    body = RequestBody.of(head, this, limits.stallDeadline());
  }

  /** See {@link RequestBody}. The connection is kept only if the body is read to its end. */
  public final InputStream requestBody() {
    return body == null ? InputStream.nullInputStream() : body;
  }

  /** Allocates a direct buffer from the connection's pool. */
  public final ByteBuf buffer(int bytes) {
    return channel.alloc().directBuffer(bytes);
  }

  /**
   * Writes a buffer or a file region.
   *
   * @param end called with true when the kernel has it all, with false when the connection died
   */
  public final void write(Object message, boolean isFlushed, Consumer<Boolean> end) {
    if (!channel.isActive()) {
      // The loop may have ended, and would call no listener.
      ReferenceCountUtil.release(message);
      end.accept(false);
      return;
    }
    // A head and a file are two system calls. Corked, they share a packet and wake the reader once.
    boolean isCorked = isHeadWaiting && message instanceof FileRegion;
    isHeadWaiting = false;
    if (isCorked) {
      cork(true);
    }
    ChannelFuture written = isFlushed ? channel.writeAndFlush(message) : channel.write(message);
    if (isCorked) {
      cork(false);
    }
    written.addListener(done -> {
      hasWritten = true;
      end.accept(done.isSuccess());
    });
  }

  /**
   * Queues a reply's head. The head leaves with the next {@link #write}, which reports failures.
   */
  public final void writeHead(ByteBuf head) {
    if (channel.isActive()) {
      channel.write(head, channel.voidPromise());
      isHeadWaiting = true;
    } else {
      head.release();
    }
  }

  private void cork(boolean isOn) {
    if (channel instanceof EpollSocketChannel socket && socket.isOpen()) {
      socket.config().setTcpCork(isOn);
    }
  }

  /** The last byte of a reply has been handed to the kernel. */
  public final void replied() {
    endExchange(false);
    isReplying = false;
    quietSinceNanos = System.nanoTime();
    if (isDraining) {
      // A close with unread input would be a reset, and could cost the client its reply.
      isLingering = true;
      pendingBytes = 0;
      channel.config().setAutoRead(true);
      channel.shutdownOutput();
      return;
    }
    if (body != null) {
      body = null;
      pending = Arrays.copyOf(pending, pendingBytes);
    }
    serve();
  }

  /** Resets the connection, from any thread, so that a short reply does not look whole. */
  public final void reset() {
    ConnectionLimit.reset(channel);
  }

  /** Runs the step on the event loop, after the delay and the loop's pending work. */
  public final Future<?> later(Runnable step, long nanos) {
    return channel.eventLoop().schedule(step, nanos, TimeUnit.NANOSECONDS);
  }

  /**
   * Goes on with a transfer after the loop's pending work. If the loop ends before that, the
   * transfer's end gets false, so that its owner stops waiting and releases its bytes.
   */
  final void nextTurn(Runnable step, Consumer<Boolean> end) {
    later(step, 0)
        .addListener(turn -> {
          if (turn.isCancelled()) {
            end.accept(false);
          }
        });
  }

  /** Runs a step on the event loop, from any thread. After the loop has ended, runs it here. */
  public final void onLoop(Runnable step) {
    try {
      channel.eventLoop().execute(step);
    } catch (RejectedExecutionException e) {
      // The port is closed and so is the channel; the step must still release what it holds.
      step.run();
    }
  }

  /**
   * Ends the connection after the current reply, or now if there is none. Any thread may call this.
   */
  final void drain() {
    isDraining = true;
    onLoop(() -> closeIf(!isReplying && !isLingering));
  }

  private void append(ByteBuf bytes) {
    int added = bytes.readableBytes();
    if (pendingBytes + added > pending.length) {
      pending = Arrays.copyOf(pending, Math.max(pending.length * 2, pendingBytes + added));
    }
    if (pendingBytes == 0 && !isReplying) {
      quietSinceNanos = System.nanoTime();
    }
    bytes.readBytes(pending, pendingBytes, added);
    pendingBytes += added;
  }

  /** Uses the pending input. A reply that ends within this call must not nest the next one. */
  final void serve() {
    if (isServing || isLingering) {
      return;
    }
    isServing = true;
    try {
      while (!isReplying && pendingBytes > 0 && serveOne()) {}
      if (body != null) {
        consume(body.offer(pending, pendingBytes));
      }
      channel.config().setAutoRead(pendingBytes <= BlockWire.MAX_HEAD_BYTES);
    } finally {
      isServing = false;
    }
  }

  /** Returns false when more bytes are needed. */
  private boolean serveOne() {
    try {
      int end = HttpHead.end(pending, scannedBytes, pendingBytes);
      if ((end < 0 ? pendingBytes : end) > BlockWire.MAX_HEAD_BYTES) {
        refuse(Refusal.HEAD_TOO_LARGE, "a head has at most " + BlockWire.MAX_HEAD_BYTES + " bytes");
      } else if (end < 0) {
        scannedBytes = pendingBytes;
        return false;
      } else {
        byte[] head = Arrays.copyOf(pending, end);
        consume(end);
        isReplying = true;
        onRequest(head);
      }
    } catch (MalformedHeadException e) {
      refuse(Refusal.MALFORMED, String.valueOf(e.getMessage()));
    } catch (RefusedException e) {
      refuse(e.refusal, String.valueOf(e.getMessage()));
    }
    return true;
  }

  private void refuse(Refusal kind, String message) {
    isReplying = true;
    closeAfterReply(); // The next request's start is in doubt.
    onBadHead(new RefusedException(kind, message));
  }

  private void consume(int bytes) {
    System.arraycopy(pending, bytes, pending, 0, pendingBytes - bytes);
    pendingBytes -= bytes;
    scannedBytes = 0;
  }

  private void tick() {
    long now = System.nanoTime();
    if (isReplying && isMoving()) {
      quietSinceNanos = now;
    }

    long quiet = now - quietSinceNanos;
    if (isReplying) {
      boolean isStalled = quiet > limits.stallDeadline().toNanos();
      if (exchange != null) {
        exchange.tick(now, isStalled);
      }
      if (isStalled) {
        reset();
      }
    } else if (isLingering) {
      closeIf(quiet > (body == null ? LINGER_NANOS : DISCARD_NANOS));
    } else if (pendingBytes == 0) {
      closeIf(quiet > limits.idleTimeout().toNanos());
    } else if (quiet > limits.headTimeout().toNanos()) {
      refuse(
          Refusal.HEAD_TIMEOUT,
          "a head must be whole within " + limits.headTimeout().toMillis() + " ms");
    }
  }

  /** Whether the current reply has waited for its client for 2 s. Call it in a tick. */
  final boolean isSlow(long nowNanos) {
    return nowNanos - quietSinceNanos > SLOW_NANOS
        || (body != null && body.waitedNanos(nowNanos) > SLOW_NANOS);
  }

  /** Whether the client took a byte since the last tick, or no byte waits for the client. */
  private boolean isMoving() {
    ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
    long progress = waiting == null || waiting.isEmpty() ? -1 : waiting.currentProgress();
    boolean isMoving = hasWritten || progress < 0 || progress != lastProgress;
    hasWritten = false;
    lastProgress = progress;
    return isMoving;
  }

  private void closeIf(boolean isTime) {
    if (isTime) {
      channel.close();
    }
  }
}
