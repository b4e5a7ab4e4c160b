package io.blockring.node.admin.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.cluster.membership.Problems;
import io.blockring.wire.v1.Problem;
import io.blockring.wire.v1.Stats;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
        .map(one ->
            "%s %s %s %s"
                .formatted(one.getSeverity(), one.getCode(), one.getSubject(), one.getNodesList()))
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
  void an_outage_explains_the_mounts_and_the_mirror_of_its_volume_only() {
    report("a", "bucket_unreachable", "models");
    report("a", "mirror_failing", "models");
    report("a", "mirror_failing", "data");
    byNode.put(
        "b",
        Stats.newBuilder()
            .addProblems(Problems.degraded("mount_failing", "10.0.0.1", "its mount of /models/sd/"))
            .addProblems(
                Problems.degraded("mount_failing", "10.0.0.2", "its mount of /data/models/"))
            .build());
    assertThat(lines())
        .containsExactly(
            "DEGRADED bucket_unreachable models [a]",
            "DEGRADED mirror_failing data [a]",
            "DEGRADED mount_failing 10.0.0.2 [b]");
  }

  @ParameterizedTest
  @CsvSource({
    "'failed: java.io.IOException: java.net.SocketException: Broken pipe', 'failed: Broken pipe'",
    "'java.nio.file.NoSuchFileException: /nvme/a', 'no such file: /nvme/a'",
    "'(java.nio.channels.ClosedChannelException)', '(closed channel)'",
    "'/src/a.b.MyException: 500 InternalError: no', '/src/a.b.MyException: 500 InternalError: no'"
  })
  void a_problem_names_no_exception(String given, String shown) {
    assertThat(Problems.degraded("reads_failing", "a", given).getMessage()).isEqualTo(shown);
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
