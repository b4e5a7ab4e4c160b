package io.blockring.client.names;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One immutable content of one key: the same (volume, key, identity, size) names the same bytes for
 * ever. Everything cached is named by a version, so nothing cached is ever stale; only the question
 * which version is current can be.
 *
 * <p>If the identity is a hash of the content, the key has no part in the digest, the placement or
 * equality: it only says where the origin has the bytes.
 */
public final class Version {
  private static final String UNNAMED = "unnamed";

  private final ObjectName name;
  private final Identity identity;
  private final long size;
  private final int blockBytes;
  private final boolean isNamed;

  // Most users need only one of these hashes, so each is computed when it is first asked for.
  private volatile @Nullable Digest digest;
  private volatile ObjectName.@Nullable Placement placement;

  /**
   * @param size bytes of the whole object
   * @param blockBytes the volume's block size, which is part of the volume's id
   */
  public Version(ObjectName name, Identity identity, long size, int blockBytes) {
    if (size < 0 || size > (long) Integer.MAX_VALUE * blockBytes) {
      throw new IllegalArgumentException("size of " + name + " out of range: " + size);
    }
    if (blockBytes <= 0 || blockBytes % Blocks.CELL_BYTES != 0) {
      throw new IllegalArgumentException(
          "block size is not a multiple of " + Blocks.CELL_BYTES + ": " + blockBytes);
    }
    this.name = name;
    this.identity = identity;
    this.size = size;
    this.blockBytes = blockBytes;
    this.isNamed = true;
  }

  private Version(Digest digest, int blockIndex, int blockLength) {
    this.name = new ObjectName(new VolumeId(digest), UNNAMED);
    this.identity = new Identity(Identity.Kind.ETAG, UNNAMED);
    this.blockBytes = Blocks.cells(blockLength) * Blocks.CELL_BYTES;
    this.size = (long) blockIndex * blockBytes + blockLength;
    this.digest = digest;
    this.isNamed = false;
  }

  /**
   * Returns a version of which only the digest is known, as in a store. It gives the key and the
   * length of this one block, but has no name and no place on the ring.
   */
  public static Version unnamed(Digest digest, int blockIndex, int blockLength) {
    if (blockIndex < 0 || blockLength <= 0) {
      throw new IllegalArgumentException(
          "block " + blockIndex + " of " + digest + " with " + blockLength + " bytes");
    }
    return new Version(digest, blockIndex, blockLength);
  }

  /** Whether more than the digest is known. */
  public boolean isNamed() {
    return isNamed;
  }

  public ObjectName name() {
    return name;
  }

  public Identity identity() {
    return identity;
  }

  /** Bytes of the whole object. */
  public long size() {
    return size;
  }

  public int blockBytes() {
    return blockBytes;
  }

  /** 128 bits that stand for (volume, key, identity, size). */
  public Digest digest() {
    Digest known = digest;
    if (known == null) {
      String bytes = Long.toString(size);
      known =
          identity.isContent()
              ? Digest.of("content", name.volume().contentSpace(), identity.value(), bytes)
              : Digest.of(
                  "version", name.volume().toString(), name.key(), identity.toString(), bytes);
      digest = known;
    }
    return known;
  }

  public ObjectName.Placement placement() {
    ObjectName.Placement known = placement;
    if (known == null) {
      known = identity.isContent() ? new ObjectName.Placement(digest()) : name.placement();
      placement = known;
    }
    return known;
  }

  /** How many blocks; 0 for an empty object. */
  public int blockCount() {
    return (int) ((size + blockBytes - 1) / blockBytes);
  }

  /** The length of this block: {@link #blockBytes}, except for the last block. */
  public int blockLength(int index) {
    Objects.checkIndex(index, blockCount());
    return (int) Math.min(blockBytes, size - (long) index * blockBytes);
  }

  public BlockKey block(int index) {
    Objects.checkIndex(index, blockCount());
    return new BlockKey(digest(), index);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Version that
        // Equal names spare both hashes.
        && ((name.equals(that.name) && identity.equals(that.identity))
            || digest().equals(that.digest()))
        && size == that.size
        && blockBytes == that.blockBytes;
  }

  @Override
  public int hashCode() {
    return Long.hashCode(digest().low());
  }

  @Override
  public String toString() {
    return name + "@" + identity + " (" + size + " bytes)";
  }
}
