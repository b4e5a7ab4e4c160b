package io.blockring.node.control;

import io.blockring.client.cluster.ControlClient;
import io.blockring.client.cluster.TokenNegotiator;
import io.blockring.client.credentials.PeerAdmission;
import io.blockring.client.credentials.PeerTls;
import io.blockring.client.credentials.TokenGate;
import io.blockring.node.config.StartException;
import io.grpc.Attributes;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyServerBuilder;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Listens on the control port. Calls run on virtual threads, a bounded number at once. */
public final class ControlServer implements AutoCloseable {
  private static final int MAX_HEADER_BYTES = 16 << 10;
  private static final int MAX_CALLS_PER_CONNECTION = 1024;

  /**
   * What callers may take.
   *
   * @param connections open at once; further ones are closed
   * @param calls running at once in all; further ones are refused as busy
   * @param handshake how long a connection may take to say what it is
   */
  public record Limits(int connections, int calls, Duration handshake) {
    /** With a handshake of 10 s. */
    public static Limits of(int connections) {
      return new Limits(connections, connections, Duration.ofSeconds(10));
    }
  }

  private final String host;
  private final int port;
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
  private final CallLimit calls;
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
    this.calls = new CallLimit(limits.calls());
    this.connections = new ConnectionLimit(limits.connections());
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(host, port))
            .executor(executor)
            .maxInboundMessageSize(ControlClient.MAX_MESSAGE_BYTES)
            .maxInboundMetadataSize(MAX_HEADER_BYTES)
            .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
            // Clients ask every 10 s whether the connection still lives; gRPC's default forbids it.
            .permitKeepAliveTime(5, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .maxConnectionIdle(10, TimeUnit.MINUTES)
            .handshakeTimeout(limits.handshake().toMillis(), TimeUnit.MILLISECONDS)
            .addTransportFilter(connections)
            .intercept(calls);
    for (BindableService service : services) {
      builder.addService(service);
    }
    if (admission instanceof PeerAdmission.ByCertificate(PeerTls tls)) {
      builder.sslContext(encrypted(tls));
    }
    if (admission instanceof PeerAdmission.ByToken(TokenGate gate)) {
      builder.protocolNegotiator(new TokenNegotiator(gate::accept));
    }
    if (!(admission instanceof PeerAdmission.Everyone)) {
      // The last interceptor runs first, so a refused call does not count as running.
      builder.intercept(new RoleCheck());
      builder.maxConnectionAge(PeerAdmission.MAX_CONNECTION_AGE.toSeconds(), TimeUnit.SECONDS);
    }
    this.server = builder.build();
  }

  /** As {@link PeerTls} has it for the other port. */
  static SslContext encrypted(PeerTls tls) {
    try {
      return GrpcSslContexts.configure(SslContextBuilder.forServer(tls.identity()), SslProvider.JDK)
          .trustManager(tls.authority())
          .clientAuth(ClientAuth.REQUIRE)
          .protocols(PeerTls.PROTOCOL)
          .sessionTimeout(PeerTls.SESSION_SECONDS)
          .build();
    } catch (SSLException e) {
      throw new IllegalStateException("every Java platform has " + PeerTls.PROTOCOL, e);
    }
  }

  /**
   * Begins to answer.
   *
   * @return the port
   */
  public int start() throws StartException {
    try {
      return server.start().getPort();
    } catch (IOException e) {
      executor.shutdown();
      throw StartException.port("control port", "ports.control", host, port, e);
    }
  }

  /** Calls running now. */
  public int runningCalls() {
    return calls.running();
  }

  /** Connections open now, those within their handshake not counted. */
  int openConnections() {
    return connections.open();
  }

  /** Calls refused because too many ran. */
  public long shedCalls() {
    return calls.shed();
  }

  /** Stops listening, lets running calls end for up to a second, then breaks them off. */
  @Override
  public void close() {
    server.shutdown();
    try {
      if (!server.awaitTermination(1, TimeUnit.SECONDS)) {
        server.shutdownNow();
      }
    } catch (InterruptedException e) {
      server.shutdownNow();
      Thread.currentThread().interrupt();
    }
    executor.shutdown();
  }

  /**
   * Bounds the connections that are open at once; one more is closed as soon as its handshake is
   * over.
   */
  private static final class ConnectionLimit extends ServerTransportFilter {
    private static final Attributes.Key<Boolean> IS_COUNTED =
        Attributes.Key.create("io.blockring.node.control.isCounted");

    private final int limit;
    private final Semaphore free;

    ConnectionLimit(int limit) {
      this.limit = limit;
      this.free = new Semaphore(limit);
    }

    int open() {
      return limit - free.availablePermits();
    }

    @Override
    public Attributes transportReady(Attributes attributes) {
      if (!free.tryAcquire()) {
        // What is thrown here closes the connection.
        throw Status.RESOURCE_EXHAUSTED
            .withDescription(limit + " connections are open already")
            .asRuntimeException();
      }
      return attributes.toBuilder().set(IS_COUNTED, true).build();
    }

    @Override
    public void transportTerminated(@Nullable Attributes attributes) {
      if (attributes != null && attributes.get(IS_COUNTED) != null) {
        free.release();
      }
    }
  }
}
