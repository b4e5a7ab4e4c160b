package io.blockring.node.serve.blocks;

import io.blockring.client.credentials.PeerTls;
import io.blockring.client.flow.Permits;
import io.blockring.client.peer.LocalSocket;
import io.blockring.client.peer.PeerAddress;
import io.blockring.client.peer.TlsEngines;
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
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server side of the block port. Bind it once; it answers until it is closed. It gets its
 * blocks from {@link ServedBlocks}.
 */
public final class BlockPort implements AutoCloseable {
  /** See {@link HttpPort}. */
  static final int SEND_BUFFER_BYTES = 256 * 1024;

  private static final Logger LOG = LoggerFactory.getLogger(BlockPort.class);

  private final BlockPortSettings settings;
  private final BlockPortCounters counters = new BlockPortCounters();

  private final PortContext context;
  private final @Nullable TlsEngines engines;
  private final HttpPort<Connection> http;
  private final boolean isEpoll;
  private @Nullable FileChannel localLock;

  /**
   * @param admission what readers must show
   * @param ringFingerprint of this node's ring now; empty while it has none
   * @param otherRing called for each request whose ring is another one; must not block
   */
  public BlockPort(
      BlockPortSettings settings,
      PeerAdmission admission,
      ServedBlocks service,
      ServedWrites writes,
      Supplier<String> ringFingerprint,
      Consumer<String> otherRing) {
    this(
        settings,
        admission,
        service,
        writes,
        ringFingerprint,
        otherRing,
        new Transport(Epoll.isAvailable(), PooledByteBufAllocator.DEFAULT));
  }

  record Transport(boolean isEpoll, ByteBufAllocator allocator) {}

  BlockPort(
      BlockPortSettings settings,
      PeerAdmission admission,
      ServedBlocks service,
      ServedWrites writes,
      Supplier<String> ringFingerprint,
      Consumer<String> otherRing,
      Transport transport) {
    this.settings = settings;
    this.isEpoll = transport.isEpoll;
    this.engines =
        admission instanceof PeerAdmission.ByCertificate(PeerTls tls)
            ? TlsEngines.ofBlockPort(tls)
            : null;

    this.context =
        new PortContext(
            settings,
            admission,
            service,
            writes,
            counters,
            new SendQueue(settings.eventLoops(), settings.permitTimeout(), counters.queued),
            new ConnectionLimit("block", settings.maxConnections(), counters.shed),
            new ReadLog(),
            ringFingerprint,
            otherRing);
    this.http =
        new HttpPort<>(
            new EventLoops("blockport", settings.eventLoops(), isEpoll),
            context.connections(),
            transport.allocator,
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

  /**
   * Also listens on the local socket, if the port wants credentials, the folder is safe and
   * writable, and no other node has it. Otherwise the readers of this host use the port like all
   * others.
   *
   * @param published the address under which readers know the port
   */
  public void bindLocal(LocalSocket local, PeerAddress published) {
    if (context.admission() instanceof PeerAdmission.Everyone
        || !isEpoll
        || !local.isSafe()
        || !Files.isWritable(local.folder())) {
      return;
    }
    try {
      // A user who could open the file could lock it.
      localLock =
          FileChannel.open(
              local.folder().resolve("lock"),
              Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
              PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      if (localLock.tryLock() != null) {
        http.bindLocal(
            local.socket(),
            new InetSocketAddress(InetAddress.getByName(published.host()), published.port()));
        Files.setPosixFilePermissions(local.socket(), PosixFilePermissions.fromString("rw-rw-rw-"));
        Files.setPosixFilePermissions(
            Files.writeString(local.addressFile(), published.toString()),
            PosixFilePermissions.fromString("rw-r--r--"));
        LOG.info("readers on this host get blocks without encryption from {}", local.socket());
      }
    } catch (IOException | OverlappingFileLockException e) {
      LOG.warn(
          "readers on this host use the port, because {} failed: {}", local.socket(), e.toString());
    }
  }

  private Connection accept(DuplexChannel accepted) {
    if (engines != null) {
      SslHandler handler = engines.newHandler(accepted.alloc());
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
    return List.of(context.queue().pool());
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

    try {
      if (localLock != null) {
        localLock.close();
      }
    } catch (IOException e) {
      // The lock ends with the process.
    }
  }
}
