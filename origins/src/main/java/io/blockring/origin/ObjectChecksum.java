package io.blockring.origin;

import io.blockring.client.names.Digest;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/**
 * A checksum that a bucket keeps of all bytes of an object.
 *
 * @param value in Base64, as S3 writes it
 */
public record ObjectChecksum(Algorithm algorithm, String value) {

  public static ObjectChecksum ofCrc32c(int crc) {
    byte[] bytes = ByteBuffer.allocate(Integer.BYTES).putInt(crc).array();
    return new ObjectChecksum(Algorithm.CRC32C, Base64.getEncoder().encodeToString(bytes));
  }

  /** The algorithms that object stores have, the best for us first. */
  public enum Algorithm {
    CRC32C(() -> crc(new CRC32C())),
    CRC32(() -> crc(new CRC32())),
    CRC64NVME(() -> new Crc64Nvme().sum()),
    SHA1(() -> hash("SHA-1")),
    SHA256(() -> hash("SHA-256")),
    MD5(() -> hash("MD5"));

    private final Supplier<Sum> sum;

    Algorithm(Supplier<Sum> sum) {
      this.sum = sum;
    }

    /** Returns the name of the header in which S3 sends such a checksum. */
    public String header() {
      return "x-amz-checksum-" + name().toLowerCase(Locale.ROOT);
    }

    /** Begins to compute one. */
    public Sum begin() {
      return sum.get();
    }
  }

  /** A checksum that is being computed, by one thread. */
  public record Sum(Consumer<ByteBuffer> sink, Supplier<byte[]> result) {
    /** Takes the buffer's remaining bytes. */
    public void add(ByteBuffer bytes) {
      sink.accept(bytes);
    }

    /** Returns the checksum of all added bytes, as in {@link ObjectChecksum#value}. */
    public String value() {
      return Base64.getEncoder().encodeToString(result.get());
    }
  }

  private static Sum crc(Checksum crc) {
    return new Sum(
        crc::update, () -> ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array());
  }

  private static Sum hash(String algorithm) {
    MessageDigest digest = Digest.algorithm(algorithm);
    return new Sum(digest::update, digest::digest);
  }

  /**
   * CRC-64/NVME, which S3 keeps of whole objects. The JDK has none, and the AWS SDK only in native
   * code. Looks up eight bytes at a time.
   */
  private static final class Crc64Nvme {
    private static final long POLYNOMIAL = 0x9A6C9329AC4BC9B5L;

    /** The checksum of a byte with 0 to 7 bytes behind it. */
    private static final long[][] TABLE = new long[Long.BYTES][256];

    static {
      for (int value = 0; value < 256; value++) {
        long crc = value;
        for (int behind = 0; behind < Long.BYTES; behind++) {
          for (int bit = 0; bit < 8; bit++) {
            crc = (crc & 1) == 0 ? crc >>> 1 : crc >>> 1 ^ POLYNOMIAL;
          }
          TABLE[behind][value] = crc;
        }
      }
    }

    private long crc = -1L;

    private void update(ByteBuffer bytes) {
      ByteBuffer words = bytes.slice().order(ByteOrder.LITTLE_ENDIAN);
      bytes.position(bytes.limit());
      while (words.remaining() >= Long.BYTES) {
        long word = crc ^ words.getLong();
        long next = 0;
        for (int at = 0; at < Long.BYTES; at++) {
          next ^= TABLE[Long.BYTES - 1 - at][(int) (word >>> (8 * at)) & 0xFF];
        }
        crc = next;
      }
      while (words.hasRemaining()) {
        crc = TABLE[0][(int) (crc ^ words.get()) & 0xFF] ^ crc >>> 8;
      }
    }

    Sum sum() {
      return new Sum(this::update, () -> ByteBuffer.allocate(Long.BYTES).putLong(~crc).array());
    }
  }
}
