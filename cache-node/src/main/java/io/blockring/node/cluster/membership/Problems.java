package io.blockring.node.cluster.membership;

import io.blockring.wire.v1.Problem;

/** Makes the problems that members report and that {@code cachectl status} shows. */
public final class Problems {
  public static final String NODE_SLOW = "node_slow";

  private Problems() {}

  public static Problem degraded(String code, String subject, String message) {
    return of(Problem.Health.DEGRADED, code, subject, message);
  }

  public static Problem of(Problem.Health severity, String code, String subject, String message) {
    return Problem.newBuilder()
        .setSeverity(severity)
        .setCode(code)
        .setSubject(subject)
        .setMessage(message)
        .build();
  }
}
