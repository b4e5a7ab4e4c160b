package io.blockring.node.admin.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.cluster.membership.Problems;
import io.blockring.wire.v1.Problem;
import io.blockring.wire.v1.Stats;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** From what the nodes report to the lines of the status. */
class StatusHandlerTest {
  private final Map<String, Stats> byNode = new TreeMap<>();

  private void report(String node, String code, String subject) {
    Problem.Health severity =
        code.equals("reads_failing") ? Problem.Health.READERS_AFFECTED : Problem.Health.DEGRADED;
    Stats before = byNode.getOrDefault(node, Stats.getDefaultInstance());
    byNode.put(
        node, before.toBuilder().addProblems(Problems.of(severity, code, subject, "")).build());
  }

  private List<String> lines() {
    return StatusHandler.causes(StatusHandler.merged(byNode)).stream()
        .map(
            one ->
                "%s %s %s %s"
                    .formatted(
                        one.getSeverity(), one.getCode(), one.getSubject(), one.getNodesList()))
        .toList();
  }

  @Test
  void a_bucket_that_is_away_is_one_line_with_the_severity_of_its_effects() {
    report("a", "bucket_unreachable", "models");
    report("b", "bucket_unreachable", "models");
    report("a", "warm_set_incomplete", "sd");
    assertThat(lines()).containsExactly("DEGRADED bucket_unreachable models [a, b]");

    report("b", "reads_failing", "b");
    assertThat(lines()).containsExactly("READERS_AFFECTED bucket_unreachable models [a, b]");
  }

  @Test
  void a_node_that_is_away_is_one_line() {
    report("a", "node_away", "c");
    report("b", "node_slow", "c");
    report("a", "warm_set_incomplete", "sd");
    assertThat(lines()).containsExactly("DEGRADED node_away c [a]");
  }

  @Test
  void the_node_with_the_bad_link_is_named_and_not_the_peers_that_it_blames() {
    for (String peer : List.of("a", "b")) {
      report(peer, "node_slow", "c");
      report("c", "node_slow", peer);
    }
    assertThat(lines()).containsExactly("DEGRADED node_slow c [a, b]");
  }

  @Test
  void a_dead_node_does_not_hide_a_set_without_room() {
    report("a", "node_gone", "c");
    report("a", "warm_set_does_not_fit", "sd");
    assertThat(lines()).hasSize(2);
  }

  @Test
  void problems_with_different_causes_all_stay() {
    report("a", "disk_full", "a");
    report("a", "node_slow", "c");
    report("a", "bucket_credentials", "models");
    report("b", "reads_failing", "b");
    assertThat(lines()).hasSize(4);
  }
}
