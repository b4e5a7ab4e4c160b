package io.blockring.node.serve.control;

import io.blockring.wire.v1.DoctorGrpc;
import io.blockring.wire.v1.Examination;
import io.blockring.wire.v1.ExamineRequest;
import io.grpc.stub.StreamObserver;
import java.util.function.Supplier;

/** Lets a member have this node examine itself. */
public final class DoctorService extends DoctorGrpc.DoctorImplBase {
  private final Supplier<Examination> examine;

  public DoctorService(Supplier<Examination> examine) {
    this.examine = examine;
  }

  @Override
  public void examine(ExamineRequest request, StreamObserver<Examination> reply) {
    ControlService.answer(reply, examine);
  }
}
