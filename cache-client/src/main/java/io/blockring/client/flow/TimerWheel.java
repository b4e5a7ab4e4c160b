package io.blockring.client.flow;

import io.netty.util.HashedWheelTimer;
import io.netty.util.Timeout;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * The timeouts that each block sets and that seldom pass (Varghese and Lauck, 1987). The JDK wakes
 * a thread to set a timeout, and again to cancel it. The wheel wakes nobody, but may be 50 ms late.
 * Safe for many threads.
 */
public final class TimerWheel {
  private static final long TICK_NANOS = Duration.ofMillis(50).toNanos();
  private static final HashedWheelTimer WHEEL =
      new HashedWheelTimer(
          Thread.ofPlatform().daemon().name("timer-wheel").factory(),
          TICK_NANOS,
          TimeUnit.NANOSECONDS);

  private TimerWheel() {}

  /** Starts the wheel's thread before its first use. It inherits this thread's priority. */
  public static void start() {
    WHEEL.start();
  }

  /** Runs a task after a delay. The task must not block. */
  public static void after(Duration delay, Runnable task) {
    WHEEL.newTimeout(unused -> task.run(), delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Does what {@link LockSupport#parkNanos} does. It is not late, but may return a tick early.
   *
   * @param isWoken tells of an earlier unpark, which the start of the wheel may have used up
   */
  public static void park(long nanos, BooleanSupplier isWoken) {
    start();
    if (isWoken.getAsBoolean()) {
      return;
    }
    Thread waiter = Thread.currentThread();
    if (nanos <= TICK_NANOS || !waiter.isVirtual()) {
      LockSupport.parkNanos(nanos);
      return;
    }
    Timeout timeout =
        WHEEL.newTimeout(
            unused -> LockSupport.unpark(waiter), nanos - TICK_NANOS, TimeUnit.NANOSECONDS);
    LockSupport.park();
    timeout.cancel();
  }

  /** Waits for a future, and returns whether it has ended in time. */
  public static boolean await(CompletableFuture<?> future, long nanos) throws InterruptedException {
    Thread waiter = Thread.currentThread();
    var unused = future.whenComplete((result, failure) -> LockSupport.unpark(waiter));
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
