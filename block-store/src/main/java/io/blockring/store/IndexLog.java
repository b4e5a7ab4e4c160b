package io.blockring.store;

import static io.blockring.store.ExtentFiles.EXTENT_BYTES;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.Crcs;
import io.blockring.store.disk.Directory;
import io.blockring.store.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The index as a file: records are added in memory, in the order in which the table changed, and
 * written in whole pages. Lock order: this log's monitor (to write the file) before the table's (to
 * add a record).
 */
final class IndexLog {

  /** Gives out the table's committed blocks, as {@link BlockTable#copyCommitted} does. */
  interface Snapshot {
    int copy(int firstExtent, int enough, Consumer<IndexRecord> target);
  }

  private static final Logger LOG = LoggerFactory.getLogger(IndexLog.class);

  /** The blocks that are copied in one hold of the table's monitor, in tens of microseconds. */
  private static final int COPIED_PER_BATCH = 2048;

  private final Directory directory;
  private final DiskFormat format;
  private final Object table;

  private final List<IndexRecord> pending = new ArrayList<>();

  /** What was added since a rewrite began. */
  @GuardedBy("table")
  private @Nullable List<IndexRecord> sinceRewrite;

  private DiskFile file;
  private volatile long endBytes;

  /** Whether records were lost on the way to the file, so that it must be rewritten. */
  private volatile boolean isIncomplete;

  /** Opens the index and passes on all its records, oldest first. */
  IndexLog(Directory directory, DiskFormat format, Object table, Consumer<IndexRecord> records)
      throws IOException {
    this.directory = directory;
    this.format = format;
    this.table = table;
    Files.deleteIfExists(directory.path().resolve(DiskFormat.NEW_INDEX));
    this.file = DiskFile.open(directory.path().resolve(DiskFormat.INDEX));
    try {
      readAll(records);
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /** How many blocks the index of a disk may name, by its length. */
  static long maxBlocks(Directory directory) throws IOException {
    Path path = directory.path().resolve(DiskFormat.INDEX);
    return Files.exists(path) ? Files.size(path) / IndexPage.BYTES * IndexPage.RECORDS : 0;
  }

  /** Adds a record; the caller holds the table's monitor and has just changed the table. */
  @SuppressWarnings("GuardedBy") // The checker cannot tell that the caller's table is ours.
  void add(IndexRecord record) {
    pending.add(record);
    if (sinceRewrite != null) {
      sinceRewrite.add(record);
    }
  }

  long bytes() {
    return endBytes;
  }

  /** Has the file rewritten, because it names blocks that the table has given up. */
  void markIncomplete() {
    isIncomplete = true;
  }

  boolean isIncomplete() {
    return isIncomplete;
  }

  /**
   * Hands what was added to the kernel; durable after {@link #sync}.
   *
   * @return whether there was anything
   */
  synchronized boolean write() throws IOException {
    Iterator<IndexRecord> records = take(pending);
    if (!records.hasNext()) {
      return false;
    }
    try {
      endBytes = append(file, endBytes, records);
      return true;
    } catch (IOException e) {
      isIncomplete = true;
      throw e;
    }
  }

  /** Writers go on meanwhile. It must not overlap a {@link #rewrite}. */
  void sync() throws IOException {
    file.sync();
  }

  /**
   * Replaces the file by one without history. The table may change meanwhile: what is added after
   * the copying began is appended to the copy, and records may be replayed twice without harm.
   */
  void rewrite(Snapshot snapshot) throws IOException {
    Path path = directory.path().resolve(DiskFormat.NEW_INDEX);
    Files.deleteIfExists(path);
    DiskFile fresh = DiskFile.open(path);
    try {
      List<IndexRecord> later = new ArrayList<>();
      synchronized (table) {
        later.addAll(pending);
        sinceRewrite = later;
      }
      long end = writeSnapshot(fresh, snapshot);
      end = append(fresh, end, take(later));
      fresh.sync();
      replaceBy(fresh, end, later);
    } catch (IOException e) {
      isIncomplete = true;
      fresh.close();
      Files.deleteIfExists(path); // On a full disk it would hold the last free bytes.
      throw e;
    } finally {
      synchronized (table) {
        sinceRewrite = null;
      }
    }
  }

  void close() throws IOException {
    file.close();
  }

  private void readAll(Consumer<IndexRecord> records) throws IOException {
    long size = file.size();
    long damaged = 0;
    try (Scratch scratch = Scratch.take()) {
      ByteBuffer buffer = scratch.bytes();
      for (long at = 0; at + IndexPage.BYTES <= size; at += buffer.capacity()) {
        int length = file.read(buffer.clear(), at);
        for (int page = 0; page + IndexPage.BYTES <= length; page += IndexPage.BYTES) {
          long number = (at + page) / IndexPage.BYTES;
          if (!IndexPage.read(buffer.slice(page, IndexPage.BYTES), number, format, records)) {
            damaged++;
          }
        }
      }
    }
    endBytes = size / IndexPage.BYTES * IndexPage.BYTES;
    if (damaged > 0) {
      isIncomplete = true;
      LOG.warn(
          "{}: {} of {} pages are damaged; the blocks they name are fetched again",
          file.path(),
          damaged,
          endBytes / IndexPage.BYTES);
    }
  }

  private long writeSnapshot(DiskFile target, Snapshot snapshot) throws IOException {
    List<IndexRecord> copied = new ArrayList<>();
    long end = 0;
    int extent = 0;
    while (extent != ExtentTable.NONE) {
      extent = snapshot.copy(extent, COPIED_PER_BATCH, copied::add);
      end = append(target, end, take(copied));
    }
    return end;
  }

  private synchronized void replaceBy(DiskFile fresh, long freshEnd, List<IndexRecord> later)
      throws IOException {
    Iterator<IndexRecord> last;
    synchronized (table) {
      // Everything that is pending was also kept since the rewrite began.
      pending.clear();
      last = take(later);
    }
    long end = append(fresh, freshEnd, last);
    fresh.sync();
    directory.rename(DiskFormat.NEW_INDEX, DiskFormat.INDEX);
    DiskFile old = file;
    file = fresh;
    endBytes = end;
    isIncomplete = false;
    try {
      old.close();
    } catch (IOException e) {
      LOG.warn("{}: the replaced index could not be closed: {}", old.path(), e.getMessage());
    }
  }

  private Iterator<IndexRecord> take(List<IndexRecord> records) {
    synchronized (table) {
      List<IndexRecord> taken = new ArrayList<>(records);
      records.clear();
      return taken.iterator();
    }
  }

  private long append(DiskFile target, long from, Iterator<IndexRecord> records)
      throws IOException {
    long end = from;
    try (Scratch page = Scratch.take()) {
      for (; records.hasNext(); end += IndexPage.BYTES) {
        target.write(IndexPage.write(records, page.bytes(), end / IndexPage.BYTES, format), end);
      }
    }
    return end;
  }

  /**
   * The unit of the index file: 4 KiB with a checksum of their own, so that damage costs the
   * records of a page and no more. The layout is in docs/design/on-disk-format.md.
   */
  static final class IndexPage {
    static final int BYTES = 4096;

    private static final int MAGIC = 0x42524958;
    private static final int HEADER_BYTES = 32;
    private static final int COUNT_AT = 6;
    private static final int CRC_AT = 28;

    static final int RECORDS = (BYTES - HEADER_BYTES) / IndexRecord.BYTES;

    private IndexPage() {}

    /**
     * Writes one page at the target's start, and returns it.
     *
     * @param records the source of records, of which as many as fit are consumed
     * @param number the page's number in its file
     */
    static ByteBuffer write(
        Iterator<IndexRecord> records, ByteBuffer target, long number, DiskFormat format) {
      ByteBuffer page = target.slice(0, BYTES);
      page.putInt(MAGIC)
          .put(BlockHeader.VERSION)
          .put((byte) 0)
          .putShort((short) 0)
          .putLong(number)
          .putLong(format.diskId())
          .putInt(EXTENT_BYTES)
          .putInt(0);
      short count = 0;
      for (; count < RECORDS && records.hasNext(); count++) {
        records.next().write(page);
      }
      page.putShort(COUNT_AT, count);
      page.put(new byte[page.remaining()]);
      return page.putInt(CRC_AT, crc(page)).flip();
    }

    /**
     * Reads the page that starts at position 0 of the buffer.
     *
     * @return false, without passing on a record, when the page is damaged or belongs to another
     *     position or disk
     */
    static boolean read(
        ByteBuffer page, long number, DiskFormat format, Consumer<IndexRecord> target) {
      int count = page.getShort(COUNT_AT);
      if (page.getInt(0) != MAGIC
          || page.get(4) != BlockHeader.VERSION
          || count < 0
          || count > RECORDS
          || page.getLong(8) != number
          || page.getLong(16) != format.diskId()
          || page.getInt(24) != EXTENT_BYTES
          || page.getInt(CRC_AT) != crc(page)) {
        return false;
      }
      ByteBuffer records = page.duplicate().position(HEADER_BYTES);
      for (int i = 0; i < count; i++) {
        IndexRecord record = IndexRecord.read(records);
        if (record != null) {
          target.accept(record);
        }
      }
      return true;
    }

    /** CRC32C of the page without the field that holds it, which reads as 0 while it is made. */
    private static int crc(ByteBuffer page) {
      int stored = page.getInt(CRC_AT);
      page.putInt(CRC_AT, 0);
      int crc = Crcs.of(page.slice(0, BYTES));
      page.putInt(CRC_AT, stored);
      return crc;
    }
  }
}
