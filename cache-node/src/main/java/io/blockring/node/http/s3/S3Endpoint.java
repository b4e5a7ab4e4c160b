package io.blockring.node.http.s3;

import io.blockring.client.Namespace;
import io.blockring.client.credentials.TlsIdentity;
import io.blockring.node.http.HttpServers;
import io.blockring.node.port.ConnectionLimit;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the mounts of a namespace as S3 buckets over HTTP/1.1. Event loops only move bytes; every
 * request is answered by a virtual thread of its own.
 *
 * <p>Bounds: connections and requests at once as {@link S3Settings.Limits} says (and so send
 * buffers); a request waits at most its queue timeout, without progress a read ends at its deadline
 * and a stalled reader's connection is reset at its own. The namespace is not closed here.
 */
public final class S3Endpoint implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(S3Endpoint.class);
  private static final Duration LISTEN_DEADLINE = Duration.ofSeconds(30);
  private static final Duration CLOSE_DEADLINE = Duration.ofSeconds(5);
  private static final Duration DEFAULT_DRAIN = Duration.ofSeconds(5);

  /** Vert.x takes a negative port as: any, but the same for all that give this number. */
  private static final int ANY_SHARED_PORT = -1;

  private final S3Settings settings;
  private final @Nullable TlsIdentity tls;
  private final S3Counters counters = new S3Counters();
  private final RequestHandler requests;
  private final AtomicBoolean isClosed = new AtomicBoolean();
  private final List<HttpServer> servers = new CopyOnWriteArrayList<>();
  private final List<Executor> eventLoops = new CopyOnWriteArrayList<>();
  private final Vertx vertx;

  /**
   * An endpoint that does not listen yet. Its event loops are its own: close it always.
   *
   * @param tls null for plain HTTP
   */
  public S3Endpoint(S3Settings settings, @Nullable TlsIdentity tls, Namespace namespace) {
    this.settings = settings;
    this.tls = tls;
    ConnectionLimit connections =
        new ConnectionLimit("S3", settings.limits().maxConnections(), counters.shedConnections);
    this.vertx = HttpServers.start(settings.limits().eventLoops(), connections);
    this.requests =
        new RequestHandler(
            new S3Service(settings, namespace, connections), settings.limits(), counters);
  }

  /** For health checks. */
  public List<Executor> eventLoops() {
    return List.copyOf(eventLoops);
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
    int shared = port == 0 ? ANY_SHARED_PORT : port;
    Future<?> deployed =
        vertx.deployVerticle(
            () -> new Acceptor(address.getHostAddress(), shared),
            new DeploymentOptions().setInstances(settings.limits().eventLoops()));
    try {
      await(deployed, LISTEN_DEADLINE);
    } catch (ExecutionException | TimeoutException e) {
      Throwable cause = e.getCause() != null ? e.getCause() : e;
      throw new IOException(
          "the S3 endpoint cannot listen on "
              + host
              + ":"
              + port
              + ": "
              + cause.getMessage()
              + " (is another node running here, or another process on that port?)",
          cause);
    }
    return servers.getFirst().actualPort();
  }

  private static InetAddress resolve(String host) throws IOException {
    try {
      return InetAddress.getByName(host);
    } catch (UnknownHostException e) {
      throw new IOException("the S3 endpoint cannot listen on unknown host '" + host + "'", e);
    }
  }

  private static void await(Future<?> future, Duration deadline)
      throws IOException, ExecutionException, TimeoutException {
    try {
      future
          .toCompletionStage()
          .toCompletableFuture()
          .get(deadline.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /** One server per event loop; the first binds the socket for all. */
  private final class Acceptor extends VerticleBase {
    private final String host;
    private final int port;

    Acceptor(String host, int port) {
      this.host = host;
      this.port = port;
    }

    @Override
    public Future<?> start() {
      HttpServer server =
          vertx
              .createHttpServer(options())
              .connectionHandler(requests::accept)
              .requestHandler(requests::handle)
              .invalidRequestHandler(requests::refuse)
              .exceptionHandler(e -> LOG.debug("connection failed before a request", e));
      servers.add(server);
      eventLoops.add(task -> context.runOnContext(_ -> task.run()));
      return server.listen(port, host);
    }
  }

  private HttpServerOptions options() {
    S3Settings.Limits limits = settings.limits();
    long idleSeconds = limits.requestDeadline().plus(limits.stallDeadline()).toSeconds() + 15;
    HttpServerOptions options = HttpServers.options(tls, limits.maxHeaderBytes());
    options.setIdleTimeout((int) idleSeconds).setIdleTimeoutUnit(TimeUnit.SECONDS);
    options.setSendBufferSize(limits.sendBufferBytes());
    return options.setTcpNoDelay(true);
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
    if (isClosed.getAndSet(true)) {
      return;
    }
    requests.drain(drain);
    try {
      await(vertx.close(), CLOSE_DEADLINE);
    } catch (IOException | ExecutionException | TimeoutException e) {
      LOG.warn("the S3 endpoint's event loops did not end within {}", CLOSE_DEADLINE, e);
    }
  }
}
