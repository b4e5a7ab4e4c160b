package io.blockring.demo;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.Address;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Login;
import io.blockring.cachectl.admin.Request;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** What the nodes of a local cluster say of themselves at their admin ports. */
public final class ClusterStatus {
  private static final Duration ANSWER = Duration.ofSeconds(5);

  private ClusterStatus() {}

  /** Returns when every node sees every other alive, on the same ring. */
  public static void awaitOneRing(LocalCluster cluster, Duration within)
      throws InterruptedException {
    awaitOneRing(cluster.nodes(), cluster.nodes().size(), within);
  }

  /** Returns when each of these nodes sees this number of nodes alive, all on the same ring. */
  public static void awaitOneRing(List<LocalNode> nodes, int alive, Duration within)
      throws InterruptedException {
    Await.until(
        "all see " + alive + " nodes alive on one ring",
        within,
        () -> {
          Set<String> seen = new HashSet<>();
          for (LocalNode node : nodes) {
            Json status = status(node);
            seen.add(status.number("aliveNodes") + " " + status.text("ringFingerprint"));
          }
          boolean isOne =
              seen.size() <= 1 && seen.stream().allMatch(it -> it.startsWith(alive + " "));
          return isOne ? null : "alive nodes and rings they see: " + seen;
        });
  }

  /** What a node reports of itself and of its ring. */
  public static Json status(LocalNode node) throws CommandFailure {
    return ask(node, Request.get("status"));
  }

  /** Asks a node's admin API, as cachectl does, but without the start of a process. */
  public static Json ask(LocalNode node, Request request) throws CommandFailure {
    Address address = new Address(node.host().bound(), node.ports().admin(), /* isTls= */ false);
    return new AdminClient(List.of(address), ANSWER, Login.NONE).ask(request);
  }
}
