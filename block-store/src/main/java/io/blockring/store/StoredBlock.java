package io.blockring.store;

import static io.blockring.client.names.Blocks.CELL_BYTES;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.Blocks;
import io.blockring.client.read.ByteBudget;
import io.blockring.store.BlockWalk.BlockHome;
import io.blockring.store.Place.Encoding;
import io.blockring.store.compression.Lz4;
import io.blockring.store.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A lease on a block of one disk. Bytes that are in the page cache are copied and verified at once;
 * others are read by the disk's own threads.
 */
final class StoredBlock implements BlockLease {

  private final Disk disk;
  private final BlockKey key;
  private final long fingerprint;
  private final Place place;
  private final DiskFile file;
  private final long position;
  private final AtomicBoolean isClosed = new AtomicBoolean();

  private final boolean usesRecentHeaders;

  /** The block's header; null until it has been read and verified. */
  private volatile @Nullable BlockHeader header;

  /** The table of a compressed block's pieces; null until it has been read. */
  private volatile @Nullable Pieces pieces;

  /** How long the finished loads of this lease waited for the device. */
  private long waitedNanos;

  private volatile boolean hasCachedRest;

  /** Creates a lease on an extent that the caller holds already. */
  StoredBlock(Disk disk, BlockKey key, long fingerprint, Place place) {
    this(disk, key, fingerprint, place, disk.files.of(place.extent()), true);
  }

  /**
   * Creates a lease on an extent that the caller holds already.
   *
   * @param file the extent's segment file, which may be open for direct reads
   * @param usesRecentHeaders false when the header must be read from the file
   */
  StoredBlock(
      Disk disk,
      BlockKey key,
      long fingerprint,
      Place place,
      DiskFile file,
      boolean usesRecentHeaders) {
    this.usesRecentHeaders = usesRecentHeaders;
    this.disk = disk;
    this.key = key;
    this.fingerprint = fingerprint;
    this.place = place;
    this.file = file;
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
            && header(false) != null;
      }
      Pieces known = pieces(false);
      if (known == null) {
        return false;
      }
      int start = known.start(offset / Pieces.BYTES);
      int end = known.end((offset + length - 1) / Pieces.BYTES);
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
    return disk.readers.queued() > disk.settings.queueBound() / 16 || !disk.health.isAnswering();
  }

  /** Returns where the block belongs in the cluster. May wait for the disk. */
  BlockHome home() throws IOException {
    return Objects.requireNonNull(header(true), "it may wait").home();
  }

  /** Looks the header up only on first use, because sending verified bytes does not need it. */
  private @Nullable BlockHeader verifiedHeader() {
    if (header == null && usesRecentHeaders) {
      BlockHeader recent = disk.headers.get(key, place);
      if (recent != null) {
        header = recent;
      }
    }
    return header;
  }

  @Override
  public void checksums(int firstCell, int cells, ByteBuffer target) throws IOException {
    Objects.checkFromIndexSize(firstCell, cells, Blocks.cells(length()));
    requireOpen();
    Objects.requireNonNull(header(true), "it may wait").copyCellCrcs(firstCell, cells, target);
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
      boolean isRead = copy(offset, target, false);
      if (isRead && verified != null && length > 0) {
        verified.add(offset, length);
      }
      return isRead;
    }
    if (header(false) == null || read(target.slice(), position + offset, false) == null) {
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

  /** Reads the bytes up to an end, and verifies them. May wait for the disk. */
  void verify(int start, int end) throws IOException {
    ByteBuffer bytes = disk.buffers.take();
    try {
      for (int at = start; at < end; at += PIECE_BYTES) {
        copy(at, bytes.clear().limit(Math.min(PIECE_BYTES, end - at)), true);
      }
    } finally {
      disk.buffers.giveBack(bytes);
    }
  }

  /**
   * Fills the target with bytes from {@code offset}, verified against the header.
   *
   * @param mayWait whether the call may wait for the disk
   * @return false when it would have to wait and may not; the target's content is then undefined
   */
  private boolean copy(int offset, ByteBuffer target, boolean mayWait) throws IOException {
    BlockHeader checksums = header(mayWait);
    if (checksums == null) {
      return false;
    }
    int end = offset + target.remaining();
    // Whole cells are read straight into the target and verified there.
    boolean isInPlace =
        isPlain()
            && target.isDirect()
            && offset % CELL_BYTES == 0
            && (end % CELL_BYTES == 0 || end == length());
    ByteBuffer scratch = isInPlace ? null : disk.buffers.take();
    try {
      int at = offset;
      while (at < end) {
        ByteBuffer room =
            scratch == null
                ? target.slice(target.position(), Math.min(PIECE_BYTES, end - at))
                : scratch.clear();
        int start = at / CELL_BYTES * CELL_BYTES;
        ByteBuffer cells;
        if (isPlain()) {
          int wanted = Math.min(length(), (end + CELL_BYTES - 1) / CELL_BYTES * CELL_BYTES) - start;
          cells = read(room.limit(Math.min(wanted, room.limit())), position + start, mayWait);
        } else {
          start = at / Pieces.BYTES * Pieces.BYTES;
          cells = unpack(start, room, mayWait);
        }
        if (cells == null) {
          return false;
        }
        requireRight(checksums, cells, start);
        int count = Math.min(end, start + cells.limit()) - at;
        if (isInPlace) {
          target.position(target.position() + count);
        } else {
          target.put(cells.slice(at - start, count));
        }
        at += count;
      }
      return true;
    } finally {
      if (scratch != null) {
        disk.buffers.giveBack(scratch);
      }
    }
  }

  /** Decodes the piece of a compressed block that starts there; null when it would have to wait. */
  private @Nullable ByteBuffer unpack(int start, ByteBuffer room, boolean mayWait)
      throws IOException {
    Pieces known = pieces(mayWait);
    if (known == null) {
      return null;
    }
    int piece = start / Pieces.BYTES;
    int storedBytes = known.end(piece) - known.start(piece);
    room.limit(Math.min(Pieces.BYTES, length() - start));
    if (storedBytes == room.limit()) {
      return read(room, position + known.start(piece), mayWait);
    }
    ByteBuffer stored = disk.buffers.take();
    try {
      boolean isRead =
          read(stored.limit(storedBytes), position + known.start(piece), mayWait) != null;
      return isRead ? decompress(stored, room) : null;
    } finally {
      disk.buffers.giveBack(stored);
    }
  }

  private ByteBuffer decompress(ByteBuffer stored, ByteBuffer room) throws IOException {
    try {
      Lz4.decompress(stored, room);
      return room.flip();
    } catch (IOException e) {
      throw corrupt(String.valueOf(e.getMessage()));
    }
  }

  /** Where a compressed block's pieces are; null when it would have to wait. */
  private @Nullable Pieces pieces(boolean mayWait) throws IOException {
    BlockHeader checksums = header(mayWait);
    Pieces known = pieces;
    if (known == null && checksums != null) {
      ByteBuffer table = disk.buffers.take();
      try {
        if (read(table.limit(Pieces.tableBytes(length())), position, mayWait) == null) {
          return null;
        }
        known = Pieces.read(table, length(), checksums.storedBytes());
      } finally {
        disk.buffers.giveBack(table);
      }
      if (known == null) {
        throw corrupt("the table of the compressed pieces is wrong");
      }
      pieces = known;
    }
    return known;
  }

  /** The header, verified; null when it would have to wait. */
  private @Nullable BlockHeader header(boolean mayWait) throws IOException {
    BlockHeader known = verifiedHeader();
    if (known != null) {
      return known;
    }
    ByteBuffer bytes = disk.buffers.take().limit(BlockHeader.bytes(length()));
    try {
      return read(bytes, disk.files.headerPosition(place), mayWait) == null
          ? null
          : acceptHeader(bytes);
    } finally {
      disk.buffers.giveBack(bytes);
    }
  }

  private BlockHeader acceptHeader(ByteBuffer bytes) throws IOException {
    String flaw = BlockHeader.flaw(bytes, key, place, disk.settings.extentBytes());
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
   * Fills an empty buffer up to its limit, and flips it.
   *
   * @return null when it would have to wait and may not
   */
  private @Nullable ByteBuffer read(ByteBuffer target, long from, boolean mayWait)
      throws IOException {
    if (mayWait) {
      readFromDisk(target, from, false);
    } else if (!file.readNonBlocking(target, from)) {
      return null;
    }
    if (target.hasRemaining()) {
      throw corrupt("bytes are cut off: " + target);
    }
    return target.flip();
  }

  /**
   * Fills the target as far as the file goes. An error counts against the disk and drops the block.
   */
  private void readFromDisk(ByteBuffer target, long from, boolean isDirect) throws IOException {
    int wanted = target.remaining();
    try {
      if (isDirect) {
        file.readDirect(target, from);
      } else {
        file.read(target, from);
      }
    } catch (IOException e) {
      disk.watch.readFailed(e, new DiskWatch.FailedRead(file.path(), from, wanted));
      disk.dropCorrupt(fingerprint, place);
      throw e;
    }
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
    BlockHeader checksums = place.isSmall() && start == 0 ? null : header(true);
    int headerBytes = checksums == null ? BlockHeader.bytes(length()) : 0;
    boolean isDirect =
        DirectReads.isWorthIt(place, cellBytes)
            && !file.isCounted(position + start, cellBytes)
            && disk.directReads.admit(fingerprint, place);

    disk.verifiedCells.forget(place); // Even a direct read may fall back on the page cache.
    VerifiedCells.OfBlock verified = isDirect ? null : disk.verifiedCells.of(place);
    ByteBuffer bytes =
        readPages(room, position + start - headerBytes, headerBytes + cellBytes, isDirect);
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

  /** Reads the whole pages that hold a range of the file, and returns that range. */
  private ByteBuffer readPages(ByteBuffer room, long from, int bytes, boolean isDirect)
      throws IOException {
    int before = (int) (from % ExtentFiles.PAGE_BYTES);
    ByteBuffer pages = room.slice(0, ExtentFiles.wholePages(before + bytes));
    readFromDisk(pages, from - before, isDirect);
    if (pages.position() < before + bytes) {
      throw corrupt("bytes are cut off: " + pages);
    }
    return pages.slice(before, bytes);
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
    Pieces packed = isPlain() ? null : pieces(true);
    int from = packed == null ? offset : packed.start(offset / Pieces.BYTES);
    int to = packed == null ? end : packed.end((end - 1) / Pieces.BYTES);
    file.readAhead(position + from, to - from);
    copy(offset, target, true);
    verify(offset + target.position(), end);
    if (verified != null) {
      verified.add(offset, end - offset);
    }
    return target.flip();
  }

  synchronized long waitedNanos() {
    return waitedNanos;
  }

  synchronized void addWait(long nanos) {
    waitedNanos += nanos;
  }

  @Override
  public String toString() {
    return "block " + key;
  }
}
