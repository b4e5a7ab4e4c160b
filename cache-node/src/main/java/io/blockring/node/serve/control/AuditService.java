package io.blockring.node.serve.control;

import io.blockring.wire.v1.AuditGrpc;
import io.blockring.wire.v1.AuditQuery;
import io.blockring.wire.v1.AuditReport;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;

/** Lets a member search this node's record of changes. */
public final class AuditService extends AuditGrpc.AuditImplBase {
  private final Function<AuditQuery, AuditReport> search;

  public AuditService(Function<AuditQuery, AuditReport> search) {
    this.search = search;
  }

  @Override
  public void search(AuditQuery query, StreamObserver<AuditReport> reply) {
    ControlService.answer(reply, () -> search.apply(query));
  }
}
