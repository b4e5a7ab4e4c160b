package io.blockring.node.admin.http;

import io.blockring.client.credentials.Role;
import io.blockring.client.credentials.TlsIdentity;
import io.blockring.node.serve.http.ConnectionLimit;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.impl.transports.EpollTransport;
import io.vertx.core.impl.transports.NioTransport;
import io.vertx.core.internal.VertxBootstrap;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.impl.ConnectionBase;
import io.vertx.core.spi.transport.Transport;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** How the admin port sets up Vert.x. It speaks TLS 1.3, and 1.2 for old tools. */
public final class HttpServers {
  private static final Set<String> PROTOCOLS = Set.of("TLSv1.3", "TLSv1.2");
  private static final long HANDSHAKE_SECONDS = 10;

  private HttpServers() {}

  /**
   * Options of a server of HTTP/1.1.
   *
   * @param identity null for plain HTTP; what it holds at each handshake is what is shown
   */
  public static HttpServerOptions options(@Nullable TlsIdentity identity) {
    HttpServerOptions options = new HttpServerOptions();
    if (identity != null) {
      options
          .setSsl(true)
          .setKeyCertOptions(KeyCertOptions.wrap(identity))
          .setEnabledSecureTransportProtocols(PROTOCOLS)
          .setSslHandshakeTimeout(HANDSHAKE_SECONDS)
          .setSslHandshakeTimeoutUnit(TimeUnit.SECONDS)
          // Otherwise HTTP/2 is offered, which this port does not speak.
          .setUseAlpn(false);
    }
    return options
        .setHttp2ClearTextEnabled(false)
        // A request may be silent until its deadline, so a connection may be a little longer.
        .setIdleTimeout((int) AdminLimits.MAX_DEADLINE.plusSeconds(10).toSeconds())
        .setMaxInitialLineLength(AdminLimits.MAX_HEADER_BYTES)
        .setMaxHeaderSize(AdminLimits.MAX_HEADER_BYTES);
  }

  /** Starts the event loop. The limit sees each connection before Vert.x does. */
  public static Vertx start(ConnectionLimit limit) {
    Transport transport =
        Epoll.isAvailable()
            ? new EpollTransport() {
              @Override
              public ChannelFactory<ServerChannel> serverChannelFactory(boolean isDomain) {
                return limit.guard(super.serverChannelFactory(isDomain));
              }
            }
            : new NioTransport() {
              @Override
              public ChannelFactory<ServerChannel> serverChannelFactory(boolean isDomain) {
                return limit.guard(super.serverChannelFactory(isDomain));
              }
            };
    return VertxBootstrap.create().options(oneLoop()).transport(transport).init().vertx();
  }

  /** See {@link ConnectionLimit#admit}. */
  public static boolean admit(HttpConnection connection, ConnectionLimit limit, String key) {
    Channel channel = channel(connection);
    return limit.admit(channel.remoteAddress(), channel.localAddress(), Role.READER, key);
  }

  /**
   * Drops a connection with a TCP reset, so that no reader takes what it has for a whole response.
   * Vert.x's own close would first wait for queued bytes to be sent.
   */
  public static void reset(HttpConnection connection) {
    ConnectionLimit.reset(channel(connection));
  }

  /** Whether earlier responses wait in memory because the caller does not read them. */
  public static boolean isBackedUp(HttpConnection connection) {
    return !channel(connection).isWritable();
  }

  private static Channel channel(HttpConnection connection) {
    return ((ConnectionBase) connection).channel();
  }

  /** No files are served, so none are cached. */
  private static VertxOptions oneLoop() {
    return new VertxOptions()
        .setEventLoopPoolSize(1) // People and tools are few.
        // Nothing here blocks but Vert.x itself, at its start.
        .setWorkerPoolSize(1)
        .setInternalBlockingPoolSize(1)
        .setFileSystemOptions(
            new FileSystemOptions()
                .setFileCachingEnabled(false)
                .setClassPathResolvingEnabled(false));
  }
}
