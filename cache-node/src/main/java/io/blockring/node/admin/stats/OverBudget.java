package io.blockring.node.admin.stats;

import io.blockring.client.units.Human;
import io.blockring.node.cluster.membership.Problems;
import io.blockring.wire.v1.Problem;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A folder whose names expired while they were in use, because its volume's budget of checks did
 * not suffice. {@code status} and {@code why} describe it in the same words.
 *
 * @param folder as in {@code /models/train/}
 */
public record OverBudget(String folder) {
  public static final String CODE = "checks_over_budget";

  /** Returns one problem for each volume, which names the first of its folders. */
  public static List<Problem> problems(List<String> folders) {
    Map<String, Problem> byVolume = new TreeMap<>();
    for (String folder : folders) {
      OverBudget one = new OverBudget(folder);
      String message = one.finding() + ". " + one.advice();
      byVolume.putIfAbsent(one.volume(), Problems.affectingReaders(CODE, one.volume(), message));
    }
    return List.copyOf(byVolume.values());
  }

  /** Says what is wrong, without a full stop. */
  public String finding() {
    return "readers wait for the origin, because the names in %s expire before they are checked"
        .formatted(folder);
  }

  /** Says what helps, without a full stop. */
  public String advice() {
    return "Raise `volumes.%s.checksPerSecond`, or run `cachectl warmup %s --freshness 1h` if the files do not change"
        .formatted(volume(), Human.shellWord(folder));
  }

  private String volume() {
    return folder.split("/", 3)[1];
  }
}
