package io.blockring.node.serve.control;

import com.google.protobuf.Message;
import io.blockring.client.flow.Permits;
import io.blockring.client.flow.TimerWheel;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/**
 * One call of the control port, from its head to its end. It waits for its turn, and it notices a
 * caller that does not send its request or does not take its answer.
 *
 * <p>gRPC reports the end of a call only after its handler has returned. So work that goes on for a
 * caller who has left keeps its permit.
 */
final class OpenCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  /** Time is counted in ticks, so that a pause of this process is not held against a caller. */
  static final int TICKS_PER_STALL = 20;

  /** After this many ticks without progress, a call may lose its permit. */
  private static final int SLOW_TICKS = 2;

  private static final Duration KEEP_ALIVE = Duration.ofMillis(200);
  private static final ScopedValue<OpenCall<?, ?>> CURRENT = ScopedValue.newInstance();

  private final Permits.Permit permit;
  private final @Nullable Message keepAlive;
  private final Runnable disconnect;
  private final long begunNanos = System.nanoTime();
  private volatile boolean hasSentHeaders;
  private volatile boolean hasRequest;
  private volatile boolean isClosed;
  private volatile int stalledTicks;

  /**
   * @param keepAlive is sent while the call waits or works; null when the caller expects none
   * @param disconnect resets the caller's connection, which alone frees an answer that is not read
   */
  OpenCall(
      ServerCall<Q, R> call,
      Permits.Permit permit,
      @Nullable Message keepAlive,
      Runnable disconnect) {
    super(call);
    this.permit = permit;
    this.keepAlive = keepAlive;
    this.disconnect = disconnect;
  }

  /** Returns a listener that lets the handler run in its turn, and reports the end of the call. */
  Listener<Q> listen(Listener<Q> handler, Permits pool, Runnable onEnd) {
    return new SimpleForwardingServerCallListener<>(handler) {
      @Override
      public void onHalfClose() {
        hasRequest = true;
        if (isClosed) {
          return; // gRPC has refused a malformed request.
        }
        if (awaitTurn()) {
          ScopedValue.where(CURRENT, OpenCall.this).run(super::onHalfClose);
        } else {
          close(Status.RESOURCE_EXHAUSTED.withDescription(pool.refusal()), new Metadata());
        }
      }

      @Override
      public void onComplete() {
        end();
        super.onComplete();
      }

      @Override
      public void onCancel() {
        end();
        super.onCancel();
      }

      private void end() {
        permit.close();
        onEnd.run();
      }
    };
  }

  /** gRPC cancels the call at its caller's deadline. */
  private boolean awaitTurn() {
    permit.resumed();
    try {
      while (!permit.await(KEEP_ALIVE) && permit.isWaiting() && !isCancelled()) {
        sendKeepAlive();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return permit.isGranted();
  }

  /**
   * Does a handler's work on a thread of its own, which a caller that leaves does not interrupt. It
   * returns only after the work, so that the call keeps its permit.
   */
  static <T> T withKeepAlives(Callable<T> work) throws Exception {
    // The work knows who calls, but is not cancelled with the call.
    FutureTask<T> answer = new FutureTask<>(Context.current().fork().wrap(work));
    CompletableFuture<?> ended =
        CompletableFuture.runAsync(answer, Thread.ofVirtual().name("names")::start);
    while (!TimerWheel.await(ended, KEEP_ALIVE.toNanos())) {
      CURRENT.get().sendKeepAlive();
    }
    try {
      return answer.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception failure ? failure : e;
    }
  }

  @SuppressWarnings("unchecked") // CallCheck has the right message for each method.
  private void sendKeepAlive() {
    if (keepAlive != null) {
      sendHeaders(new Metadata());
      sendMessage((R) keepAlive);
    }
  }

  @Override
  public void sendHeaders(Metadata headers) {
    if (!hasSentHeaders) {
      hasSentHeaders = true;
      super.sendHeaders(headers);
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    stalledTicks = 0;
    isClosed = true;
    super.close(status, trailers);
  }

  /** Disconnects a caller that is too slow. One thread calls this for all calls. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // A lost reset only shortens a stall's timeout.
  void tick(long nowNanos) {
    int ticks = !hasRequest || isClosed ? ++stalledTicks : 0;
    if (ticks > TICKS_PER_STALL || nowNanos - begunNanos > ControlService.MAX_DEADLINE.toNanos()) {
      disconnect.run();
    } else if (ticks >= SLOW_TICKS) {
      permit.stalled(disconnect);
    } else {
      permit.resumed();
    }
  }
}
