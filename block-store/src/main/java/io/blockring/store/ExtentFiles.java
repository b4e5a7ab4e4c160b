package io.blockring.store;

import io.blockring.store.disk.Directory;
import io.blockring.store.disk.DiskFile;
import java.io.IOException;
import java.nio.file.Files;
import java.util.BitSet;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * The segment files of a disk, and the positions of the extents in them. A file has the headers in
 * front, then the extents, each aligned to its size. (An extent is the store's own unit, not one of
 * ext4 or XFS.) Files stay open. Safe for many threads.
 */
final class ExtentFiles {

  static final int PAGE_BYTES = 4096;

  /** A file grows by a hole of so many extents, because growing waits for its direct writes. */
  private static final int GROWTH_EXTENTS = 16;

  private final Directory directory;
  private final int extentBytes;
  private final int segmentExtents;
  private final int headerBytes;
  private final long dataStart;
  private final AtomicReferenceArray<DiskFile> files;

  /**
   * The extents that are known to lie within their file's size. This object's monitor guards it.
   */
  private final BitSet sized = new BitSet();

  ExtentFiles(Directory directory, DiskFormat format, int extents) {
    this.directory = directory;
    this.extentBytes = format.extentBytes();
    this.segmentExtents = format.segmentExtents();
    this.headerBytes = headerBytes(extentBytes);
    this.dataStart = roundUp((long) segmentExtents * headerBytes, extentBytes);
    this.files = new AtomicReferenceArray<>(Math.ceilDiv(extents, segmentExtents));
  }

  /** What the header of a large block takes, in whole pages. */
  static int headerBytes(int extentBytes) {
    return wholePages(BlockHeader.bytes(extentBytes));
  }

  static int wholePages(int bytes) {
    return (int) roundUp(bytes, PAGE_BYTES);
  }

  /** The room that a large block takes on the SSD, with its header. */
  static int room(int length, int extentBytes) {
    return wholePages(length) + headerBytes(extentBytes);
  }

  /** Opens the files of the first extents, and gives back the space of all later extents. */
  void open(int extentsInUse) throws IOException {
    for (int extent = 0; extent < extentsInUse; extent += segmentExtents) {
      openForWriting(extent);
    }
    if (extentsInUse % segmentExtents > 0) {
      of(extentsInUse).setSize(extentPosition(extentsInUse));
    }
    int surplus = Math.ceilDiv(extentsInUse, segmentExtents);
    while (Files.deleteIfExists(directory.path().resolve(name(surplus)))) {
      surplus++;
    }
  }

  /** The file of an extent that was written before. */
  DiskFile of(int extent) {
    return Objects.requireNonNull(files.get(extent / segmentExtents));
  }

  /** The file of an extent, made if need be. */
  private synchronized DiskFile openForWriting(int extent) throws IOException {
    DiskFile file = files.get(segment(extent));
    if (file == null) {
      file = DiskFile.open(directory.path().resolve(name(segment(extent))));
      file.disableReadAhead();
      if (file.size() == 0) {
        directory.sync();
      }
      files.set(segment(extent), file);
    }
    return file;
  }

  int segment(int extent) {
    return extent / segmentExtents;
  }

  long headerPosition(Place place) {
    return place.isSmall()
        ? extentPosition(place.extent()) + place.offset()
        : (long) (place.extent() % segmentExtents) * headerBytes;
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
        long size = extentPosition(to - 1) + extentBytes;
        if (file.size() < size) {
          file.setSize(size);
        }
        sized.set(from, to);
      }
    }
    if (!first.isSmall() && first.length() == extentBytes) {
      file.detach(start, extentBytes);
    } else {
      file.punch(start, extentBytes);
    }
  }

  /** Gives an extent's space back to the file system. */
  void punch(int extent) throws IOException {
    DiskFile file = files.get(segment(extent));
    if (file != null) {
      file.punch(extentPosition(extent), extentBytes);
      file.punch(headerPosition(Place.large(extent, 0)), headerBytes);
    }
  }

  void sync(int segment) throws IOException {
    Objects.requireNonNull(files.get(segment)).sync();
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
    return dataStart + (long) (extent % segmentExtents) * extentBytes;
  }

  private static String name(int segment) {
    return "%s%06d".formatted(DiskFormat.SEGMENTS, segment);
  }

  private static long roundUp(long value, int unit) {
    return (value + unit - 1) / unit * unit;
  }
}
