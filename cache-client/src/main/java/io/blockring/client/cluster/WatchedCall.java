package io.blockring.client.cluster;

import io.blockring.client.flow.TimerWheel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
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

  private final Predicate<R> isKeepAlive;

  // The event loop sets these two. It never waits for the reader, however late that is.
  private final CompletableFuture<R> answer = new CompletableFuture<>();
  private final AtomicBoolean isHeard = new AtomicBoolean();

  private volatile @Nullable ClientCallStreamObserver<Object> call;

  private WatchedCall(Predicate<R> isKeepAlive) {
    this.isKeepAlive = isKeepAlive;
  }

  /**
   * Sends the request and waits for the answer.
   *
   * @param silence how long the node may send no keep-alive
   * @throws StatusRuntimeException as a blocking stub would; UNAVAILABLE when the node is silent
   */
  static <R> R ask(Consumer<StreamObserver<R>> send, Predicate<R> isKeepAlive, Duration silence) {
    WatchedCall<R> watched = new WatchedCall<>(isKeepAlive);
    send.accept(watched);
    try {
      return watched.await(silence);
    } catch (StatusRuntimeException e) {
      // After an answer, the node ends the call itself.
      Optional.ofNullable(watched.call).ifPresent(call -> call.cancel("given up", null));
      throw e;
    }
  }

  private R await(Duration silence) {
    for (int silentSteps = 0; silentSteps < STEPS; ) {
      try {
        if (TimerWheel.await(answer, silence.toNanos() / STEPS)) {
          return answer.get();
        }
        silentSteps = isHeard.getAndSet(false) ? 0 : silentSteps + 1;
      } catch (ExecutionException e) {
        throw Status.fromThrowable(e).asRuntimeException();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw Status.CANCELLED.withDescription("interrupted").asRuntimeException();
      }
    }
    throw Status.UNAVAILABLE
        .withDescription("no keep-alive within " + silence.toMillis() + " ms")
        .asRuntimeException();
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<Object> stream) {
    call = stream;
  }

  @Override
  public void onNext(R reply) {
    isHeard.set(true);
    if (!isKeepAlive.test(reply)) {
      answer.complete(reply);
    }
  }

  @Override
  public void onError(Throwable failure) {
    answer.completeExceptionally(failure);
  }

  @Override
  public void onCompleted() {
    if (!answer.isDone()) {
      onError(Status.INTERNAL.withDescription("no answer came").asException());
    }
  }
}
