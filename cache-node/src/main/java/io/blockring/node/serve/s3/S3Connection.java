package io.blockring.node.serve.s3;

import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.peer.HttpHead.MalformedHeadException;
import io.blockring.node.serve.http.ConnectionLimit;
import io.blockring.node.serve.http.HttpConnection;
import io.netty.channel.socket.SocketChannel;
import java.net.InetAddress;
import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A connection of the S3 port: reads each request's line, and gives the request to the handler. */
final class S3Connection extends HttpConnection {
  private static final Duration HEAD_TIMEOUT = Duration.ofSeconds(30);

  /** Longer than the 60 s after which SDKs and load balancers drop an idle connection. */
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(75);

  private final RequestHandler handler;
  private final String domain;
  private final InetAddress address;
  private @Nullable S3Reply reply;

  private S3Connection(
      SocketChannel channel,
      Limits limits,
      ConnectionLimit connections,
      RequestHandler handler,
      String domain) {
    super(channel, limits, connections);
    this.handler = handler;
    this.domain = domain;
    this.address = channel.remoteAddress().getAddress();
    handler.counters.connections.incrementAndGet();
  }

  /** Makes the connections of one port, which share their limits. */
  static Function<SocketChannel, S3Connection> factory(
      S3Settings settings, ConnectionLimit connections, RequestHandler handler) {
    Limits limits =
        new Limits(
            settings.limits().maxHeaderBytes(),
            IDLE_TIMEOUT,
            HEAD_TIMEOUT,
            settings.limits().stallDeadline());
    String domain = settings.domain();
    return channel -> new S3Connection(channel, limits, connections, handler, domain);
  }

  /** The client's IP address. */
  String address() {
    return address.getHostAddress();
  }

  @Override
  protected void onRequest(byte[] bytes) throws MalformedHeadException {
    HttpHead head = HttpHead.parse(bytes, bytes.length, true);
    HttpHead.RequestLine line = head.requestLine();
    boolean isLast = line.version().equals("HTTP/1.0");
    if (!isLast && !line.version().equals("HTTP/1.1")) {
      throw new MalformedHeadException("the request line does not end in HTTP/1.1");
    }
    String trace = head.value(BlockWire.TRACE);
    S3Reply begun =
        new S3Reply(this, handler, line, trace, openBody(head), isLast || head.asksToClose());
    reply = begun;
    try {
      handler.handle(S3Request.parse(line.method(), line.target(), head, domain), begun);
    } catch (S3Exception e) {
      handler.refuse(e, begun);
    }
  }

  @Override
  protected void onBadHead(BadHead kind, String message) {
    int most = handler.limits.maxHeaderBytes();
    S3Exception refusal =
        kind == BadHead.TOO_LARGE
            ? new S3Exception(
                    S3Code.REQUEST_HEADER_SECTION_TOO_LARGE,
                    "Your request header and query parameters exceed the maximum allowed size of "
                        + most
                        + " bytes")
                .detail("MaxSizeAllowed", Integer.toString(most))
            : new S3Exception(
                S3Code.INVALID_REQUEST, "the request is not well-formed HTTP/1.1: " + message);
    reply = new S3Reply(this, handler, new HttpHead.RequestLine("", "", ""), null, null, true);
    handler.refuse(refusal, reply);
  }

  @Override
  protected void onTick(long nowNanos, boolean isStalled) {
    if (isStalled && reply != null) {
      reply.readerLeft(true);
      reset();
    }
  }

  @Override
  protected void onClosed() {
    handler.counters.connections.decrementAndGet();
    if (reply != null) {
      reply.readerLeft(false);
    }
  }
}
