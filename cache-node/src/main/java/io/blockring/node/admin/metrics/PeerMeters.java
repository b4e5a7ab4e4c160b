package io.blockring.node.admin.metrics;

import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerCounters;
import io.blockring.node.read.LocalCopies;
import io.blockring.node.read.ReplicaCopies;
import io.blockring.node.serve.http.PortCounters;

/** Shows the blocks that this node reads from its peers, and those that it sends to them. */
public final class PeerMeters {
  private PeerMeters() {}

  public static void bind(Metrics metrics, PeerClient peers) {
    PeerCounters counters = peers.counters();
    metrics.counter(NodeMeter.PEER_REQUESTS, counters.complete::sum, "complete");
    metrics.counter(NodeMeter.PEER_REQUESTS, counters.absent::sum, "absent");
    metrics.counter(NodeMeter.PEER_REQUESTS, counters.changed::sum, "changed");
    metrics.counter(NodeMeter.PEER_REQUESTS, counters.busy::sum, "busy");
    metrics.counter(NodeMeter.PEER_REQUESTS, counters.originTrouble::sum, "origin-trouble");
    metrics.counter(NodeMeter.PEER_REQUESTS, counters.failed::sum, "failed");
    metrics.counter(NodeMeter.PEER_BYTES, counters.bytes::sum);
    metrics.counter(NodeMeter.PEER_CONNECTIONS, counters.connections::sum, "ok");
    metrics.counter(NodeMeter.PEER_CONNECTIONS, counters.failedConnections::sum, "failed");
    metrics.counter(NodeMeter.PEER_CHECKSUM_MISMATCHES, counters.checksumMismatches::sum);
    metrics.counter(NodeMeter.PEER_CROSS_ZONE_BYTES, counters.crossZoneBytes::sum);
    metrics.counter(NodeMeter.PEER_SILENCES, counters.silences::sum);
    metrics.counter(NodeMeter.PEER_HEDGED_REQUESTS, counters.hedges::sum);
    metrics.counter(NodeMeter.PEER_LEFT, counters.leftLate::sum, "late");
    metrics.counter(NodeMeter.PEER_LEFT, counters.leftSlow::sum, "slow");
    metrics.counter(NodeMeter.PEER_LEFT, counters.leftQueued::sum, "queued");
    metrics.counter(NodeMeter.PEER_PROBES, counters.probes::sum);
    metrics.gauge(NodeMeter.PEERS_ASKED_LAST, () -> peers.health().leftAlone().size());
    metrics.counter(NodeMeter.PEER_SHED, () -> counters.shed.sum() + counters.paused.sum());
  }

  /** Shows the replicas that this node asked other members to make. */
  public static void bindReplicas(Metrics metrics, ReplicaCopies copies) {
    metrics.counter(NodeMeter.REPLICA_COPIES, copies::asked, "asked");
    metrics.counter(NodeMeter.REPLICA_COPIES, copies::dropped, "dropped");
  }

  public static void bindCopies(Metrics metrics, LocalCopies copies) {
    metrics.gauge(NodeMeter.LOCAL_COPIES_PENDING, copies::pending);
    metrics.counter(NodeMeter.LOCAL_COPIES_SKIPPED, copies::skipped);
  }

  public static void bindPort(Metrics metrics, PortCounters counters) {
    metrics.gauge(NodeMeter.BLOCK_PORT_QUEUED, counters.queued::sum);
    metrics.counter(NodeMeter.BLOCK_PORT_BYTES, counters.bytes::sum);
    metrics.gauge(NodeMeter.BLOCK_PORT_CONNECTIONS, counters.openConnections::sum);
    metrics.gauge(NodeMeter.BLOCK_PORT_IN_FLIGHT, counters.active::sum);
    metrics.counter(
        NodeMeter.BLOCK_PORT_SHED,
        () -> counters.shedConnections.sum() + counters.shedRequests.sum());
    metrics.counter(NodeMeter.BLOCK_PORT_BROKEN_OFF, counters.resets::sum);
  }
}
