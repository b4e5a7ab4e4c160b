package io.blockring.demo;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.origin.Origin;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * What the demo reads, and how it verifies each byte. Safe for many threads.
 *
 * @param entries the largest first
 */
record DemoFiles(List<Entry> entries, Verifier verifier) {
  private static final Duration DEADLINE = Duration.ofSeconds(60);
  private static final int MAX_FILES = 1_000;

  DemoFiles {
    entries = entries.stream().sorted(Comparator.comparingLong(Entry::size).reversed()).toList();
  }

  /**
   * @param key below the volume, without a leading slash
   */
  record Entry(String key, long size) {}

  /** Compares what a cache returned with what must be there. */
  interface Verifier {
    /**
     * @return null when every byte is right
     */
    @Nullable String problem(Entry entry, long offset, ByteBuffer bytes) throws IOException;
  }

  private record Range(String key, long offset, int length) {}

  /** Samples are verified by what they say of themselves. */
  static DemoFiles of(SampleFiles samples, List<SampleFile> stored) {
    return new DemoFiles(
        stored.stream().map(file -> new Entry(file.path(), file.size())).toList(),
        (entry, offset, bytes) -> samples.verify(samples.file(entry.key()), offset, bytes));
  }

  /**
   * The first files by name of the user's own bucket or directory that fit the limits. It is asked
   * itself, past the cache, once for each range; of what it said the checksum is remembered.
   */
  static DemoFiles of(Origin origin, long limitBytes, String where) throws IOException {
    Map<Range, Long> checksums = new ConcurrentHashMap<>();
    return new DemoFiles(
        cut(list(origin), limitBytes, where),
        (entry, offset, bytes) -> {
          Range range = new Range(entry.key(), offset, bytes.remaining());
          Long expected = checksums.get(range);
          if (expected == null) {
            expected = checksum(read(origin, range));
            checksums.put(range, expected);
          }
          return expected == checksum(bytes.duplicate()) ? null : range + " is not as in " + where;
        });
  }

  /** Leaves out empty files, and each file that would take the total over the limit. */
  static List<Entry> cut(List<Entry> all, long bytes, String where) throws IOException {
    List<Entry> taken = new ArrayList<>();
    long left = bytes;
    for (Entry entry : all) {
      if (taken.size() < MAX_FILES && entry.size() > 0 && entry.size() <= left) {
        taken.add(entry);
        left -= entry.size();
      }
    }
    if (taken.isEmpty()) {
      throw new IOException(
          where + " has " + all.size() + " files, none between 1 and " + bytes + " bytes to read");
    }
    return taken;
  }

  private static List<Entry> list(Origin origin) throws IOException {
    List<Entry> all = new ArrayList<>();
    try {
      String after = "";
      do {
        ListPage page = origin.list(new ListPage.Query("", "", after, MAX_FILES), deadlineNanos());
        page.entries().forEach(entry -> all.add(new Entry(entry.name(), entry.size())));
        after = page.nextStartAfter();
      } while (!after.isEmpty() && all.size() < MAX_FILES);
      return all;
    } catch (OriginException e) {
      throw new IOException("the files cannot be listed: " + e.getMessage(), e);
    }
  }

  private static ByteBuffer read(Origin origin, Range range) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(range.length());
    try {
      ObjectMetadata object = origin.head(range.key(), deadlineNanos());
      try (Origin.Body body =
          origin.getRange(
              range.key(),
              Objects.requireNonNull(object.identity(), "samples have a strong identity"),
              object.size(),
              range.offset(),
              range.length(),
              deadlineNanos())) {
        while (bytes.hasRemaining() && body.read(bytes) >= 0) {}
      }
      return bytes.flip();
    } catch (OriginException e) {
      throw new IOException("past the cache: " + range + ": " + e.getMessage(), e);
    }
  }

  private static long deadlineNanos() {
    return System.nanoTime() + DEADLINE.toNanos();
  }

  private static long checksum(ByteBuffer bytes) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes);
    return checksum.getValue();
  }

  static long bytes(List<Entry> entries) {
    return entries.stream().mapToLong(Entry::size).sum();
  }
}
