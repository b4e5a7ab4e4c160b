package io.blockring.node.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReadLogTest {
  private static final ReadScope SCOPE = new ReadScope("job-7", TrafficClass.READ, 0);
  private final List<String> lines = new ArrayList<>();
  private long now;
  private final ReadLog log = new ReadLog(lines::add, () -> now);

  @Test
  void a_reader_that_has_left_is_not_logged_as_a_failure() {
    Thread.currentThread().interrupt();
    try {
      log.ended(ReadScope.forReader(1_000), now, "open of /models/a", "no member could tell");
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }

    assertThat(lines).isEmpty();
  }

  @Test
  void logs_failed_slow_and_marked_reads_only() {
    now = 999_000_000;
    log.ended(SCOPE, 0, "quick", null);
    log.ended(SCOPE, 0, "a\nb", "no route");
    log.ended(new ReadScope("debug-1", TrafficClass.READ, 0), now, "marked", null);
    now = 1_000_000_000;
    log.ended(SCOPE, 0, "slow", null);
    assertThat(lines)
        .containsExactly(
            "trace job-7: a?b failed after 999 ms: no route",
            "trace debug-1: marked took 0 ms",
            "trace job-7: slow took 1000 ms");
  }

  @Test
  void marked_and_slow_reads_do_not_hide_a_failure() {
    now = 1_000_000_000;
    for (int i = 0; i < 20; i++) {
      log.ended(new ReadScope("debug-1", TrafficClass.READ, 0), now, "marked", null);
      log.ended(SCOPE, 0, "slow", null);
    }
    log.ended(SCOPE, now, "k", "no route");
    assertThat(lines).hasSize(31).last().asString().contains("no route");
  }

  @Test
  void writes_ten_lines_a_second_and_counts_the_rest() {
    for (int i = 0; i < 100; i++) {
      log.ended(SCOPE, 0, "k", "no route");
    }
    assertThat(lines).hasSize(10);
    now = 1_000_000_000;
    log.ended(SCOPE, now, "k", "no route");
    assertThat(lines.getLast()).endsWith("(90 earlier lines suppressed)");
  }
}
