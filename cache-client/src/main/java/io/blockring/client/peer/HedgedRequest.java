package io.blockring.client.peer;

import io.blockring.client.flow.RetryBudget;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * A search for the block at other peers while one peer is late with its reply. A request has at
 * most one. Either the reply comes first, or the reader leaves for another peer, but never both.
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
   * Prepares the search.
   *
   * @param look runs on its own thread when the reply is late, and calls {@link #leaves} if another
   *     peer has the block
   */
  HedgedRequest(long lateAtNanos, Consumer<HedgedRequest> look) {
    this.lateAtNanos = lateAtNanos;
    this.look = look;
  }

  /** Starts the search if the reply is late. The watchdog's thread calls this. */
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
