package io.blockring.client.flow;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RetryTest {
  private static final Backoff PAUSES = Backoff.exact(ofMillis(10), ofMillis(50));

  private final List<Long> sleptMillis = new ArrayList<>();
  private long now = Long.MAX_VALUE - 15_000_000; // The clock overflows during the tests.
  private final Retry retry = new Retry(PAUSES, () -> now, this::sleep);

  private void sleep(long nanos) {
    sleptMillis.add(nanos / 1_000_000);
    now += nanos;
  }

  private void failUntilItGivesUp() {
    while (retry.pause(ZERO)) {
      assertThat(retry.failures()).isLessThan(100);
    }
  }

  @Test
  void gives_up_without_sleeping_when_the_pause_would_reach_the_deadline() {
    retry.until(now + ofMillis(170).toNanos());
    failUntilItGivesUp();
    assertThat(sleptMillis).containsExactly(10L, 20L, 40L, 50L);
  }

  @Test
  void does_not_sleep_after_the_last_attempt() {
    retry.maxAttempts(3);
    failUntilItGivesUp();
    assertThat(sleptMillis).containsExactly(10L, 20L);
    assertThat(retry.failures()).isEqualTo(3);
  }

  @Test
  void an_attempt_that_got_further_does_not_count_and_starts_the_pauses_again() {
    retry.maxAttempts(3);
    retry.pause(ZERO);
    retry.pause(ZERO);
    retry.progressed();
    failUntilItGivesUp();
    assertThat(sleptMillis).containsExactly(10L, 20L, 10L, 10L, 20L);
  }

  @Test
  void waits_as_long_as_the_other_side_asks_up_to_a_limit() {
    retry.maxRetryAfter(ofMillis(500));
    retry.pause(ofMillis(300));
    retry.pause(Duration.ofSeconds(Long.MAX_VALUE));
    retry.pause(ofMillis(1));
    assertThat(sleptMillis).containsExactly(300L, 500L, 40L);
  }

  @Test
  void gives_up_when_the_budget_is_spent() {
    AtomicInteger left = new AtomicInteger(2);
    retry.budget(() -> left.getAndDecrement() > 0);
    failUntilItGivesUp();
    assertThat(sleptMillis).hasSize(2);
  }

  @Test
  void the_last_attempt_takes_nothing_from_the_budget() {
    AtomicInteger taken = new AtomicInteger();
    retry.maxAttempts(3).budget(() -> taken.incrementAndGet() > 0);
    failUntilItGivesUp();
    assertThat(taken).hasValue(2);
  }

  @Test
  void an_interrupt_ends_it_and_is_kept() {
    Retry interrupted =
        new Retry(
            PAUSES,
            () -> now,
            nanos -> {
              throw new InterruptedException();
            });
    assertThat(interrupted.pause(ZERO)).isFalse();
    assertThat(retry.pause(ZERO)).isFalse();
    assertThat(Thread.interrupted()).isTrue();
    assertThat(sleptMillis).isEmpty();
  }
}
