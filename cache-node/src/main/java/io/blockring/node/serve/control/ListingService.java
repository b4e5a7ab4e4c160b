package io.blockring.node.serve.control;

import com.google.protobuf.ByteString;
import io.blockring.node.metadata.ListingIndexes;
import io.blockring.wire.v1.IndexPart;
import io.blockring.wire.v1.IndexPartRequest;
import io.blockring.wire.v1.ListingGrpc;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;

/** Lets members fetch the listing indexes that this node holds. */
public final class ListingService extends ListingGrpc.ListingImplBase {
  private static final int MAX_PART_BYTES = 1 << 20;

  private final ListingIndexes indexes;

  public ListingService(ListingIndexes indexes) {
    this.indexes = indexes;
  }

  @Override
  public void getIndexPart(IndexPartRequest request, StreamObserver<IndexPart> reply) {
    ControlService.answer(
        reply,
        () -> {
          int length = request.getLength();
          if (length < 1 || length > MAX_PART_BYTES) {
            throw new IllegalArgumentException(
                "length " + length + " is not 1 to " + MAX_PART_BYTES);
          }
          byte[] part = indexes.part(request.getSha256(), request.getOffset(), length);
          if (part == null) {
            throw Status.NOT_FOUND.withDescription("no such index here").asRuntimeException();
          }
          return IndexPart.newBuilder().setContent(ByteString.copyFrom(part)).build();
        });
  }
}
