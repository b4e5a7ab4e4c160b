package io.blockring.client.flow;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * The timeouts that each block sets and that seldom pass. The JDK wakes a thread to set a timeout,
 * and again to cancel it. The wheel wakes nobody, but may be 50 ms late. It has a single slot,
 * because the buffers and requests in flight bound its timeouts. Safe for many threads.
 */
public final class TimerWheel {
  private static final long TICK_NANOS = Duration.ofMillis(50).toNanos();
  private static final Set<Timeout> PENDING = ConcurrentHashMap.newKeySet();
  private static final Ticker TICKER =
      new Ticker(
          "timer-wheel",
          Duration.ofNanos(TICK_NANOS),
          Duration.ofDays(1),
          // The size of the set is only an estimate while other threads change it.
          () -> PENDING.iterator().hasNext(),
          (now, late) -> PENDING.forEach(timeout -> timeout.runIfDue(now)));

  private record Timeout(long sinceNanos, long nanos, Runnable task) {
    void runIfDue(long nowNanos) {
      if (nowNanos - sinceNanos >= nanos && PENDING.remove(this)) {
        task.run();
      }
    }
  }

  private TimerWheel() {}

  /** Starts the wheel's thread before its first use. It inherits this thread's priority. */
  public static void start() {
    TICKER.wake();
  }

  /** Runs a task after a delay. The task must not block. */
  public static void after(Duration delay, Runnable task) {
    add(delay.toNanos(), task);
  }

  /** Does what {@link CompletableFuture#orTimeout} does, to a copy of the future. */
  public static <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, Duration limit) {
    CompletableFuture<T> copy = future.copy();
    Timeout timeout =
        add(limit.toNanos(), () -> copy.completeExceptionally(new TimeoutException()));
    return copy.whenComplete((result, failure) -> PENDING.remove(timeout));
  }

  private static Timeout add(long nanos, Runnable task) {
    Timeout timeout = new Timeout(System.nanoTime(), nanos, task);
    PENDING.add(timeout);
    TICKER.wake();
    return timeout;
  }

  /**
   * Does what {@link LockSupport#parkNanos} does. It is not late, but may return a tick early.
   *
   * @param isWoken tells of an earlier unpark, which the start of the wheel may have used up
   */
  public static void park(long nanos, BooleanSupplier isWoken) {
    if (isWoken.getAsBoolean()) {
      return;
    }
    Thread waiter = Thread.currentThread();
    if (nanos <= TICK_NANOS || !waiter.isVirtual()) {
      LockSupport.parkNanos(nanos);
      return;
    }
    Timeout timeout = add(nanos - TICK_NANOS, () -> LockSupport.unpark(waiter));
    LockSupport.park();
    PENDING.remove(timeout);
  }

  /** Waits for a future, and returns whether it has ended in time. */
  public static boolean await(CompletableFuture<?> future, long nanos) throws InterruptedException {
    Thread waiter = Thread.currentThread();
    future.whenComplete((_, _) -> LockSupport.unpark(waiter));
    long end = System.nanoTime() + nanos;
    for (long left = nanos; left > 0 && !future.isDone(); left = end - System.nanoTime()) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      park(left, future::isDone);
    }
    return future.isDone();
  }
}
