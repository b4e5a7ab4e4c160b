package io.blockring.client.flow;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that takes a step, pauses, and takes the next step. {@link #wake} ends a pause early.
 * Steps never overlap. A step that throws is logged, and the next one runs all the same. Safe for
 * many threads.
 */
public final class PeriodicTask implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

  /** The work between two pauses. An interruption ends the task. */
  @FunctionalInterface
  public interface Step {
    void run() throws InterruptedException;
  }

  private final Thread thread;
  private final Supplier<Duration> pause;
  private final Step step;
  private final Semaphore wakeUps = new Semaphore(0);
  private volatile Duration burst = Duration.ZERO;
  private volatile boolean isStopped;

  // These two are set before the thread starts.
  private Duration delay = Duration.ZERO;
  private boolean beginsWithPause;

  /**
   * Creates a task whose pauses differ in length, or which needs a special thread.
   *
   * @param pause is asked before each pause, on the task's thread
   */
  public PeriodicTask(ThreadFactory threads, Supplier<Duration> pause, Step step) {
    this.pause = pause;
    this.step = step;
    this.thread = threads.newThread(this::run);
  }

  /** Creates a task on a daemon thread, for steps that use a disk or must run on a busy host. */
  public static PeriodicTask onPlatformThread(String name, Duration pause, Step step) {
    return new PeriodicTask(Thread.ofPlatform().daemon().name(name).factory(), () -> pause, step);
  }

  /**
   * Creates a task on a virtual thread, for steps that are short or wait for the network. A pause
   * of up to a second ends at the clock's next multiple of it, so that such tasks share a wake-up.
   */
  public static PeriodicTask onVirtualThread(String name, Duration pause, Step step) {
    boolean isAligned = pause.isPositive() && pause.toMillis() <= 1_000;
    return new PeriodicTask(
        Thread.ofVirtual().name(name).factory(),
        () ->
            isAligned ? pause.minusNanos(Math.floorMod(System.nanoTime(), pause.toNanos())) : pause,
        step);
  }

  /** Delays a woken step by this long, so that one step serves a whole burst of wake-ups. */
  public PeriodicTask gatheringWakeUps(Duration burst) {
    this.burst = burst;
    return this;
  }

  /** Starts the task with a pause. A task can be started only once. */
  public void start() {
    beginsWithPause = true;
    thread.start();
  }

  /** Starts the task with a step. */
  public void startNow() {
    thread.start();
  }

  /** Starts the task with a step after a delay, which no wake-up shortens. */
  public void startAfter(Duration delay) {
    this.delay = delay;
    thread.start();
  }

  /** Asks for a step now, or right after the one that is running. Never blocks. */
  public void wake() {
    if (wakeUps.availablePermits() == 0) {
      wakeUps.release();
    }
  }

  /** Starts no further step, and lets a running step finish. Never blocks. */
  public void stop() {
    isStopped = true;
    wakeUps.release();
  }

  /**
   * Starts no further step, and interrupts a running step. Never blocks. An interrupt closes a file
   * channel that is in use, so a task that shares one calls {@link #stop} instead.
   */
  @Override
  public void close() {
    stop();
    thread.interrupt();
  }

  /** Waits for the last step of a stopped task. Returns false if it outlasts the timeout. */
  public boolean awaitEnd(Duration timeout) {
    try {
      return !thread.isAlive() || thread.join(timeout);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private void run() {
    try {
      TimeUnit.NANOSECONDS.sleep(delay.toNanos());
      if (beginsWithPause) {
        pause();
      }
      while (!isStopped) {
        try {
          step.run();
        } catch (RuntimeException e) {
          LOG.error("{}: a step failed; trying again", thread.getName(), e);
        }
        pause();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void pause() throws InterruptedException {
    if (!isStopped && wakeUps.tryAcquire(pause.get().toNanos(), TimeUnit.NANOSECONDS)) {
      TimeUnit.NANOSECONDS.sleep(burst.toNanos());
      wakeUps.drainPermits();
    }
  }
}
