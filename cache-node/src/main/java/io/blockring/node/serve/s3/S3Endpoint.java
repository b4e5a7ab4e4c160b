package io.blockring.node.serve.s3;

import io.blockring.client.credentials.TlsIdentity;
import io.blockring.node.read.ServedObjects;
import io.blockring.node.serve.http.ConnectionLimit;
import io.blockring.node.serve.http.EventLoops;
import io.blockring.node.serve.http.HttpPort;
import io.blockring.node.serve.http.ReadTrace;
import io.blockring.node.serve.http.RequestRunner;
import io.blockring.node.write.Writes;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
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
    SSLContext context = tls == null ? null : contextOf(tls);
    ConnectionLimit connections =
        new ConnectionLimit("S3", settings.limits().maxConnections(), counters.shedConnections);
    this.requests = new RequestRunner("s3", settings.limits(), counters);
    S3Service service =
        new S3Service(
            settings, namespace, new Details(namespace, buckets), connections, counters, writes);
    this.http =
        new HttpPort<>(
            new EventLoops("s3", settings.limits().eventLoops(), Epoll.isAvailable()),
            connections,
            PooledByteBufAllocator.DEFAULT,
            settings.limits().sendBufferBytes(),
            channel ->
                new S3Connection(
                    context == null ? channel : withTls(channel, context),
                    settings,
                    connections,
                    service,
                    requests,
                    counters));
  }

  /** See {@link HttpPort#traces}. */
  public List<ReadTrace> traces() {
    return http.traces();
  }

  /** Returns the event loops, for health checks. */
  public List<Executor> eventLoops() {
    return http.eventLoops();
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

  private static SSLContext contextOf(TlsIdentity identity) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {identity}, new TrustManager[0], null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JVM has no TLS", e);
    }
  }

  private static SocketChannel withTls(SocketChannel channel, SSLContext tls) {
    SSLEngine engine = tls.createSSLEngine();
    engine.setUseClientMode(false);
    engine.setEnabledProtocols(new String[] {"TLSv1.3", "TLSv1.2"});
    channel.pipeline().addLast(new SslHandler(engine));
    return channel;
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
}
