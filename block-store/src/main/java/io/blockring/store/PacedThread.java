package io.blockring.store;

import java.time.Duration;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor.DiscardPolicy;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One platform thread that takes a step, pauses, and takes the next. A step that throws is logged,
 * the next one comes all the same. Safe for many threads.
 */
final class PacedThread {
  private static final Logger LOG = LoggerFactory.getLogger(PacedThread.class);

  private final String name;
  private final long pauseNanos;
  private final Runnable step;
  private final ScheduledThreadPoolExecutor thread;
  private final AtomicBoolean isWoken = new AtomicBoolean();

  /**
   * @param pause between the end of a step and the next one
   */
  PacedThread(String name, Duration pause, Runnable step) {
    this.name = name;
    this.pauseNanos = pause.toNanos();
    this.step = step;
    this.thread =
        new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name(name).factory(), new DiscardPolicy());
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  void start() {
    thread.scheduleWithFixedDelay(this::takeStep, pauseNanos, pauseNanos, TimeUnit.NANOSECONDS);
  }

  /** Takes a step now, or at once after the one that is under way. */
  void wake() {
    if (isWoken.compareAndSet(false, true)) {
      thread.execute(
          () -> {
            isWoken.set(false);
            takeStep();
          });
    }
  }

  /** Takes no further step. Does not wait for the one that is under way. */
  void stop() {
    thread.shutdown();
  }

  /** After {@link #stop}: waits for the last step; false when it outlasts the timeout. */
  boolean hasEnded(Duration timeout) {
    try {
      return thread.awaitTermination(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private void takeStep() {
    try {
      step.run();
    } catch (RuntimeException e) {
      LOG.error("{}: a step failed, the next one comes", name, e);
    }
  }
}
