package io.blockring.store.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class DiskQueueTest {

  @Test
  void refuses_what_the_queue_cannot_hold_and_runs_the_rest() throws InterruptedException {
    DiskQueue threads = new DiskQueue("disk-test", 1, 3);
    CountDownLatch isStarted = new CountDownLatch(1);
    CountDownLatch mayGoOn = new CountDownLatch(1);
    AtomicInteger done = new AtomicInteger();
    threads.tryRun(
        () -> {
          isStarted.countDown();
          try {
            mayGoOn.await(60, TimeUnit.SECONDS);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        },
        () -> {});
    assertThat(isStarted.await(60, TimeUnit.SECONDS)).isTrue();
    for (int i = 0; i < 3; i++) {
      assertThat(threads.tryRun(done::incrementAndGet, () -> {})).isTrue();
    }

    assertThat(threads.tryRun(done::incrementAndGet, () -> {})).isFalse();

    assertThat(threads.shed()).isEqualTo(1);
    assertThat(threads.queued()).isGreaterThanOrEqualTo(3);
    threads.shutdown();
    assertThat(threads.awaitEnd(Duration.ofMillis(1))).isFalse();

    mayGoOn.countDown();
    assertThat(threads.awaitEnd(Duration.ofSeconds(30))).isTrue();
    assertThat(done).hasValue(3);
  }

  @Test
  @Timeout(20)
  void a_call_whose_state_cannot_be_read_counts_as_waiting_for_the_device() throws Exception {
    DeviceCalls calls = new DeviceCalls();
    Thread.ofPlatform().start(calls::begins).join();

    // The thread leaves /proc a moment after its end.
    while (!calls.isWaitingForDevice()) {
      Thread.sleep(1);
    }
  }
}
