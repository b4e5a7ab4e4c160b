package io.blockring.benchmarks.installed;

import io.blockring.store.StoreSettings;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Random;
import java.util.zip.CRC32C;

/**
 * A disk of the store with millions of blocks and no bytes in them, written as
 * docs/design/on-disk-format.md says: a start reads the index only.
 */
final class SparseStore {
  private static final int EXTENT_BYTES = 4 << 20;
  private static final int HEADER_BYTES = 8192;

  private static final int PAGE_BYTES = 4096;
  private static final int PAGE_RECORDS = 127;
  private static final int SMALL_BYTES = 10_240;
  private static final int SMALL_RECORD_BYTES = 10_368;
  private static final int SMALL_PER_EXTENT = EXTENT_BYTES / SMALL_RECORD_BYTES;
  private static final long INDEX_BYTES = 100;

  private SparseStore() {}

  /**
   * @return the budget in bytes that holds these blocks
   */
  static long write(Path directory, int blocks, boolean areLarge) throws IOException {
    int extents = areLarge ? blocks : blocks / SMALL_PER_EXTENT + 1;
    // The index may take a 32nd of the budget.
    long needed = (long) extents * (EXTENT_BYTES + HEADER_BYTES);
    long budget = 32 * Math.max(INDEX_BYTES * blocks, needed / 31) + (1 << 20);
    int segmentExtents = 512;
    while (budget / EXTENT_BYTES / segmentExtents >= StoreSettings.FILES_PER_DISK) {
      segmentExtents *= 2;
    }
    long diskId = new Random(directory.hashCode()).nextLong();
    Files.createDirectories(directory);
    writeFormat(directory.resolve("format"), diskId, segmentExtents);
    writeIndex(directory.resolve("index.log"), diskId, blocks, areLarge);
    for (int segment = 0; segment * segmentExtents < extents; segment++) {
      String name = String.format("segment-%06d", segment);
      try (RandomAccessFile file = new RandomAccessFile(directory.resolve(name).toFile(), "rw")) {
        file.setLength(EXTENT_BYTES);
      }
    }
    return budget;
  }

  private static void writeFormat(Path file, long diskId, int segmentExtents) throws IOException {
    String head =
        "blockring block store\nformat 2\ndisk %016x\nslot-bytes %d\nsegment-slots %d\n"
            .formatted(diskId, EXTENT_BYTES, segmentExtents);
    CRC32C crc = new CRC32C();
    crc.update(head.getBytes(StandardCharsets.ISO_8859_1));
    Files.writeString(file, head + "crc32c %08x\n".formatted(crc.getValue()));
  }

  private static void writeIndex(Path file, long diskId, int blocks, boolean areLarge)
      throws IOException {
    Random fingerprints = new Random(diskId);
    ByteBuffer pages = ByteBuffer.allocateDirect(256 * PAGE_BYTES);
    try (FileChannel out =
        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      long number = 0;
      for (int first = 0; first < blocks; first += PAGE_RECORDS) {
        int count = Math.min(PAGE_RECORDS, blocks - first);
        ByteBuffer page = pages.slice(pages.position(), PAGE_BYTES);
        page.putLong(8, number++).putLong(16, diskId);
        writePage(page, first, count, areLarge, fingerprints);
        pages.position(pages.position() + PAGE_BYTES);
        if (!pages.hasRemaining() || first + count == blocks) {
          out.write(pages.flip());
          pages.clear();
        }
      }
    }
  }

  private static void writePage(
      ByteBuffer page, int first, int count, boolean areLarge, Random fingerprints) {
    page.putInt(0x42524958).put((byte) 2).put((byte) 0).putShort((short) count);
    page.position(24).putInt(EXTENT_BYTES).putInt(0);
    for (int block = first; block < first + count; block++) {
      page.put((byte) (areLarge ? 1 : 2)).put((byte) 0);
      page.putShort((short) (areLarge ? 0 : EXTENT_BYTES / PAGE_BYTES));
      page.putInt(areLarge ? block : block / SMALL_PER_EXTENT);
      page.putLong(fingerprints.nextLong());
      page.putInt(areLarge ? 0 : block % SMALL_PER_EXTENT * SMALL_RECORD_BYTES);
      page.putInt(areLarge ? EXTENT_BYTES : SMALL_BYTES).putLong(0);
    }
    while (page.hasRemaining()) {
      page.put((byte) 0);
    }
    CRC32C crc = new CRC32C();
    crc.update(page.rewind());
    page.putInt(28, (int) crc.getValue());
  }
}
