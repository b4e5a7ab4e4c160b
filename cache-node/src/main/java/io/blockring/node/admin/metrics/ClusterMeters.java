package io.blockring.node.admin.metrics;

import io.blockring.node.cluster.handoff.Handoff;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.serve.control.ControlServer;
import io.blockring.wire.v1.HandoffProgress.Phase;
import java.util.function.LongSupplier;

/** Shows the cluster state, the ring, the members, the handoff and the control port. */
public final class ClusterMeters {
  private ClusterMeters() {}

  public static void bind(Metrics metrics, Cluster cluster, ClusterState clusterState) {
    metrics.gauge(NodeMeter.STATE_RECORDS, clusterState::size);
    metrics.gauge(NodeMeter.STATE_BYTES, clusterState::bytes);
    metrics.counter(NodeMeter.STATE_EXCHANGES, cluster::exchanges, "ok");
    metrics.counter(NodeMeter.STATE_EXCHANGES, cluster::failedExchanges, "failed");
    metrics.counter(NodeMeter.STATE_REFUSED_RECORDS, clusterState::refusedRecords);
    metrics.counter(NodeMeter.STATE_FAILED_SAVES, clusterState::failedSaves);
    metrics.gauge(NodeMeter.RING_EPOCH, () -> cluster.view().epoch());
    for (Member.Liveness state : Member.Liveness.values()) {
      metrics.gauge(NodeMeter.MEMBERS, () -> count(cluster, state), ReadMeters.label(state));
    }
    metrics.gauge(
        NodeMeter.MEMBERS_HELD,
        () -> cluster.view().members().stream().filter(Member::isHeld).count());
    metrics.gauge(NodeMeter.MEMBERS_REPORTED, cluster::reportedMembers);
    metrics.gauge(NodeMeter.PEERS_UNREACHABLE, () -> cluster.unreachableSeeds().size());
    metrics.gauge(NodeMeter.WEIGHT, () -> cluster.view().self().map(Member::weight).orElse(0));
  }

  private static long count(Cluster cluster, Member.Liveness state) {
    return cluster.view().members().stream().filter(m -> m.liveness() == state).count();
  }

  /** Says who this node is. */
  public static void bindNode(Metrics metrics, String id, String zone, String version) {
    metrics.gauge(NodeMeter.NODE, () -> 1, id, zone, version);
  }

  /** Shows how many declared objects were changed by hand since they were applied. */
  public static void bindDrift(Metrics metrics, LongSupplier drifted) {
    metrics.gauge(NodeMeter.DECLARED_DRIFT, drifted::getAsLong);
  }

  public static void bindControl(Metrics metrics, ControlServer server) {

    metrics.counter(NodeMeter.CONTROL_SHED, server::shedCalls);
  }

  /** Shows blocks that move between members. */
  public static void bindHandoff(Metrics metrics, Handoff handoff) {
    Handoff.Counters counters = handoff.counters();
    metrics.counter(NodeMeter.HANDOFF_GIVEN_BYTES, counters.givenBytes::sum);
    metrics.counter(NodeMeter.HANDOFF_TAKEN_BYTES, counters.takenBytes::sum);
    metrics.counter(NodeMeter.HANDOFF_OFFERS, counters.givenBlocks::sum, "given");
    metrics.counter(NodeMeter.HANDOFF_OFFERS, counters.hadBlocks::sum, "had");
    metrics.counter(NodeMeter.HANDOFF_OFFERS, counters.refusedBlocks::sum, "refused");
    metrics.counter(NodeMeter.HANDOFF_OFFERS, counters.failedBlocks::sum, "failed");
    metrics.gauge(NodeMeter.HANDOFF_MOVING, () -> isMoving(handoff.progress().getPhase()) ? 1 : 0);
    metrics.gauge(NodeMeter.HANDOFF_LEFT_BYTES, () -> handoff.progress().getLeftBytes());
  }

  private static boolean isMoving(Phase phase) {
    return phase == Phase.MOVING || phase == Phase.WAITING;
  }
}
