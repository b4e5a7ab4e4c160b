package io.blockring.node.serve.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class ReadHealthTest {
  private final List<Runnable> waiting = new ArrayList<>();

  @Test
  void frozen_request_threads_are_a_problem_until_they_run_again() {
    freezeAndThaw(Runnable::run, waiting::add);
  }

  @Test
  void one_frozen_event_loop_is_a_problem_until_it_runs_again() {
    freezeAndThaw(waiting::add, Runnable::run);
  }

  private void freezeAndThaw(Executor loop, Executor requestThreads) {
    try (ReadHealth health = new ReadHealth(requestThreads)) {
      health.watch("S3", List.of(Runnable::run, loop));
      for (int i = 0; i < ReadHealth.MAX_MISSED_CHECKS; i++) {
        health.check();
        assertThat(health.problem()).as("merely busy").isNull();
      }
      health.check();
      assertThat(health.problem()).contains("S3 port", "30 s");
      waiting.forEach(Runnable::run);
      assertThat(health.problem()).isNull();
    }
  }
}
