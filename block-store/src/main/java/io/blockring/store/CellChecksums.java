package io.blockring.store;

import static io.blockring.client.names.Blocks.CELL_BYTES;

import io.blockring.client.names.Blocks;
import io.blockring.client.names.Crcs;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The CRC32C of each cell of one block on its way in. Whoever needs a cell first computes it, so a
 * fill's readers and the store share the work. The checksum of a range is joined from those of its
 * cells. Safe for many threads: a race computes a cell twice.
 */
public final class CellChecksums {
  /** A 0 stands for a cell that is not computed yet. */
  private final int[] cells;

  /**
   * @param length of the block, in bytes
   */
  public CellChecksums(int length) {
    this.cells = new int[Blocks.cells(length)];
  }

  /** Takes the checksums that came with some cells. */
  public void set(int firstCell, int[] verified) {
    System.arraycopy(verified, 0, cells, firstCell, verified.length);
  }

  /** Returns the CRC32C of a buffer's remaining bytes, which are the block's from an offset on. */
  public int ofRange(int offset, ByteBuffer range) {
    ByteBuffer bytes = range.slice();
    CRC32C crc = new CRC32C();
    int all = 0;
    while (bytes.hasRemaining()) {
      int at = offset + bytes.position();
      int count = Math.min(CELL_BYTES - at % CELL_BYTES, bytes.remaining());
      int next =
          count == CELL_BYTES
              ? ofCell(at / CELL_BYTES, bytes, crc)
              : BlockHeader.crc(crc, bytes, count);
      all = Crcs.join(all, next, count);
    }
    return all;
  }

  /** Returns the checksum of the cell that is next in the buffer, and consumes its bytes. */
  int ofCell(int cell, ByteBuffer bytes, CRC32C crc) {
    int count = Math.min(CELL_BYTES, bytes.remaining());
    int checksum = cells[cell];
    if (checksum == 0) {
      checksum = BlockHeader.crc(crc, bytes, count);
      cells[cell] = checksum;
    } else {
      bytes.position(bytes.position() + count);
    }
    return checksum;
  }
}
