package io.blockring.origin.remote;

import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.origin.LentBytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends the body of one request. The caller's thread hands whole pieces to the event loop. The loop
 * encrypts a slice only when the socket has taken the one before.
 */
final class BodySender {
  private static final int SLICE_BYTES = 256 * 1024;
  private static final long MAX_STALL_NANOS = Duration.ofMinutes(1).toNanos();

  private final Channel channel;
  private final Exchange exchange;
  private final Http.Content content;
  private final BooleanSupplier mayEnd;
  private final ChannelPromise end;
  private final AtomicLong left;
  private byte[] copied = new byte[0];
  private volatile boolean isSending;
  private volatile boolean isBroken;
  private volatile long movedNanos;

  /**
   * @param end learns what has become of the last slice
   */
  BodySender(
      Channel channel,
      Exchange exchange,
      Http.Content content,
      BooleanSupplier mayEnd,
      ChannelPromise end) {
    this.channel = channel;
    this.exchange = exchange;
    this.content = content;
    this.mayEnd = mayEnd;
    this.end = end;
    this.left = new AtomicLong(content.length());
  }

  /** Returns when the socket has the whole body, or the server wants no more. */
  void run() throws IOException {
    long stall = Math.min(MAX_STALL_NANOS, exchange.timeoutNanos());
    while (!exchange.isRefused() && !isBroken && left.get() > 0) {
      Loaded piece = next();
      if (piece == null) {
        throw new IOException("the request's body ended " + left + " bytes early");
      }
      isSending = true;
      sendSoon(piece);
      while (!exchange.await(
          () -> !isSending || exchange.isRefused(), movedNanos + stall - System.nanoTime())) {
        if (System.nanoTime() - movedNanos >= stall) {
          throw new SocketTimeoutException("the server takes no more of the request's body");
        }
      }
    }
  }

  private @Nullable Loaded next() throws IOException {
    if (content.bytes() instanceof LentBytes lent) {
      return lent.next();
    }
    int most = (int) Math.min(SLICE_BYTES, left.get());
    copied = copied.length < most ? new byte[most] : copied;
    int count = content.bytes().read(copied, 0, most);
    if (count < 0) {
      return null;
    }
    ByteBuf direct = channel.alloc().directBuffer(count).writeBytes(copied, 0, count);
    return new Loaded(direct.nioBuffer(), direct::release);
  }

  private void sendSoon(Loaded piece) {
    movedNanos = System.nanoTime();
    channel.eventLoop().execute(() -> sendSlice(piece));
  }

  private void sendSlice(Loaded piece) {
    ByteBuffer bytes = piece.bytes();
    int count = Math.min(SLICE_BYTES, bytes.remaining());
    if (left.get() == count && !mayEnd.getAsBoolean()) {
      sent(piece, false);
      return;
    }
    ByteBuf slice = Unpooled.wrappedBuffer(bytes.slice(bytes.position(), count));
    bytes.position(bytes.position() + count);
    ChannelFuture written =
        left.addAndGet(-count) == 0
            ? channel.writeAndFlush(new DefaultLastHttpContent(slice), end)
            : channel.writeAndFlush(slice);
    written.addListener(_ -> sent(piece, written.isSuccess()));
  }

  private void sent(Loaded piece, boolean isSuccess) {
    isBroken = !isSuccess;
    if (isSuccess && content.bytes() instanceof LentBytes lent) {
      lent.advanced();
    }
    if (isSuccess && piece.bytes().hasRemaining() && !exchange.isRefused()) {
      sendSoon(piece);
    } else {
      piece.close();
      isSending = false;
      exchange.wake();
    }
  }
}
