package io.blockring.store;

import static io.blockring.client.names.Blocks.CELL_BYTES;
import static io.blockring.store.ExtentFiles.EXTENT_BYTES;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.Blocks;
import io.blockring.client.names.Crcs;
import io.blockring.client.names.Digest;
import io.blockring.store.BlockWalk.BlockHome;
import io.blockring.store.Place.Encoding;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A block's header: its key, its length and a CRC32C for each cell, all covered by further
 * checksums. The layout is in docs/design/on-disk-format.md. An instance is a header that was read
 * and verified. Safe for many threads.
 */
final class BlockHeader {
  /** Bytes before the cell checksums. */
  static final int FIXED_BYTES = 96;

  static final byte VERSION = 2;

  private static final int MAGIC = 0x4252424B;
  private static final int STORED_AT = 32;
  private static final int HOME_AT = 40;
  private static final int RESERVED_BYTES = 32;
  private static final int TABLE_CRC_AT = 88;
  private static final int CRC_AT = 92;

  final BlockKey key;
  private final Place place;
  private final ByteBuffer bytes;

  /**
   * @param bytes a verified header, from position 0 to the limit; it is copied
   */
  BlockHeader(BlockKey key, Place place, ByteBuffer bytes) {
    this.key = key;
    this.place = place;
    this.bytes = ByteBuffer.allocate(bytes.limit()).put(0, bytes, 0, bytes.limit());
  }

  /** The CRC32C of a cell. */
  int cellCrc(int cell) {
    return bytes.getInt(FIXED_BYTES + Integer.BYTES * cell);
  }

  /** Puts the checksums of some cells into the target, big-endian. */
  void copyCellCrcs(int first, int cells, ByteBuffer target) {
    target.put(bytes.array(), FIXED_BYTES + Integer.BYTES * first, Integer.BYTES * cells);
  }

  /**
   * Verifies cells, which are consumed.
   *
   * @param first the number of the first cell in the buffer
   * @return the first cell that does not match its checksum; -1 when all match
   */
  int firstWrong(ByteBuffer cells, int first) {
    CRC32C crc = new CRC32C();
    for (int cell = first; cells.hasRemaining(); cell++) {
      if (crc(crc, cells, Math.min(CELL_BYTES, cells.remaining())) != cellCrc(cell)) {
        return cell;
      }
    }
    return -1;
  }

  /** How many bytes of the block are stored. */
  int storedBytes() {
    return bytes.getInt(STORED_AT);
  }

  /** Returns where the block belongs in the cluster. */
  BlockHome home() {
    return new BlockHome(bytes.getLong(HOME_AT), bytes.getLong(HOME_AT + Long.BYTES));
  }

  /**
   * Caches a disk's recently read headers, because reading and verifying 4 KiB of checksums would
   * cost as much as a small range itself. A new header replaces the one with the same index. A
   * block's checksums never change, so an entry stays valid until its block is found corrupt.
   */
  static final class Recent {
    /** This many headers of 4 MiB blocks take 1 MiB. */
    private static final int ENTRIES = 256;

    private final AtomicReferenceArray<@Nullable BlockHeader> headers =
        new AtomicReferenceArray<>(ENTRIES);

    @Nullable BlockHeader get(BlockKey key, Place place) {
      BlockHeader header = headers.get(index(key));
      return header != null && header.key.equals(key) && header.place.equals(place) ? header : null;
    }

    void put(BlockHeader header) {
      headers.set(index(header.key), header);
    }

    void forget(BlockKey key) {
      BlockHeader header = headers.get(index(key));
      if (header != null && header.key.equals(key)) {
        headers.compareAndSet(index(key), header, null);
      }
    }

    private static int index(BlockKey key) {
      return Math.floorMod(key.hashCode() ^ key.hashCode() >>> 16, ENTRIES);
    }
  }

  /** Bytes of the header of a block of this length, cell checksums included. */
  static int bytes(int length) {
    return FIXED_BYTES + Integer.BYTES * Blocks.cells(length);
  }

  /**
   * Writes the header of a block at the target's start; flips it.
   *
   * @param block the whole block, uncompressed
   * @param storedBytes the bytes on the disk: the block's length unless it is compressed
   */
  static void encode(
      BlockKey key,
      BlockHome home,
      ByteBuffer block,
      CellChecksums cells,
      Encoding encoding,
      int storedBytes,
      ByteBuffer target) {
    ByteBuffer bytes = block.duplicate();
    int length = bytes.remaining();
    target.clear().position(FIXED_BYTES);
    CRC32C crc = new CRC32C();
    for (int cell = 0; bytes.hasRemaining(); cell++) {
      target.putInt(cells.ofCell(cell, bytes, crc));
    }
    target.flip();
    target
        .putInt(MAGIC)
        .put(VERSION)
        .put(encoding.number())
        .putShort((short) 0)
        .putLong(key.version().high())
        .putLong(key.version().low())
        .putInt(key.index())
        .putInt(length)
        .putInt(storedBytes)
        .putInt(CELL_BYTES)
        .putLong(home.placementHash())
        .putLong(home.volume())
        .put(new byte[RESERVED_BYTES])
        .putInt(Crcs.of(target.slice(FIXED_BYTES, 4 * Blocks.cells(length))));
    target.putInt(Crcs.of(target.slice(0, CRC_AT))).rewind();
  }

  /**
   * Checks that a header is intact and belongs to this block.
   *
   * @param header a buffer with the whole header at position 0
   * @param place where the index has the block
   * @return what is wrong, with the found and the expected values; null when nothing is
   */
  static @Nullable String flaw(ByteBuffer header, BlockKey key, Place place) {
    int length = place.length();
    int wanted = bytes(length);
    BlockKey found = key(header);
    if (!key.equals(found)) {
      return found == null ? "header is damaged" : "header is of block " + found;
    }
    if (header.get(5) != place.encoding().number()) {
      return "encoding is " + header.get(5) + ", index says " + place.encoding().number();
    }
    if (header.getInt(28) != length || header.getInt(36) != CELL_BYTES) {
      return "header says " + header.getInt(28) + " bytes, index says " + length;
    }
    int most = place.encoding() == Encoding.PLAIN ? length : EXTENT_BYTES - place.offset() - wanted;
    int least = place.encoding() == Encoding.PLAIN ? length : 1;
    int stored = header.getInt(STORED_AT);
    if (stored < least || stored > most) {
      return "header says " + stored + " bytes are stored, " + most + " at most";
    }
    return Crcs.of(header.slice(FIXED_BYTES, wanted - FIXED_BYTES)) == header.getInt(TABLE_CRC_AT)
        ? null
        : "checksum of the cell checksums differs";
  }

  /** Returns the key that a header names, or null when the header's checksum is wrong. */
  static @Nullable BlockKey key(ByteBuffer header) {
    boolean isRight =
        header.limit() >= FIXED_BYTES
            && header.getInt(0) == MAGIC
            && header.get(4) == VERSION
            && Crcs.of(header.slice(0, CRC_AT)) == header.getInt(CRC_AT);
    return isRight
        ? new BlockKey(new Digest(header.getLong(8), header.getLong(16)), header.getInt(24))
        : null;
  }

  /** Copies the fixed part into an empty buffer, with another key. */
  ByteBuffer withKey(BlockKey key, ByteBuffer header) {
    header
        .limit(FIXED_BYTES)
        .put(0, bytes, 0, FIXED_BYTES)
        .putLong(8, key.version().high())
        .putLong(16, key.version().low())
        .putInt(24, key.index());
    return header.putInt(CRC_AT, Crcs.of(header.slice(0, CRC_AT)));
  }

  /** CRC32C of the next bytes, which are consumed. */
  static int crc(CRC32C crc, ByteBuffer bytes, int length) {
    crc.reset();
    int limit = bytes.limit();
    crc.update(bytes.limit(bytes.position() + length));
    bytes.limit(limit);
    return (int) crc.getValue();
  }
}
