package io.blockring.node.cluster.membership;

import com.google.protobuf.ByteString;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.wire.v1.BypassRecord;
import io.blockring.wire.v1.MemberRecord;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** The records of the cluster state that say who the members are and which volumes are bypassed. */
final class MemberRecords {
  static final String MEMBER = "member";
  static final String BYPASS = "bypass";

  /** This and {@link #OPERATOR} are the reasons that a member's tombstone can give. */
  static final String GONE = "gone";

  static final String OPERATOR = "operator";

  private record Parsed(
      String fingerprint, SortedMap<String, MemberRecord> members, Map<String, String> marks) {}

  private final ClusterState clusterState;
  private volatile Parsed parsed = new Parsed("", new TreeMap<>(), Map.of());

  MemberRecords(ClusterState clusterState) {
    this.clusterState = clusterState;
  }

  /** Returns the members that are not removed, by id. They are parsed once for each change. */
  SortedMap<String, MemberRecord> living() {
    Parsed last = parsed;
    String fingerprint = clusterState.fingerprint();
    if (!last.fingerprint().equals(fingerprint)) {
      SortedMap<String, MemberRecord> members = new TreeMap<>();
      Map<String, String> marks = new HashMap<>();
      for (StateRecord record : clusterState.living(MEMBER)) {
        members.put(record.key().id(), parse(record));
        marks.put(record.key().id(), record.process());
      }
      last = new Parsed(fingerprint, Collections.unmodifiableSortedMap(members), marks);
      parsed = last;
    }
    return last.members();
  }

  /** Returns who wrote each record that {@link #living} saw last, by member. Never blocks. */
  Map<String, String> marks() {
    return parsed.marks();
  }

  /** Returns the addresses of all members, including removed ones. */
  Set<ControlAddress> controlAddresses() {
    return clusterState.all(MEMBER).stream()
        .map(MemberRecords::parse)
        .filter(member -> !member.getHost().isEmpty())
        .map(member -> address(member).control())
        .collect(Collectors.toSet());
  }

  /**
   * Changes the records of those members that exist, in one step. A record that gets a reason for
   * its removal becomes a tombstone, which keeps the pinned weight for a member that was only gone.
   */
  boolean edit(List<String> ids, UnaryOperator<MemberRecord.Builder> change) {
    return clusterState.editAll(
        ids.stream().map(MemberRecords::key).toList(),
        before -> {
          if (before == null || before.isTombstone()) {
            return null;
          }
          MemberRecord member = parse(before);
          MemberRecord after = change.apply(member.toBuilder()).build();
          return after.equals(member)
              ? null
              : new ClusterState.Content(
                  !after.getRemovedBecause().isEmpty(), after.toByteString());
        });
  }

  boolean remove(String id, String reason) {
    return edit(List.of(id), member -> member.setRemovedBecause(reason));
  }

  /** Returns the tombstones of the members that were gone, and that no operator has given up. */
  List<StateRecord> lost() {
    return clusterState.all(MEMBER).stream()
        .filter(StateRecord::isTombstone)
        .filter(one -> parse(one).getRemovedBecause().equals(GONE) && !parse(one).getNotAwaited())
        .toList();
  }

  /** Notes in a tombstone that its member does not run. */
  void giveUp(StateRecord lost) {
    ByteString body = parse(lost).toBuilder().setNotAwaited(true).build().toByteString();
    clusterState.edit(
        lost.key(), now -> lost.equals(now) ? new ClusterState.Content(true, body) : null);
  }

  /** Returns the volumes that are bypassed now, each with the time of day when that ends. */
  Map<String, Long> bypasses(long nowEpochMillis) {
    SortedMap<String, Long> bypasses = new TreeMap<>();
    for (StateRecord record : clusterState.living(BYPASS)) {
      long until = record.read(BypassRecord.parser()).getUntilEpochMillis();
      if (until > nowEpochMillis) {
        bypasses.put(record.key().id(), until);
      }
    }
    return bypasses;
  }

  void setBypass(String volume, long untilEpochMillis) {
    ByteString body =
        BypassRecord.newBuilder().setUntilEpochMillis(untilEpochMillis).build().toByteString();
    clusterState.put(new RecordKey(BYPASS, volume), body);
  }

  static RecordKey key(String id) {
    return new RecordKey(MEMBER, id);
  }

  /** Reads a member's record. The cluster state has checked it, including its weight. */
  static MemberRecord parse(StateRecord record) {
    return record.read(MemberRecord.parser());
  }

  /** Returns a member's weight in the ring, which is 0 during a drain. */
  static int ringWeight(MemberRecord record) {
    return record.getDraining() ? 0 : record.getWeight();
  }

  static MemberAddress address(MemberRecord record) {
    return new MemberAddress(
        record.getHost(),
        record.getBlockPort(),
        record.getControlPort(),
        record.getS3Port(),
        record.getAdminPort(),
        record.getClusterPort());
  }
}
