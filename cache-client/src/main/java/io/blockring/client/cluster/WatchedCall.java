package io.blockring.client.cluster;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One call that notices a silent node. While keep-alives come, the origin may take its time. When
 * they stop, the call fails long before the reader's deadline.
 */
final class WatchedCall<R> implements ClientResponseObserver<Object, R> {
  /** A silence is waited out in steps, so that a pause of this process counts as one at most. */
  private static final int STEPS = 10;

  private record Event<R>(@Nullable R reply, @Nullable Throwable failure) {}

  // Holds the answer or the failure, and unread keep-alives. Only a broken node can fill it.
  private final BlockingQueue<Event<R>> events = new ArrayBlockingQueue<>(64);
  private volatile @Nullable ClientCallStreamObserver<Object> call;

  private WatchedCall() {}

  /**
   * Sends the request and waits for the answer.
   *
   * @param silence how long the node may send no keep-alive
   * @throws StatusRuntimeException as a blocking stub would; UNAVAILABLE when the node is silent
   */
  static <R> R ask(Consumer<StreamObserver<R>> send, Predicate<R> isKeepAlive, Duration silence) {
    WatchedCall<R> watched = new WatchedCall<>();
    send.accept(watched);
    try {
      return watched.await(isKeepAlive, silence);
    } catch (StatusRuntimeException e) {
      watched.hangUp(); // After an answer, the node ends the call itself.
      throw e;
    }
  }

  private R await(Predicate<R> isKeepAlive, Duration silence) {
    while (true) {
      Event<R> event = next(silence);
      if (event == null) {
        throw Status.UNAVAILABLE
            .withDescription("no keep-alive within " + silence.toMillis() + " ms")
            .asRuntimeException();
      }
      if (event.failure() != null) {
        throw Status.fromThrowable(event.failure()).asRuntimeException();
      }
      R reply = event.reply();
      if (reply != null && !isKeepAlive.test(reply)) {
        return reply;
      }
    }
  }

  private @Nullable Event<R> next(Duration silence) {
    try {
      Event<R> event = null;
      for (int step = 0; step < STEPS && event == null; step++) {
        event = events.poll(silence.toNanos() / STEPS, TimeUnit.NANOSECONDS);
      }
      return event;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withDescription("interrupted").asRuntimeException();
    }
  }

  private void hangUp() {
    ClientCallStreamObserver<Object> current = call;
    if (current != null) {
      current.cancel("given up", null);
    }
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<Object> stream) {
    call = stream;
  }

  @Override
  public void onNext(R reply) {
    enqueue(new Event<>(reply, null));
  }

  @Override
  public void onError(Throwable failure) {
    enqueue(new Event<>(null, failure));
  }

  @Override
  public void onCompleted() {
    enqueue(new Event<>(null, Status.INTERNAL.withDescription("no answer came").asException()));
  }

  /** A full queue means that nobody waits any more. */
  private void enqueue(Event<R> event) {
    if (!events.offer(event)) {
      hangUp();
    }
  }
}
