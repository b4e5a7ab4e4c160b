package io.blockring.node.serve.control;

import io.blockring.client.cluster.ControlClient;
import io.blockring.client.cluster.TokenNegotiator;
import io.blockring.client.credentials.PeerTls;
import io.blockring.client.credentials.Role;
import io.blockring.client.credentials.TokenGate;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.flow.Permits;
import io.blockring.client.peer.TlsEngines;
import io.blockring.node.config.StartException;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.serve.http.ConnectionLimit;
import io.blockring.node.serve.http.EventLoops;
import io.grpc.Attributes;
import io.grpc.BindableService;
import io.grpc.Codec;
import io.grpc.DecompressorRegistry;
import io.grpc.Grpc;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import javax.net.ssl.SSLSession;

/**
 * Listens on the control port. Calls run on virtual threads, within the pools of {@link CallCheck}.
 */
public final class ControlServer implements AutoCloseable {
  private static final int MAX_HEADER_BYTES = 16 << 10;
  private static final int MAX_CALLS_PER_CONNECTION = 1024;

  /** A connection that cancels more calls in 10 s is closed (HTTP/2 rapid reset). */
  private static final int MAX_RESETS = 4 * MAX_CALLS_PER_CONNECTION;

  /**
   * The limits of the port.
   *
   * @param connections see {@link ConnectionLimit}
   * @param calls that may run concurrently in each pool; further ones wait
   * @param stall how long a caller may take for its handshakes, for sending a request, and for
   *     taking an answer. It then loses its connection
   */
  public record Limits(int connections, int calls, Duration stall) {
    /** Returns limits with a stall timeout of 10 s. */
    public static Limits of(int connections) {
      return new Limits(connections, connections, Duration.ofSeconds(10));
    }
  }

  private final String host;
  private final int port;
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
  private final EventLoops loops = new EventLoops("control", 0, Epoll.isAvailable());
  private final LongAdder shedConnections = new LongAdder();
  private final CallCheck check;
  private final PeriodicTask ticks;
  private final ConnectionLimit connections;
  private final Server server;

  /**
   * @param host address to listen on
   * @param port 0 for any free one, see {@link #start}
   * @param admission what callers must show
   * @param services whose calls are answered
   */
  public ControlServer(
      String host, int port, PeerAdmission admission, Limits limits, BindableService... services) {
    this.host = host;
    this.port = port;
    this.connections = new ConnectionLimit("control", limits.connections(), shedConnections);
    boolean needsRole = !(admission instanceof PeerAdmission.Everyone);
    this.check = new CallCheck(needsRole, connections, limits.calls());
    Duration tick = limits.stall().dividedBy(OpenCall.TICKS_PER_STALL);
    this.ticks = PeriodicTask.onVirtualThread("control-stalls", tick, check::tick);
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(host, port))
            .executor(executor)
            .maxInboundMessageSize(ControlClient.MAX_MESSAGE_BYTES)
            .addStreamTracerFactory(new RequestSize())
            .decompressorRegistry(
                DecompressorRegistry.emptyInstance().with(Codec.Identity.NONE, false))
            .maxInboundMetadataSize(MAX_HEADER_BYTES)
            .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
            // Clients ask every 10 s whether the connection still lives; gRPC's default forbids it.
            .permitKeepAliveTime(5, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .maxConnectionIdle(10, TimeUnit.MINUTES)
            .handshakeTimeout(limits.stall().toMillis(), TimeUnit.MILLISECONDS)
            .maxRstFramesPerWindow(MAX_RESETS, 10)
            .bossEventLoopGroup(loops.group())
            .workerEventLoopGroup(loops.group())
            .channelFactory(connections.guard(loops::newListener))
            .intercept(check);
    List.of(services).forEach(builder::addService);
    if (admission instanceof PeerAdmission.ByCertificate(PeerTls tls)) {
      builder.sslContext(TlsEngines.ofControlPort(tls)).addTransportFilter(new CertifiedCaller());
    }
    if (admission instanceof PeerAdmission.ByToken(TokenGate gate)) {
      builder.protocolNegotiator(new TokenNegotiator(gate::accept));
    }
    if (needsRole) {
      builder.maxConnectionAge(PeerAdmission.MAX_CONNECTION_AGE.toSeconds(), TimeUnit.SECONDS);
    }
    this.server = builder.build();
  }

  /** Notes a certificate's role and name once for its connection, as a token's handshake does. */
  private static final class CertifiedCaller extends ServerTransportFilter {
    @Override
    public Attributes transportReady(Attributes ends) {
      SSLSession tls = Objects.requireNonNull(ends.get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
      return ends.toBuilder()
          .set(TokenNegotiator.ROLE, Role.of(tls))
          .set(TokenNegotiator.NAME, Role.nameOf(tls))
          .build();
    }
  }

  /**
   * Begins to answer.
   *
   * @return the port
   */
  public int start() throws StartException {
    try {
      int bound = server.start().getPort();
      ticks.start();
      return bound;
    } catch (IOException e) {
      loops.close();
      executor.shutdown();
      throw StartException.port("control port", "ports.control", host, port, e);
    }
  }

  /** Returns the event loops, for health checks. */
  public List<Executor> eventLoops() {
    return loops.executors();
  }

  /**
   * Returns the services within this port's pools, for the calls that this node makes to itself.
   */
  public BindableService[] pooled(BindableService... services) {
    return Stream.of(services)
        .<BindableService>map(service -> () -> ServerInterceptors.intercept(service, check))
        .toArray(BindableService[]::new);
  }

  /** Returns the pools of calls, for metrics and status. */
  public List<Permits> pools() {
    return check.pools();
  }

  /** See {@link ConnectionLimit#shortage}. */
  public ConnectionLimit connectionLimit() {
    return connections;
  }

  /** Calls and connections refused because there were too many. */
  public long shedCalls() {
    return pools().stream().mapToLong(pool -> pool.stats().refused()).sum() + shedConnections.sum();
  }

  /** Stops listening, lets running calls end for up to a second, then breaks them off. */
  @Override
  public void close() {
    ticks.close();
    server.shutdown();
    try {
      server.awaitTermination(1, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    server.shutdownNow();
    loops.close();
    executor.shutdown();
  }
}
