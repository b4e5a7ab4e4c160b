package io.blockring.mount.filecache;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.blockring.client.names.Crcs;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Version;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Set;

/**
 * The small files of the file cache. They lie side by side in <i>packs</i>, which the directory
 * treats as unfinished files. A hash table on the disk says where each is. Every read compares a
 * checksum, so no write has to reach the disk. Many threads may read, and one may write. See ADR
 * 0074.
 */
final class Packs {
  private static final int MAX_PACK_BYTES = 64 << 20;
  private static final int CACHE_BYTES_PER_SLOT = 32 << 10;
  private static final int SLOTS_PER_ROW = 16;
  private static final int MAX_ROWS = 1 << 22;

  /** A pack evicts only files that were unused for this long. */
  private static final Duration UNUSED = Duration.ofHours(1);

  private static final Duration PAUSE_WITHOUT_ROOM = Duration.ofSeconds(10);

  // A slot of the table begins with a version's digest. These fields follow.
  private static final int PACK = 16;
  private static final int OFFSET = 24;
  private static final int SUM = 28;
  private static final int SLOT_BYTES = 32;

  private final CacheDirectory directory;
  private final HeldFiles held;
  private final int packBytes;
  private final long rows;

  // Only the writer uses these. A pack's name is the time at which it began.
  private Digest pack = new Digest(0, 0);
  private int filledBytes;
  private long nextPackNanos = System.nanoTime();

  Packs(CacheDirectory directory, HeldFiles held) {
    this.directory = directory;
    this.held = held;
    this.packBytes =
        (int) Math.clamp(directory.limitBytes / 64, FileCache.MIN_FILE_BYTES, MAX_PACK_BYTES);
    this.rows =
        Math.clamp(directory.limitBytes / CACHE_BYTES_PER_SLOT / SLOTS_PER_ROW, 1, MAX_ROWS);
  }

  /** Fills a buffer that has the version's size; false when the bytes are missing or wrong. */
  boolean read(Digest version, ByteBuffer target) {
    try (FileChannel table = FileChannel.open(directory.tableOfPacks())) {
      ByteBuffer row = row(table, version);
      int slot = slotFor(version, row);
      Digest holder = new Digest(0, row.getLong(slot + PACK));
      if (!isOf(version, row, slot) || !directory.touch(holder)) {
        return false;
      }
      try (FileChannel data = FileChannel.open(directory.path(holder, "part"))) {
        long offset = Integer.toUnsignedLong(row.getInt(slot + OFFSET));
        return ChecksummedFile.readFully(data, offset, target.slice())
            && sum(version, target) == row.getInt(slot + SUM);
      }
    } catch (IOException e) {
      return false; // The write that follows a miss reports a fault of the disk.
    }
  }

  /** Adds all bytes of a version, if there is room. */
  void write(Version version, ByteBuffer bytes) {
    int length = bytes.remaining();
    try {
      if ((filledBytes + length <= packBytes && directory.touch(pack)) || beginPack()) {
        directory.reserve(length, _ -> true);
        try {
          append(version.digest(), bytes);
        } finally {
          directory.release(length);
        }
      }
    } catch (IOException e) {
      filledBytes = packBytes;
      nextPackNanos = System.nanoTime() + PAUSE_WITHOUT_ROOM.toNanos();
      held.warn(version, e);
    }
  }

  private boolean beginPack() throws IOException {
    if (System.nanoTime() - nextPackNanos < 0) {
      return false;
    }
    Set<Digest> unused = directory.unusedFor(UNUSED);
    pack = new Digest(0, ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now()));
    directory
        .open(Version.unnamed(pack, 0, packBytes), one -> !unused.contains(one) || held.isHeld(one))
        .close();
    filledBytes = 0;
    return true;
  }

  private void append(Digest version, ByteBuffer bytes) throws IOException {
    try (FileChannel data = FileChannel.open(directory.path(pack, "part"), WRITE);
        FileChannel table = FileChannel.open(directory.tableOfPacks(), CREATE, READ, WRITE)) {
      ChecksummedFile.writeFully(data, filledBytes, bytes.slice());
      ByteBuffer slot =
          ByteBuffer.allocate(SLOT_BYTES).putLong(version.high()).putLong(version.low());
      slot.putLong(pack.low()).putInt(filledBytes).putInt(sum(version, bytes)).flip();
      ChecksummedFile.writeFully(
          table, startOfRow(version) + slotFor(version, row(table, version)), slot);
      filledBytes += bytes.remaining();
    }
  }

  private long startOfRow(Digest version) {
    return Math.floorMod(version.high(), rows) * SLOTS_PER_ROW * SLOT_BYTES;
  }

  /** The table is sparse. A slot that was never written has zeros. */
  private ByteBuffer row(FileChannel table, Digest version) throws IOException {
    ByteBuffer row = ByteBuffer.allocate(SLOTS_PER_ROW * SLOT_BYTES);
    ChecksummedFile.readFully(table, startOfRow(version), row);
    return row;
  }

  /** Returns where a row has the version, or else the file of the oldest pack. */
  private static int slotFor(Digest version, ByteBuffer row) {
    int oldest = 0;
    for (int slot = 0; slot < row.limit(); slot += SLOT_BYTES) {
      if (isOf(version, row, slot)) {
        return slot;
      }
      oldest = row.getLong(slot + PACK) < row.getLong(oldest + PACK) ? slot : oldest;
    }
    return oldest;
  }

  private static boolean isOf(Digest version, ByteBuffer row, int slot) {
    return row.getLong(slot) == version.high() && row.getLong(slot + Long.BYTES) == version.low();
  }

  /** The version is mixed in, so that the halves of two slots do not match. */
  private static int sum(Digest version, ByteBuffer bytes) {
    return Crcs.of(bytes.slice()) ^ (int) version.low();
  }
}
