package io.blockring.node.cluster.membership;

import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.wire.v1.MemberRecord;
import java.time.Duration;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this node's own record true: it has the addresses and the zone of this process, and the
 * node's own weight unless an operator pinned one. Only one thread may use it at a time.
 */
final class LocalRecord {
  private static final Logger LOG = LoggerFactory.getLogger(LocalRecord.class);
  private static final long FIGHT_PAUSE_NANOS = Duration.ofSeconds(10).toNanos();

  private final ClusterState clusterState;
  private final String nodeId;
  private final IntSupplier weight;
  private final String zone;
  private final MemberAddress address;
  private boolean isFirst = true;
  private boolean wasFought;
  private long foughtNanos;

  // The record that was last found true, and the weight at that time.
  private @Nullable StateRecord checked;
  private int checkedUnits;

  LocalRecord(ClusterState clusterState, IntSupplier weight, String zone, MemberAddress address) {
    this.clusterState = clusterState;
    this.nodeId = clusterState.nodeId();
    this.weight = weight;
    this.zone = zone;
    this.address = address;
  }

  /** Writes the record if the stored one is wrong. */
  void assertIt(long nowNanos) {
    if (wasFought && nowNanos - foughtNanos < FIGHT_PAUSE_NANOS) {
      return;
    }
    int units = weight.getAsInt();
    clusterState.edit(MemberRecords.key(nodeId), before -> wanted(before, units, nowNanos));
    isFirst = false;
  }

  private ClusterState.@Nullable Content wanted(
      @Nullable StateRecord before, int units, long nowNanos) {
    if (before == null) {
      return content(MemberRecord.getDefaultInstance(), units);
    }
    if (before.equals(checked) && units == checkedUnits) {
      return null;
    }
    MemberRecord was = MemberRecords.parse(before);
    if (before.isTombstone()) {
      LOG.info("this node was removed ({}): it returns", was.getRemovedBecause());
      if (was.getRemovedBecause().equals(MemberRecords.OPERATOR)) {
        // This may be another server: what operators decided about the old one does not apply.
        return content(MemberRecord.getDefaultInstance(), units);
      }
      return content(was.toBuilder().clearDraining().clearDrainRateBytes().build(), units);
    }
    ClusterState.Content content = content(was, units);
    if (content.body().equals(was.toByteString())) {
      checked = before;
      checkedUnits = units;
      return null;
    }
    if (!isFirst && !MemberRecords.address(was).equals(address)) {
      reportFight(was, nowNanos);
    }
    return content;
  }

  /** Only another process with this node's id overwrites its addresses while it runs. */
  private void reportFight(MemberRecord was, long nowNanos) {
    if (wasFought) {
      LOG.error(
          "node id {} is also used by a process at {}:{}: stop one of them and give it an empty"
              + " stateDir",
          nodeId,
          was.getHost(),
          was.getControlPort());
    }
    wasFought = true;
    foughtNanos = nowNanos;
  }

  private ClusterState.Content content(MemberRecord was, int units) {
    MemberRecord record =
        was.toBuilder()
            .setWeight(was.getWeightIsPinned() ? was.getWeight() : units)
            .setZone(zone)
            .setHost(address.host())
            .setBlockPort(address.blockPort())
            .setControlPort(address.controlPort())
            .setS3Port(address.s3Port())
            .setAdminPort(address.adminPort())
            .setClusterPort(address.clusterPort())
            .clearRemovedBecause()
            .clearNotAwaited()
            .build();
    return new ClusterState.Content(false, record.toByteString());
  }
}
