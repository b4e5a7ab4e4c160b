package io.blockring.store;

import static io.blockring.client.names.Blocks.CELL_BYTES;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.Blocks;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.store.BlockWalk.BlockHome;
import io.blockring.store.Place.Encoding;
import io.blockring.store.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A lease on a block of one disk. Bytes that are in the page cache are copied and verified at once;
 * others are read by the disk's own threads.
 */
final class StoredBlock implements BlockLease {

  /** How bytes are read. */
  private enum Way {
    /** From the page cache. A read that would have to wait returns null or false. */
    NO_WAIT,
    /** Through the page cache. */
    WAIT,
    /** From the device, past the page cache. */
    DIRECT
  }

  private final Disk disk;
  private final BlockKey key;
  private final long fingerprint;
  private final Place place;
  private final DiskFile file;
  private final long position;
  private final AtomicBoolean isClosed = new AtomicBoolean();

  /** The block's header; null until it has been read and verified. */
  private volatile @Nullable BlockHeader header;

  /** The table of a compressed block's pieces; null until it has been read. */
  private volatile @Nullable Pieces pieces;

  /** How long the finished loads of this lease waited for the device. */
  final AtomicLong waitedNanos = new AtomicLong();

  private volatile boolean hasCachedRest;

  /** Creates a lease on an extent that the caller holds already. */
  StoredBlock(Disk disk, BlockKey key, long fingerprint, Place place) {
    this.disk = disk;
    this.key = key;
    this.fingerprint = fingerprint;
    this.place = place;
    this.file = disk.files.of(place.extent());
    this.position = disk.files.dataPosition(place);
  }

  @Override
  public int length() {
    return place.length();
  }

  @Override
  public boolean isPlain() {
    return place.encoding() == Encoding.PLAIN;
  }

  @Override
  public FileChannel channel() {
    return file.channel();
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  public boolean isInPageCache(int offset, int length) {
    Objects.checkFromIndexSize(offset, length, length());
    try {
      if (isPlain() || length == 0) {
        return (length == 0
                || isVerified(offset, length)
                || file.isInPageCache(position + offset, length))
            && header(Way.NO_WAIT) != null;
      }
      Pieces known = pieces(Way.NO_WAIT);
      if (known == null) {
        return false;
      }
      int start = known.start(offset);
      int end = known.end(offset + length - 1);
      return file.isInPageCache(position + start, end - start);
    } catch (IOException e) {
      return false; // A read meets the same error and reports it.
    }
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // Another instance means another load.
  public boolean isVerified(int offset, int length) {
    VerifiedCells.OfBlock verified = disk.verifiedCells.of(place);
    if (verified != null && !file.isCounted(position + offset, length)) {
      disk.verifiedCells.forget(place);
    }
    // Looked up again: a load may have begun and brought the missing pages meanwhile.
    return verified != null
        && verified == disk.verifiedCells.of(place)
        && verified.covers(offset, length);
  }

  @Override
  public boolean isWorthWaitingFor(int offset, int length) {
    return disk.health.isAnswering() || isInPageCache(offset, length);
  }

  @Override
  public boolean isDiskBusy() {
    return disk.readers.queued() > Disk.MAX_QUEUED / 16 || !disk.health.isAnswering();
  }

  /** Returns where the block belongs in the cluster. May wait for the disk. */
  BlockHome home() throws IOException {
    return Objects.requireNonNull(header(Way.WAIT), "it may wait").home();
  }

  @Override
  public void checksums(int firstCell, int cells, ByteBuffer target) throws IOException {
    Objects.checkFromIndexSize(firstCell, cells, Blocks.cells(length()));
    requireOpen();
    Objects.requireNonNull(header(Way.WAIT), "it may wait").copyCellCrcs(firstCell, cells, target);
  }

  @Override
  public void readVerified(int offset, ByteBuffer target) throws IOException {
    for (int at = offset; !readNonBlocking(at, target.slice(), true); ) {
      // A disk that is late must not write into the caller's buffer, so the bytes are copied.
      try (Loaded piece = Loaded.await(load(at, target.remaining(), true, null))) {
        at += piece.bytes().remaining();
        if (!target.put(piece.bytes()).hasRemaining()) {
          return;
        }
      }
    }
    target.position(target.limit());
  }

  @Override
  public boolean readNonBlocking(int offset, ByteBuffer target, boolean isVerified)
      throws IOException {
    Objects.checkFromIndexSize(offset, target.remaining(), length());
    requireOpen();
    if (isVerified || !isPlain()) {
      VerifiedCells.OfBlock verified = disk.verifiedCells.of(place);
      int length = target.remaining();
      boolean isRead = verify(offset, offset + length, target, Way.NO_WAIT);
      if (isRead && verified != null && length > 0) {
        verified.add(offset, length);
      }
      return isRead;
    }
    if (header(Way.NO_WAIT) == null || !file.readNonBlocking(target, position + offset)) {
      return false;
    }
    target.position(target.limit());
    return true;
  }

  @Override
  public void close() {
    if (isClosed.compareAndSet(false, true)) {
      disk.table.release(place);
    }
  }

  private void requireOpen() {
    if (isClosed.get()) {
      throw new IllegalStateException("block " + key + ": the lease is closed");
    }
  }

  /** Verifies the header and the bytes that the device has. Waits for the disk. */
  void scrub() throws IOException {
    disk.verifiedCells.forget(place); // A direct read may fall back on the page cache.
    verify(0, length(), null, Way.DIRECT);
  }

  /**
   * Reads a range piece by piece, and verifies it against the header.
   *
   * @param target gets the bytes; its content is undefined if this fails or returns false
   */
  private boolean verify(int offset, int end, @Nullable ByteBuffer target, Way way)
      throws IOException {
    BlockHeader checksums = header(way);
    if (checksums == null) {
      return false;
    }
    int unit = isPlain() ? CELL_BYTES : Pieces.BYTES;
    int last = Math.min(length(), Math.ceilDiv(end, unit) * unit);
    // Whole cells are read straight into the target and verified there.
    boolean isInPlace =
        isPlain() && target != null && target.isDirect() && offset % unit == 0 && end == last;
    try (Scratch scratch = isInPlace ? null : Scratch.take()) {
      for (int at = offset; at < end; ) {
        int start = at / unit * unit;
        int bytes =
            Math.min(last - start, isPlain() ? PIECE_BYTES + (at > start ? unit : 0) : unit);
        ByteBuffer room =
            scratch == null ? Objects.requireNonNull(target).slice() : scratch.bytes().clear();
        ByteBuffer cells =
            isPlain() ? read(room, position + start, bytes, way) : unpack(room, start, bytes, way);
        if (cells == null) {
          return false;
        }
        requireRight(checksums, cells, start);
        int count = Math.min(end, start + bytes) - at;
        if (target != null && isInPlace) {
          target.position(target.position() + count);
        } else if (target != null) {
          target.put(cells.slice(at - start, count));
        }
        at += count;
      }
      return true;
    }
  }

  /** Decodes the piece of a compressed block that starts there. */
  private @Nullable ByteBuffer unpack(ByteBuffer room, int start, int bytes, Way way)
      throws IOException {
    Pieces known = pieces(way);
    if (known == null) {
      return null;
    }
    int from = known.start(start);
    try (Scratch scratch = Scratch.take()) {
      ByteBuffer stored = read(scratch.bytes(), position + from, known.end(start) - from, way);
      if (stored != null && !Pieces.unpack(stored, room.limit(bytes))) {
        throw corrupt("the piece at " + start + " is not LZ4 of " + bytes + " bytes");
      }
      return stored == null ? null : room;
    }
  }

  /** Where a compressed block's pieces are; null when it would have to wait. */
  private @Nullable Pieces pieces(Way way) throws IOException {
    BlockHeader checksums = header(way);
    if (pieces == null && checksums != null) {
      try (Scratch scratch = Scratch.take()) {
        ByteBuffer table = read(scratch.bytes(), position, Pieces.tableBytes(length()), way);
        if (table == null) {
          return null;
        }
        Pieces known = Pieces.read(table, length(), checksums.storedBytes());
        if (known == null) {
          throw corrupt("the table of the compressed pieces is wrong");
        }
        pieces = known;
      }
    }
    return pieces;
  }

  /** Looks the header up only on first use, because sending verified bytes does not need it. */
  private @Nullable BlockHeader header(Way way) throws IOException {
    BlockHeader known = header != null || way == Way.DIRECT ? header : disk.headers.get(key, place);
    if (known != null) {
      header = known;
      return known;
    }
    try (Scratch scratch = Scratch.take()) {
      ByteBuffer bytes =
          read(scratch.bytes(), disk.files.headerPosition(place), BlockHeader.bytes(length()), way);
      return bytes == null ? null : acceptHeader(bytes);
    }
  }

  private BlockHeader acceptHeader(ByteBuffer bytes) throws IOException {
    String flaw = BlockHeader.flaw(bytes, key, place);
    if (flaw != null) {
      throw corrupt(flaw);
    }
    BlockHeader verified = new BlockHeader(key, place, bytes);
    disk.headers.put(verified);
    header = verified;
    return verified;
  }

  /** Verifies the cells that begin at this byte of the block, and consumes them. */
  private void requireRight(BlockHeader checksums, ByteBuffer cells, int start) throws IOException {
    int bad = checksums.firstWrong(cells, start / CELL_BYTES);
    if (bad >= 0) {
      throw corrupt("cell " + bad + " does not match its checksum");
    }
  }

  /**
   * Reads a range of the file into an empty buffer, and returns the part that has the range. An
   * error of the device counts against the disk and drops the block.
   */
  private @Nullable ByteBuffer read(ByteBuffer room, long from, int bytes, Way way)
      throws IOException {
    if (way == Way.NO_WAIT) {
      return file.readNonBlocking(room.limit(bytes), from) ? room : null;
    }
    ByteBuffer range;
    try {
      range = file.read(room, from, bytes, way == Way.DIRECT);
    } catch (IOException e) {
      disk.watch.readFailed(e, new DiskWatch.FailedRead(file.path(), from, bytes));
      disk.dropCorrupt(fingerprint, place);
      throw e;
    }
    if (range.limit() < bytes) {
      throw corrupt("cut off after " + range.limit() + " of " + bytes + " bytes");
    }
    return range;
  }

  private IOException corrupt(String flaw) {
    disk.headers.forget(key);
    disk.dropCorrupt(fingerprint, place);
    return new IOException(
        "block %s: %s, in %s at %d; dropped".formatted(key, flaw, file.path(), position));
  }

  @Override
  public CompletableFuture<Loaded> load(
      int offset, int length, boolean isVerified, ByteBudget.@Nullable Loan loan) {
    Objects.checkFromIndexSize(offset, length, length());
    requireOpen();
    return new BlockLoad(disk, this, place, loan).start(offset, length, isVerified);
  }

  /**
   * Reads a range into a buffer, and verifies it there. Waits for the disk.
   *
   * @param room aligned to a page, and {@link BlockLoad#MARGIN_BYTES} longer than the range. A
   *     block with an extent to itself needs no more than its whole pages
   * @return the part of the room that has the range
   */
  ByteBuffer readInto(ByteBuffer room, int offset, int length, boolean isVerified)
      throws IOException {
    if (!isPlain()) {
      return readFirstInto(room.slice(0, length), offset, length);
    }
    int start = offset / CELL_BYTES * CELL_BYTES;
    int cellBytes = Math.min(length(), Blocks.cells(offset + length) * CELL_BYTES) - start;
    // A small block lies right behind its header, so one read brings both.
    BlockHeader checksums = place.isSmall() && start == 0 ? null : header(Way.WAIT);
    int headerBytes = checksums == null ? BlockHeader.bytes(length()) : 0;
    boolean isDirect =
        DirectReads.isWorthIt(place, cellBytes)
            && !file.isCounted(position + start, cellBytes)
            && disk.directReads.admit(fingerprint, place, start);

    disk.verifiedCells.forget(place); // Even a direct read may fall back on the page cache.
    VerifiedCells.OfBlock verified = isDirect ? null : disk.verifiedCells.of(place);
    Way way = isDirect ? Way.DIRECT : Way.WAIT;
    ByteBuffer bytes =
        Objects.requireNonNull(
            read(room, position + start - headerBytes, headerBytes + cellBytes, way));
    if (checksums == null) {
      checksums = acceptHeader(bytes.slice(0, headerBytes));
    }
    // Pages that stay in the page cache are verified for the later readers too.
    if (isVerified || verified != null) {
      requireRight(checksums, bytes.position(headerBytes), start);
    }
    if (verified != null && cellBytes > 0) {
      verified.add(start, cellBytes);
    }
    return bytes.slice(headerBytes + offset - start, length);
  }

  /**
   * Fills a buffer with the first bytes of a range, and flips it. The rest is verified into the
   * page cache, so that its reader meets no fault and no queue halfway. Waits for the disk.
   */
  ByteBuffer readFirstInto(ByteBuffer target, int offset, int length) throws IOException {
    // If the page cache has not kept the rest once, it would be read again for each piece.
    int end = offset + (hasCachedRest ? target.remaining() : length);
    hasCachedRest |= length > target.remaining();
    if (end == offset) {
      return target;
    }
    disk.verifiedCells.forget(place);
    VerifiedCells.OfBlock verified = disk.verifiedCells.of(place);
    // The pieces are read one by one, but the device is waited for only once.
    Pieces packed = isPlain() ? null : pieces(Way.WAIT);
    int from = packed == null ? offset : packed.start(offset);
    int to = packed == null ? end : packed.end(end - 1);
    file.readAhead(position + from, to - from);
    verify(offset, offset + target.limit(), target, Way.WAIT);
    verify(offset + target.limit(), end, null, Way.WAIT);
    if (verified != null) {
      verified.add(offset, end - offset);
    }
    return target.flip();
  }

  @Override
  public String toString() {
    return "block " + key;
  }
}
