package io.blockring.client.flow;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * A daemon thread that looks at deadlines. It ticks while there is work and for a second longer, so
 * a busy process sets a deadline without waking a thread. It sleeps while the process is idle.
 */
public final class Ticker implements AutoCloseable {
  /** One look, which must not block. */
  public interface Tick {
    /**
     * @param lateNanos by how much the thread woke up later than it meant to
     */
    void run(long nowNanos, long lateNanos);
  }

  private static final long QUIET_NANOS = 1_000_000_000;

  private final PeriodicTask task;

  // The thread sets this before it looks for work a last time and sleeps. A caller that adds work
  // checks this afterwards. So one of the two always sees the other.
  private volatile boolean isAsleep;

  private volatile long busyNanos = System.nanoTime();
  // Only the ticker's thread uses this.
  private long dueNanos;

  /**
   * Starts the thread, which inherits the caller's priority.
   *
   * @param sleep the time between two ticks without work
   */
  public Ticker(String name, Duration pause, Duration sleep, BooleanSupplier hasWork, Tick tick) {
    task =
        new PeriodicTask(
            Thread.ofPlatform().daemon().name(name).factory(),
            () -> rest(pause, sleep, hasWork),
            () -> tick.run(System.nanoTime(), System.nanoTime() - dueNanos));
    task.start();
  }

  private Duration rest(Duration pause, Duration sleep, BooleanSupplier hasWork) {
    long now = System.nanoTime();
    if (hasWork.getAsBoolean()) {
      busyNanos = now;
    }
    isAsleep = now - busyNanos > QUIET_NANOS;
    Duration rest = isAsleep && !hasWork.getAsBoolean() ? sleep : pause;
    dueNanos = now + rest.toNanos();
    return rest;
  }

  /** Call this after work was added. */
  public void wake() {
    if (isAsleep) {
      busyNanos = System.nanoTime(); // The work may be over before the thread sees it.
      task.wake();
    }
  }

  @Override
  public void close() {
    task.stop();
  }
}
