package io.blockring.node.serve.control;

import io.blockring.node.serve.http.ReadTrace;
import io.blockring.wire.v1.MountReport;
import io.blockring.wire.v1.MountReportReply;
import io.blockring.wire.v1.MountsGrpc;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.util.Objects;
import java.util.function.BiConsumer;

/** Takes what mounts report about their waits and errors. */
public final class MountService extends MountsGrpc.MountsImplBase {
  private final BiConsumer<String, MountReport> reports;

  /**
   * @param reports gets the caller's IP address and its report, which nobody has checked yet
   */
  public MountService(BiConsumer<String, MountReport> reports) {
    this.reports = reports;
  }

  @Override
  public void report(MountReport report, StreamObserver<MountReportReply> reply) {
    InetAddress caller =
        Objects.requireNonNullElse(CallCheck.CALLER.get(), InetAddress.getLoopbackAddress());
    ControlService.answer(
        reply,
        () -> {
          reports.accept(ReadTrace.Reader.at(caller).id(), report);
          return MountReportReply.getDefaultInstance();
        });
  }
}
