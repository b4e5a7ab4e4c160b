package io.blockring.node.serve.control;

import io.blockring.wire.v1.DoctorGrpc;
import io.blockring.wire.v1.Examination;
import io.blockring.wire.v1.ExamineRequest;
import io.grpc.stub.StreamObserver;
import java.util.function.Supplier;

/** Lets a member have this node examine itself. */
public final class DoctorCalls extends DoctorGrpc.DoctorImplBase {
  private final Supplier<Examination> examine;

  public DoctorCalls(Supplier<Examination> examine) {
    this.examine = examine;
  }

  @Override
  public void examine(ExamineRequest request, StreamObserver<Examination> reply) {
    ControlCalls.answer(reply, examine);
  }
}
