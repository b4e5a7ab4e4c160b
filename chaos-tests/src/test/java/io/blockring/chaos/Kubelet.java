package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.chaos.MountedDirectory.Ended;
import io.blockring.demo.Await;
import io.blockring.wire.csi.NodeGrpc;
import io.blockring.wire.csi.NodePublishVolumeRequest;
import io.blockring.wire.csi.NodeUnpublishVolumeRequest;
import io.blockring.wire.csi.VolumeCapability.AccessMode.Mode;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Plays the kubelet and the container runtime for a real {@code cachectl csi}. */
final class Kubelet implements AutoCloseable {
  private static final Duration SLOW = Duration.ofSeconds(120);

  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final Path root;
  private Process plugin;

  Kubelet(Path root) throws Exception {
    this.root = root;
    shell("mount -t tmpfs --make-private kubelet $0 && cd $0 && mkdir host pods plugins_registry");
    shell("mount -t tmpfs --make-shared pods $0/pods");
    this.plugin = startPlugin();
  }

  /** Where the plugin expects the host's mount. */
  Path host() {
    return root.resolve("host");
  }

  Path socket() {
    return root.resolve("plugins_registry/csi.blockring.io.sock");
  }

  Path volume(String pod) {
    return root.resolve("pods", pod, "volumes/kubernetes.io~csi/model/mount");
  }

  void publish(String pod, String path) throws IOException {
    publish(
        pod,
        path,
        request -> request.getVolumeCapabilityBuilder().getMountBuilder().addMountFlags("ro"));
  }

  /** Publishes a volume with the attribute {@code writable}. */
  void publishWritable(String pod, String path, Mode mode, boolean isReadOnly) throws IOException {
    publish(
        pod,
        path,
        request -> {
          request.putVolumeContext("writable", "true").setReadonly(isReadOnly);
          request.getVolumeCapabilityBuilder().getAccessModeBuilder().setMode(mode);
        });
  }

  private void publish(String pod, String path, Consumer<NodePublishVolumeRequest.Builder> more)
      throws IOException {
    Path note = Files.createDirectories(volume(pod).getParent()).resolve("vol_data.json");
    Files.writeString(note, "{\"driverName\":\"csi.blockring.io\"}");
    var request = NodePublishVolumeRequest.newBuilder().setVolumeId(pod);
    request.setTargetPath(volume(pod).toString()).putVolumeContext("path", path);
    request.getVolumeCapabilityBuilder().getMountBuilder();
    more.accept(request);
    call(node -> node.nodePublishVolume(request.build()));
  }

  void unpublish(String pod) {
    var request = NodeUnpublishVolumeRequest.newBuilder().setVolumeId(pod);
    call(node -> node.nodeUnpublishVolume(request.setTargetPath("" + volume(pod)).build()));
  }

  /** Returns the volume as a container with {@code mountPropagation: HostToContainer} sees it. */
  Path startContainer(String pod) throws Exception {
    Path inside = Files.createDirectory(root.resolve("container-" + pod));
    shell("mount --rbind --make-rslave '%s' '%s'".formatted(volume(pod), inside));
    return inside;
  }

  void killAndRestartPlugin() throws Exception {
    plugin.destroyForcibly().waitFor();
    plugin = startPlugin();
  }

  /** Runs a script in which $0 is the kubelet's directory. */
  void shell(String script) throws IOException, InterruptedException {
    Ended ended = MountedDirectory.run("sh", "-c", script, root.toString());
    assertThat(ended.status()).as(ended.output()).isZero();
  }

  private Process startPlugin() throws Exception {
    List<String> command = new ArrayList<>(MountedDirectory.javaCommand());
    command.addAll(List.of("csi", "" + host(), "--node-name=gpu-01", "--kubelet-dir=" + root));
    command.add("--writable-mount=" + root.resolve("writable/files"));
    Path log = root.resolve("plugin.log");
    Process started = new ProcessBuilder(command).redirectError(log.toFile()).start();
    Await.until(
        "the plugin listens",
        SLOW,
        () -> Files.readString(log).contains("serving") ? null : Files.readString(log));
    return started;
  }

  private void call(Consumer<NodeGrpc.NodeBlockingStub> call) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(UnixDomainSocketAddress.of(socket()))
            .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class)
            .withOption(ChannelOption.SO_KEEPALIVE, null)
            .eventLoopGroup(loop)
            .overrideAuthority("localhost")
            .usePlaintext()
            .build();
    try {
      var node = NodeGrpc.newBlockingStub(channel).withDeadlineAfter(SLOW);
      while (true) {
        try {
          call.accept(node);
          return;
        } catch (StatusRuntimeException e) {
          // ABORTED means that a repair has not let go of the volume yet.
          if (e.getStatus().getCode() != Status.Code.ABORTED) {
            throw e;
          }
        }
      }
    } finally {
      channel.shutdownNow();
    }
  }

  @Override
  public void close() throws IOException, InterruptedException {
    plugin.destroyForcibly().waitFor();
    shell("umount -l $0");
    var _ = loop.shutdownGracefully();
  }
}
