package io.blockring.node.admin.api;

import io.blockring.node.admin.http.AdminLimits;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.Route;
import io.blockring.node.admin.stats.ClusterSeries;
import io.blockring.node.admin.stats.Gatherer;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.membership.Problems;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.volumes.OperationException;
import io.blockring.wire.v1.DiskStatus;
import io.blockring.wire.v1.HandoffProgress;
import io.blockring.wire.v1.MemberRecord;
import io.blockring.wire.v1.NodeStatus;
import io.blockring.wire.v1.Problem;
import io.blockring.wire.v1.Stats;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The members of the cluster, and what operators change about them.
 *
 * @param ring says whether saves work and pinned blocks have room after a change
 */
public record NodesHandler(Cluster cluster, Gatherer gatherer, RingHandler ring) {
  public List<Route> routes() {
    return List.of(
        Route.of("GET", "nodes", call -> Map.of("nodes", nodesFor(call))),
        Route.of("POST", "nodes/{node}/weight", this::setWeight),
        Route.of("POST", "nodes/{node}/maintenance", this::setMaintenance),
        Route.of("POST", "nodes/{node}/drain", this::drain),
        Route.of("POST", "nodes/{node}/undrain", this::undrain),
        Route.of("GET", "nodes/{node}/handoff", call -> handoff(member(call).id())),
        Route.of("GET", "nodes/{node}/disks", call -> Map.of("disks", disks(member(call)))),
        Route.of("POST", "nodes/{node}/isolate", this::isolate),
        Route.of("POST", "nodes/{node}/readmit", this::readmit),
        Route.of("POST", "nodes/{node}/remove", this::remove),
        Route.of("POST", "repair/start", this::startRepair));
  }

  private Member member(Call call) throws OperationException {
    return member(cluster.view(), call.variable("node"));
  }

  static Member member(ClusterView view, String id) throws OperationException {
    return view.member(id)
        .orElseThrow(() -> OperationException.notFound("no member has the id '" + id + "'"));
  }

  private static OperationException conflict(Member member, String why) {
    return OperationException.conflict("node " + member.id() + " is " + why);
  }

  static Member removable(Member member) throws OperationException {
    if (member.isAlive()) {
      throw conflict(member, "alive: drain and stop it first, and wait some seconds for its end");
    }
    return member;
  }

  static Member drainable(Member member) throws OperationException {
    if (!member.isAlive()) {
      throw conflict(
          member,
          "not alive and can give nothing away. cachectl nodes shows for how long. Start"
              + " it and drain it then. Removing it loses the blocks that only it has: cachectl"
              + " node remove --dry-run shows what the bucket would send again");
    }
    if (member.isIsolated()) {
      throw conflict(
          member,
          "isolated and gives nothing away. cachectl status shows why. If that reason is"
              + " over, readmit it and drain it then. Stopping and removing it loses the blocks"
              + " that only it has, and the bucket sends them again");
    }
    return member;
  }

  /**
   * It shares a lock with drain and remove, so that two changes cannot count on each other's node.
   */
  private synchronized NodeStatus setWeight(Call call)
      throws OperationException, InterruptedException {
    Call.Fields fields = call.fields("weight", "force", "auto");
    if (fields.flag("auto", false)) {
      call.fields("auto"); // This refuses a weight beside it.
      return node(edit(call, its -> its.clearWeightIsPinned()));
    }
    int weight = (int) fields.wholeNumber("weight", 0, AdminLimits.MAX_WEIGHT);
    boolean isForced = fields.flag("force", false);
    Member member = member(call);
    reweigh(member, weight, isForced, its -> its.setWeight(weight).setWeightIsPinned(true));
    return node(member.id());
  }

  /** Changes the node that the call names, and returns its id. */
  private String edit(Call call, UnaryOperator<MemberRecord.Builder> change)
      throws OperationException {
    String node = member(call).id();
    cluster.edit(node, change);
    return node;
  }

  private void reweigh(
      Member before, int weight, boolean isForced, UnaryOperator<MemberRecord.Builder> change)
      throws OperationException, InterruptedException {
    if (!isForced) {
      ring.requireRoom(members -> members.put(before.id(), RingHandler.weighing(before, weight)));
    }
    cluster.edit(before.id(), change);
    if (!isForced && cluster.undoIfNoOwnerIsLeft(before)) {
      throw RingHandler.refusedUnlessForced(
          before.id()
              + " keeps its weight, because after a change at another node "
              + Forecast.NO_OWNER);
    }
  }

  private NodeStatus setMaintenance(Call call) throws OperationException, InterruptedException {
    Duration length = call.fields("forSeconds").seconds("forSeconds", 0);
    long until = length.isZero() ? 0 : System.currentTimeMillis() + length.toMillis();
    return node(edit(call, its -> its.setMaintenanceUntilEpochMillis(until)));
  }

  private synchronized HandoffProgress drain(Call call)
      throws OperationException, InterruptedException {
    Call.Fields fields = call.fields("bytesPerSecond", "force");
    long rate =
        fields.tree().has("bytesPerSecond")
            ? fields.wholeNumber("bytesPerSecond", 0, Long.MAX_VALUE)
            : 0;
    boolean isForced = fields.flag("force", false);
    Member member = drainable(member(call));
    Optional<String> refusal = ring.refusalToDrain(List.of(member.id()));
    if (!isForced && refusal.isPresent()) {
      throw RingHandler.refusedUnlessForced(refusal.get());
    }
    reweigh(member, 0, isForced, its -> its.setDraining(true).setDrainRateBytes(rate));
    return handoff(member.id());
  }

  private HandoffProgress undrain(Call call) throws OperationException, InterruptedException {
    call.fields();
    return handoff(edit(call, its -> its.setDraining(false).setDrainRateBytes(0)));
  }

  private HandoffProgress handoff(String node) throws OperationException, InterruptedException {
    Gatherer.Gathered gathered = gatherer.recent();
    return handoff(member(cluster.view(), node), gathered);
  }

  /** Returns how far a member is with its handoff. A silent member has an empty progress. */
  static HandoffProgress handoff(Member member, Gatherer.Gathered gathered) {
    Stats stats = gathered.byNode().get(member.id());
    HandoffProgress.Builder progress =
        (stats == null ? HandoffProgress.getDefaultInstance() : stats.getHandoff()).toBuilder();
    if (progress.getPhase() == HandoffProgress.Phase.SAFE_TO_STOP && !member.isDraining()) {
      // It was drained before, and has not noticed yet that it is not any more.
      progress.setPhase(HandoffProgress.Phase.IDLE);
    }
    return progress.setNode(member.id()).setDraining(member.isDraining()).build();
  }

  private List<DiskStatus> disks(Member member) throws InterruptedException {
    Stats stats = gatherer.recent().byNode().get(member.id());
    return stats == null ? List.of() : stats.getDisksList();
  }

  private NodeStatus isolate(Call call) throws OperationException, InterruptedException {
    String because = call.fields("because").text("because", "");
    return node(edit(call, its -> its.setIsolated(true).setIsolatedBecause(because)));
  }

  private NodeStatus readmit(Call call) throws OperationException, InterruptedException {
    call.fields();
    return node(edit(call, its -> its.setIsolated(false).setIsolatedBecause("")));
  }

  private synchronized Map<String, String> remove(Call call)
      throws OperationException, InterruptedException {
    boolean isForced = call.fields("force").flag("force", false);
    Member member = removable(member(call));
    if (!isForced) {
      ring.requireRoom(members -> members.remove(member.id()));
    }
    cluster.remove(member.id());
    return Map.of("removedNode", member.id());
  }

  private Map<String, List<String>> startRepair(Call call) throws OperationException {
    call.fields();
    return Map.of("nodes", cluster.startRepair());
  }

  private NodeStatus node(String id) throws OperationException, InterruptedException {
    Gatherer.Gathered gathered = gatherer.recent();
    return node(member(cluster.view(), id), askedLast(gathered), gathered);
  }

  /** A key with paths learns where it can read, but no operator's notes and no inner address. */
  private static NodeStatus shownTo(ApiKey asker, NodeStatus node) {
    NodeStatus.Builder withoutNotes = node.toBuilder().clearIsolatedBecause().clearAskedLast();
    return asker.isLimited() ? withoutNotes.clearAdminAddress().clearBlockAddress().build() : node;
  }

  private List<NodeStatus> nodesFor(Call call) throws InterruptedException {
    Gatherer.Gathered gathered = gatherer.recent();
    Map<String, String> askedLast = askedLast(gathered);
    return cluster.view().members().stream()
        .map(one -> shownTo(call.asker(), node(one, askedLast, gathered)))
        .toList();
  }

  private NodeStatus node(
      Member member, Map<String, String> askedLast, Gatherer.Gathered gathered) {
    int slots = cluster.view().ring().loadOf(member.id());
    MemberAddress address = member.address();
    NodeStatus.Builder node =
        NodeStatus.newBuilder()
            .setId(member.id())
            .setZone(member.zone())
            .setState(state(member))
            .setWeight(member.weight())
            .setWeightIsPinned(member.isWeightPinned())
            .setOwnedPercent(Percent.of(slots, cluster.view().ring().parameters().slotCount()))
            .setUnseenMillis(cluster.unseenMillis(member.id()))
            .setMaintenanceUntilEpochMillis(member.maintenanceUntilEpochMillis())
            .setDraining(member.isDraining())
            .setIsolated(member.isIsolated())
            .setIsolatedBecause(member.isolatedBecause())
            .setAskedLast(askedLast.getOrDefault(member.id(), ""))
            .setAdminAddress(address.host() + ":" + address.adminPort())
            .setS3Address(address.host() + ":" + address.s3Port())
            .setBlockAddress(address.host() + ":" + address.blockPort());
    Stats stats = gathered.byNode().get(member.id());
    if (stats != null) {
      node.setStats(ClusterSeries.latest(stats)).setVersion(stats.getVersion());
      node.setUptimeMillis(stats.getUptimeMillis());
    }
    return node.build();
  }

  /** Says why members ask another one last, by the id of that one. */
  private static Map<String, String> askedLast(Gatherer.Gathered gathered) {
    Map<String, String> reasons = new HashMap<>();
    for (Problem problem : StatusHandler.merged(gathered.byNode())) {
      if (problem.getCode().equals(Problems.NODE_SLOW)) {
        String count =
            problem.getNodesCount() > 1 ? " (" + problem.getNodesCount() + " nodes)" : "";
        reasons.put(
            problem.getSubject(), problem.getNodes(0) + ": " + problem.getMessage() + count);
      }
    }
    return reasons;
  }

  private static NodeStatus.State state(Member member) {
    boolean isExpected = member.maintenanceUntilEpochMillis() > System.currentTimeMillis();
    return switch (member.liveness()) {
      case ALIVE -> NodeStatus.State.ALIVE;
      case AWAY -> isExpected ? NodeStatus.State.MAINTENANCE : NodeStatus.State.AWAY;
      case GONE -> NodeStatus.State.GONE;
    };
  }
}
