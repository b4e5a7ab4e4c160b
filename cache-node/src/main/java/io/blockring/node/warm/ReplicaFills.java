package io.blockring.node.warm;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.read.ReadException;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.FillResult.Outcome;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Fills the replicas of blocks. The worst result of each block counts. */
final class ReplicaFills {
  private static final List<Outcome> BEST_FIRST =
      List.of(
          Outcome.RESIDENT_BEFORE,
          Outcome.FETCHED,
          Outcome.NO_SPACE,
          Outcome.UNRECOGNIZED,
          Outcome.FAILED,
          Outcome.CHANGED);

  private ReplicaFills() {}

  /** Asks one member to fill blocks. */
  interface MemberFill {
    List<FillResult> fill(String member, List<Integer> blocks) throws ReadException;
  }

  /**
   * Asks one member after the other: a warm-up makes many of these calls at once.
   *
   * @param filled the results at the blocks' owner
   * @param copies the other members, each with the blocks that it should have
   */
  static List<FillResult> fill(
      List<FillResult> filled, Map<String, List<Integer>> copies, MemberFill call) {
    Map<Integer, FillResult> worst = new HashMap<>();
    filled.forEach(result -> worst.put(result.getBlock(), result));
    copies.forEach((member, blocks) -> {
      Map<Integer, FillResult> results = new HashMap<>();
      String silence = "no result came";
      try {
        call.fill(member, blocks).forEach(result -> results.put(result.getBlock(), result));
      } catch (ReadException e) {
        silence = String.valueOf(e.getMessage());
      }
      for (int block : blocks) {
        FillResult copy =
            results.getOrDefault(block, ControlWire.filled(block, Outcome.FAILED, silence));
        worst.computeIfPresent(block, (_, before) -> worse(before, member, copy));
      }
    });
    return List.copyOf(worst.values());
  }

  private static FillResult worse(FillResult before, String member, FillResult copy) {
    if (BEST_FIRST.indexOf(copy.getOutcome()) <= BEST_FIRST.indexOf(before.getOutcome())) {
      return before;
    }
    String reason = copy.getReason().isEmpty() ? "" : member + ": " + copy.getReason();
    return before.toBuilder().setOutcomeValue(copy.getOutcomeValue()).setReason(reason).build();
  }
}
