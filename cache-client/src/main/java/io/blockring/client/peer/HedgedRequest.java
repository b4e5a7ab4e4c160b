package io.blockring.client.peer;

import io.blockring.client.flow.RetryBudget;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * A look at others while a peer is late with its reply: at most one for each request. Either the
 * reply comes first, or somebody else has the block and the reader leaves; never both.
 */
final class HedgedRequest {
  private enum State {
    WAITING,
    LOOKING,
    SETTLED,
    LEFT
  }

  private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);
  private final long lateAtNanos;
  private final Consumer<HedgedRequest> look;

  /**
   * @param look run on a thread of its own when the reply is late; calls {@link #leaves} when
   *     somebody has the block
   */
  HedgedRequest(long lateAtNanos, Consumer<HedgedRequest> look) {
    this.lateAtNanos = lateAtNanos;
    this.look = look;
  }

  /** On the watchdog's thread. */
  void lookIfLate(long now) {
    if (state.get() == State.WAITING
        && now - lateAtNanos >= 0
        && state.compareAndSet(State.WAITING, State.LOOKING)) {
      Thread.ofVirtual().name("hedged-request").start(() -> look.accept(this));
    }
  }

  /** The reply is here, or its peer has reported a fill: returns whether that came first. */
  boolean settles() {
    return state.compareAndSet(State.WAITING, State.SETTLED)
        || state.compareAndSet(State.LOOKING, State.SETTLED)
        || state.get() == State.SETTLED;
  }

  /** Somebody else has the block: returns whether the reader should go there. */
  boolean leaves() {
    return state.compareAndSet(State.LOOKING, State.LEFT);
  }

  boolean hasLeft() {
    return state.get() == State.LEFT;
  }

  /**
   * Returns a budget that lets one read in 25 cost a second request, and eight in a burst. In a
   * cluster that is slow everywhere, more hedged requests would only add load.
   */
  static RetryBudget newBudget() {
    return new RetryBudget(25, 0, 8, System::nanoTime);
  }
}
