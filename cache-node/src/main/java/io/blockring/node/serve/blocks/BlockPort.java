package io.blockring.node.serve.blocks;

import io.blockring.client.credentials.PeerTls;
import io.blockring.client.host.DirectoryLock;
import io.blockring.client.peer.LocalSocket;
import io.blockring.client.peer.PeerAddress;
import io.blockring.client.peer.TlsEngines;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.read.ReadLog;
import io.blockring.node.read.ServedBlocks;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.node.serve.http.HttpPort;
import io.blockring.node.serve.http.PortSettings;
import io.netty.channel.socket.DuplexChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The server side of the block port. It gets its blocks from {@link ServedBlocks}. */
public final class BlockPort extends HttpPort {
  private static final Logger LOG = LoggerFactory.getLogger(BlockPort.class);

  final PeerAdmission admission;
  final ServedBlocks service;
  final ServedWrites writes;
  final SendQueue queue;
  final ReadLog readLog = new ReadLog();
  final Supplier<String> ring;
  final Consumer<String> otherRing;
  private @Nullable FileChannel localLock;

  /**
   * @param admission what readers must show
   * @param ringFingerprint of this node's ring now; empty while it has none
   * @param otherRing called for each request whose ring is another one; must not block
   */
  public BlockPort(
      PortSettings settings,
      PeerAdmission admission,
      ServedBlocks service,
      ServedWrites writes,
      Supplier<String> ringFingerprint,
      Consumer<String> otherRing) {
    super(
        "block",
        "sends",
        settings,
        admission instanceof PeerAdmission.ByCertificate(PeerTls tls)
            ? TlsEngines.ofBlockPort(tls)
            : null);
    this.admission = admission;
    this.service = service;
    this.writes = writes;
    this.queue = new SendQueue(pool, settings.queueTimeout(), counters().queued);
    this.ring = ringFingerprint;
    this.otherRing = otherRing;
  }

  /**
   * Also listens on the local socket, if the port wants credentials, the folder is safe and
   * writable, and no other node has it. Otherwise the readers of this host use the port like all
   * others.
   *
   * @param published the address under which readers know the port
   * @param keeper the text of {@link LocalSocket#keeperFile}
   */
  public void bindLocal(LocalSocket local, PeerAddress published, String keeper) {
    if (admission instanceof PeerAdmission.Everyone
        || !settings.isEpoll()
        || !local.isSafe()
        || !Files.isWritable(local.folder())) {
      return;
    }
    try {
      localLock = DirectoryLock.take(local.folder(), Duration.ZERO);
      if (localLock != null) {
        bindLocal(
            local.socket(),
            new InetSocketAddress(InetAddress.getByName(published.host()), published.port()));
        Files.setPosixFilePermissions(local.socket(), PosixFilePermissions.fromString("rw-rw-rw-"));
        var readable = PosixFilePermissions.fromString("rw-r--r--");
        Files.setPosixFilePermissions(Files.writeString(local.keeperFile(), keeper), readable);
        Files.setPosixFilePermissions(
            Files.writeString(local.addressFile(), published.toString()), readable);
        LOG.info("readers on this host get blocks without encryption from {}", local.socket());
      }
    } catch (IOException e) {
      LOG.warn(
          "readers on this host use the port, because {} failed: {}", local.socket(), e.toString());
    }
  }

  @Override
  protected HttpConnection accept(DuplexChannel socket) {
    return new Connection(this, socket);
  }

  @Override
  public void close(Duration drain) {
    super.close(drain);
    try {
      if (localLock != null) {
        localLock.close();
      }
    } catch (IOException e) {
      // The lock ends with the process.
    }
  }
}
