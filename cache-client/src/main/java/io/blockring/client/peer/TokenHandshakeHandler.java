package io.blockring.client.peer;

import io.blockring.client.credentials.Role;
import io.blockring.client.credentials.TokenHandshake;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link TokenHandshake} on a connected Netty channel, and then leaves the pipeline. A
 * handshake that fails or takes more than 10 s closes the channel. A caller gets a {@link
 * ProtocolException} when the tokens do not match.
 */
public final class TokenHandshakeHandler extends ByteToMessageDecoder {
  private static final int TIMEOUT_SECONDS = 10;

  private static final String TOO_SLOW = "no token handshake within " + TIMEOUT_SECONDS + " s";

  private final TokenHandshake handshake;
  private final Consumer<@Nullable Role> onEnd;
  private final boolean isNode;
  private @Nullable Future<?> timeout;
  private boolean hasBegun;

  /**
   * @param onEnd gets the role of the other end. The role is null for a caller that begins without
   *     a handshake: the port refuses that caller in the port's own protocol.
   */
  public TokenHandshakeHandler(TokenHandshake handshake, Consumer<@Nullable Role> onEnd) {
    this.handshake = handshake;
    this.onEnd = onEnd;
    this.isNode = handshake.greeting() == null;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    Runnable giveUp = () -> fail(context, new IOException(TOO_SLOW));
    timeout = context.executor().schedule(giveUp, TIMEOUT_SECONDS, TimeUnit.SECONDS);
    send(context, handshake.greeting());
  }

  @Override
  protected void handlerRemoved0(ChannelHandlerContext context) {
    if (timeout != null) {
      timeout.cancel(false);
    }
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (isNode && !hasBegun && in.getByte(in.readerIndex()) != TokenHandshake.PROTOCOL.charAt(0)) {
      end(context);
      return;
    }
    hasBegun = true;
    try {
      String line = nextLine(in);
      if (line != null) {
        send(context, handshake.answer(line));
      }
    } catch (IOException e) {
      in.skipBytes(in.readableBytes());
      String reason = String.valueOf(e.getMessage());
      fail(context, reason.endsWith(TOO_SLOW) ? e : new ProtocolException(reason));
    }
    if (handshake.role() != null) {
      end(context);
    }
  }

  private @Nullable String nextLine(ByteBuf in) throws IOException {
    int scanned = Math.min(in.readableBytes(), TokenHandshake.MAX_LINE_BYTES);
    int length = in.bytesBefore(scanned, (byte) '\n');
    if (length >= 0) {
      return in.readSlice(length + 1).toString(0, length, StandardCharsets.US_ASCII);
    }
    // A control port that asks for no token begins with a binary frame.
    if (scanned == TokenHandshake.MAX_LINE_BYTES || in.getByte(in.readerIndex()) < ' ') {
      throw new IOException(isNode ? "not a line of a handshake" : TokenHandshake.NOT_A_MEMBER);
    }
    return null;
  }

  private void end(ChannelHandlerContext context) {
    onEnd.accept(handshake.role());
    context.pipeline().remove(this);
  }

  private void fail(ChannelHandlerContext context, IOException reason) {
    if (isNode) {
      send(context, TokenHandshake.REFUSED + reason.getMessage());
    } else {
      context.fireExceptionCaught(reason);
    }
    context.close();
  }

  private static void send(ChannelHandlerContext context, @Nullable String line) {
    if (line != null) {
      context.writeAndFlush(ByteBufUtil.writeAscii(context.alloc(), line + "\n"));
    }
  }
}
