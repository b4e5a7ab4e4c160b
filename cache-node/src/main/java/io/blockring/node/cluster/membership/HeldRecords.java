package io.blockring.node.cluster.membership;

import com.google.protobuf.ByteString;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.host.DurableFile;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.cluster.state.StateRecord;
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
import java.util.function.UnaryOperator;
import org.roaringbitmap.RoaringBitmap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The records of the cluster state that say which slots members may have blocks of and do not own.
 * Each member writes its own. So an owner that knows no earlier ring still learns whom to peek at,
 * even after several changes in a row.
 *
 * <p>Only one thread may write at a time. Any thread may call {@link #of}.
 */
final class HeldRecords {
  static final String HELD = "held";

  /** This many slots take about 32 KiB at most, half of a body's limit. */
  private static final int PART_SLOTS = 1 << 18;

  /** This many slots take as much wherever they are. */
  private static final int FEW_SLOTS = 1 << 14;

  /** The largest ring needs this many records. */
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

  HeldRecords(ClusterState clusterState) {
    this.clusterState = clusterState;
    this.nodeId = clusterState.nodeId();
    this.ringFile = clusterState.beside(".ring");
  }

  /** Returns the held slots by member. The result is the same object while nothing changes. */
  SortedMap<String, RoaringBitmap> all() {
    List<StateRecord> now = clusterState.living(HELD);
    if (!now.equals(records)) {
      records = now;
      byMember = parsed(now);
    }
    return byMember;
  }

  /** Returns a copy of a member's held slots, as of the last call of {@link #all}. */
  RoaringBitmap of(String memberId) {
    return byMember.getOrDefault(memberId, new RoaringBitmap()).clone();
  }

  /** Adds the slots that this node has lost to its held slots, and removes those that it owns. */
  void ringChanged(Ring before, Ring after) {
    all();
    // Blocks that were stored under another number of slots may be in any slot.
    RoaringBitmap slots =
        before.parameters().equals(after.parameters())
            ? RoaringBitmap.or(of(nodeId), before.slotsOf(nodeId))
            : RoaringBitmap.bitmapOfRange(0, after.parameters().slotCount());
    write(RoaringBitmap.andNot(slots, after.slotsOf(nodeId)));
  }

  void edit(UnaryOperator<RoaringBitmap> change) {
    all();
    write(change.apply(of(nodeId)));
  }

  /**
   * Writes only the parts that differ; a part without slots becomes a tombstone. A few slots make
   * one record, because in a large cluster every member loses a few to a new one.
   */
  private void write(RoaringBitmap slots) {
    long partSlots = slots.getCardinality() <= FEW_SLOTS ? MAX_PARTS * PART_SLOTS : PART_SLOTS;
    for (int part = 0; part < MAX_PARTS; part++) {
      long first = part * partSlots;
      ByteString body = body(slots.selectRange(first, first + partSlots));
      clusterState.edit(
          new RecordKey(HELD, nodeId + "/" + part),
          before -> {
            boolean isSame = body.equals(before == null ? ByteString.EMPTY : before.body());
            return isSame ? null : new ClusterState.Content(body.isEmpty(), body);
          });
    }
  }

  private static ByteString body(RoaringBitmap slots) {
    return slots.isEmpty() ? ByteString.EMPTY : ControlWire.wire(slots);
  }

  /** Returns the member whose slots a record names. */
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
   * Returns the ring by which this node's blocks were stored. After a kill it may be older than the
   * current ring, and others must still learn of the slots that moved.
   */
  Ring ringBefore(Ring now) {
    try {
      byte[] saved = Files.exists(ringFile) ? Files.readAllBytes(ringFile) : new byte[0];
      List<RingMember> members =
          Topology.parseFrom(saved).getMembersList().stream()
              .map(member -> new RingMember(member.getId(), member.getWeight(), member.getZone()))
              .toList();
      if (!members.isEmpty()) {
        return members.equals(now.members()) ? now : Ring.of(now.parameters(), members);
      }
    } catch (IOException | IllegalArgumentException e) {
      LOG.warn(
          "{} cannot be used; what moved just before the start is not known here", ringFile, e);
    }
    saveRing(now.members());
    return now;
  }
}
