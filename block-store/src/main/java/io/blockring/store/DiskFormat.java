package io.blockring.store;

import static io.blockring.store.ExtentFiles.EXTENT_BYTES;

import io.blockring.client.host.DurableFile;
import io.blockring.client.names.Crcs;
import io.blockring.store.disk.Directory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A disk's id and layout: its file {@code format}. The id moves with the disk, so that it may be
 * mounted elsewhere and keeps its blocks.
 *
 * @param segmentExtents the extents of one file, chosen when the disk is first used
 */
record DiskFormat(long diskId, int segmentExtents) {
  static final String FILE = "format";
  static final String INDEX = "index.log";
  static final String NEW_INDEX = "index.new";
  static final String SEGMENTS = "segment-";

  private static final Logger LOG = LoggerFactory.getLogger(DiskFormat.class);
  private static final Pattern ID = Pattern.compile("disk ([0-9a-f]{16})");
  private static final int MAX_BYTES = 4096;

  /** The possible extents of one file: the powers of two from 512 to 65,536. */
  private static final List<Integer> SEGMENT_EXTENTS =
      IntStream.rangeClosed(9, 16).mapToObj(bits -> 1 << bits).toList();

  /**
   * Reads a disk's format. If this build cannot use it, the store logs why and starts empty.
   *
   * @param diskBytes the most that the store may ever hold here; it sizes the files of a new store
   */
  static DiskFormat openOrReset(Directory directory, long diskBytes) throws IOException {
    Path file = directory.path().resolve(FILE);
    Optional<DiskFormat> found = read(file);
    if (found.isPresent()) {
      return found.get();
    }
    if (Files.exists(file)) {
      LOG.warn(
          "{} is damaged or not of format {}; the disk starts empty, and its blocks are fetched again",
          file,
          BlockHeader.VERSION);
    }
    reset(directory.path());
    int segmentExtents =
        SEGMENT_EXTENTS.stream()
            .filter(extents -> diskBytes / EXTENT_BYTES / extents < StoreSettings.FILES_PER_DISK)
            .findFirst()
            .orElse(SEGMENT_EXTENTS.getLast());
    DiskFormat fresh = new DiskFormat(new SecureRandom().nextLong(), segmentExtents);
    DurableFile.replace(file, fresh.text().getBytes(StandardCharsets.ISO_8859_1));
    return fresh;
  }

  /** See {@link StoreSettings#segmentFiles}. A format that cannot be used gets replaced. */
  static long segmentFiles(Path directory, long budgetBytes) {
    long extents = budgetBytes / EXTENT_BYTES;
    Path file = directory.resolve(FILE);
    long whenNew = Math.min(extents / SEGMENT_EXTENTS.getFirst(), StoreSettings.FILES_PER_DISK);
    try {
      return read(file).map(format -> Math.ceilDiv(extents, format.segmentExtents)).orElse(whenNew);
    } catch (IOException e) {
      return whenNew; // The disk reports its trouble when it is opened.
    }
  }

  /** Returns the format whose text the file has exactly, with its checksum. */
  private static Optional<DiskFormat> read(Path file) throws IOException {
    boolean isRead = Files.exists(file) && Files.size(file) <= MAX_BYTES;
    String text = isRead ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
    Matcher id = ID.matcher(text);
    long diskId = id.find() ? HexFormat.fromHexDigitsToLong(id.group(1)) : 0;
    return SEGMENT_EXTENTS.stream()
        .map(extents -> new DiskFormat(diskId, extents))
        .filter(format -> format.text().equals(text))
        .findAny();
  }

  /** The keys say "slot" for an extent: they are older than that word, and disks carry them. */
  private String text() {
    String head =
        "blockring block store\nformat %d\ndisk %016x\nslot-bytes %d\nsegment-slots %d\n"
            .formatted(BlockHeader.VERSION, diskId, EXTENT_BYTES, segmentExtents);
    int crc = Crcs.of(StandardCharsets.ISO_8859_1.encode(head));
    return head + "crc32c %08x\n".formatted(crc);
  }

  /** Removes the store's own files; whatever else lies there is not ours. */
  private static void reset(Path directory) throws IOException {
    Files.deleteIfExists(directory.resolve(INDEX));
    Files.deleteIfExists(directory.resolve(NEW_INDEX));
    try (DirectoryStream<Path> segments =
        Files.newDirectoryStream(directory, SEGMENTS + "[0-9][0-9][0-9][0-9][0-9][0-9]")) {
      for (Path segment : segments) {
        Files.delete(segment);
      }
    }
  }
}
