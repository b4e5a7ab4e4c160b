package io.blockring.origin.remote;

import io.blockring.client.flow.TimerWheel;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Hands one answer from an event loop to the thread that waits for it. The loop puts the body
 * straight into the reader's buffer, and wakes the reader when that is full. Without a buffer it
 * keeps a few pieces, and then stops reading from the socket.
 */
final class Exchange implements Download.Source {
  private static final int MAX_QUEUED_BYTES = 256 * 1024;
  private static final int MAX_QUEUED_PIECES = 32;
  private static final int MAX_RECORD_BYTES = 16 * 1024;
  private static final ByteBuffer NO_ROOM = ByteBuffer.allocate(0);

  private final Channel channel;
  private final long timeoutNanos;

  // This object's monitor guards all fields below.
  private final Deque<ByteBuf> queued = new ArrayDeque<>();
  private int queuedBytes;
  private long announcedBytes;
  private boolean isInPlace;
  private ByteBuffer room = NO_ROOM;
  private @Nullable ResponseHead head;
  private @Nullable Throwable failure;
  private boolean isContinued;
  private boolean isWhole;
  private @Nullable Thread waiter;
  private BooleanSupplier awaited = () -> false;

  Exchange(Channel channel, long timeoutNanos) {
    this.channel = channel;
    this.timeoutNanos = timeoutNanos;
  }

  /** Takes a head, which may be a preliminary one. */
  synchronized void received(HttpResponse response) {
    isContinued = true;
    if (response.status().code() >= 200) {
      Map<String, String> headers = new HashMap<>();
      for (Map.Entry<String, String> header : response.headers()) {
        String name = header.getKey().toLowerCase(Locale.ROOT);
        // Readers get these headers, and some take a bare CR for the end of a line.
        String value = header.getValue().replace('\r', ' ');
        headers.merge(name.replace('\r', ' '), value, (one, other) -> one + "," + other);
      }
      head = new ResponseHead(response.status().code(), headers);
      announcedBytes =
          HttpUtil.isTransferEncodingChunked(response)
              ? 0
              : HttpUtil.getContentLength(response, 0L);
    }
  }

  /** Takes a piece of the body. Returns whether the answer is whole, which frees its connection. */
  synchronized boolean received(HttpContent piece) {
    if (head == null || failure != null) {
      return false;
    }
    isWhole = piece instanceof LastHttpContent;
    announcedBytes -= piece.content().readableBytes();
    if (isInPlace) {
      room.position(room.position() + piece.content().readableBytes());
    } else if (piece.content().isReadable()) {
      queuedBytes += piece.content().readableBytes();
      queued.add(piece.content().retain());
    }
    drain();
    return isWhole;
  }

  /**
   * Decrypts records into the reader's buffer if they lie within it and within the body. The codec
   * then only counts them. Returns false if the TLS handler has more to do.
   */
  synchronized boolean decrypt(SSLEngine engine, ByteBuf records, ChannelHandlerContext next)
      throws SSLException {
    long space = Math.min(room.remaining(), announcedBytes) - MAX_RECORD_BYTES;
    if (records.readableBytes() >= space || !room.isDirect() || failure != null) {
      return false;
    }
    ByteBuffer plain = room.slice();
    SSLEngineResult result = engine.unwrap(records.nioBuffer(), plain);
    records.skipBytes(result.bytesConsumed());
    isInPlace = true;
    next.fireChannelRead(Unpooled.wrappedBuffer(plain.flip()));
    isInPlace = false;
    return !records.isReadable()
        && !engine.isInboundDone()
        && result.getHandshakeStatus() == SSLEngineResult.HandshakeStatus.NOT_HANDSHAKING;
  }

  private void drain() {
    while (room.hasRemaining() && !queued.isEmpty()) {
      ByteBuf first = queued.getFirst();
      int count = Math.min(room.remaining(), first.readableBytes());
      first.readBytes(room.slice(room.position(), count));
      room.position(room.position() + count);
      queuedBytes -= count;
      if (!first.isReadable()) {
        queued.removeFirst().release();
      }
    }
    if (!isWhole) {
      channel
          .config()
          .setAutoRead(queuedBytes < MAX_QUEUED_BYTES && queued.size() < MAX_QUEUED_PIECES);
    }
  }

  /** Notes that no more will arrive. The reader still gets what has arrived. */
  synchronized void failed(Throwable cause) {
    failure = failure == null ? cause : failure;
  }

  /** Wakes the waiting thread if it has what it waits for. */
  void wake() {
    Thread due = null;
    synchronized (this) {
      if (isDue()) {
        due = waiter;
        waiter = null;
      }
    }
    LockSupport.unpark(due);
  }

  private synchronized boolean isDue() {
    return failure != null || awaited.getAsBoolean();
  }

  /** Waits for a condition or a failure. Returns false when the time is over first. */
  boolean await(BooleanSupplier condition, long nanos) throws InterruptedIOException {
    for (long end = System.nanoTime() + nanos; !Thread.currentThread().isInterrupted(); ) {
      long left = end - System.nanoTime();
      synchronized (this) {
        awaited = condition;
        waiter = isDue() || left <= 0 ? null : Thread.currentThread();
        if (waiter == null) {
          return isDue();
        }
      }
      TimerWheel.park(left, this::isDue);
    }
    throw new InterruptedIOException("interrupted");
  }

  /** Returns whether the server has answered {@code Expect: 100-continue} in any way. */
  synchronized boolean isContinued() {
    return isContinued;
  }

  /** Returns whether the rest of the request's body is of no use any more. */
  synchronized boolean isRefused() {
    return failure != null || isWhole || (head != null && head.status() >= 300);
  }

  ResponseHead awaitHead() throws IOException {
    await(() -> head != null, timeoutNanos);
    synchronized (this) {
      if (head == null) {
        throw failure == null ? new SocketTimeoutException("no answer came") : broken(failure);
      }
      return head;
    }
  }

  @Override
  public int read(ByteBuffer target, boolean isEager, long nanos) throws IOException {
    int start = target.position();
    synchronized (this) {
      room = target;
      drain();
    }
    try {
      await(
          () -> isWhole || !target.hasRemaining() || (isEager && target.position() > start), nanos);
    } finally {
      synchronized (this) {
        room = NO_ROOM;
      }
    }
    return target.position() > start ? target.position() - start : withoutBytes();
  }

  private synchronized int withoutBytes() throws IOException {
    if (queued.isEmpty() && failure != null) {
      throw broken(failure);
    }
    return queued.isEmpty() && isWhole ? -1 : 0;
  }

  private static IOException broken(Throwable cause) {
    return new IOException(HostNetwork.whyNoAnswer(cause), cause);
  }

  @Override
  public long timeoutNanos() {
    return timeoutNanos;
  }

  @Override
  public synchronized void close() {
    if (!isWhole || !queued.isEmpty()) {
      failed(new ClosedChannelException());
    }
    queued.forEach(ByteBuf::release);
    queued.clear();
    if (!isWhole) {
      channel.close();
    }
  }
}
