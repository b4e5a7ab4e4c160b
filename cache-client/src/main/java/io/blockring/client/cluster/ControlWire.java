package io.blockring.client.cluster;

import com.google.protobuf.ByteString;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OriginException;
import io.blockring.wire.v1.Entry;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.ListReply;
import io.blockring.wire.v1.OfferedBlock;
import io.blockring.wire.v1.OriginTrouble;
import io.blockring.wire.v1.VolumeStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.roaringbitmap.RoaringBitmap;

/** Converts between the messages of the control port and our own values, in both directions. */
public final class ControlWire {
  private ControlWire() {}

  /**
   * Reads a version.
   *
   * @throws IllegalArgumentException if the message is not a valid version
   */
  public static Version version(io.blockring.wire.v1.Version wire) {
    return new Version(
        new ObjectName(VolumeId.parse(wire.getVolumeId()), wire.getKey()),
        Identity.parse(wire.getIdentity()),
        wire.getSize(),
        wire.getBlockBytes());
  }

  public static io.blockring.wire.v1.Version wire(Version version) {
    return io.blockring.wire.v1.Version.newBuilder()
        .setVolumeId(version.name().volume().toString())
        .setKey(version.name().key())
        .setIdentity(version.identity().toString())
        .setSize(version.size())
        .setBlockBytes(version.blockBytes())
        .build();
  }

  /** A version without its name. */
  public static io.blockring.wire.v1.Version.Builder wire(ObjectMetadata metadata) {
    return io.blockring.wire.v1.Version.newBuilder()
        .setIdentity(Objects.toString(metadata.identity(), ""))
        .setSize(metadata.size())
        .setLastModifiedEpochMillis(metadata.lastModifiedEpochMillis())
        .setEtag(metadata.etag())
        .putAllHeaders(metadata.headers());
  }

  public static ObjectMetadata metadata(io.blockring.wire.v1.Version wire) {
    Identity identity = wire.getIdentity().isEmpty() ? null : Identity.parse(wire.getIdentity());
    return new ObjectMetadata(
        identity,
        wire.getSize(),
        wire.getLastModifiedEpochMillis(),
        wire.getEtag(),
        wire.getHeadersMap());
  }

  public static OriginTrouble wire(OriginException trouble) {
    OriginTrouble.Kind kind =
        switch (trouble.kind()) {
          case DENIED -> OriginTrouble.Kind.DENIED;
          case ARCHIVED -> OriginTrouble.Kind.ARCHIVED;
          case THROTTLED -> OriginTrouble.Kind.THROTTLED;
          case BROKEN, NO_BUCKET, NOT_FOUND -> OriginTrouble.Kind.BROKEN;
          case UNAVAILABLE, CHANGED -> OriginTrouble.Kind.UNAVAILABLE;
        };
    return OriginTrouble.newBuilder()
        .setKind(kind)
        .setMessage(String.valueOf(trouble.getMessage()))
        .setRetryAfterMillis((int) Math.min(Integer.MAX_VALUE, trouble.retryAfter().toMillis()))
        .build();
  }

  public static OriginException trouble(OriginTrouble wire) {
    OriginException.Kind kind =
        switch (wire.getKind()) {
          case DENIED -> OriginException.Kind.DENIED;
          case ARCHIVED -> OriginException.Kind.ARCHIVED;
          case THROTTLED -> OriginException.Kind.THROTTLED;
          case BROKEN -> OriginException.Kind.BROKEN;
          case UNAVAILABLE, UNRECOGNIZED -> OriginException.Kind.UNAVAILABLE;
        };
    Duration retryAfter = Duration.ofMillis(Integer.toUnsignedLong(wire.getRetryAfterMillis()));
    return new OriginException(kind, wire.getMessage(), retryAfter, null);
  }

  public static ListReply wire(ListPage page) {
    ListReply.Builder reply =
        ListReply.newBuilder()
            .setNextStartAfter(page.nextStartAfter())
            .setAsOfEpochMillis(page.asOfEpochMillis());
    page.entries().forEach(entry -> reply.addEntries(wire(entry)));
    return reply.build();
  }

  public static Entry wire(ListPage.Entry entry) {
    return Entry.newBuilder()
        .setName(entry.name())
        .setIsPrefix(entry.isPrefix())
        .setSize(entry.size())
        .setEtag(entry.etag())
        .setIdentity(entry.identityText())
        .setLastModifiedEpochMillis(entry.lastModifiedEpochMillis())
        .build();
  }

  /**
   * Reads the reply to a listing.
   *
   * @throws OriginException if the reply is a refusal
   */
  public static ListPage page(ListReply reply) throws OriginException {
    if (reply.hasTrouble()) {
      throw trouble(reply.getTrouble());
    }
    List<ListPage.Entry> entries = reply.getEntriesList().stream().map(ControlWire::entry).toList();
    return new ListPage(entries, reply.getNextStartAfter(), reply.getAsOfEpochMillis());
  }

  public static ListPage.Entry entry(Entry wire) {
    return new ListPage.Entry(
            wire.getName(),
            wire.getIsPrefix(),
            wire.getSize(),
            wire.getEtag(),
            wire.getLastModifiedEpochMillis())
        .withIdentityText(wire.getIdentity());
  }

  /** Begins the offer of a block. */
  public static OfferedBlock.Builder offered(BlockKey key) {
    return OfferedBlock.newBuilder()
        .setVersionHigh(key.version().high())
        .setVersionLow(key.version().low())
        .setIndex(key.index());
  }

  public static BlockKey key(OfferedBlock block) {
    return new BlockKey(
        new Digest(block.getVersionHigh(), block.getVersionLow()), block.getIndex());
  }

  public static FillResult filled(int block, FillResult.Outcome outcome, String reason) {
    return FillResult.newBuilder().setBlock(block).setOutcome(outcome).setReason(reason).build();
  }

  /** Whether the member has the block after the fill. */
  public static boolean isResident(FillResult fill) {
    return fill.getOutcome() == FillResult.Outcome.RESIDENT_BEFORE
        || fill.getOutcome() == FillResult.Outcome.FETCHED;
  }

  /** Returns the message for a volume. */
  public static VolumeStatus wire(VolumeInfo volume) {
    return VolumeStatus.newBuilder()
        .setName(volume.name())
        .setId(volume.id().toString())
        .setBlockBytes(volume.blockBytes())
        .setReplicas(volume.replicas())
        .build();
  }

  /** Serialises a set of block indexes. */
  public static ByteString wire(RoaringBitmap blocks) {
    blocks.runOptimize();
    ByteBuffer bytes = ByteBuffer.allocate(blocks.serializedSizeInBytes());
    blocks.serialize(bytes);
    return ByteString.copyFrom(bytes.flip());
  }

  /**
   * Reads a set of block indexes.
   *
   * @throws IllegalArgumentException if the bytes are not a valid bitmap
   */
  public static RoaringBitmap blocks(ByteString wire) {
    RoaringBitmap blocks = new RoaringBitmap();
    try {
      blocks.deserialize(wire.asReadOnlyByteBuffer());
      if (!blocks.validate()) {
        throw new IOException("its containers are empty or out of order");
      }
    } catch (IOException | RuntimeException e) {
      throw new IllegalArgumentException("blocks are no bitmap", e);
    }
    return blocks;
  }
}
