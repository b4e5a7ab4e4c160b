package io.blockring.node.cluster.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.metadata.Folder;
import io.blockring.client.names.VolumeId;
import io.blockring.ring.RingMember;
import io.blockring.warmup.WarmSets;
import io.blockring.wire.v1.BypassRecord;
import io.blockring.wire.v1.DeclaredRecord;
import io.blockring.wire.v1.ImportRecord;
import io.blockring.wire.v1.MemberRecord;
import io.blockring.wire.v1.MirrorStatus;
import io.blockring.wire.v1.RingParameters;
import io.blockring.wire.v1.SplitRecord;
import io.blockring.wire.v1.UnsavedRecord;
import io.blockring.wire.v1.VolumeRecord;
import io.blockring.wire.v1.WarmSetRecord;
import io.blockring.wire.v1.WarmSetState;
import org.roaringbitmap.RoaringBitmap;

/** The checks that a record must pass before it is stored or passed on, wherever it comes from. */
final class RecordRules {
  private static final int MAX_PORT = 65_535;
  private static final int MAX_AUTHOR = 128;
  private static final int LAST_SLOT = (1 << 24) - 1;

  private RecordRules() {}

  /**
   * @throws IllegalArgumentException with the record's key and what is wrong
   */
  static void check(StateRecord record) {
    between("length of a record's author", record.author().length(), 1, MAX_AUTHOR);
    if ((record.key() + record.author()).chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException("a record has a control character in its key or author");
    }
    try {
      // The limit grows with the clock, so every record that was accepted can be replaced.
      between("version", record.version(), 1, (1L << 61) + 1_000 * System.currentTimeMillis());
      between("length of body", record.body().size(), 0, StateRecord.MAX_BODY);
      if (!record.isTombstone() || !record.body().isEmpty()) {
        checkBody(record.key().kind(), record.body());
      }
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "record " + record.key() + " by " + record.author() + ": " + e.getMessage(), e);
    }
  }

  @SuppressWarnings("IgnoredPureGetter") // Parsing is the check.
  private static void checkBody(String kind, ByteString body)
      throws InvalidProtocolBufferException {
    switch (kind) {
      case "member" -> checkMember(MemberRecord.parseFrom(body));
      case "held" -> checkSlots(ControlWire.blocks(body));
      case "ring" -> between("slotBits", RingParameters.parseFrom(body).getSlotBits(), 10, 24);
      case "listing-index" -> ImportRecord.parseFrom(body);
      case "split" -> checkSplit(SplitRecord.parseFrom(body));
      case "warm-up" -> WarmSets.checked(WarmSetRecord.parseFrom(body).getSet());
      case "warm-up-state" -> WarmSetState.parseFrom(body);
      case "bypass" -> BypassRecord.parseFrom(body);
      case "mount" -> VolumeRecord.parseFrom(body); // Each node judges the settings by its own.
      case "declared" -> DeclaredRecord.parseFrom(body);
      case "rejected" -> ControlWire.version(io.blockring.wire.v1.Version.parseFrom(body));
      case "unsaved" -> UnsavedRecord.parseFrom(body);
      case "mirror" -> MirrorStatus.parseFrom(body);
      default -> {} // A kind of a newer release is passed on, and nothing here reads it.
    }
  }

  private static void checkMember(MemberRecord member) {
    between("length of host", member.getHost().length(), 1, 255);
    between("block port", member.getBlockPort(), 1, MAX_PORT);
    between("control port", member.getControlPort(), 1, MAX_PORT);
    between("S3 port", member.getS3Port(), 0, MAX_PORT);
    between("admin port", member.getAdminPort(), 0, MAX_PORT);
    between("cluster port", member.getClusterPort(), 0, MAX_PORT);
    between("weight", member.getWeight(), 0, RingMember.MAX_WEIGHT);
    between("drain rate", member.getDrainRateBytes(), 0, Long.MAX_VALUE);
    if (!ControlAddress.isHost(member.getHost())) {
      throw new IllegalArgumentException(
          "host '" + member.getHost() + "' is neither a host name nor an IP address");
    }
  }

  private static void checkSlots(RoaringBitmap slots) {
    if (!slots.isEmpty()) {
      between("last slot", slots.last(), 0, LAST_SLOT);
    }
  }

  private static void checkSplit(SplitRecord split) {
    Folder folder = new Folder(VolumeId.parse(split.getVolumeId()), split.getFolder());
    if (split.getAfter().isEmpty() || !folder.bound(split.getAfter()).equals(split.getAfter())) {
      throw new IllegalArgumentException("'" + split.getAfter() + "' is no place in its folder");
    }
  }

  private static void between(String what, long value, long least, long most) {
    if (value < least || value > most) {
      throw new IllegalArgumentException(what + " is " + value + ", not " + least + " to " + most);
    }
  }
}
