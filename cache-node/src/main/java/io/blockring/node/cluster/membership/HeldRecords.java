package io.blockring.node.cluster.membership;

import com.google.protobuf.ByteString;
import io.blockring.client.cluster.ControlWire;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.node.config.DurableFile;
import io.blockring.ring.Ring;
import io.blockring.ring.RingMember;
import io.blockring.wire.v1.Member;
import io.blockring.wire.v1.Topology;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.roaringbitmap.RoaringBitmap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The records of the cluster state that say which slots members may have blocks of and do not own.
 * Each member writes its own, so that an owner that knows no earlier ring learns whom to peek at,
 * and several changes in a row lose nothing.
 *
 * <p>One writer; {@link #of} is for any thread.
 */
final class HeldRecords {
  static final String HELD = "held";

  /** Slots of a record: 32 KiB at worst, half of what a body may have. */
  private static final int PART_SLOTS = 1 << 18;

  /** Of the largest ring. */
  private static final int MAX_PARTS = 64;

  private static final Logger LOG = LoggerFactory.getLogger(HeldRecords.class);

  private final ClusterState clusterState;
  private final String nodeId;

  /**
   * The members of the ring that this node's record refers to. Without this file, a node that is
   * killed between hearing of new members and making their ring would forget what it owned.
   */
  private final Path ringFile;

  private List<StateRecord> records = List.of();
  private volatile SortedMap<String, RoaringBitmap> byMember = new TreeMap<>();

  HeldRecords(ClusterState clusterState, String nodeId) {
    this.clusterState = clusterState;
    this.nodeId = nodeId;
    this.ringFile = clusterState.beside(".ring");
  }

  /** By member; members that hold none are left out. The same object while nothing changes. */
  SortedMap<String, RoaringBitmap> all() {
    List<StateRecord> now = clusterState.living(HELD);
    if (!now.equals(records)) {
      records = now;
      byMember = parsed(now);
    }
    return byMember;
  }

  /** What a member holds, as of the last {@link #all}; the caller's own. */
  RoaringBitmap of(String memberId) {
    return byMember.getOrDefault(memberId, new RoaringBitmap()).clone();
  }

  /** What this node owned it holds now, but for what it owns again. */
  void ringChanged(Ring before, Ring after) {
    all();
    RoaringBitmap own = after.slotsOf(nodeId);
    RoaringBitmap slots = of(nodeId);
    slots.or(before.slotsOf(nodeId));
    slots.andNot(own);
    write(slots);
  }

  void handedOver(RoaringBitmap given) {
    all();
    RoaringBitmap slots = of(nodeId);
    slots.andNot(given);
    write(slots);
  }

  /** Writes only the parts that differ; a part without slots becomes a tombstone. */
  private void write(RoaringBitmap slots) {
    for (int part = 0; part < MAX_PARTS; part++) {
      long first = (long) part * PART_SLOTS;
      ByteString body = body(slots.selectRange(first, first + PART_SLOTS));
      clusterState.edit(
          new RecordKey(HELD, nodeId + "/" + part),
          before ->
              body.equals(before == null ? ByteString.EMPTY : before.body())
                  ? null
                  : new ClusterState.Content(body.isEmpty(), body));
    }
  }

  private static ByteString body(RoaringBitmap slots) {
    return slots.isEmpty() ? ByteString.EMPTY : ControlWire.wire(slots);
  }

  /** Whose slots a record is about. */
  static String member(StateRecord record) {
    String id = record.key().id();
    return id.substring(0, Math.max(0, id.lastIndexOf('/')));
  }

  private static SortedMap<String, RoaringBitmap> parsed(List<StateRecord> records) {
    SortedMap<String, RoaringBitmap> byMember = new TreeMap<>();
    for (StateRecord record : records) {
      RoaringBitmap part = ControlWire.blocks(record.body());
      byMember.computeIfAbsent(member(record), m -> new RoaringBitmap()).or(part);
    }
    return byMember;
  }

  /** None when there is no file, or it is damaged. */
  private List<RingMember> loadRing() {
    if (!Files.exists(ringFile)) {
      return List.of();
    }
    try {
      return Topology.parseFrom(Files.readAllBytes(ringFile)).getMembersList().stream()
          .map(member -> new RingMember(member.getId(), member.getWeight(), member.getZone()))
          .toList();
    } catch (IOException | IllegalArgumentException e) {
      LOG.warn(
          "{} cannot be used; what moved just before the start is not known here", ringFile, e);
      return List.of();
    }
  }

  void saveRing(List<RingMember> members) {
    Topology.Builder ring = Topology.newBuilder();
    for (RingMember member : members) {
      ring.addMembers(
          Member.newBuilder().setId(member.id()).setWeight(member.weight()).setZone(member.zone()));
    }
    try {
      DurableFile.replace(ringFile, ring.build().toByteArray());
    } catch (IOException e) {
      LOG.warn("{} could not be written; it is again when the ring changes next", ringFile, e);
    }
  }

  /**
   * By which ring this node's blocks lie, also after a kill: otherwise blocks of slots that moved
   * at that moment would be unknown to others.
   */
  Ring ringBefore(Ring now) {
    List<RingMember> members = loadRing();
    if (members.isEmpty()) {
      saveRing(now.members());
    }
    return members.isEmpty() || members.equals(now.members())
        ? now
        : Ring.of(now.parameters(), members);
  }
}
