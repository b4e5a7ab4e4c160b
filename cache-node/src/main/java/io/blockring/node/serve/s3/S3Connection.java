package io.blockring.node.serve.s3;

import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.peer.HttpHead.MalformedHeadException;
import io.blockring.node.serve.http.ConnectionLimit;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.node.serve.http.RequestRunner;
import io.netty.channel.socket.SocketChannel;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A connection of the S3 port: reads each request's line, and gives the request to the service. */
final class S3Connection extends HttpConnection {
  private static final Duration HEAD_TIMEOUT = Duration.ofSeconds(30);

  /** Longer than the 60 s after which SDKs and load balancers drop an idle connection. */
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(75);

  private final S3Settings settings;
  private final S3Service service;
  private final RequestRunner runner;
  private final S3Counters counters;
  private @Nullable S3Reply reply;

  S3Connection(
      SocketChannel channel,
      S3Settings settings,
      ConnectionLimit connections,
      S3Service service,
      RequestRunner runner,
      S3Counters counters) {
    super(channel, limitsOf(settings.limits()), connections);
    this.settings = settings;
    this.service = service;
    this.runner = runner;
    this.counters = counters;
    counters.connections.incrementAndGet();
  }

  private static Limits limitsOf(S3Settings.Limits port) {
    return new Limits(port.maxHeaderBytes(), IDLE_TIMEOUT, HEAD_TIMEOUT, port.stallDeadline());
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
        new S3Reply(
            this, runner, counters, line, trace, openBody(head), isLast || head.asksToClose());
    reply = begun;
    begun.start(
        () ->
            service.answer(
                S3Request.parse(line.method(), line.target(), head, settings.domain()), begun));
  }

  @Override
  protected void onBadHead(BadHead kind, String message) {
    int max = settings.limits().maxHeaderBytes();
    S3Exception refusal =
        kind == BadHead.TOO_LARGE
            ? new S3Exception(
                    S3Code.REQUEST_HEADER_SECTION_TOO_LARGE,
                    "Your request header and query parameters exceed the maximum allowed size of "
                        + max
                        + " bytes")
                .detail("MaxSizeAllowed", Integer.toString(max))
            : new S3Exception(
                S3Code.INVALID_REQUEST, "the request is not well-formed HTTP/1.1: " + message);
    reply =
        new S3Reply(this, runner, counters, new HttpHead.RequestLine("", "", ""), null, null, true);
    reply.start(
        () -> {
          throw refusal;
        });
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
    counters.connections.decrementAndGet();
    if (reply != null) {
      reply.readerLeft(false);
    }
  }
}
