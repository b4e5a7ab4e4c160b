package io.blockring.store;

import io.blockring.store.Place.Encoding;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One change of the index. Its 32 bytes are described in docs/design/on-disk-format.md.
 *
 * @param fingerprint 0 where a whole extent is meant
 * @param slot the top {@link #SLOT_BITS} bits of the block's placement hash; 0 when they are
 *     unknown
 * @param regionBytes the room that the block's region took at that time; 0 for a large block
 * @param tenant the {@linkplain Tenants#tag tag} of the block's share; 0 in a removal
 * @param filledSeconds when the block was filled, in seconds since 1970; 0 when it has no TTL
 */
record IndexRecord(
    Kind kind,
    long fingerprint,
    Place place,
    int slot,
    int regionBytes,
    boolean isCopy,
    int tenant,
    int filledSeconds) {

  /** What changed. The disk stores the ordinal + 1, so add new kinds at the end. */
  enum Kind {
    LARGE,
    SMALL,
    /** Everything in the extent is gone. */
    EXTENT_FREED,
    SMALL_FORGOTTEN
  }

  static final int BYTES = 32;

  /** A record has room for this many bits of a slot: 7 in the flags, 8 and 7 above two numbers. */
  static final int SLOT_BITS = 22;

  private static final int COPY_FLAG = 1 << 24;
  private static final int THREE_BYTES = COPY_FLAG - 1;
  private static final int LENGTH_MASK = (1 << 25) - 1;
  private static final Kind[] KINDS = Kind.values();
  private static final Encoding[] ENCODINGS = Encoding.values();

  static int slotOf(long placementHash) {
    return (int) (placementHash >>> (Long.SIZE - SLOT_BITS));
  }

  static IndexRecord freed(int extent) {
    return new IndexRecord(Kind.EXTENT_FREED, 0, Place.large(extent, 0), 0, 0, false, 0, 0);
  }

  static IndexRecord forgotten(long fingerprint, Place place) {
    return new IndexRecord(Kind.SMALL_FORGOTTEN, fingerprint, place, 0, 0, false, 0, 0);
  }

  void write(ByteBuffer target) {
    target
        .put((byte) (kind.ordinal() + 1))
        .put(place.encoding().number())
        .putShort((short) (regionBytes / ExtentFiles.PAGE_BYTES))
        .putInt((slot >>> 15 << 25) | (isCopy ? COPY_FLAG : 0) | place.extent())
        .putLong(fingerprint)
        .putInt((slot >>> 7 << 24) | place.offset())
        .putInt((slot << 25) | place.length())
        .putInt(tenant)
        .putInt(filledSeconds);
  }

  /** Reads a record; returns null when this build does not know its kind or encoding. */
  static @Nullable IndexRecord read(ByteBuffer source) {
    int number = source.get();
    int encoding = source.get();
    int regionBytes = source.getChar() * ExtentFiles.PAGE_BYTES;
    int flagsAndExtent = source.getInt();
    long fingerprint = source.getLong();
    int offset = source.getInt();
    int length = source.getInt();
    int tenant = source.getInt();
    int filledSeconds = source.getInt();
    if (number < 1 || number > KINDS.length || encoding < 0 || encoding >= ENCODINGS.length) {
      return null;
    }
    Kind kind = KINDS[number - 1];
    boolean isSmall = kind == Kind.SMALL || kind == Kind.SMALL_FORGOTTEN;
    boolean isCopy = (flagsAndExtent & COPY_FLAG) != 0;
    int slot = (flagsAndExtent >>> 25 << 15) | (offset >>> 24 << 7) | (length >>> 25);
    Place place =
        new Place(
            flagsAndExtent & THREE_BYTES,
            offset & THREE_BYTES,
            length & LENGTH_MASK,
            isSmall,
            ENCODINGS[encoding]);
    return new IndexRecord(
        kind, fingerprint, place, slot, regionBytes, isCopy, tenant, filledSeconds);
  }
}
