package io.blockring.store;

import io.blockring.client.names.BlockKey;
import io.blockring.store.disk.Directory;
import io.blockring.store.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The segment files of a disk, and the positions of the extents in them. A file has the headers in
 * front, then the extents, each aligned to its size. (An extent is the store's own unit, not one of
 * ext4 or XFS.) Files stay open. Safe for many threads.
 */
final class ExtentFiles {

  static final int PAGE_BYTES = 4096;

  /** The size of an extent, and so of the largest block. */
  static final int EXTENT_BYTES = 4 << 20;

  /** What the header of a large block takes. */
  static final int HEADER_BYTES = wholePages(BlockHeader.bytes(EXTENT_BYTES));

  static final long FULL_ROOM = room(EXTENT_BYTES);

  /** A file grows by a hole of so many extents, because growing waits for its direct writes. */
  private static final int GROWTH_EXTENTS = 16;

  private final Directory directory;
  private final int segmentExtents;
  private final long dataStart;
  private final AtomicReferenceArray<DiskFile> files;

  /**
   * The extents that are known to lie within their file's size. This object's monitor guards it.
   */
  private final BitSet sized = new BitSet();

  ExtentFiles(Directory directory, DiskFormat format, int extents) {
    this.directory = directory;
    this.segmentExtents = format.segmentExtents();
    this.dataStart = (long) segmentExtents * HEADER_BYTES;
    this.files = new AtomicReferenceArray<>(Math.ceilDiv(extents, segmentExtents));
  }

  static int wholePages(int bytes) {
    return Math.ceilDiv(bytes, PAGE_BYTES) * PAGE_BYTES;
  }

  /** The room that a large block takes on the SSD, with its header. */
  static int room(int length) {
    return wholePages(length) + HEADER_BYTES;
  }

  /** Opens the files of the first extents, and gives back the space of all later extents. */
  void open(int extentsInUse) throws IOException {
    for (int extent = 0; extent < extentsInUse; extent += segmentExtents) {
      files.set(segment(extent), DiskFile.open(path(segment(extent))));
    }
    DiskFile.disableReadAhead(directory.path());
    if (extentsInUse % segmentExtents > 0) {
      of(extentsInUse).setSize(extentPosition(extentsInUse));
    }
    int surplus = Math.ceilDiv(extentsInUse, segmentExtents);
    while (Files.deleteIfExists(path(surplus))) {
      surplus++;
    }
  }

  /** The file of an extent that was written before. */
  DiskFile of(int extent) {
    return Objects.requireNonNull(files.get(segment(extent)));
  }

  /** The file of an extent, made if need be. Its first flush also makes its name durable. */
  private synchronized DiskFile openForWriting(int extent) throws IOException {
    DiskFile file = files.get(segment(extent));
    if (file == null) {
      file = DiskFile.open(path(segment(extent)));
      files.set(segment(extent), file);
      DiskFile.disableReadAhead(file.path());
    }
    return file;
  }

  /**
   * Reads a header without its cell checksums, because the index has only fingerprints.
   *
   * @return null when it is damaged, or of another block
   */
  @Nullable BlockHeader header(long fingerprint, Place place, boolean isDirect) throws IOException {
    try (Scratch scratch = Scratch.take()) {
      DiskFile file = of(place.extent());
      ByteBuffer bytes =
          file.read(scratch.bytes(), headerPosition(place), BlockHeader.FIXED_BYTES, isDirect);
      BlockKey key = BlockHeader.key(bytes);
      return key != null && FingerprintMap.of(key) == fingerprint
          ? new BlockHeader(key, place, bytes)
          : null;
    }
  }

  private int segment(int extent) {
    return extent / segmentExtents;
  }

  long headerPosition(Place place) {
    return place.isSmall()
        ? extentPosition(place.extent()) + place.offset()
        : (long) (place.extent() % segmentExtents) * HEADER_BYTES;
  }

  long dataPosition(Place place) {
    return place.isSmall()
        ? headerPosition(place) + BlockHeader.bytes(place.length())
        : extentPosition(place.extent());
  }

  /**
   * Drops an extent's old pages from the page cache. Call it before the first write into the
   * extent: see docs/adr/0004-slot-reuse-and-sendfile.md. One call covers the whole extent, because
   * the kernel zeroes a folio in place that a range covers in part.
   */
  void detach(Place first) throws IOException {
    DiskFile file = openForWriting(first.extent());
    long start = extentPosition(first.extent());
    synchronized (this) {
      // XFS allocates ahead of a write that extends a file, and would fill the extent's unused end.
      if (!sized.get(first.extent())) {
        int from = segment(first.extent()) * segmentExtents;
        int to = Math.min(first.extent() + GROWTH_EXTENTS, from + segmentExtents);
        long size = extentPosition(to - 1) + EXTENT_BYTES;
        if (file.size() < size) {
          file.setSize(size);
        }
        sized.set(from, to);
      }
    }
    if (!first.isSmall() && first.length() == EXTENT_BYTES) {
      file.detach(start, EXTENT_BYTES);
    } else {
      file.punch(start, EXTENT_BYTES);
    }
  }

  /** Gives an extent's space back to the file system. */
  void punch(int extent) throws IOException {
    DiskFile file = files.get(segment(extent));
    if (file != null) {
      file.punch(extentPosition(extent), EXTENT_BYTES);
      file.punch(headerPosition(Place.large(extent, 0)), HEADER_BYTES);
    }
  }

  /** Closes all files. No lease may be open: a descriptor's number is soon another file's. */
  void close() throws IOException {
    for (int i = 0; i < files.length(); i++) {
      DiskFile file = files.getAndSet(i, null);
      if (file != null) {
        file.close();
      }
    }
  }

  private long extentPosition(int extent) {
    return dataStart + (long) (extent % segmentExtents) * EXTENT_BYTES;
  }

  private Path path(int segment) {
    return directory.path().resolve("%s%06d".formatted(DiskFormat.SEGMENTS, segment));
  }
}
