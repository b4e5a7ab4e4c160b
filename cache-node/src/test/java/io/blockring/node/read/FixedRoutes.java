package io.blockring.node.read;

import io.blockring.client.read.Routes;
import java.util.List;

/** Every block has the same members in line, and nobody else holds it. */
public record FixedRoutes(List<Routes.Member> members) implements Routes {
  public FixedRoutes(Routes.Member... members) {
    this(List.of(members));
  }

  @Override
  public List<Member> candidates(long placementHash, int replicas) {
    return members;
  }

  @Override
  public String fingerprint() {
    return "";
  }
}
