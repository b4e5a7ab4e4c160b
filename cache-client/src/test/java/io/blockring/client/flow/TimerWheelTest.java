package io.blockring.client.flow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TimerWheelTest {
  private final CompletableFuture<Boolean> awaited = new CompletableFuture<>();

  private FutureTask<Boolean> waitFor(Duration limit) {
    return new FutureTask<>(() -> TimerWheel.await(awaited, limit.toNanos()));
  }

  @Test
  void a_wait_does_not_end_before_its_time() throws Exception {
    long start = System.nanoTime();
    FutureTask<Boolean> wait = waitFor(Duration.ofMillis(200));
    Thread.startVirtualThread(wait);

    assertThat(wait.get()).isFalse();
    assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(200_000_000);
  }

  @Test
  void a_failure_of_the_future_ends_the_wait() throws Exception {
    FutureTask<Boolean> wait = waitFor(Duration.ofHours(1));
    Thread.startVirtualThread(wait);
    TimerWheel.after(Duration.ofMillis(1), () -> awaited.cancel(false));

    assertThat(wait.get()).isTrue();
  }

  @Test
  void an_unpark_that_was_used_up_is_not_lost() throws Exception {
    Thread.startVirtualThread(() -> TimerWheel.park(Duration.ofHours(1).toNanos(), () -> true))
        .join();
  }

  @Test
  void an_interrupt_ends_the_wait() {
    FutureTask<Boolean> wait = waitFor(Duration.ofHours(1));
    Thread.startVirtualThread(wait).interrupt();

    assertThatThrownBy(wait::get).hasCauseInstanceOf(InterruptedException.class);
  }

  @Test
  void a_timeout_ends_the_wait_and_not_the_work() {
    assertThatThrownBy(TimerWheel.orTimeout(awaited, Duration.ofMillis(1))::join)
        .hasCauseInstanceOf(TimeoutException.class);
    CompletableFuture<Boolean> later = TimerWheel.orTimeout(awaited, Duration.ofHours(1));

    assertThat(awaited.complete(true)).isTrue();
    assertThat(later.join()).isTrue();
  }
}
