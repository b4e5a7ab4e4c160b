package io.blockring.mount.csi;

import io.blockring.mount.kernel.MountPoint;
import io.blockring.wire.csi.Empty;
import io.blockring.wire.csi.GetPluginInfoResponse;
import io.blockring.wire.csi.IdentityGrpc;
import io.blockring.wire.csi.PluginInfo;
import io.blockring.wire.csi.RegistrationGrpc;
import io.blockring.wire.csi.RegistrationStatus;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The server that the kubelet calls. One socket serves both the registration and CSI. */
public final class CsiPlugin implements AutoCloseable {
  /** The driver's name in CSI volumes and in the CSIDriver object. */
  public static final String NAME = "csi.blockring.io";

  private static final Logger log = LoggerFactory.getLogger(CsiPlugin.class);

  private final BlockingQueue<String> refusal = new ArrayBlockingQueue<>(1);
  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final CsiVolumes volumes;
  private final Path socket;
  private final Server server;

  /**
   * Begins to listen, in place of an earlier plugin. Only this user may connect.
   *
   * @param host where the host's read-only mount is or will be
   * @param writableHost the same for its writable mount; null when no pod may write
   * @throws IOException when the socket cannot be made
   */
  public CsiPlugin(MountPoint host, @Nullable MountPoint writableHost, String nodeName, Path socket)
      throws IOException {
    this.volumes = new CsiVolumes(host, writableHost);
    this.socket = socket;
    Files.deleteIfExists(socket);
    this.server =
        NettyServerBuilder.forAddress(UnixDomainSocketAddress.of(socket))
            .channelType(NioServerDomainSocketChannel.class)
            .withChildOption(ChannelOption.SO_KEEPALIVE, null)
            .bossEventLoopGroup(loop)
            .workerEventLoopGroup(loop)
            .addService(new Registration())
            .addService(new Identity())
            .addService(new NodeService(nodeName, volumes))
            .build()
            .start();
    Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-------"));
    log.info("serving folders of {} at {}", host.target(), socket);
  }

  /**
   * Repairs CSI volumes each second. Returns only when the kubelet refuses the plugin, and says
   * why.
   */
  public String run() throws IOException, InterruptedException {
    String reason;
    do {
      volumes.repair();
      reason = refusal.poll(1, TimeUnit.SECONDS);
    } while (reason == null);
    return reason;
  }

  /** Unregisters the plugin. CSI volumes stay mounted. */
  @Override
  public void close() {
    server.shutdownNow();
    socket.toFile().delete();
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }

  static <T> void send(StreamObserver<T> reply, T message) {
    reply.onNext(message);
    reply.onCompleted();
  }

  private final class Registration extends RegistrationGrpc.RegistrationImplBase {
    @Override
    public void getInfo(Empty request, StreamObserver<PluginInfo> reply) {
      PluginInfo.Builder info = PluginInfo.newBuilder().setType("CSIPlugin").setName(NAME);
      send(reply, info.addSupportedVersions("1.0.0").build());
    }

    @Override
    public void notifyRegistrationStatus(RegistrationStatus status, StreamObserver<Empty> reply) {
      send(reply, Empty.getDefaultInstance());
      if (status.getPluginRegistered()) {
        log.info("the kubelet has registered {}", NAME);
      } else {
        refusal.offer(status.getError());
      }
    }
  }

  private static final class Identity extends IdentityGrpc.IdentityImplBase {
    @Override
    public void getPluginInfo(Empty request, StreamObserver<GetPluginInfoResponse> reply) {
      String version = CsiPlugin.class.getPackage().getImplementationVersion();
      var info = GetPluginInfoResponse.newBuilder().setName(NAME);
      send(reply, info.setVendorVersion(version == null ? "development" : version).build());
    }

    @Override
    public void getPluginCapabilities(Empty request, StreamObserver<Empty> reply) {
      send(reply, Empty.getDefaultInstance());
    }

    /** Succeeds without the host's mount too: a restart of the plugin would not bring it back. */
    @Override
    public void probe(Empty request, StreamObserver<Empty> reply) {
      send(reply, Empty.getDefaultInstance());
    }
  }
}
