package io.blockring.node.serve.hub;

import io.blockring.client.credentials.Role;
import io.blockring.client.credentials.TlsIdentity;
import io.blockring.client.flow.Permits;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.peer.HttpHead.MalformedHeadException;
import io.blockring.client.peer.TlsEngines;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.read.Outcomes;
import io.blockring.node.read.Outcomes.Outcome;
import io.blockring.node.read.ServedObjects;
import io.blockring.node.serve.http.ConnectionLimit;
import io.blockring.node.serve.http.EventLoops;
import io.blockring.node.serve.http.HostNames;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.node.serve.http.HttpPort;
import io.blockring.node.serve.http.ReadTrace;
import io.blockring.node.serve.http.RequestBody;
import io.blockring.node.serve.http.RequestCounters;
import io.blockring.node.serve.http.RequestRunner;
import io.blockring.node.serve.s3.S3Settings;
import io.blockring.origin.OwnCluster;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.socket.DuplexChannel;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Serves the volumes of a Hub to the clients of {@code HF_ENDPOINT}, over HTTP/1.1. It has the
 * limits of the S3 port, but pools of its own. It knows no keys of the cluster: a reader shows only
 * its token of the Hub.
 */
public final class HubEndpoint implements AutoCloseable {
  private final Outcomes outcomes;
  private final RequestRunner requests;
  private final ConnectionLimit connections;
  private final HostNames hostNames;
  private final Predicate<String> isOwnMark;
  private final HubService service;
  private final HttpPort<HubConnection> http;

  /**
   * Makes an endpoint that does not listen yet. Close it even then, to end its event loops.
   *
   * @param tls null for plain HTTP
   * @param hostNames checked without TLS, where a web page could lead its own name here
   */
  public HubEndpoint(
      S3Settings.Limits limits,
      @Nullable TlsIdentity tls,
      HostNames hostNames,
      Predicate<String> isOwnMark,
      Repositories repositories,
      ServedObjects objects,
      Outcomes outcomes) {
    this.outcomes = outcomes;
    TlsEngines engines = tls == null ? null : TlsEngines.ofS3Port(tls);
    this.hostNames = hostNames;
    this.isOwnMark = isOwnMark;
    this.connections = new ConnectionLimit("Hub", limits.maxConnections(), new LongAdder());
    this.requests = new RequestRunner("hub", limits, new RequestCounters());
    this.service = new HubService(repositories, objects, requests.reads(), tls != null);
    this.http =
        new HttpPort<>(
            new EventLoops("hub", limits.eventLoops(), Epoll.isAvailable()),
            connections,
            PooledByteBufAllocator.DEFAULT,
            limits.sendBufferBytes(),
            channel -> {
              if (engines != null) {
                channel.pipeline().addLast(engines.newHandler(channel.alloc()));
              }
              return new HubConnection(channel, limits.ofConnection(), engines != null);
            });
  }

  /** See {@link HttpPort#bind}. */
  public int listen(String host, int port) throws IOException {
    return http.bind(host, port);
  }

  /** See {@link HttpPort#traces}. */
  public List<ReadTrace> traces() {
    return http.traces();
  }

  /** Returns the event loops, for health checks. */
  public List<Executor> eventLoops() {
    return http.eventLoops();
  }

  /** Returns the pool of downloads, for metrics and status. */
  public List<Permits> pools() {
    return List.of(requests.reads());
  }

  /** See {@link ConnectionLimit#shortage}. */
  public ConnectionLimit connectionLimit() {
    return connections;
  }

  /** Goes on serving, but closes each connection after its next response. */
  public void endKeepAlive() {
    requests.endKeepAlive();
  }

  /** Lets responses under way end within this time, and resets the rest. Their clients resume. */
  public void close(Duration drain) {
    http.close(drain);
  }

  @Override
  public void close() {
    close(Duration.ZERO);
  }

  /** Reads each request's line, and gives the request to the service. */
  private final class HubConnection extends HttpConnection {
    private final boolean hasCertificate;
    private @Nullable HubReply reply;

    HubConnection(DuplexChannel channel, Limits limits, boolean hasCertificate) {
      super(channel, limits, connections);
      this.hasCertificate = hasCertificate;
    }

    @Override
    protected void onRequest(byte[] bytes) throws MalformedHeadException {
      HttpHead head = HttpHead.parse(bytes, bytes.length, true);
      HttpHead.RequestLine line = head.requestLine();
      boolean isLast = !line.version().equals("HTTP/1.1") || head.asksToClose();
      HubReply begun = begin(line, openBody(head), isLast);
      begun.start(
          () -> {
            String mark = head.joined(OwnCluster.HEADER);
            if (mark != null && isOwnMark.test(mark)) {
              throw HubException.ownCluster();
            }
            String stranger = hasCertificate ? null : hostNames.refusal(head.joined("host"));
            if (stranger != null) {
              throw new HubException(421, stranger);
            }
            // Anybody can make up tokens, so the shares are those of the addresses.
            begun.askedBy(ApiKey.ANYONE.name());
            if (!admit(Role.READER, ApiKey.ANYONE.name())) {
              throw new HubException(503, connections.refusal());
            }
            begun.continueWithoutPermit(
                () -> {
                  service.answer(line, head, begun);
                  begun.count(Outcome.OK);
                });
          });
    }

    private HubReply begin(HttpHead.RequestLine line, @Nullable RequestBody body, boolean isLast) {
      HubReply begun = new HubReply(this, requests, line, body, isLast, outcomes);
      reply = begun;
      return begun;
    }

    @Override
    protected void onBadHead(BadHead kind, String message) {
      begin(new HttpHead.RequestLine("", "", ""), null, true)
          .start(
              () -> {
                throw new HubException(kind == BadHead.TOO_LARGE ? 431 : 400, message);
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
      if (reply != null) {
        reply.readerLeft(false);
      }
    }
  }
}
