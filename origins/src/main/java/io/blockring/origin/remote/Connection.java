package io.blockring.origin.remote;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockring.origin.OriginWriter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.PrematureChannelClosureException;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.IdleStateEvent;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.time.Duration;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** One HTTP/1.1 connection of {@link Http}. It carries one request at a time. */
final class Connection extends SimpleChannelInboundHandler<HttpObject> {

  /** Some servers ignore {@code Expect: 100-continue}, and wait for the body. */
  private static final long CONTINUE_NANOS = Duration.ofSeconds(3).toNanos();

  /** The scheme, the host and the port that this connection leads to. */
  final String server;

  /** The proxy that reads the requests; null for none, and within a tunnel. */
  @Nullable URI proxy;

  final Channel channel;
  private final Deque<Connection> idle;
  private volatile @Nullable Exchange exchange;
  private volatile boolean hasBody;

  // Only the event loop uses these two.
  private boolean isReusable;
  private boolean isKeptAlive;

  /**
   * @param idle the pool in which the connection waits after a whole answer
   */
  Connection(String server, Channel channel, Deque<Connection> idle) {
    this.server = server;
    this.channel = channel;
    this.idle = idle;
  }

  /** Returns the handler for BoringSSL that lies next to the codec. */
  SslHandler decryptingInPlace(SSLEngine engine) {
    return new SslHandler(engine) {
      @Override
      protected void decode(ChannelHandlerContext context, ByteBuf records, List<Object> out)
          throws SSLException {
        Exchange own = exchange;
        if (own == null || !own.decrypt(engine, records, context)) {
          super.decode(context, records, out);
        }
      }
    };
  }

  /** Sends a request, and waits for the head of its answer. */
  Download<ResponseHead> send(
      HttpRequest request, Http.@Nullable Content content, long timeoutNanos) throws IOException {
    if (proxy != null && proxy.getUserInfo() != null) {
      String user =
          proxy.getUserInfo().contains(":") ? proxy.getUserInfo() : proxy.getUserInfo() + ":";
      String encoded = Base64.getEncoder().encodeToString(user.getBytes(UTF_8));
      request.headers().set("Proxy-Authorization", "Basic " + encoded);
    }
    Exchange own = new Exchange(channel, timeoutNanos);
    hasBody = content != null && content.length() > 0;
    exchange = own;
    try {
      if (!channel.isActive()) {
        throw new ConnectException("the server has closed the connection");
      }
      boolean isLast =
          !HttpUtil.isKeepAlive(request) || request.method().equals(HttpMethod.CONNECT);
      ChannelPromise sent =
          channel.newPromise().addListener(end -> isReusable = end.isSuccess() && !isLast);
      BooleanSupplier isWanted = OriginWriter.IS_WANTED.orElse(() -> true);
      if (content == null || content.length() == 0) {
        channel.eventLoop().execute(() -> sendWithoutBody(request, isWanted, sent));
      } else {
        channel.write(request);
        if (HttpUtil.is100ContinueExpected(request)) {
          channel.flush();
          own.await(own::isContinued, CONTINUE_NANOS);
        }
        new BodySender(channel, own, content, () -> mayEnd(isWanted), sent).run();
      }
      ResponseHead head = own.awaitHead();
      if (head.status() == HttpResponseStatus.PROXY_AUTHENTICATION_REQUIRED.code()) {
        throw new ConnectException(
            "the proxy wants another user and password than its variable has");
      }
      return new Download<>(head, own);
    } catch (IOException | RuntimeException e) {
      own.close();
      throw e;
    }
  }

  private boolean mayEnd(BooleanSupplier isWanted) {
    if (isWanted.getAsBoolean()) {
      return true;
    }
    channel.pipeline().fireExceptionCaught(new ConnectException("the request is too late"));
    return false;
  }

  /** In two turns of the loop, the answer could come before the request counts as sent. */
  private void sendWithoutBody(HttpRequest request, BooleanSupplier isWanted, ChannelPromise sent) {
    if (mayEnd(isWanted)) {
      channel.write(request);
      channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT, sent);
    }
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, HttpObject message)
      throws IOException {
    Exchange own = exchange;
    if (own == null || message.decoderResult().isFailure()) {
      // People are shown the deepest cause, and the decoder's other messages quote raw bytes.
      Throwable cause = message.decoderResult().cause();
      if (cause instanceof PrematureChannelClosureException
          || cause instanceof TooLongHttpHeaderException) {
        throw new IOException(cause);
      }
      String hint = server.startsWith("http:") ? ", and whether the address needs https://" : "";
      throw new IOException("the answer is not valid HTTP: check the port" + hint);
    }
    if (message instanceof HttpResponse head) {
      // Some stores close a connection after they have refused a body, and do not say so.
      isKeptAlive = HttpUtil.isKeepAlive(head) && !(hasBody && head.status().code() >= 300);
      own.received(head);
    }
    synchronized (own) { // The reader must not see the end before the pool has the connection.
      if (!(message instanceof HttpContent piece && own.received(piece))) {
        return;
      }
      release();
    }
    own.wake();
  }

  private void release() {
    exchange = null;
    channel.config().setAutoRead(true);
    if (isReusable && isKeptAlive && channel.isActive()) {
      isReusable = false;
      idle.addFirst(this);
    } else if (proxy == null || !server.startsWith("https:")) { // Otherwise a tunnel begins.
      channel.close();
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    Exchange own = exchange;
    if (own != null) {
      own.wake();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslCloseCompletionEvent
        || (event instanceof IdleStateEvent && idle.remove(this))) {
      channel.close();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    exceptionCaught(context, new EOFException("the server has closed the connection"));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    idle.remove(this);
    channel.close();
    Exchange own = exchange;
    if (own != null) {
      own.failed(cause);
      own.wake();
    }
  }
}
