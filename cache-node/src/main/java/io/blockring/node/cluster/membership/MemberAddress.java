package io.blockring.node.cluster.membership;

import io.blockring.client.cluster.ControlAddress;

/** The host and ports of a member. {@code clusterPort} is Hazelcast's, and 0 without Hazelcast. */
public record MemberAddress(
    String host, int blockPort, int controlPort, int s3Port, int adminPort, int clusterPort) {

  public ControlAddress control() {
    return new ControlAddress(host, controlPort);
  }
}
