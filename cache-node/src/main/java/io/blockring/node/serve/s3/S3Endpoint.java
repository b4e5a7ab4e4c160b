package io.blockring.node.serve.s3;

import io.blockring.client.credentials.TlsIdentity;
import io.blockring.client.flow.Permits;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.peer.HttpHead.MalformedHeadException;
import io.blockring.client.peer.TlsEngines;
import io.blockring.node.read.ServedObjects;
import io.blockring.node.serve.http.ConnectionLimit;
import io.blockring.node.serve.http.EventLoops;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.node.serve.http.HttpPort;
import io.blockring.node.serve.http.ReadTrace;
import io.blockring.node.serve.http.RequestRunner;
import io.blockring.node.write.Writes;
import io.blockring.origin.OriginBudget.Limits;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.socket.DuplexChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the volumes of a namespace as S3 buckets over HTTP/1.1. {@link S3Service} says which
 * thread answers a request.
 *
 * <p>{@link S3Settings.Limits} bounds connections, concurrent requests and their send buffers, and
 * every wait. The namespace is not closed here.
 */
public final class S3Endpoint implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(S3Endpoint.class);
  private static final Duration DEFAULT_DRAIN = Duration.ofSeconds(5);

  private final S3Settings settings;
  private final S3Counters counters = new S3Counters();
  private final RequestRunner requests;
  private final S3Service service;
  private final ConnectionLimit connections;
  private final HttpPort<S3Connection> http;

  /**
   * Makes an endpoint that does not listen yet. Close it even then, to end its event loops.
   *
   * @param tls null for plain HTTP
   * @param writes null refuses all writes
   */
  public S3Endpoint(
      S3Settings settings,
      @Nullable TlsIdentity tls,
      ServedObjects namespace,
      Buckets buckets,
      @Nullable Writes writes) {
    this.settings = settings;
    TlsEngines engines = tls == null ? null : TlsEngines.ofS3Port(tls);
    S3Settings.Limits limits = settings.limits();
    this.connections = new ConnectionLimit("S3", limits.maxConnections(), counters.shedConnections);
    this.requests = new RequestRunner("s3", limits, counters);
    this.service = new S3Service(settings, namespace, buckets, connections, writes);
    this.http =
        new HttpPort<>(
            new EventLoops("s3", limits.eventLoops(), Epoll.isAvailable()),
            connections,
            PooledByteBufAllocator.DEFAULT,
            limits.sendBufferBytes(),
            channel -> {
              if (engines != null) {
                channel.pipeline().addLast(engines.newHandler(channel.alloc()));
              }
              return new S3Connection(channel, limits.ofConnection(), connections);
            });
  }

  /** See {@link HttpPort#traces}. */
  public List<ReadTrace> traces() {
    return http.traces();
  }

  /** Returns the event loops, for health checks. */
  public List<Executor> eventLoops() {
    return http.eventLoops();
  }

  /** Returns the pools of reads and writes, for metrics and status. */
  public List<Permits> pools() {
    return Stream.concat(Stream.of(requests.reads()), service.writePools().stream()).toList();
  }

  /** See {@link ConnectionLimit#shortage}. */
  public ConnectionLimit connectionLimit() {
    return connections;
  }

  public S3Counters counters() {
    return counters;
  }

  /** Send buffers that are allocated and not in use, each of 128 KiB. */
  public int idleSegments() {
    return requests.idleSegments();
  }

  /**
   * Begins to serve. Call it once.
   *
   * @param port 0 for any free one
   * @return the port
   * @throws IOException when the address is not ours, the port is taken, or serving there without
   *     credentials would not be safe
   */
  public int listen(String host, int port) throws IOException {
    InetAddress address = resolve(host);
    if (settings.keys().get().isEmpty() && !settings.isInsecure() && !address.isLoopbackAddress()) {
      throw new IOException(
          "the S3 endpoint does not listen on "
              + host
              + " without keys: set security.keysFile, listen on 127.0.0.1, or say --insecure");
    }
    return http.bind(address.getHostAddress(), port);
  }

  private static InetAddress resolve(String host) throws IOException {
    try {
      return InetAddress.getByName(host);
    } catch (UnknownHostException e) {
      throw new IOException("the S3 endpoint cannot listen on unknown host '" + host + "'", e);
    }
  }

  /** Goes on serving, but closes each connection after its next response, and says so in it. */
  public void endKeepAlive() {
    requests.endKeepAlive();
  }

  /** Drains for 5 s at most. */
  @Override
  public void close() {
    close(DEFAULT_DRAIN);
  }

  /**
   * Accepts nothing new, lets responses under way end until the deadline, resets the rest. A second
   * call does nothing.
   */
  public void close(Duration drain) {
    if (!http.close(drain)) {
      LOG.warn("some S3 responses did not end within {}: reset", drain);
    }
  }

  /** Reads each request's line, and gives the request to the service. */
  private final class S3Connection extends HttpConnection {
    private @Nullable S3Reply reply;

    S3Connection(DuplexChannel channel, Limits limits, ConnectionLimit connections) {
      super(channel, limits, connections);
      counters.connections.incrementAndGet();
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
              this, requests, counters, line, trace, openBody(head), isLast || head.asksToClose());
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
          new S3Reply(
              this, requests, counters, new HttpHead.RequestLine("", "", ""), null, null, true);
      reply.start(
          () -> {
            throw refusal;
          });
    }

    @Override
    protected void onTick(long nowNanos, boolean isStalled) {
      if (reply != null && isStalled) {
        reply.dropStalled();
      } else if (reply != null) {
        reply.noteClient(isSlow(nowNanos));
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
}
