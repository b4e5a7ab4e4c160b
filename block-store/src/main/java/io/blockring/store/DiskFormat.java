package io.blockring.store;

import io.blockring.store.disk.Directory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A disk's id and layout: its file {@code format}. The id moves with the disk, so that it may be
 * mounted elsewhere and keeps its blocks.
 *
 * @param segmentExtents the extents of one file, chosen when the disk is first used
 */
record DiskFormat(long diskId, int extentBytes, int segmentExtents) {
  static final String FILE = "format";
  static final String INDEX = "index.log";
  static final String NEW_INDEX = "index.new";
  static final String SEGMENTS = "segment-";

  private static final Logger LOG = LoggerFactory.getLogger(DiskFormat.class);
  private static final String CHECKSUM = "crc32c ";
  private static final int MAX_BYTES = 4096;

  /** The possible extents of one file: the powers of two from 512 to 65,536. */
  private static final List<Integer> SEGMENT_EXTENTS =
      IntStream.rangeClosed(9, 16).mapToObj(bits -> 1 << bits).toList();

  /**
   * Reads a disk's format. If this build cannot use it, the store logs why and starts empty.
   *
   * @param diskBytes the most that the store may ever hold here; it sizes the files of a new store
   */
  static DiskFormat openOrReset(Directory directory, int extentBytes, long diskBytes)
      throws IOException {
    Optional<DiskFormat> found = read(directory.path(), extentBytes);
    if (found.isPresent()) {
      return found.get();
    }
    reset(directory.path());
    int segmentExtents =
        SEGMENT_EXTENTS.stream()
            .filter(extents -> diskBytes / extentBytes / extents < StoreSettings.FILES_PER_DISK)
            .findFirst()
            .orElse(SEGMENT_EXTENTS.getLast());
    DiskFormat fresh = new DiskFormat(new SecureRandom().nextLong(), extentBytes, segmentExtents);
    fresh.write(directory);
    return fresh;
  }

  /** See {@link StoreSettings#segmentFiles}. A format that cannot be used gets replaced. */
  static long segmentFiles(Path directory, int extentBytes, long budgetBytes) {
    long extents = budgetBytes / extentBytes;
    Path file = directory.resolve(FILE);
    long whenNew = Math.min(extents / SEGMENT_EXTENTS.getFirst(), StoreSettings.FILES_PER_DISK);
    try {
      return Files.isRegularFile(file) && Files.size(file) <= MAX_BYTES
          ? parse(Files.readString(file, StandardCharsets.ISO_8859_1), extentBytes)
              .map(format -> Math.ceilDiv(extents, format.segmentExtents))
              .orElse(whenNew)
          : whenNew;
    } catch (IOException e) {
      return whenNew; // The disk reports its trouble when it is opened.
    }
  }

  private static Optional<DiskFormat> read(Path directory, int extentBytes) throws IOException {
    Path file = directory.resolve(FILE);
    if (!Files.exists(file)) {
      LOG.info("{}: no block store here yet, starting empty", directory);
      return Optional.empty();
    }
    if (Files.size(file) > MAX_BYTES) {
      return startEmpty(file, "has " + Files.size(file) + " bytes, at most " + MAX_BYTES);
    }
    String text = Files.readString(file, StandardCharsets.ISO_8859_1);
    int end = text.lastIndexOf(CHECKSUM);
    if (end < 0 || !text.substring(end).equals(checksumLine(text.substring(0, end)))) {
      return startEmpty(file, "is damaged: its checksum differs");
    }
    String version =
        text.lines().filter(line -> line.startsWith("format ")).findAny().orElse("no format");
    if (!version.equals("format " + BlockHeader.VERSION)) {
      return startEmpty(
          file,
          "has "
              + version
              + ", and this version of Blockring reads only format "
              + BlockHeader.VERSION);
    }
    return parse(text, extentBytes)
        .or(() -> startEmpty(file, "says\n" + text + "but extents have " + extentBytes + " bytes"));
  }

  private static Optional<DiskFormat> parse(String text, int extentBytes) {
    return SEGMENT_EXTENTS.stream()
        .map(extents -> new DiskFormat(idIn(text), extentBytes, extents))
        .filter(format -> format.text().equals(text))
        .findAny();
  }

  private static Optional<DiskFormat> startEmpty(Path file, String why) {
    LOG.warn("{} {}; the disk starts empty, and its blocks are fetched again", file, why);
    return Optional.empty();
  }

  private static long idIn(String text) {
    for (String line : text.lines().toList()) {
      if (line.matches("disk [0-9a-f]{16}")) {
        return HexFormat.fromHexDigitsToLong(line, 5, 21);
      }
    }
    return 0;
  }

  /** The keys say "slot" for an extent: they are older than that word, and disks carry them. */
  private String text() {
    String head =
        "blockring block store\nformat %d\ndisk %016x\nslot-bytes %d\nsegment-slots %d\n"
            .formatted(BlockHeader.VERSION, diskId, extentBytes, segmentExtents);
    return head + checksumLine(head);
  }

  private static String checksumLine(String head) {
    byte[] bytes = head.getBytes(StandardCharsets.ISO_8859_1);
    return CHECKSUM + "%08x\n".formatted(BlockHeader.crc(ByteBuffer.wrap(bytes), bytes.length));
  }

  private void write(Directory directory) throws IOException {
    String temporary = FILE + ".new";
    Files.writeString(
        directory.path().resolve(temporary),
        text(),
        StandardCharsets.ISO_8859_1,
        StandardOpenOption.CREATE,
        StandardOpenOption.TRUNCATE_EXISTING,
        StandardOpenOption.SYNC);
    directory.rename(temporary, FILE);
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
