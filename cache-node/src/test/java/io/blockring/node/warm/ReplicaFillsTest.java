package io.blockring.node.warm;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.read.ReadException;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.FillResult.Outcome;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReplicaFillsTest {
  private static List<FillResult> all(Outcome outcome) {
    return Stream.of(0, 1, 2).map(block -> ControlWire.filled(block, outcome, "")).toList();
  }

  @Test
  void a_block_has_ended_as_its_worst_copy() {
    List<FillResult> results =
        ReplicaFills.fill(
            all(Outcome.FETCHED),
            Map.of("next-1", List.of(0, 1), "next-2", List.of(2)),
            (member, blocks) ->
                blocks.stream()
                    .map(block ->
                        block == 1
                            ? ControlWire.filled(block, Outcome.NO_SPACE, "full")
                            : ControlWire.filled(block, Outcome.FETCHED, ""))
                    .toList());
    assertThat(sorted(results))
        .containsExactly(
            ControlWire.filled(0, Outcome.FETCHED, ""),
            ControlWire.filled(1, Outcome.NO_SPACE, "next-1: full"),
            ControlWire.filled(2, Outcome.FETCHED, ""));
  }

  @Test
  void a_member_that_cannot_be_asked_fails_its_blocks_and_no_others() {
    List<FillResult> results =
        ReplicaFills.fill(
            all(Outcome.RESIDENT_BEFORE),
            Map.of("next", List.of(2)),
            (member, blocks) -> {
              throw new ReadException(ReadException.Kind.UNAVAILABLE, "next: no answer");
            });
    assertThat(sorted(results))
        .extracting(FillResult::getOutcome)
        .containsExactly(Outcome.RESIDENT_BEFORE, Outcome.RESIDENT_BEFORE, Outcome.FAILED);
  }

  private static List<FillResult> sorted(List<FillResult> results) {
    return results.stream().sorted(Comparator.comparingInt(FillResult::getBlock)).toList();
  }
}
