package io.blockring.node.admin.api;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.units.Human;
import io.blockring.node.admin.http.AdminLimits;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.Route;
import io.blockring.node.admin.stats.ClusterSeries;
import io.blockring.node.admin.stats.Gatherer;
import io.blockring.node.admin.stats.LocalStats;
import io.blockring.node.admin.stats.SampleHistory;
import io.blockring.node.admin.stats.UnsavedFiles;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.membership.Problems;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.volumes.OperationException;
import io.blockring.wire.v1.ClusterStatus;
import io.blockring.wire.v1.History;
import io.blockring.wire.v1.Problem;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsSample;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Shows the cluster as this node sees it: its stats and its problems.
 *
 * @param own gives the current stats of this node
 * @param more gives the problems that every member knows, such as those of warm sets
 */
public record StatusHandler(
    String clusterName,
    Cluster cluster,
    Gatherer gatherer,
    Supplier<StatsSample> own,
    List<Supplier<List<Problem>>> more,
    long startedNanos) {

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "status", this::status),
        Route.of("GET", "history", this::history, "seconds"));
  }

  /** Returns the endpoint that ends the problem of a lost host's unsaved files. */
  public static Route forgetting(UnsavedFiles unsaved) {
    return Route.of(
        "POST",
        "unsaved/{host}/forget",
        call -> Map.of("files", unsaved.forget(call.variable("host"))));
  }

  private ClusterStatus status(Call call) throws InterruptedException {
    cluster.awaitSeeds();
    Gatherer.Gathered gathered = gatherer.recent();
    ClusterView view = cluster.view();
    List<Problem> problems = problems(view, gathered);
    var worst = problems.stream().map(Problem::getSeverity).max(Comparator.naturalOrder());
    return ClusterStatus.newBuilder()
        .setCluster(clusterName)
        .setAnsweringNode(view.selfId())
        .setVersion(LocalStats.version())
        .setUptimeMillis((System.nanoTime() - startedNanos) / 1_000_000)
        .setNodes(view.members().size())
        .setAliveNodes((int) view.members().stream().filter(Member::isAlive).count())
        .setRingEpoch(view.epoch())
        .setRingFingerprint(view.ring().fingerprint())
        .setStats(own.get())
        .setClusterStats(ClusterSeries.sum(gathered))
        .addAllUnanswered(gathered.unanswered())
        .addAllProblems(problems.stream().map(one -> shownTo(call.asker(), one)).toList())
        .setHealth(worst.orElse(Problem.Health.OK))
        .build();
  }

  /** A message may name any object, so a key with paths gets none, and only its own subjects. */
  private static Problem shownTo(ApiKey asker, Problem problem) {
    return asker.isLimited()
        ? problem.toBuilder()
            .setMessage("")
            .setSubject(asker.maySee(problem.getSubject()) ? problem.getSubject() : "")
            .build()
        : problem;
  }

  private History history(Call call) throws OperationException, InterruptedException {
    int most = Math.toIntExact(AdminLimits.MAX_HISTORY.toSeconds());
    Duration window = Duration.ofSeconds(call.parameter("seconds", most, 5, most));
    // A step more, because the first one begins before the window does.
    Duration asked = window.plus(SampleHistory.STEP);
    Gatherer.Gathered gathered =
        asked.compareTo(Gatherer.RECENT) <= 0 ? gatherer.recent() : gatherer.gather(asked);
    return History.newBuilder()
        .setStepMillis(SampleHistory.STEP.toMillis())
        .addAllPoints(ClusterSeries.points(gathered, window))
        .addAllUnanswered(gathered.unanswered())
        .build();
  }

  private List<Problem> problems(ClusterView view, Gatherer.Gathered gathered) {
    List<Problem> problems = merged(gathered.byNode());
    if (view.ring().isEmpty()) {
      String message = "no member has weight: every read goes to the bucket";
      problems.add(Problems.affectingReaders("no_owners", clusterName, message));
    }
    addUnreachableSeeds(view, problems);
    addHeldRepair(view, problems);
    for (Member member : view.members()) {
      addAbsence(member, problems);
      if (member.isIsolated()) {
        String because = member.isolatedBecause().isEmpty() ? "" : ": " + member.isolatedBecause();
        String message = "nobody reads from it, as an operator asked" + because;
        problems.add(Problems.degraded("node_isolated", member.id(), message));
      }
    }
    for (Map.Entry<String, Long> bypass : view.bypasses().entrySet()) {
      String left = Human.millis(bypass.getValue() - System.currentTimeMillis());
      String message = "reads go to the bucket only, for " + left + " more";
      problems.add(Problems.degraded("volume_bypassed", bypass.getKey(), message));
    }
    more.forEach(others -> problems.addAll(others.get()));
    return causes(problems);
  }

  /** One problem for each code and subject, in the words of the first node that reports it. */
  static List<Problem> merged(Map<String, Stats> byNode) {
    Map<List<String>, Problem.Builder> merged = new LinkedHashMap<>();
    byNode.forEach((node, stats) -> {
      for (Problem one : stats.getProblemsList()) {
        List<String> key = List.of(one.getCode(), one.getSubject());
        merged.merge(key, one.toBuilder().addNodes(node), (first, _) -> add(first, one, node));
      }
    });
    return new ArrayList<>(merged.values().stream().map(Problem.Builder::build).toList());
  }

  private static Problem.Builder add(Problem.Builder first, Problem next, String node) {
    first.setSeverityValue(Math.max(first.getSeverityValue(), next.getSeverityValue()));
    return first.getNodesList().getLast().equals(node)
        ? first.setMessage(first.getMessage() + "; " + next.getMessage()) // Two disks, for example.
        : first.addNodes(node);
  }

  /** Leaves out what follows from another problem. A cause is as severe as its worst effect. */
  static List<Problem> causes(List<Problem> all) {
    List<Problem> causes = new ArrayList<>();
    for (Problem one : all) {
      if (all.stream().noneMatch(other -> explains(other, one))) {
        int severity =
            all.stream()
                .filter(other -> explains(one, other))
                .mapToInt(Problem::getSeverityValue)
                .reduce(one.getSeverityValue(), Math::max);
        causes.add(one.toBuilder().setSeverityValue(severity).build());
      }
    }
    return causes;
  }

  private static boolean explains(Problem cause, Problem effect) {
    String code = cause.getCode();
    boolean isOfBucket = code.startsWith("bucket_") || code.equals("budget_spent");
    boolean isOfNode = code.startsWith("disk_") || code.startsWith("node_");
    return switch (effect.getCode()) {
      case "reads_failing" -> isOfBucket && cause.getNodesList().contains(effect.getSubject());
      case "mount_failing" ->
          isOfBucket && effect.getMessage().contains(" /" + cause.getSubject() + "/");
      case "mirror_failing" ->
          (isOfBucket || code.equals("own_bucket_down"))
              && cause.getSubject().equals(effect.getSubject());
      case "warm_set_incomplete" -> isOfBucket || isOfNode;
      case "warm_set_does_not_fit" -> code.startsWith("disk_");
      case Problems.NODE_SLOW ->
          code.equals(Problems.NODE_SLOW)
              ? isOutvoted(effect, cause)
              : isOfNode && cause.getSubject().equals(effect.getSubject());
      default -> false;
    };
  }

  /** A node with a bad link finds its peers slow, but more of them find that node slow. */
  private static boolean isOutvoted(Problem complaint, Problem other) {
    return other.getNodesCount() > 1
        && complaint.getNodesList().equals(List.of(other.getSubject()));
  }

  private void addHeldRepair(ClusterView view, List<Problem> problems) {
    List<String> held = view.members().stream().filter(Member::isHeld).map(Member::id).toList();
    if (held.size() > 1) { // A single node has a line of its own.
      String message =
          "too much weight vanished at once, so no blocks are moved: waiting for "
              + Human.firstOf(held, 5)
              + ". Check their power and network: they return with their blocks. If they are"
              + " lost, run cachectl repair --start, and the bucket sends their blocks again";
      problems.add(Problems.degraded("repair_held", clusterName, message));
    }
  }

  private void addAbsence(Member member, List<Problem> problems) {
    String unseen = "unseen for " + Human.millis(cluster.unseenMillis(member.id()));
    switch (member.liveness()) {
      case ALIVE -> {}
      case AWAY -> {
        String message = unseen + "; its blocks are read from the next owners";
        problems.add(Problems.degraded("node_away", member.id(), message));
      }
      case GONE -> {
        String slots =
            member.isHeld()
                ? "; it keeps its slots until cachectl repair --start"
                : "; its slots get other owners";
        problems.add(Problems.degraded("node_gone", member.id(), unseen + slots));
      }
    }
  }

  private void addUnreachableSeeds(ClusterView view, List<Problem> problems) {
    Map<ControlAddress, String> seeds = cluster.unreachableSeeds();
    if (!seeds.isEmpty()) {
      String message =
          "these addresses of cluster.join do not answer: %s (%s)"
              .formatted(Human.firstOf(seeds.keySet(), 10), seeds.values().iterator().next());
      problems.add(Problems.degraded("peers_unreachable", view.selfId(), message));
    }
  }
}
