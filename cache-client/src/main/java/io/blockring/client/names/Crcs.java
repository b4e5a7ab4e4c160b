package io.blockring.client.names;

import java.nio.ByteBuffer;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/** Computes CRC32Cs, and joins them without their bytes, as zlib's {@code crc32_combine} does. */
public final class Crcs {
  // Polynomials have their lowest coefficient in the highest bit.
  private static final int CASTAGNOLI = 0x82F63B78;
  private static final int ONE = 1 << 31;
  private static final int SHIFT_OF_CELL = shiftOf(Blocks.CELL_BYTES);

  /** What each value of each of a checksum's four bytes becomes when a cell follows. */
  private static final int[] BEFORE_CELL =
      IntStream.range(0, 1024)
          .map(i -> multiply((i & 0xFF) << (i / 256 * Byte.SIZE), SHIFT_OF_CELL))
          .toArray();

  private Crcs() {}

  /** Returns the checksum of a buffer's remaining bytes, and consumes them. */
  public static int of(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }

  /** Returns the checksum of two ranges that follow each other. */
  public static int join(int first, int second, int secondBytes) {
    if (secondBytes != Blocks.CELL_BYTES) {
      return multiply(first, shiftOf(secondBytes)) ^ second;
    }
    return BEFORE_CELL[first & 0xFF]
        ^ BEFORE_CELL[256 + ((first >>> 8) & 0xFF)]
        ^ BEFORE_CELL[512 + ((first >>> 16) & 0xFF)]
        ^ BEFORE_CELL[768 + (first >>> 24)]
        ^ second;
  }

  /** Returns x to the power of the bits in this many bytes. */
  private static int shiftOf(int bytes) {
    int power = ONE;
    for (int left = bytes, square = ONE >>> Byte.SIZE; left > 0; left >>= 1) {
      power = (left & 1) == 0 ? power : multiply(power, square);
      square = multiply(square, square);
    }
    return power;
  }

  private static int multiply(int one, int other) {
    int product = 0;
    for (int bits = one, term = other; bits != 0; bits <<= 1) {
      product ^= term & (bits >> 31);
      term = (term >>> 1) ^ (CASTAGNOLI & -(term & 1));
    }
    return product;
  }
}
