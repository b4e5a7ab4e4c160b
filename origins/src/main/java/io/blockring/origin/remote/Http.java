package io.blockring.origin.remote;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockring.client.flow.HostShare;
import io.blockring.client.flow.TimerWheel;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OwnCluster;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.ReferenceCounted;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP client of all origins and their SDKs: Netty's, with BoringSSL. It sends each request
 * once, follows no redirect and decompresses no body. Each character of a header is one byte. Its
 * callers bound the requests, and so the connections. Safe for many threads. See ADR 0067.
 */
public final class Http implements AutoCloseable {
  private static final int MAX_IDLE_SECONDS = 20;
  private static final int MAX_HEAD_BYTES = 64 * 1024;
  private static final int MAX_READ_BYTES = 256 * 1024;
  private static final String CODEC = "codec";
  private static final String ANSWERS = "answers";

  /** All origins share half as many loops as the node has processors. */
  private static final int LOOP_COUNT =
      Math.ceilDiv(
          Integer.getInteger("io.netty.availableProcessors", HostShare.current().processors()), 2);

  private static final EventLoopGroup LOOPS =
      new MultiThreadIoEventLoopGroup(
          LOOP_COUNT,
          new DefaultThreadFactory("origin-loop", true),
          Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());

  /**
   * It lends the same memory again, which the processor still caches. A chunk of 8 MiB holds a
   * loop's waiting small files. Further chunks are freed and zeroed again and again.
   */
  private static final ByteBufAllocator BUFFERS =
      new PooledByteBufAllocator(true, 0, LOOP_COUNT, 8192, 10, 256, 64, false);

  /**
   * The body of a request.
   *
   * @param bytes if it throws or ends early, the connection is cut before the body is whole
   */
  public record Content(InputStream bytes, long length) {
    public static Content of(byte[] bytes) {
      return new Content(new ByteArrayInputStream(bytes), bytes.length);
    }
  }

  private final HostNetwork network;
  private final @Nullable Fence fence;
  private final Duration timeout;
  private final Bootstrap sockets;
  private final ChannelGroup open = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE, true);
  private final Deque<Connection> idle = new ConcurrentLinkedDeque<>();
  private final AtomicInteger turn = new AtomicInteger();

  public Http(HostNetwork network, OriginLimits limits) {
    this(network, limits, null);
  }

  /** Makes a client for a caller that follows redirects, and so needs a fence. */
  public Http(HostNetwork network, OriginLimits limits, @Nullable Fence fence) {
    this.fence = fence;
    this.network = network;
    this.timeout = Collections.max(List.of(limits.firstByteTimeout(), limits.stallTimeout()));
    this.sockets =
        new Bootstrap()
            .group(LOOPS)
            .channel(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) limits.connectTimeout().toMillis())
            .option(ChannelOption.SO_KEEPALIVE, true)
            .option(ChannelOption.ALLOCATOR, BUFFERS)
            // A server that refuses a body and closes may still have sent its reason.
            .option(ChannelOption.AUTO_CLOSE, false)
            .option(
                ChannelOption.RECVBUF_ALLOCATOR,
                new AdaptiveRecvByteBufAllocator(
                    MAX_READ_BYTES / 4, MAX_READ_BYTES / 4, MAX_READ_BYTES));
  }

  /**
   * Starts the loops and their timer, which inherit this thread's priority, and runs a task on each
   * loop.
   */
  public static void startLoops(Runnable first) {
    TimerWheel.start();
    LOOPS.forEach(loop -> loop.execute(first));
  }

  /** Opens two connections, because the first handshakes are slow. A request meets any failure. */
  public void connectAhead(String server) {
    var both = new FutureTask<>(() -> idle.addAll(List.of(connection(server), connection(server))));
    Thread.ofPlatform().daemon().start(both); // It loads classes, which would pin a carrier.
  }

  /** Encodes one part of a path or a query, slashes included. */
  public static String encode(String part) {
    return URLEncoder.encode(part, UTF_8).replace("+", "%20");
  }

  /**
   * Sends a request, and returns the answer of any status. The caller reads or closes it.
   *
   * @throws ConnectException when the request cannot have reached the server
   */
  public Download<ResponseHead> send(
      String method, URI uri, Map<String, String> headers, @Nullable Content content)
      throws IOException {
    return send(method, uri, headers, content, timeout);
  }

  /** Sends a request whose server may be silent for another time than the origin's limits say. */
  public Download<ResponseHead> send(
      String method,
      URI uri,
      Map<String, String> headers,
      @Nullable Content content,
      Duration silence)
      throws IOException {
    String host = uri.getHost() + (uri.getPort() < 0 ? "" : ":" + uri.getPort());
    String server = (uri.getScheme() + "://" + host).toLowerCase(Locale.ROOT);
    if (uri.getHost() == null || !(server.startsWith("http:") || server.startsWith("https:"))) {
      throw new ConnectException("the address is not http(s)://host[:port]");
    }
    String target =
        (uri.getRawPath().isEmpty() ? "/" : uri.getRawPath())
            + (uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery());
    HttpRequest request = request(HttpMethod.valueOf(method), target, host);
    try {
      headers.forEach(request.headers()::set);
    } catch (IllegalArgumentException _) {
      throw new ConnectException("a header has a character that HTTP does not allow");
    }
    request.headers().remove("Content-Length");
    if (content != null || method.equals("PUT") || method.equals("POST")) {
      request.headers().set("Content-Length", content == null ? 0 : content.length());
    }
    String mark = network.clusterMark();
    if (!mark.isEmpty()) {
      request.headers().set(OwnCluster.HEADER, mark);
    }
    Connection connection = connection(server);
    if (connection.proxy != null) {
      request.setUri(server + target);
    }
    Download<ResponseHead> answer = connection.send(request, content, silence.toNanos());
    if (answer.head().status() == OwnCluster.STATUS
        && answer.head().header("x-error-code").equals(OwnCluster.CODE)) {
      answer.close();
      throw new OwnCluster(server, network.sourceOf(host));
    }
    return answer;
  }

  private static HttpRequest request(HttpMethod method, String target, String host) {
    HttpRequest request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, method, target);
    request.headers().add("Host", host).add("User-Agent", "blockring");
    return request;
  }

  @SuppressWarnings("ModifyCollectionInEnhancedForLoop") // The pool is concurrent.
  private Connection connection(String server) throws ConnectException {
    for (Connection known : idle) {
      if (known.server.equals(server) && idle.remove(known) && known.channel.isActive()) {
        return known;
      }
    }
    Channel channel = null;
    try {
      URI uri = URI.create(server);
      URI proxy = network.proxies.of(uri);
      URI first = proxy == null ? uri : proxy;
      List<InetAddress> addresses = network.addresses(first.getHost());
      if (fence != null && proxy == null) {
        fence.check(uri, addresses);
      } else if (fence != null) {
        fence.checkBehindProxy(uri, network);
      }
      channel = connect(first, addresses);
      Connection connection = new Connection(server, channel, idle);
      channel.pipeline().addLast(CODEC, codec()).addLast(ANSWERS, connection);
      if (proxy != null) {
        connection.proxy = proxy;
        encrypt(channel, proxy, SslHandler::new);
        tunnel(connection, uri);
      }
      encrypt(channel, uri, connection::decryptingInPlace);
      if (proxy != null) { // What the proxy sent after its answer must not begin the server's.
        channel.pipeline().remove(CODEC);
        channel.pipeline().addBefore(ANSWERS, CODEC, codec());
      }
      return connection;
    } catch (IOException | RuntimeException e) {
      if (channel != null) {
        channel.close();
      }
      throw (ConnectException) new ConnectException(HostNetwork.whyNoAnswer(e)).initCause(e);
    }
  }

  /** An object stays readable whatever characters the store has accepted in its metadata. */
  private static HttpClientCodec codec() {
    var decoding = new HttpDecoderConfig().setValidateHeaders(false);
    decoding.setMaxHeaderSize(MAX_HEAD_BYTES).setMaxChunkSize(Integer.MAX_VALUE);
    return new HttpClientCodec(decoding, true, false);
  }

  /** Spreads connections over the addresses of the preferred family, and tries all if need be. */
  private Channel connect(URI uri, List<InetAddress> all) throws IOException {
    long preferred = all.stream().takeWhile(all.getFirst().getClass()::isInstance).count();
    Collections.rotate(all.subList(0, (int) preferred), turn.getAndIncrement());
    for (int next = 0; ; next++) {
      ChannelFuture connected =
          sockets
              .clone()
              .handler(new IdleStateHandler(MAX_IDLE_SECONDS, 0, 0))
              .connect(all.get(next), Proxies.port(uri));
      try {
        await(connected);
        open.add(connected.channel());
        return connected.channel();
      } catch (IOException e) {
        connected.addListener(ChannelFutureListener.CLOSE);
        if (next == all.size() - 1 || Thread.currentThread().isInterrupted()) {
          throw e;
        }
      }
    }
  }

  private void tunnel(Connection connection, URI uri) throws IOException {
    if (uri.getScheme().equals("https")) {
      String host = uri.getHost() + ":" + Proxies.port(uri);
      try (var answer =
          connection.send(request(HttpMethod.CONNECT, host, host), null, timeout.toNanos())) {
        int status = answer.head().status();
        if (status != 200) {
          throw new IOException(
              "the proxy refuses a tunnel to " + host + " with the status " + status);
        }
        answer.readAll(0);
      }
      connection.proxy = null;
    }
  }

  private void encrypt(Channel channel, URI uri, Function<SSLEngine, SslHandler> boring)
      throws IOException {
    if (uri.getScheme().equals("https")) {
      String host = uri.getHost().replaceAll("^\\[|[].]$", "");
      SslHandler tls = network.tls().newHandler(channel.alloc(), host, Proxies.port(uri));
      if (tls.engine() instanceof ReferenceCounted) {
        tls = boring.apply(tls.engine());
        tls.setWrapDataSize(0); // BoringSSL makes one buffer of whole records from each write.
      }
      tls.setHandshakeTimeoutMillis(0);
      channel.pipeline().addBefore(CODEC, null, tls);
      // A handshake that has failed has closed the connection too, and it knows why.
      if (!channel.isActive() && !tls.handshakeFuture().isDone()) {
        throw new EOFException("the server has closed the connection");
      }
      await(tls.handshakeFuture());
    }
  }

  private void await(Future<?> step) throws IOException {
    // Netty would call Object.wait, in which a virtual thread can hang (JDK-8373120).
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    step.addListener(_ -> ended.complete(true));
    try {
      ended.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
      step.get();
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    } catch (TimeoutException e) {
      throw new SocketTimeoutException("the server has not accepted the connection");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }

  @Override
  public void close() {
    open.close();
  }
}
