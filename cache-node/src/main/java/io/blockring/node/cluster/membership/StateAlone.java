package io.blockring.node.cluster.membership;

import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A membership without a group, for {@code cluster.port} 0. It reports nobody, so {@link Probes}
 * calls every member. That suits small clusters only, and a death is noticed after 6 s.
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
