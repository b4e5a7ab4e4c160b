package io.blockring.node.serve.control;

import io.blockring.node.write.PendingBlocks;
import io.blockring.node.write.Uploads;
import io.blockring.wire.v1.SentParts;
import io.blockring.wire.v1.UploadName;
import io.blockring.wire.v1.WriteEnd;
import io.blockring.wire.v1.WriteEndReply;
import io.blockring.wire.v1.WritesGrpc;
import io.grpc.stub.StreamObserver;

/** Answers the member that ends a write. */
public final class WriteEndService extends WritesGrpc.WritesImplBase {
  private final Uploads uploads;
  private final PendingBlocks blocks;

  public WriteEndService(Uploads uploads, PendingBlocks blocks) {
    this.uploads = uploads;
    this.blocks = blocks;
  }

  @Override
  public void takeParts(UploadName upload, StreamObserver<SentParts> reply) {
    ControlService.answer(
        reply, () -> SentParts.newBuilder().addAllParts(uploads.take(upload)).build());
  }

  @Override
  public void endWrite(WriteEnd end, StreamObserver<WriteEndReply> reply) {
    ControlService.answer(
        reply, () -> WriteEndReply.newBuilder().setBlocks(blocks.end(end)).build());
  }
}
