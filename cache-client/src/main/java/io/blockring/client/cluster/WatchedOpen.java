package io.blockring.client.cluster;

import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.OpenReply;
import io.blockring.wire.v1.OpenRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One open that notices a silent node. While keep-alives come, the bucket may take its time. When
 * they stop, the call fails long before the reader's deadline.
 */
final class WatchedOpen implements ClientResponseObserver<OpenRequest, OpenReply> {
  private record Event(@Nullable OpenReply reply, @Nullable Throwable failure) {}

  // Holds the answer or the failure, and unread keep-alives. Only a broken node can fill it.
  private final BlockingQueue<Event> events = new ArrayBlockingQueue<>(64);
  private volatile @Nullable ClientCallStreamObserver<OpenRequest> call;

  private WatchedOpen() {}

  /**
   * Sends the request and waits for the answer.
   *
   * @param silence how long the node may send no keep-alive
   * @throws StatusRuntimeException as a blocking stub would; UNAVAILABLE when the node is silent
   */
  static OpenReply ask(ControlGrpc.ControlStub stub, OpenRequest request, Duration silence) {
    WatchedOpen open = new WatchedOpen();
    stub.open(request, open);
    try {
      return open.await(silence);
    } finally {
      open.hangUp();
    }
  }

  private OpenReply await(Duration silence) {
    while (true) {
      Event event = next(silence);
      if (event == null) {
        throw Status.UNAVAILABLE
            .withDescription("no keep-alive within " + silence.toMillis() + " ms")
            .asRuntimeException();
      }
      if (event.failure() != null) {
        throw Status.fromThrowable(event.failure()).asRuntimeException();
      }
      OpenReply reply = event.reply();
      if (reply != null && !reply.hasWorking()) {
        return reply;
      }
    }
  }

  private @Nullable Event next(Duration silence) {
    try {
      return events.poll(silence.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withDescription("interrupted").asRuntimeException();
    }
  }

  private void hangUp() {
    ClientCallStreamObserver<OpenRequest> current = call;
    if (current != null) {
      current.cancel("answered or given up", null);
    }
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<OpenRequest> stream) {
    call = stream;
  }

  @Override
  public void onNext(OpenReply reply) {
    enqueue(new Event(reply, null));
  }

  @Override
  public void onError(Throwable failure) {
    enqueue(new Event(null, failure));
  }

  @Override
  public void onCompleted() {
    enqueue(new Event(null, Status.INTERNAL.withDescription("no answer came").asException()));
  }

  /** A full queue means that nobody waits any more. */
  private void enqueue(Event event) {
    if (!events.offer(event)) {
      hangUp();
    }
  }
}
