package io.blockring.chaos;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.UnknownFieldSet;
import io.blockring.chaos.MountedDirectory.Ended;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;

/**
 * Runs csi-sanity's tests of the Identity and Node services. These tests get their volume from a
 * controller. The plugin has none, so a stand-in plays the administrator who writes the volume.
 */
final class CsiSanity {
  private CsiSanity() {}

  static Ended run(String program, Path socket, Path scratch, String path) throws Exception {
    ByteString none = ByteString.EMPTY;
    ByteString attribute = field(1, "path").concat(field(2, path));
    Map<String, ByteString> controller =
        Map.of(
            "ControllerGetCapabilities", field(1, field(1, none)),
            "CreateVolume", field(1, field(2, "volume-id").concat(field(3, attribute))),
            "DeleteVolume", none);
    Map<String, ByteString> identity =
        Map.of(
            "GetPluginInfo", field(1, "stand-in").concat(field(2, "1")),
            "GetPluginCapabilities", none,
            "Probe", none);
    Server standIn =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(service("csi.v1.Controller", controller))
            .addService(service("csi.v1.Identity", identity))
            .build()
            .start();
    try {
      return MountedDirectory.run(
          program,
          "--csi.endpoint=unix://" + socket,
          "--csi.controllerendpoint=dns:///127.0.0.1:" + standIn.getPort(),
          "--csi.mountdir=" + scratch.resolve("sanity-target"),
          "--csi.stagingdir=" + scratch.resolve("sanity-staging"),
          "--ginkgo.focus=Identity Service|Node Service",
          "--ginkgo.no-color");
    } finally {
      standIn.shutdownNow();
    }
  }

  /** A service that gives each method one fixed, encoded answer. */
  private static ServerServiceDefinition service(String name, Map<String, ByteString> answers)
      throws Exception {
    var service = ServerServiceDefinition.builder(name);
    var any = ProtoUtils.marshaller(Empty.getDefaultInstance());
    for (var method : answers.entrySet()) {
      Empty answer = Empty.parseFrom(method.getValue());
      service.addMethod(
          MethodDescriptor.newBuilder(any, any)
              .setType(MethodDescriptor.MethodType.UNARY)
              .setFullMethodName(name + "/" + method.getKey())
              .build(),
          ServerCalls.asyncUnaryCall((_, reply) -> {
            reply.onNext(answer);
            reply.onCompleted();
          }));
    }
    return service.build();
  }

  private static ByteString field(int number, String text) {
    return field(number, ByteString.copyFromUtf8(text));
  }

  private static ByteString field(int number, ByteString bytes) {
    var field = UnknownFieldSet.Field.newBuilder().addLengthDelimited(bytes).build();
    return UnknownFieldSet.newBuilder().addField(number, field).build().toByteString();
  }
}
