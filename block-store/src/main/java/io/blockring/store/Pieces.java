package io.blockring.store;

import static io.blockring.store.ExtentFiles.EXTENT_BYTES;

import java.nio.ByteBuffer;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import org.jspecify.annotations.Nullable;

/**
 * A compressed block: a table of where each piece ends, then the pieces, 64 KiB of the block each,
 * so that a small range decodes a piece and not the block. A piece that does not shrink is stored
 * as it is. Nothing here is trusted: what comes out is verified by the block's cell checksums.
 */
record Pieces(int length, int[] ends) {
  /** The uncompressed size of a piece, a multiple of a cell. The last piece may be shorter. */
  static final int BYTES = 64 * 1024;

  /** Compression must save an eighth. A smaller saving does not pay for decoding at each read. */
  private static final int MIN_SAVED = 8;

  private static final LZ4Factory LZ4 = LZ4Factory.fastestInstance();

  /** Each write thread's buffer for compressing, allocated on first use. */
  private static final ThreadLocal<ByteBuffer> PACKED =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(EXTENT_BYTES / 2));

  static int count(int length) {
    return (length + BYTES - 1) / BYTES;
  }

  static int tableBytes(int length) {
    return Integer.BYTES * count(length);
  }

  /**
   * Compresses a block if it shrinks by an eighth, and to half an extent at most.
   *
   * @param isSampled whether the first piece must shrink by an eighth too, so that data that does
   *     not compress (weights, images) costs little
   * @return the compressed bytes, valid until this thread packs another block; else the block
   */
  static ByteBuffer pack(ByteBuffer block, boolean isSampled) {
    int length = block.remaining();
    int most = Math.min(length - length / MIN_SAVED, EXTENT_BYTES / 2 - BlockHeader.bytes(length));
    ByteBuffer target = PACKED.get().clear().position(tableBytes(length));
    for (int piece = 0; piece < count(length); piece++) {
      int plain = plainBytes(piece, length);
      int from = block.position() + piece * BYTES;
      try (Scratch scratch = Scratch.take()) {
        ByteBuffer shrunk = scratch.bytes();
        int bytes =
            Math.min(
                plain,
                LZ4.fastCompressor().compress(block, from, plain, shrunk, 0, shrunk.limit()));
        if (target.position() + bytes > most
            || (isSampled && piece == 0 && bytes > plain - plain / MIN_SAVED)) {
          return block;
        }
        target.put(bytes < plain ? shrunk.limit(bytes) : block.slice(from, plain));
        target.putInt(Integer.BYTES * piece, target.position());
      }
    }
    return target.flip();
  }

  /**
   * Decodes a piece. Both buffers count from 0 to their limit, and no input writes beyond that.
   *
   * @return false when the stored bytes do not give exactly that many bytes
   */
  static boolean unpack(ByteBuffer stored, ByteBuffer plain) {
    int bytes = plain.limit();
    if (stored.limit() == bytes) {
      plain.put(0, stored, 0, bytes);
      return true;
    }
    try {
      return LZ4.safeDecompressor().decompress(stored, 0, stored.limit(), plain, 0, bytes) == bytes;
    } catch (LZ4Exception e) {
      return false;
    }
  }

  /**
   * Reads the table of a block of this length.
   *
   * @return null when the table does not agree with these lengths
   */
  static @Nullable Pieces read(ByteBuffer table, int length, int storedBytes) {
    int[] ends = new int[count(length)];
    if (table.remaining() < tableBytes(length)) {
      return null;
    }
    int start = tableBytes(length);
    for (int piece = 0; piece < ends.length; piece++) {
      ends[piece] = table.getInt();
      // Both numbers are below 2^25, so nothing overflows.
      if (ends[piece] <= start
          || ends[piece] > storedBytes
          || ends[piece] - start > plainBytes(piece, length)) {
        return null;
      }
      start = ends[piece];
    }
    return start == storedBytes ? new Pieces(length, ends) : null;
  }

  /** Where the piece with this byte of the block starts, counted from the table's first byte. */
  int start(int offset) {
    return offset < BYTES ? tableBytes(length) : end(offset - BYTES);
  }

  int end(int offset) {
    return ends[offset / BYTES];
  }

  private static int plainBytes(int piece, int length) {
    return Math.min(BYTES, length - piece * BYTES);
  }
}
