package io.blockring.client.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CachesTest {
  private final AtomicLong nanos = new AtomicLong();
  private final Set<Integer> events = Caches.latest(1_000, Duration.ofMinutes(1), nanos::get);

  @Test
  void a_full_set_of_events_keeps_the_latest_ones() {
    IntStream.range(0, 5_000).forEach(events::add);

    assertThat(events).hasSize(1_000).allMatch(event -> event >= 4_000);
  }

  @Test
  void an_event_is_forgotten_after_its_lifetime() {
    events.add(1);
    nanos.addAndGet(Duration.ofSeconds(59).toNanos());
    assertThat(events.contains(1)).isTrue();

    nanos.addAndGet(Duration.ofSeconds(2).toNanos());
    assertThat(events.stream().sorted().toList()).isEmpty();
    assertThat(events.contains(1)).isFalse();
  }
}
