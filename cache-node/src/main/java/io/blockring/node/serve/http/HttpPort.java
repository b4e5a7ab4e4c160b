package io.blockring.node.serve.http;

import io.blockring.client.flow.Permits;
import io.blockring.client.peer.TlsEngines;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ServerChannel;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.socket.DuplexChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listening socket, the connections and the pool of the S3, the Hub or the block port. Close it
 * even if it never listened, to end its event loops.
 */
public abstract class HttpPort implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HttpPort.class);

  /** Connections that may wait to be accepted. */
  public static final int BACKLOG = 1024;

  /** A smaller buffer would need two reads for a head. */
  private static final int MIN_READ_BYTES = 4096;

  private static final int MAX_READ_BYTES = 64 * 1024;

  private static final int MAX_CLOSED_TRACES = 1024;

  /** The listener of a Unix socket has the address that stands for both ends. */
  public static final AttributeKey<InetSocketAddress> OWN_ADDRESS =
      AttributeKey.valueOf("ownAddress");

  private final Set<HttpConnection> connections = ConcurrentHashMap.newKeySet();
  private final BlockingQueue<ReadTrace> closedTraces = new ArrayBlockingQueue<>(MAX_CLOSED_TRACES);
  private final EventLoops loops;
  public final PortSettings settings;

  /** See {@link PortSettings#maxRequests}. */
  public final Permits pool;

  final String name;
  private final @Nullable TlsEngines engines;
  private final PortCounters counters = new PortCounters();
  private final ConnectionLimit limit;
  private final List<Channel> listeners = new CopyOnWriteArrayList<>();
  private volatile boolean isClosing;
  volatile boolean keepsConnections = true;

  /**
   * @param name names the port in messages, and its threads
   * @param engines null for plain HTTP
   */
  protected HttpPort(
      String name, String poolName, PortSettings settings, @Nullable TlsEngines engines) {
    this.name = name.toLowerCase(Locale.ROOT);
    this.settings = settings;
    this.engines = engines;
    this.pool = new Permits(this.name + "-" + poolName, settings.maxRequests());
    this.loops = new EventLoops(this.name, settings.eventLoops(), settings.isEpoll());
    this.limit = new ConnectionLimit(name, settings.maxConnections(), counters.shedConnections);
  }

  /** Makes the connection of a new socket. */
  protected abstract HttpConnection accept(DuplexChannel socket);

  private ServerBootstrap bootstrap(ChannelFactory<ServerChannel> sockets) {
    return new ServerBootstrap()
        .group(loops.group())
        .channelFactory(limit.guard(sockets))
        .option(ChannelOption.SO_BACKLOG, BACKLOG)
        .childOption(ChannelOption.ALLOCATOR, settings.allocator())
        .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .childOption(
            ChannelOption.RECVBUF_ALLOCATOR,
            new AdaptiveRecvByteBufAllocator(MIN_READ_BYTES, MIN_READ_BYTES, MAX_READ_BYTES)
                .maxMessagesPerRead(1))
        .childOption(
            ChannelOption.WRITE_BUFFER_WATER_MARK, new WriteBufferWaterMark(64 * 1024, 256 * 1024))
        .childHandler(
            new ChannelInitializer<DuplexChannel>() {
              @Override
              protected void initChannel(DuplexChannel accepted) {
                boundUnsent(accepted, settings.sendBufferBytes());
                if (engines != null) {
                  SslHandler tls = engines.newHandler(accepted.alloc());
                  tls.setHandshakeTimeoutMillis(
                      Math.min(tls.getHandshakeTimeoutMillis(), settings.headTimeout().toMillis()));
                  accepted.pipeline().addLast(tls);
                }
                HttpConnection connection = accept(accepted);
                counters.openConnections.increment();
                connections.add(connection);
                accepted.closeFuture().addListener(_ -> closed(connection));
                accepted.pipeline().addLast(connection);
                if (isClosing) {
                  connection.drain(); // It was accepted just before the listener closed.
                }
              }
            });
  }

  /**
   * On this host the send buffer is fixed, because the kernel's own growth doubles the CPU per
   * byte. Over a network it must hold a round trip's bytes, so the kernel tunes it. Only the unsent
   * bytes are bounded there, so that a slow reader still shows at once.
   */
  public static void boundUnsent(Channel socket, int bytes) {
    if (socket.remoteAddress() instanceof InetSocketAddress reader
        && socket.localAddress() instanceof InetSocketAddress own
        && !reader.getAddress().isLoopbackAddress()
        && !reader.getAddress().equals(own.getAddress())) {
      socket.config().setOption(EpollChannelOption.TCP_NOTSENT_LOWAT, (long) bytes);
    } else {
      socket.config().setOption(ChannelOption.SO_SNDBUF, bytes);
    }
  }

  /**
   * Starts to listen.
   *
   * @param port 0 for any free one
   * @return the port
   * @throws IOException when it is taken, or the host is not this machine's
   */
  public int listen(String host, int port) throws IOException {
    ChannelFuture bound =
        bootstrap(loops::newListener)
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .bind(host, port);
    return ((InetSocketAddress) awaitBound(bound, host + ":" + port).localAddress()).getPort();
  }

  /**
   * Also listens on a Unix socket, in place of any file there. The loops must use epoll.
   *
   * @param own counts as the address of both ends of the socket's connections
   */
  protected final void bindLocal(Path socket, InetSocketAddress own) throws IOException {
    ChannelFuture bound =
        bootstrap(EpollServerDomainSocketChannel::new)
            .attr(OWN_ADDRESS, own)
            .bind(new DomainSocketAddress(socket.toString()));
    awaitBound(bound, socket.toString());
  }

  private Channel awaitBound(ChannelFuture bound, String address) throws IOException {
    Throwable cause = bound.awaitUninterruptibly().cause();
    if (cause != null) {
      throw new IOException("cannot listen on " + address + ": " + cause.getMessage(), cause);
    }
    listeners.add(bound.channel());
    return bound.channel();
  }

  private void closed(HttpConnection connection) {
    connections.remove(connection);
    closedTraces.offer(connection.trace());
  }

  /** The traces of the open connections, and of those that closed since the last call. */
  public List<ReadTrace> traces() {
    List<ReadTrace> traces = new ArrayList<>();
    closedTraces.drainTo(traces);
    traces.forEach(ReadTrace::ended); // A request's thread may have begun a step after the close.
    connections.forEach(connection -> traces.add(connection.trace()));
    return traces;
  }

  /** Returns the event loops, for health checks. */
  public List<Executor> eventLoops() {
    return loops.executors();
  }

  /** Returns the pools, for metrics and status. */
  public List<Permits> pools() {
    return List.of(pool);
  }

  public ConnectionLimit connectionLimit() {
    return limit;
  }

  public PortCounters counters() {
    return counters;
  }

  /** The connections that are open now. */
  public List<HttpConnection> connections() {
    return List.copyOf(connections);
  }

  /** Goes on serving, but closes each connection after its next reply, and says so in it. */
  public void endKeepAlive() {
    keepsConnections = false;
  }

  @Override
  public void close() {
    close(Duration.ofSeconds(5));
  }

  /**
   * Stops listening, lets replies in progress end within the given time, and resets the rest. Their
   * leases are closed before this returns, except those that a disk still works on.
   */
  public void close(Duration drain) {
    listeners.stream().filter(Channel::isOpen).forEach(open -> open.close().awaitUninterruptibly());
    isClosing = true;
    connections.forEach(HttpConnection::drain);
    if (!awaitEmpty(drain.toNanos())) {
      LOG.warn("some replies of the {} port did not end within {}: reset", name, drain);
      connections.forEach(HttpConnection::reset);
      awaitEmpty(TimeUnit.SECONDS.toNanos(1));
    }
    loops.close();
  }

  private boolean awaitEmpty(long nanos) {
    long end = System.nanoTime() + nanos;
    return connections.stream()
        .map(connection -> connection.channel().closeFuture())
        .allMatch(
            closed -> closed.awaitUninterruptibly(end - System.nanoTime(), TimeUnit.NANOSECONDS));
  }
}
