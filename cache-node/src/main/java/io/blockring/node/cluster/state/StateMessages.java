package io.blockring.node.cluster.state;

import com.google.protobuf.ByteString;
import io.blockring.wire.v1.RecordStamp;
import io.blockring.wire.v1.StateExchange;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Builds and reads the messages of an exchange of the cluster state, for both of its sides. It does
 * not use the network.
 *
 * <p>The caller asks with its {@link StateHashes}, and the answer has the stamps of the buckets
 * that differ. The caller then offers what the other lacks there, and gets what it lacks itself.
 */
record StateMessages(ClusterState clusterState, String cluster, Supplier<String> ringFingerprint) {
  /** One message carries this many bytes of records. A large difference takes several exchanges. */
  private static final int MAX_RECORD_BYTES = 2 << 20;

  /** Asks whether the cluster states differ, and where. The peer first merges the given records. */
  StateExchange question(List<StateRecord> news) {
    StateHashes hashes = clusterState.hashes();
    return message(new BitSet())
        .setStateFingerprint(hashes.fingerprint())
        .addAllRecords(news.stream().map(StateRecord::toWire).toList())
        .addAllBucketHashes(hashes.forMessage(clusterState.size()))
        .build();
  }

  /** Gives a peer what it lacks and our digest, for the buckets whose digest it has sent. */
  StateExchange offer(StateExchange theirs) {
    return withRecords(theirs).build();
  }

  /** Answers a question or an offer. */
  StateExchange answer(StateExchange request) {
    accept(request);
    StateHashes hashes = clusterState.hashes();
    StateExchange.Builder answer;
    if (request.getStateFingerprint().isEmpty()) {
      answer = withRecords(request);
    } else if (request.getStateFingerprint().equals(hashes.fingerprint())) {
      answer = message(new BitSet());
    } else if (hasOtherClearing(digest(request))) {
      answer = message(StateHashes.allBuckets());
    } else {
      answer = message(hashes.differingFrom(request.getBucketHashesList()));
    }
    return answer.setStateFingerprint(hashes.fingerprint()).build();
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
    List<StateRecord> records = StateRecord.ofWire(message.getRecordsList(), clusterState::refuse);
    // Only a whole digest tells what a later clearing has deleted.
    Map<RecordKey, RecordStamp> theirs = digest(message);
    if (!hasOtherClearing(theirs) || buckets(message).equals(StateHashes.allBuckets())) {
      clusterState.merge(theirs, records);
    }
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

  private static BitSet buckets(StateExchange message) {
    return BitSet.valueOf(message.getDigestBuckets().asReadOnlyByteBuffer());
  }

  private boolean hasOtherClearing(Map<RecordKey, RecordStamp> theirs) {
    RecordStamp cleared =
        theirs.getOrDefault(ClusterState.CLEARED, RecordStamp.getDefaultInstance());
    return cleared.getVersion() != clusterState.clearedEpochMillis();
  }

  private StateExchange.Builder withRecords(StateExchange request) {
    Map<RecordKey, RecordStamp> theirs = digest(request);
    boolean isApart = hasOtherClearing(theirs);
    StateExchange.Builder message =
        message(isApart ? StateHashes.allBuckets() : buckets(request)).setHasMore(isApart);
    long bytes = 0;
    for (StateRecord record : clusterState.lackedBy(theirs, buckets(request))) {
      bytes += record.bytes();
      if (bytes > MAX_RECORD_BYTES) {
        return message.setHasMore(true);
      }
      message.addRecords(record.toWire());
    }
    return message;
  }

  private StateExchange.Builder message(BitSet buckets) {
    return StateExchange.newBuilder()
        .addAllDigest(clusterState.digest(buckets))
        .setDigestBuckets(ByteString.copyFrom(buckets.toByteArray()))
        .setCluster(cluster)
        .setFromMember(clusterState.nodeId())
        .setRingFingerprint(ringFingerprint.get());
  }
}
