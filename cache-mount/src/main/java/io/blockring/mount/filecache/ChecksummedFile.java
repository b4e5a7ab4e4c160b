package io.blockring.mount.filecache;

import io.blockring.client.names.Blocks;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Version;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.TierName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;

/**
 * A version's bytes at their natural offsets, and a second file with a checksum for each cell. A
 * cell counts only if its checksum matches, so the writes may reach the disk in any order, or not
 * at all. Ranges start at a cell and end at a cell or at the end. Safe for many threads.
 */
public final class ChecksummedFile implements AutoCloseable {
  private static final int CELL = Blocks.CELL_BYTES;

  private final Version version;
  private final FileChannel data;
  private final FileChannel sums;

  ChecksummedFile(Version version, Path data, Path sums) throws IOException {
    this.version = version;
    this.data = FileChannel.open(data, StandardOpenOption.READ, StandardOpenOption.WRITE);
    try {
      this.sums =
          FileChannel.open(
              sums, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
    } catch (IOException e) {
      this.data.close();
      throw e;
    }
  }

  static long bytesWithSums(long size) {
    return size + sumOffset(size + CELL - 1);
  }

  /** Returns the percentage of the blocks whose last cell has a checksum. Verifies nothing. */
  static int percentWritten(Version version, Path sums) {
    try (FileChannel file = FileChannel.open(sums)) {
      long written = 0;
      for (int block = 0; block < version.blockCount(); block++) {
        written += isWritten(version, block, file) ? 1 : 0;
      }
      return (int) (100 * written / version.blockCount());
    } catch (IOException e) {
      return 0;
    }
  }

  private static boolean isWritten(Version version, int block, FileChannel sums)
      throws IOException {
    long last = (long) block * version.blockBytes() + version.blockLength(block) - 1;
    ByteBuffer sum = ByteBuffer.allocate(Integer.BYTES);
    return readFully(sums, sumOffset(last), sum) && sum.getInt(0) != 0;
  }

  /** Whether a block was written earlier and is still right. */
  boolean has(int block, ByteBuffer scratch) throws IOException {
    long start = (long) block * version.blockBytes();
    int length = version.blockLength(block);
    boolean isRight = isWritten(version, block, sums);
    for (int at = 0; isRight && at < length; at += scratch.capacity()) {
      isRight = read(start + at, scratch.slice(0, Math.min(scratch.capacity(), length - at)));
    }
    return isRight;
  }

  /** Fills a buffer from its start to its limit; false when the bytes are missing or wrong. */
  boolean read(long offset, ByteBuffer target) throws IOException {
    return readFully(data, offset, target.duplicate())
        && matches(version.digest(), offset, target, sums);
  }

  /** Whether a buffer, from its start to its limit, has the version's bytes at this offset. */
  static boolean matches(Digest version, long offset, ByteBuffer bytes, FileChannel sums)
      throws IOException {
    ByteBuffer stored = ByteBuffer.allocate(Blocks.cells(bytes.limit()) * Integer.BYTES);
    return readFully(sums, sumOffset(offset), stored)
        && stored.flip().equals(sumsOf(version, offset, bytes));
  }

  /**
   * Returns a sink that writes the range through a buffer, whose capacity is a multiple of a cell.
   */
  ByteSink writer(long offset, int length, ByteBuffer buffer) {
    return new ByteSink() {
      private int written;
      private int buffered;

      @Override
      public ByteBuffer claim(int maxBytes) {
        return buffer.slice(buffered, Math.min(maxBytes, buffer.capacity() - buffered));
      }

      @Override
      public void commit(int bytes, TierName tier) throws IOException {
        buffered += bytes;
        if (buffered == buffer.capacity() || written + buffered == length) {
          long at = offset + written;
          ByteBuffer checksums = sumsOf(version.digest(), at, buffer.slice(0, buffered));
          // The file system lets one writer in at a time; the others would spin in the kernel.
          synchronized (ChecksummedFile.this) {
            writeFully(data, at, buffer.slice(0, buffered));
            writeFully(sums, sumOffset(at), checksums);
          }
          written += buffered;
          buffered = 0;
        }
      }
    };
  }

  /** Returns when all that was written would survive a power loss. */
  void force() throws IOException {
    data.force(false);
    sums.force(false);
  }

  /** The version and the position are mixed in, so that the remains of another file never match. */
  private static ByteBuffer sumsOf(Digest version, long offset, ByteBuffer bytes) {
    int length = bytes.limit();
    ByteBuffer result = ByteBuffer.allocate(Blocks.cells(length) * Integer.BYTES);
    ByteBuffer cell = bytes.duplicate();
    CRC32C crc = new CRC32C();
    for (int at = 0; at < length; at += CELL) {
      crc.reset();
      crc.update(cell.limit(Math.min(length, at + CELL)));
      result.putInt((int) (crc.getValue() ^ version.low() ^ ((offset + at) / CELL)));
    }
    return result.flip();
  }

  private static long sumOffset(long offset) {
    return offset / CELL * Integer.BYTES;
  }

  static boolean readFully(FileChannel file, long offset, ByteBuffer target) throws IOException {
    return !fill(file, offset + target.position(), target).hasRemaining();
  }

  /** Reads as much as the file has, and moves the buffer's position. */
  public static ByteBuffer fill(FileChannel file, long offset, ByteBuffer target)
      throws IOException {
    long start = offset - target.position();
    while (target.hasRemaining() && file.read(target, start + target.position()) > 0) {
      // The buffer's position advances.
    }
    return target;
  }

  public static void writeFully(FileChannel file, long offset, ByteBuffer source)
      throws IOException {
    while (source.hasRemaining()) {
      file.write(source, offset + source.position());
    }
  }

  @Override
  public void close() throws IOException {
    try (sums) {
      data.close();
    }
  }
}
