package io.blockring.node.serve.control;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;

/**
 * Bounds the requests that readers may send, while their bytes arrive. gRPC has only one limit for
 * all methods, and a message of that size can take many times as much heap once it is parsed.
 */
final class RequestSize extends ServerStreamTracer.Factory {
  static final int MAX_READER_BYTES = 32 << 10;

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    boolean isBounded = CallCheck.FOR_READERS.contains(method);
    return new ServerStreamTracer() {
      private long received; // Only the connection's event loop counts.

      @Override
      public void inboundWireSize(long bytes) {
        received += bytes;
        if (isBounded && received > MAX_READER_BYTES) {
          throw Status.RESOURCE_EXHAUSTED
              .withDescription(
                  "a request to " + method + " has more than " + MAX_READER_BYTES + " bytes")
              .asRuntimeException();
        }
      }
    };
  }
}
