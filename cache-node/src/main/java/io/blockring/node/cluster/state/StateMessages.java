package io.blockring.node.cluster.state;

import io.blockring.wire.v1.Record;
import io.blockring.wire.v1.RecordStamp;
import io.blockring.wire.v1.StateExchange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Builds and reads the messages of an exchange of the cluster state, for both of its sides. It does
 * not use the network.
 */
record StateMessages(ClusterState clusterState, String cluster, Supplier<String> ringFingerprint) {
  /** One message carries this many bytes of records. A large difference takes several exchanges. */
  private static final int MAX_RECORD_BYTES = 2 << 20;

  /** Asks whether the cluster states differ. */
  StateExchange question() {
    return message().setStateFingerprint(clusterState.fingerprint()).build();
  }

  /** Gives a peer what it lacks and our digest, after the peer has sent its digest. */
  StateExchange offer(StateExchange theirs) {
    return full(theirs).build();
  }

  /** Answers a question or an offer. */
  StateExchange answer(StateExchange request) {
    accept(request);
    if (request.getStateFingerprint().isEmpty()) {
      return full(request).setStateFingerprint(clusterState.fingerprint()).build();
    }
    StateExchange.Builder answer = message().setStateFingerprint(clusterState.fingerprint());
    if (!request.getStateFingerprint().equals(answer.getStateFingerprint())) {
      answer.addAllDigest(clusterState.digest());
    }
    return answer.build();
  }

  /**
   * Merges the records of a message.
   *
   * @throws IllegalArgumentException when it comes from another cluster
   */
  void accept(StateExchange message) {
    if (!message.getCluster().equals(cluster)) {
      throw new IllegalArgumentException(
          "this is cluster '%s', node %s is of cluster '%s'"
              .formatted(cluster, message.getFromMember(), message.getCluster()));
    }
    List<StateRecord> records = new ArrayList<>();
    for (Record wire : message.getRecordsList()) {
      try {
        records.add(StateRecord.ofWire(wire));
      } catch (IllegalArgumentException e) {
        clusterState.refuse(String.valueOf(e.getMessage()));
      }
    }
    clusterState.merge(digest(message), records);
  }

  private static Map<RecordKey, RecordStamp> digest(StateExchange message) {
    Map<RecordKey, RecordStamp> digest = new HashMap<>();
    for (RecordStamp stamp : message.getDigestList()) {
      if (!stamp.getKind().isEmpty() && !stamp.getId().isEmpty()) {
        digest.put(new RecordKey(stamp.getKind(), stamp.getId()), stamp);
      }
    }
    return digest;
  }

  private StateExchange.Builder full(StateExchange theirs) {
    StateExchange.Builder message = message().addAllDigest(clusterState.digest());
    clusterState
        .lackedBy(digest(theirs), MAX_RECORD_BYTES)
        .forEach(r -> message.addRecords(r.toWire()));
    return message;
  }

  private StateExchange.Builder message() {
    return StateExchange.newBuilder()
        .setCluster(cluster)
        .setFromMember(clusterState.nodeId())
        .setRingFingerprint(ringFingerprint.get());
  }
}
