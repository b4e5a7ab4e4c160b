package io.blockring.mount.filecache;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.blockring.client.names.Crcs;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Version;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Set;
import java.util.function.IntPredicate;

/**
 * The small files of the file cache. They lie side by side in <i>packs</i>, which the directory
 * evicts like other files. A hash table on the disk says where each is. Every read compares a
 * checksum, so no write has to reach the disk. Many threads may read, and one may write. See ADR
 * 0074.
 */
final class Packs {
  private static final int MAX_PACK_BYTES = 64 << 20;
  private static final int CACHE_BYTES_PER_ROW = 512 << 10;
  private static final int MAX_ROWS = 1 << 22;
  private static final Duration PAUSE_WITHOUT_ROOM = Duration.ofSeconds(10);

  // A slot of the table begins with a version's digest. These fields follow.
  private static final int PACK = 16;
  private static final int OFFSET = 24;
  private static final int SUM = 28;
  private static final int SLOT_BYTES = 32;
  private static final int ROW_BYTES = 16 * SLOT_BYTES;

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
    this.rows = Math.clamp(directory.limitBytes / CACHE_BYTES_PER_ROW, 1, MAX_ROWS);
  }

  /** Fills a buffer that has the version's size; false when the bytes are missing or wrong. */
  boolean read(Version wanted, ByteBuffer target) {
    Digest version = wanted.digest();
    try (FileChannel table = FileChannel.open(directory.tableOfPacks())) {
      ByteBuffer row = row(table, version);
      int slot = findSlot(at -> isOf(version, row, at));
      if (slot < 0 || !directory.touch(packOf(row, slot))) {
        return false;
      }
      try (FileChannel data = FileChannel.open(directory.path(packOf(row, slot), "part"))) {
        long offset = Integer.toUnsignedLong(row.getInt(slot + OFFSET));
        if (ChecksummedFile.readFully(data, offset, target.slice())
            && sum(version, target) == row.getInt(slot + SUM)) {
          return true;
        }
        held.warn(wanted, new IOException("its copy is damaged"));
        return false;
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
    Set<Digest> unused = directory.unused();
    try (var table = new RandomAccessFile(directory.tableOfPacks().toFile(), "rw")) {
      if (table.length() != rows * ROW_BYTES) { // With other rows, nobody finds the old files.
        directory.deletePacks();
        table.setLength(rows * ROW_BYTES);
      }
    }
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
      ByteBuffer row = row(table, version);
      int own = findSlot(at -> isOf(version, row, at));
      IntPredicate isEmpty = at -> !directory.path(packOf(row, at), "part").toFile().exists();
      int empty = own >= 0 ? own : findSlot(isEmpty);
      int free = empty >= 0 ? empty : findSlot(at -> directory.isUnused(packOf(row, at)));
      if (free < 0) {
        return;
      }
      ChecksummedFile.writeFully(data, filledBytes, bytes.slice());
      ByteBuffer slot =
          ByteBuffer.allocate(SLOT_BYTES).putLong(version.high()).putLong(version.low());
      slot.putLong(pack.low()).putInt(filledBytes).putInt(sum(version, bytes)).flip();
      ChecksummedFile.writeFully(table, startOfRow(version) + free, slot);
      filledBytes += bytes.remaining();
    }
  }

  private long startOfRow(Digest version) {
    return Math.floorMod(version.high(), rows) * ROW_BYTES;
  }

  /** The table is sparse. A slot that was never written has zeros. */
  private ByteBuffer row(FileChannel table, Digest version) throws IOException {
    ByteBuffer row = ByteBuffer.allocate(ROW_BYTES);
    ChecksummedFile.readFully(table, startOfRow(version), row);
    return row;
  }

  /** Returns the offset of a slot in its row, or a negative number. */
  private static int findSlot(IntPredicate matches) {
    int slot = ROW_BYTES - SLOT_BYTES;
    while (slot >= 0 && !matches.test(slot)) {
      slot -= SLOT_BYTES;
    }
    return slot;
  }

  private static Digest packOf(ByteBuffer row, int slot) {
    return new Digest(0, row.getLong(slot + PACK));
  }

  private static boolean isOf(Digest version, ByteBuffer row, int slot) {
    return row.getLong(slot) == version.high() && row.getLong(slot + Long.BYTES) == version.low();
  }

  /** The version is mixed in, so that the halves of two slots do not match. */
  private static int sum(Digest version, ByteBuffer bytes) {
    return Crcs.of(bytes.slice()) ^ (int) version.low();
  }
}
