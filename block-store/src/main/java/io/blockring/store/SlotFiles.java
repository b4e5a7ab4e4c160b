package io.blockring.store;

import io.blockring.store.disk.Directory;
import io.blockring.store.disk.DiskFile;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * The segment files of a disk, and where in them slots lie: headers in front, then the slots, each
 * aligned to its size. Files stay open. Safe for many threads.
 */
final class SlotFiles {
  static final int SEGMENT_SLOTS = 512;
  static final int PAGE_BYTES = 4096;

  private final Directory directory;
  private final int slotBytes;
  private final int headerBytes;
  private final long dataStart;
  private final AtomicReferenceArray<DiskFile> files;

  SlotFiles(Directory directory, int slotBytes, int slots) {
    this.directory = directory;
    this.slotBytes = slotBytes;
    this.headerBytes = headerBytes(slotBytes);
    this.dataStart = roundUp((long) SEGMENT_SLOTS * headerBytes, slotBytes);
    this.files = new AtomicReferenceArray<>((slots + SEGMENT_SLOTS - 1) / SEGMENT_SLOTS);
  }

  /** What the header of a large block takes, in whole pages. */
  static int headerBytes(int slotBytes) {
    return wholePages(BlockHeader.bytes(slotBytes));
  }

  static int wholePages(int bytes) {
    return (int) roundUp(bytes, PAGE_BYTES);
  }

  /** The room that a large block takes on the SSD, with its header. */
  static int room(int length, int slotBytes) {
    return wholePages(length) + headerBytes(slotBytes);
  }

  /** Opens the files of the first slots, and gives back the space of all later slots. */
  void open(int slotsInUse) throws IOException {
    for (int slot = 0; slot < slotsInUse; slot += SEGMENT_SLOTS) {
      openForWriting(slot);
    }
    if (slotsInUse % SEGMENT_SLOTS > 0) {
      of(slotsInUse).setSize(slotPosition(slotsInUse));
    }
    int surplus = Math.ceilDiv(slotsInUse, SEGMENT_SLOTS);
    while (Files.deleteIfExists(directory.path().resolve(name(surplus)))) {
      surplus++;
    }
  }

  /** The file of a slot that was written before. */
  DiskFile of(int slot) {
    return Objects.requireNonNull(files.get(slot / SEGMENT_SLOTS));
  }

  /** The file of a slot, made if need be. */
  private synchronized DiskFile openForWriting(int slot) throws IOException {
    DiskFile file = files.get(segment(slot));
    if (file == null) {
      file = DiskFile.open(directory.path().resolve(name(segment(slot))));
      file.disableReadAhead();
      if (file.size() == 0) {
        directory.sync();
      }
      files.set(segment(slot), file);
    }
    return file;
  }

  static int segment(int slot) {
    return slot / SEGMENT_SLOTS;
  }

  long headerPosition(Place place) {
    return place.isSmall()
        ? slotPosition(place.slot()) + place.offset()
        : (long) (place.slot() % SEGMENT_SLOTS) * headerBytes;
  }

  long dataPosition(Place place) {
    return place.isSmall()
        ? headerPosition(place) + BlockHeader.bytes(place.length())
        : slotPosition(place.slot());
  }

  /**
   * Must precede the first write into a slot: see docs/adr/0004-slot-reuse-and-sendfile.md. One
   * call covers the whole slot, because the kernel zeroes a folio in place that a range covers in
   * part.
   */
  void detach(Place first) throws IOException {
    DiskFile file = openForWriting(first.slot());
    long start = slotPosition(first.slot());
    synchronized (this) {
      // XFS allocates ahead of a write that extends a file, and would fill the slot's unused end.
      if (file.size() < start + slotBytes) {
        file.setSize(start + slotBytes);
      }
    }
    if (!first.isSmall() && first.length() == slotBytes) {
      file.detach(start, slotBytes);
    } else {
      file.punch(start, slotBytes);
    }
  }

  /** Gives a slot's space back to the file system. */
  void punch(int slot) throws IOException {
    DiskFile file = files.get(segment(slot));
    if (file != null) {
      file.punch(slotPosition(slot), slotBytes);
      file.punch(headerPosition(Place.large(slot, 0)), headerBytes);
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

  private long slotPosition(int slot) {
    return dataStart + (long) (slot % SEGMENT_SLOTS) * slotBytes;
  }

  private static String name(int segment) {
    return "%s%06d".formatted(DiskFormat.SEGMENTS, segment);
  }

  private static long roundUp(long value, int unit) {
    return (value + unit - 1) / unit * unit;
  }
}
