package io.blockring.node.serve.http;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.socket.DuplexChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** The listening socket and the open connections of the S3 port or the block port. */
public final class HttpPort<C extends HttpConnection> {
  /** Connections that may wait to be accepted. */
  public static final int BACKLOG = 1024;

  /** A smaller buffer would need two reads for a head. */
  private static final int MIN_READ_BYTES = 4096;

  private static final int MAX_READ_BYTES = 64 * 1024;

  private static final int MAX_CLOSED_TRACES = 1024;

  /** The listener of a Unix socket has the address that stands for both ends. */
  public static final AttributeKey<InetSocketAddress> OWN_ADDRESS =
      AttributeKey.valueOf("ownAddress");

  private final Set<C> connections = ConcurrentHashMap.newKeySet();
  private final BlockingQueue<ReadTrace> closedTraces = new ArrayBlockingQueue<>(MAX_CLOSED_TRACES);
  private final EventLoops loops;
  private final ServerBootstrap bootstrap;
  private final ConnectionLimit limit;
  private final List<Channel> listeners = new CopyOnWriteArrayList<>();
  private volatile boolean isClosing;

  /**
   * @param loops are closed with the port
   * @param sendBufferBytes how many bytes of a connection may wait in the kernel to be sent
   * @param accept adds TLS to a new socket where needed, then makes its connection
   */
  public HttpPort(
      EventLoops loops,
      ConnectionLimit limit,
      ByteBufAllocator allocator,
      int sendBufferBytes,
      Function<DuplexChannel, C> accept) {
    this.loops = loops;
    this.limit = limit;
    this.bootstrap =
        new ServerBootstrap()
            .group(loops.group())
            .option(ChannelOption.SO_BACKLOG, BACKLOG)
            .childOption(ChannelOption.ALLOCATOR, allocator)
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childOption(
                ChannelOption.RECVBUF_ALLOCATOR,
                new AdaptiveRecvByteBufAllocator(MIN_READ_BYTES, MIN_READ_BYTES, MAX_READ_BYTES)
                    .maxMessagesPerRead(1))
            .childOption(
                ChannelOption.WRITE_BUFFER_WATER_MARK,
                new WriteBufferWaterMark(64 * 1024, 256 * 1024))
            .childHandler(
                new ChannelInitializer<DuplexChannel>() {
                  @Override
                  protected void initChannel(DuplexChannel accepted) {
                    boundUnsent(accepted, sendBufferBytes);
                    C connection = accept.apply(accepted);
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
  public int bind(String host, int port) throws IOException {
    ChannelFuture bound =
        bootstrap
            .clone()
            .channelFactory(limit.guard(loops::newListener))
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
  public void bindLocal(Path socket, InetSocketAddress own) throws IOException {
    ChannelFuture bound =
        bootstrap
            .clone()
            .channelFactory(limit.guard(EpollServerDomainSocketChannel::new))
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

  private void closed(C connection) {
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

  /** The connections that are open now. */
  public List<C> connections() {
    return List.copyOf(connections);
  }

  /**
   * Stops listening, lets replies in progress end within the given time, and resets the rest.
   *
   * @return whether all connections ended in time
   */
  public boolean close(Duration drain) {
    listeners.stream().filter(Channel::isOpen).forEach(open -> open.close().awaitUninterruptibly());
    isClosing = true;
    connections.forEach(HttpConnection::drain);
    boolean isDrained = awaitEmpty(drain.toNanos());
    if (!isDrained) {
      connections.forEach(HttpConnection::reset);
      awaitEmpty(TimeUnit.SECONDS.toNanos(1));
    }
    loops.close();
    return isDrained;
  }

  private boolean awaitEmpty(long nanos) {
    long end = System.nanoTime() + nanos;
    return connections.stream()
        .map(connection -> connection.channel().closeFuture())
        .allMatch(
            closed -> closed.awaitUninterruptibly(end - System.nanoTime(), TimeUnit.NANOSECONDS));
  }
}
