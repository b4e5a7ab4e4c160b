package io.blockring.node.serve.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.flow.OncePerMinute;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RateLimitsTest {
  private long now;

  @Test
  void one_more_guess_is_free_after_a_while() {
    FailedLogins logins = new FailedLogins("admin", () -> now);
    for (int i = 0; i < FailedLogins.MAX_BURST; i++) {
      assertThat(logins.add("a")).isZero();
    }
    assertThat(logins.add("a")).isEqualTo(FailedLogins.ONE_PER);
    assertThat(logins.add("b")).isZero();
    now += FailedLogins.ONE_PER.toNanos();
    assertThat(logins.add("a")).isZero();
    assertThat(logins.add("a")).isPositive();
  }

  @Test
  void a_bounded_number_of_addresses_get_one_line_a_minute_each() {
    OncePerMinute lines = new OncePerMinute(() -> now);
    for (int minute = 0; minute < 2; minute++) {
      for (int i = 0; i < OncePerMinute.MAX_SOURCES; i++) {
        assertThat(lines.isDue("address " + i)).isTrue();
        assertThat(lines.isDue("address " + i)).isFalse();
      }
      assertThat(lines.isDue("one more")).isFalse();
      now += TimeUnit.MINUTES.toNanos(1);
    }
  }
}
