package io.blockring.client.peer;

import java.util.concurrent.atomic.AtomicInteger;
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
   * Lets one read in 25 cost a second request, and a few more at once after a quiet time: in a
   * cluster that is slow all over, hedged requests would only be more load. Safe for many threads.
   */
  static final class Budget {
    private static final int READS_FOR_ONE = 25;
    private static final int MAX_CONCURRENT = 8;

    private final AtomicInteger reads = new AtomicInteger(MAX_CONCURRENT * READS_FOR_ONE);

    /** A read began. */
    void read() {
      if (reads.get() < MAX_CONCURRENT * READS_FOR_ONE) {
        reads.incrementAndGet();
      }
    }

    /** Takes one if there is one. */
    boolean allowsOne() {
      return reads.getAndUpdate(had -> had >= READS_FOR_ONE ? had - READS_FOR_ONE : had)
          >= READS_FOR_ONE;
    }

    /** For a request that is made in any case: others have to wait for it. */
    void takeOne() {
      reads.addAndGet(-READS_FOR_ONE);
    }
  }
}
