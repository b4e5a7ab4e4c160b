package io.blockring.mount.csi;

import io.blockring.wire.csi.Empty;
import io.blockring.wire.csi.NodeGetInfoResponse;
import io.blockring.wire.csi.NodeGrpc;
import io.blockring.wire.csi.NodePublishVolumeRequest;
import io.blockring.wire.csi.NodeUnpublishVolumeRequest;
import io.blockring.wire.csi.VolumeCapability;
import io.blockring.wire.csi.VolumeCapability.AccessMode.Mode;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;

/** Checks the kubelet's requests for CSI volumes. The kubelet shows errors as events of the pod. */
final class NodeService extends NodeGrpc.NodeImplBase {
  private final String nodeName;
  private final CsiVolumes volumes;

  NodeService(String nodeName, CsiVolumes volumes) {
    this.nodeName = nodeName;
    this.volumes = volumes;
  }

  @Override
  public void nodeGetInfo(Empty request, StreamObserver<NodeGetInfoResponse> reply) {
    CsiPlugin.send(reply, NodeGetInfoResponse.newBuilder().setNodeId(nodeName).build());
  }

  @Override
  public void nodeGetCapabilities(Empty request, StreamObserver<Empty> reply) {
    CsiPlugin.send(reply, Empty.getDefaultInstance());
  }

  @Override
  public void nodePublishVolume(NodePublishVolumeRequest request, StreamObserver<Empty> reply) {
    answer(reply, () -> publish(request));
  }

  private void publish(NodePublishVolumeRequest request) throws IOException, StatusException {
    Path target = target(request.getVolumeId(), request.getTargetPath());
    require(request.getVolumeCapability().hasMount(), "volumeMode", "Block", "Filesystem");
    for (String flag : request.getVolumeCapability().getMount().getMountFlagsList()) {
      require(flag.matches("ro|nosuid|nodev"), "a mount option", flag, "ro, nosuid or nodev");
    }
    for (String name : request.getVolumeContextMap().keySet()) {
      boolean isOfKubernetes = name.contains("/");
      require(
          name.matches("path|writable") || isOfKubernetes,
          "a volume attribute",
          name,
          "path or writable");
    }
    String path = request.getVolumeContextOrDefault("path", "");
    volumes.publish(path("the volume attribute path", path), target, isWritable(request));
  }

  /**
   * Only a PersistentVolume, which the operator writes, may write. A pod's author chooses all
   * attributes of an inline volume, but not its access mode: the kubelet makes it ReadWriteOnce.
   */
  private static boolean isWritable(NodePublishVolumeRequest request) throws StatusException {
    String asked = request.getVolumeContextOrDefault("writable", "false");
    require(asked.matches("true|false"), "the volume attribute writable", asked, "true or false");
    VolumeCapability capability = request.getVolumeCapability();
    if (asked.equals("false")
        || request.getReadonly()
        || capability.getMount().getMountFlagsList().contains("ro")) {
      return false;
    }
    if (capability.getAccessMode().getMode() != Mode.MULTI_NODE_MULTI_WRITER) {
      throw CsiVolumes.failure(
          Status.PERMISSION_DENIED,
          "only a PersistentVolume whose first access mode is ReadWriteMany can be writable");
    }
    return true;
  }

  @Override
  public void nodeUnpublishVolume(NodeUnpublishVolumeRequest request, StreamObserver<Empty> reply) {
    answer(reply, () -> volumes.unpublish(target(request.getVolumeId(), request.getTargetPath())));
  }

  private static Path target(String volumeId, String written) throws StatusException {
    require(!volumeId.isEmpty(), "volume_id", "", "given");
    Path target = path("target_path", written);
    require(target.getNameCount() > 0, "target_path", written, "below /");
    return target;
  }

  private static Path path(String input, String written) throws StatusException {
    require(written.startsWith("/") && !written.contains("\0"), input, written, "an absolute path");
    Path path = Path.of(written);
    require(path.equals(path.normalize()), input, written, "without . and ..");
    return path;
  }

  private static void require(boolean isRight, String input, String value, String limit)
      throws StatusException {
    if (!isRight) {
      String message = "%s is '%s', but must be %s".formatted(input, value, limit);
      throw CsiVolumes.failure(Status.INVALID_ARGUMENT, message);
    }
  }

  private static void answer(StreamObserver<Empty> reply, CsiVolumes.Change change) {
    try {
      change.run();
      CsiPlugin.send(reply, Empty.getDefaultInstance());
    } catch (StatusException e) {
      reply.onError(e);
    } catch (IOException e) {
      reply.onError(CsiVolumes.failure(Status.INTERNAL, e.toString()));
    }
  }
}
