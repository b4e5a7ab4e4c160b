package io.blockring.node.cluster.membership;

import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.node.config.ClusterSettings;
import io.blockring.ring.RingParameters;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The record of the cluster state that says how many slots the ring has. Every new node proposes a
 * value, because it cannot know whether it founds a cluster or joins one. The record's version is
 * the rank of a proposal, so all members end with the strongest:
 *
 * <ol>
 *   <li>a value under which blocks are stored, and among those the oldest;
 *   <li>a value from {@code cluster.slotBits};
 *   <li>the default.
 * </ol>
 *
 * <p>Only one thread may use it at a time.
 */
final class SlotBitsRecord {
  /** Clusters had this default before they had this record. */
  private static final int EARLIER_DEFAULT = 18;

  private static final Logger LOG = LoggerFactory.getLogger(SlotBitsRecord.class);
  private static final RecordKey KEY = new RecordKey("ring", "slot-bits");
  private static final long DEFAULT_RANK = 1;
  private static final long SETTING_RANK = 2;

  /** A value in use has this rank, less the time of its first use in ms since the epoch. */
  private static final long OLDEST_RANK = 1L << 60;

  private final ClusterState clusterState;
  private final ClusterSettings settings;
  private int bits;

  /** Proposes a value, unless the cluster state has one. Call it before the node has a record. */
  SlotBitsRecord(ClusterState clusterState, ClusterSettings settings) {
    this.clusterState = clusterState;
    this.settings = settings;
    boolean isSet = settings.slotBits() != 0;
    boolean isUpgraded = !clusterState.all(MemberRecords.MEMBER).isEmpty();
    int unset = isUpgraded ? EARLIER_DEFAULT : RingParameters.DEFAULT.slotBits();
    this.bits = isSet ? settings.slotBits() : unset;
    if (clusterState.get(KEY) == null) {
      propose(isUpgraded ? OLDEST_RANK : isSet ? SETTING_RANK : DEFAULT_RANK);
    }
  }

  /** Returns the parameters of the ring, with the value that the cluster has now. */
  RingParameters parameters() {
    StateRecord record = clusterState.get(KEY);
    if (record != null && !record.isTombstone()) {
      int agreed = record.read(io.blockring.wire.v1.RingParameters.parser()).getSlotBits();
      if (agreed != bits && settings.slotBits() != 0) {
        LOG.warn(
            "cluster.slotBits is {}, but the cluster has {}: this node uses the cluster's value",
            settings.slotBits(),
            agreed);
      }
      bits = agreed;
    }
    return new RingParameters(
        bits, RingParameters.DEFAULT.epsilonPpm(), RingParameters.DEFAULT.seed());
  }

  /** Defends the value against later proposals, once this node has blocks. */
  void keepIfUsed(BooleanSupplier hasBlocks, long nowEpochMillis) {
    StateRecord record = clusterState.get(KEY);
    if ((record == null || record.version() <= SETTING_RANK) && hasBlocks.getAsBoolean()) {
      propose(OLDEST_RANK - nowEpochMillis);
    }
  }

  /** Returns whether any member had stored blocks before this time. */
  boolean wasUsedBefore(long epochMillis) {
    StateRecord record = clusterState.get(KEY);
    return record != null && record.version() > OLDEST_RANK - epochMillis;
  }

  private void propose(long rank) {
    clusterState.propose(
        KEY,
        rank,
        io.blockring.wire.v1.RingParameters.newBuilder().setSlotBits(bits).build().toByteString());
  }
}
