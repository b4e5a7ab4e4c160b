package io.blockring.node.admin.stats;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.wire.v1.Problem;
import java.util.List;
import org.junit.jupiter.api.Test;

class OverBudgetTest {
  @Test
  void each_volume_is_one_problem_that_names_a_folder_and_the_setting() {
    List<Problem> problems = OverBudget.problems(List.of("/data/a/", "/data/b/", "/models/"));

    assertThat(problems).extracting(Problem::getSubject).containsExactly("data", "models");
    assertThat(problems.getFirst().getMessage())
        .contains("volumes.data.checksPerSecond", "warmup /data/a/ --freshness");
  }
}
