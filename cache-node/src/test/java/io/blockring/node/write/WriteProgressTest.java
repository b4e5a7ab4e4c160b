package io.blockring.node.write;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class WriteProgressTest {
  @Test
  void a_slow_answer_renews_the_lease_but_one_from_before_a_freeze_does_not() throws IOException {
    WriteProgress progress = new WriteProgress();
    AtomicInteger questions = new AtomicInteger();
    progress.askedNanos = System.nanoTime() - 1_100_000_000;

    progress.renewLease(_ -> {
      assertThat(questions.incrementAndGet()).isLessThan(10);
      long millis = questions.get() == 1 ? 10_000 : 1_100;
      progress.askedNanos = System.nanoTime() - millis * 1_000_000;
    });

    assertThat(questions).hasValueGreaterThan(1);
  }
}
