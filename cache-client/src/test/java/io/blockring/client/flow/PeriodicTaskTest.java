package io.blockring.client.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class PeriodicTaskTest {
  private static final Duration NEVER = Duration.ofDays(1);

  private final Semaphore begun = new Semaphore(0);
  private final CountDownLatch mayEnd = new CountDownLatch(1);
  private final AtomicInteger ended = new AtomicInteger();

  private void heldStep() throws InterruptedException {
    begun.release();
    mayEnd.await();
    ended.incrementAndGet();
  }

  @Test
  void takes_the_next_step_after_one_that_threw() throws Exception {
    PeriodicTask.Step failing =
        () -> {
          if (ended.getAndIncrement() == 0) {
            throw new IllegalStateException("expected by the test");
          }
          begun.release();
        };
    try (var task = PeriodicTask.onVirtualThread("test", Duration.ofMillis(1), failing)) {
      task.start();
      begun.acquire(2);
    }
  }

  @Test
  void a_wake_up_ends_the_first_pause_even_if_it_came_before_the_start() throws Exception {
    try (var task = PeriodicTask.onPlatformThread("test", NEVER, begun::release)) {
      task.wake();
      task.start();
      begun.acquire();
    }
  }

  @Test
  void wake_ups_during_a_step_cause_one_more_step() throws Exception {
    Semaphore pauses = new Semaphore(0);
    var task =
        new PeriodicTask(
            Thread.ofVirtual().factory(),
            () -> {
              pauses.release();
              return NEVER;
            },
            this::heldStep);
    task.gatheringWakeUps(Duration.ofMillis(1)).startNow();
    begun.acquire();
    for (int i = 0; i < 100; i++) {
      task.wake();
    }
    mayEnd.countDown();
    pauses.acquire(2);
    task.stop();

    assertThat(task.awaitEnd(NEVER)).isTrue();
    assertThat(ended).hasValue(2);
  }

  @Test
  void a_wake_up_does_not_shorten_the_delay_of_the_start() {
    var task = PeriodicTask.onVirtualThread("test", NEVER, begun::release);
    task.startAfter(NEVER);
    task.wake();

    assertThat(task.awaitEnd(Duration.ofMillis(20))).isFalse();
    task.close();
    assertThat(task.awaitEnd(NEVER)).isTrue();
    assertThat(begun.availablePermits()).isZero();
  }

  @Test
  void stop_lets_the_running_step_finish() throws Exception {
    var task = PeriodicTask.onPlatformThread("test", Duration.ZERO, this::heldStep);
    task.startNow();
    begun.acquire();
    task.stop();

    assertThat(task.awaitEnd(Duration.ofMillis(1))).isFalse();
    mayEnd.countDown();
    assertThat(task.awaitEnd(NEVER)).isTrue();
    assertThat(ended).hasValue(1);
  }

  @Test
  void close_interrupts_the_running_step() throws Exception {
    var task = PeriodicTask.onPlatformThread("test", Duration.ZERO, this::heldStep);
    task.startNow();
    begun.acquire();
    task.close();

    assertThat(task.awaitEnd(NEVER)).isTrue();
    assertThat(ended).hasValue(0);
  }

  @Test
  void a_task_that_was_stopped_before_its_start_takes_no_step() {
    AtomicBoolean hasRun = new AtomicBoolean();
    var task = PeriodicTask.onVirtualThread("test", NEVER, () -> hasRun.set(true));
    task.stop();
    assertThat(task.awaitEnd(Duration.ZERO)).isTrue();

    task.startNow();
    assertThat(task.awaitEnd(NEVER)).isTrue();
    assertThat(hasRun).isFalse();
  }
}
