package io.blockring.node.cluster.membership;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.read.Routes;
import java.util.Locale;

/**
 * One member as this node sees it.
 *
 * @param weight the weight that an operator pinned, or else that of its disks; see {@link
 *     #ringWeight}
 * @param isWeightPinned whether an operator set the weight
 * @param isDraining whether it gives its blocks away. It then owns nothing, but keeps its weight
 *     for later
 * @param drainRateBytes the drain's bytes per second, or 0 for the rate of its settings
 * @param isIsolated whether nobody may read from it. It keeps its slots and blocks
 * @param isolatedBecause the operator's reason, which may be empty
 * @param maintenanceUntilEpochMillis the time of day until which it may be away, or 0
 * @param isHeld whether it vanished together with many others, and so is not removed automatically
 */
public record Member(
    String id,
    int weight,
    boolean isWeightPinned,
    boolean isDraining,
    long drainRateBytes,
    boolean isIsolated,
    String isolatedBecause,
    String zone,
    MemberAddress address,
    long maintenanceUntilEpochMillis,
    Liveness liveness,
    boolean isHeld,
    boolean isSelf) {

  /** Returns this member as the read path knows it. */
  public Routes.Member route() {
    return route(true);
  }

  Routes.Member route(boolean isNear) {
    return new Routes.Member(
        id, address.host(), address.blockPort(), address.controlPort(), isSelf, isNear);
  }

  /** Returns its control address. This node calls itself without a network. */
  public ControlAddress control() {
    return isSelf ? ControlAddress.SELF : address.control();
  }

  /** Returns why it cannot answer, such as {@code away}, or an empty text if it is alive. */
  public String absence() {
    return isAlive() ? "" : liveness.name().toLowerCase(Locale.ROOT);
  }

  public boolean isAlive() {
    return liveness == Liveness.ALIVE;
  }

  /** Whether it may be asked for blocks. */
  public boolean isAsked() {
    return isAlive() && !isIsolated;
  }

  /** Returns its weight in the ring, which is 0 during a drain. */
  public int ringWeight() {
    return isDraining ? 0 : weight;
  }

  /** Whether others count on a member. */
  public enum Liveness {
    ALIVE,
    /**
     * It has been unseen for less than the cluster's grace, or as long as its maintenance lasts.
     */
    AWAY,
    /** It has been unseen for longer. */
    GONE
  }
}
