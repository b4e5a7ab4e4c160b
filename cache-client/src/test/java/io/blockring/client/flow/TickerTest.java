package io.blockring.client.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TickerTest {
  @Test
  void sleeps_without_work_and_ticks_again_when_work_comes() throws Exception {
    AtomicBoolean hasWork = new AtomicBoolean();
    Semaphore ticks = new Semaphore(0);
    try (Ticker ticker =
        new Ticker(
            "test",
            Duration.ofMillis(1),
            Duration.ofDays(1),
            hasWork::get,
            (_, _) -> ticks.release())) {
      ticks.acquire();
      while (ticks.tryAcquire(300, TimeUnit.MILLISECONDS)) {
        // A ticker that never sleeps keeps the test here.
      }
      hasWork.set(true);
      ticker.wake();

      assertThat(ticks.tryAcquire(20, 50, TimeUnit.SECONDS)).isTrue();
    }
  }
}
