package io.blockring.node.cluster.membership;

import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A membership without a group, for networks that do not allow Hazelcast. Only the exchanges of the
 * cluster state show who is alive, so a member that dies is noticed after seconds instead of at
 * once.
 */
public final class StateAlone implements Membership {

  @Override
  public void start(
      String nodeId, Supplier<Map<String, MemberAddress>> members, Runnable onChange) {}

  @Override
  public boolean admit(String challenge) {
    return false;
  }

  @Override
  public Set<String> present() {
    return Set.of();
  }

  @Override
  public void close() {}
}
