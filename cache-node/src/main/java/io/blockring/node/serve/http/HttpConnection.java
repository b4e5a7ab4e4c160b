package io.blockring.node.serve.http;

import io.blockring.client.credentials.Role;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.peer.HttpHead.MalformedHeadException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.FileRegion;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One connection of the S3 port or the block port. It cuts the input into requests, has them
 * answered one after the other, and writes the replies. It holds at most a head and one read behind
 * the head; a client that sends more is not read from meanwhile. Use it on its event loop only,
 * except where a method says otherwise.
 */
public abstract class HttpConnection extends ChannelInboundHandlerAdapter {
  /** How long a closing side waits for the other side's end, so that its last reply is not lost. */
  private static final long LINGER_NANOS = 1_000_000_000;

  /** How long a client may go on sending a body that nobody reads. */
  private static final long DISCARD_NANOS = 5 * LINGER_NANOS;

  /** A client that moves too few bytes for this long may lose its permits to others. */
  private static final long SLOW_NANOS = 2_000_000_000;

  /**
   * The limits of a client.
   *
   * @param idle between two requests
   * @param head from a head's first byte to its last
   * @param stall without a byte of a reply taken, or of a body sent
   */
  public record Limits(int maxHeadBytes, Duration idle, Duration head, Duration stall) {}

  /** Why a head is refused. */
  public enum BadHead {
    MALFORMED,
    TOO_LARGE,
    TOO_SLOW
  }

  private final DuplexChannel channel;
  private final String address;
  private final Limits limits;
  private final ConnectionLimit connections;
  private final boolean isEncrypted;
  private final ReadTrace trace;
  private byte[] pending = new byte[1024];
  private int pendingBytes;
  private int scannedBytes;
  private @Nullable RequestBody body;
  private @Nullable Future<?> tick;
  private long quietSinceNanos;
  private long bodyMovedNanos;
  private boolean isReplying;
  private boolean isServing;
  private boolean isLingering;
  private boolean isHeadWaiting;
  private boolean hasWritten;
  private long lastProgress;
  private volatile boolean isAdmitted;
  private volatile boolean isDraining;

  protected HttpConnection(DuplexChannel channel, Limits limits, ConnectionLimit connections) {
    this.channel = channel;
    InetAddress client =
        channel instanceof SocketChannel tcp
            ? tcp.remoteAddress().getAddress()
            : channel.parent().attr(HttpPort.OWN_ADDRESS).get().getAddress();
    this.address = client.getHostAddress();
    this.limits = limits;
    this.connections = connections;
    // A Unix socket has TLS only for its handshake.
    this.isEncrypted =
        channel instanceof SocketChannel && channel.pipeline().get(SslHandler.class) != null;
    this.trace = new ReadTrace(client, new SendState.Probe(channel), System::currentTimeMillis);
  }

  /** Begins to answer a request. The answer ends with {@link #replied} or {@link #reset}. */
  protected abstract void onRequest(byte[] head) throws MalformedHeadException;

  /** Like {@link #onRequest}. The reply must be the last: the next request's start is in doubt. */
  protected abstract void onBadHead(BadHead kind, String message);

  /**
   * Called about once a second during a reply.
   *
   * @param isStalled whether the client has taken no byte for too long: reset it
   */
  protected abstract void onTick(long nowNanos, boolean isStalled);

  /** Called once, when the connection is gone. */
  protected abstract void onClosed();

  @Override
  public final void channelActive(ChannelHandlerContext context) {
    quietSinceNanos = System.nanoTime();
    Duration shortest = Collections.min(List.of(limits.idle, limits.head, limits.stall));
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
    trace.ended();
    onClosed();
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

  /** Whether this process encrypts the bytes, so that the kernel cannot send files by itself. */
  public final boolean isEncrypted() {
    return isEncrypted;
  }

  /** See {@link ConnectionLimit#admit}. Any thread may call this. */
  public final boolean admit(Role role, String credential) {
    if (!isAdmitted) {
      isAdmitted = connections.admit(channel, role, credential);
    }
    return isAdmitted;
  }

  protected final boolean isAdmitted() {
    return isAdmitted;
  }

  /** Whether the connection ends after the current reply. Any thread may call this. */
  public final boolean isDraining() {
    return isDraining;
  }

  /** Returns the body that follows the current request's head, or null when there is none. */
  protected final @Nullable RequestBody openBody(HttpHead head) throws MalformedHeadException {
    body = RequestBody.of(head, this, limits.stall);
    if (body != null) {
      bodyMovedNanos = System.nanoTime();
    }
    return body;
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
    written.addListener(
        done -> {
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
  public final void replied(boolean isLast) {
    trace.ended();
    isReplying = false;
    quietSinceNanos = System.nanoTime();
    if (isLast || isDraining) {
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
    channel
        .eventLoop()
        .schedule(step, 0, TimeUnit.NANOSECONDS)
        .addListener(
            turn -> {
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
  protected final void drain() {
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
      channel.config().setAutoRead(pendingBytes <= limits.maxHeadBytes);
    } finally {
      isServing = false;
    }
  }

  /** Returns false when more bytes are needed. */
  private boolean serveOne() {
    try {
      int end = HttpHead.end(pending, scannedBytes, pendingBytes);
      if ((end < 0 ? pendingBytes : end) > limits.maxHeadBytes) {
        refuse(BadHead.TOO_LARGE, "a head has at most " + limits.maxHeadBytes + " bytes");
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
      refuse(BadHead.MALFORMED, String.valueOf(e.getMessage()));
    }
    return true;
  }

  private void refuse(BadHead kind, String message) {
    isReplying = true;
    onBadHead(kind, message);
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
    if (body != null && body.isMoving()) {
      bodyMovedNanos = now;
    }
    long quiet = now - quietSinceNanos;
    if (isReplying) {
      onTick(now, quiet > limits.stall.toNanos());
    } else if (isLingering) {
      closeIf(quiet > (body == null ? LINGER_NANOS : DISCARD_NANOS));
    } else if (pendingBytes == 0) {
      closeIf(quiet > limits.idle.toNanos());
    } else if (quiet > limits.head.toNanos()) {
      refuse(BadHead.TOO_SLOW, "a head must be whole within " + limits.head.toMillis() + " ms");
    }
  }

  /** Whether the current reply has waited for its client for 2 s. Call it in {@link #onTick}. */
  protected final boolean isSlow(long nowNanos) {
    return nowNanos - quietSinceNanos > SLOW_NANOS
        || (body != null && nowNanos - bodyMovedNanos > SLOW_NANOS);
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
