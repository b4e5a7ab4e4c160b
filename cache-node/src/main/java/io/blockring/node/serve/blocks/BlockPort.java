package io.blockring.node.serve.blocks;

import io.blockring.client.credentials.PeerTls;
import io.blockring.client.flow.Permits;
import io.blockring.client.flow.WorkerPool;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.read.ReadLog;
import io.blockring.node.read.ServedBlocks;
import io.blockring.node.serve.http.ConnectionLimit;
import io.blockring.node.serve.http.EventLoops;
import io.blockring.node.serve.http.HttpPort;
import io.blockring.node.serve.http.ReadTrace;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The server side of the block port. Bind it once; it answers until it is closed. It gets its
 * blocks from {@link ServedBlocks}.
 */
public final class BlockPort implements AutoCloseable {
  /** See {@link HttpPort}. */
  private static final int SEND_BUFFER_BYTES = 256 * 1024;

  private final BlockPortSettings settings;
  private final BlockPortCounters counters = new BlockPortCounters();
  private final WorkerPool verifier;
  private final PortContext context;
  private final HttpPort<Connection> http;

  /**
   * @param admission what readers must show
   * @param ringFingerprint of this node's ring now; empty while it has none
   * @param otherRing called for each request whose ring is another one; must not block
   */
  public BlockPort(
      BlockPortSettings settings,
      PeerAdmission admission,
      ServedBlocks service,
      Supplier<String> ringFingerprint,
      Consumer<String> otherRing) {
    this(
        settings,
        admission,
        service,
        ringFingerprint,
        otherRing,
        Epoll.isAvailable(),
        PooledByteBufAllocator.DEFAULT);
  }

  BlockPort(
      BlockPortSettings settings,
      PeerAdmission admission,
      ServedBlocks service,
      Supplier<String> ringFingerprint,
      Consumer<String> otherRing,
      boolean isEpoll,
      ByteBufAllocator allocator) {
    this.settings = settings;
    this.verifier =
        WorkerPool.onPlatformThreads(
                "blockport-verify-", settings.verifyThreads(), settings.verifyQueue())
            .endingIdleThreadsAfter(Duration.ofSeconds(10));
    this.context =
        new PortContext(
            settings,
            admission,
            service,
            counters,
            verifier,
            new Permits("block-checks", settings.verifyThreads() + settings.verifyQueue()),
            new SendQueue(settings.eventLoops(), settings.permitTimeout(), counters.queued),
            new ConnectionLimit("block", settings.maxConnections(), counters.shed),
            new ReadLog(),
            ringFingerprint,
            otherRing);
    this.http =
        new HttpPort<>(
            new EventLoops("blockport", settings.eventLoops(), isEpoll),
            context.connections(),
            allocator,
            SEND_BUFFER_BYTES,
            this::accept);
  }

  /**
   * Starts to listen.
   *
   * @param port 0 for any free one
   * @return the port
   * @throws IOException when it is taken, or the host is not this machine's
   */
  public int bind(String host, int port) throws IOException {
    return http.bind(host, port);
  }

  private Connection accept(SocketChannel accepted) {
    if (context.admission() instanceof PeerAdmission.ByCertificate(PeerTls tls)) {
      SslHandler handler = new SslHandler(tls.serverEngine());
      handler.setHandshakeTimeoutMillis(settings.headTimeout().toMillis());
      accepted.pipeline().addLast(handler);
    }
    return new Connection(context, accepted);
  }

  /** See {@link HttpPort#traces}. */
  public List<ReadTrace> traces() {
    return http.traces();
  }

  /** Returns the event loops, for health checks. */
  public List<Executor> eventLoops() {
    return http.eventLoops();
  }

  /** See {@link ConnectionLimit#shortage}. */
  public ConnectionLimit connectionLimit() {
    return context.connections();
  }

  /** Returns the pools, for metrics and status. */
  public List<Permits> pools() {
    return List.of(context.queue().pool(), context.checks());
  }

  public BlockPortCounters counters() {
    return counters;
  }

  /** Returns the open connections, for tests. */
  List<Connection> connections() {
    return http.connections();
  }

  /**
   * Stops listening, lets replies in progress end for as long as the settings say, then closes what
   * is left. The leases are closed before this returns, except those that a disk still works on.
   */
  @Override
  public void close() {
    http.close(settings.drain());
    verifier.shutdown(); // No interrupt: it would close the store's file.
  }
}
