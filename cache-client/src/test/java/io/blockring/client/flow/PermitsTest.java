package io.blockring.client.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class PermitsTest {
  private final Permits permits = new Permits(1);

  @Test
  void refuses_and_counts_callers_beyond_the_limit() throws Exception {
    assertThat(permits.tryAcquire()).isTrue();
    assertThat(permits.tryAcquire()).isFalse();
    assertThat(permits.tryAcquire(0)).isFalse();
    assertThat(permits.inUse()).isEqualTo(1);
    assertThat(permits.refused()).isEqualTo(2);
    permits.release();
    assertThat(permits.inUse()).isZero();
  }

  @Test
  void a_caller_who_waits_gets_the_released_permit_and_is_not_counted() throws Exception {
    permits.tryAcquire();
    FutureTask<Boolean> waiter = new FutureTask<>(() -> permits.tryAcquire(Long.MAX_VALUE));
    Thread.ofVirtual().start(waiter);
    permits.release();
    assertThat(waiter.get()).isTrue();
    assertThat(permits.refused()).isZero();
  }
}
