package io.blockring.warmup.listing;

import io.blockring.client.credentials.SecretFile;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.store.compression.Lz4;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.MVStoreException;
import org.jspecify.annotations.Nullable;

/**
 * All names of one volume, as an import listed them: a file that is written once and only read
 * afterwards. A row has a page of names, as the bucket sent it, so the store sees a thousandth of
 * the names. Safe for many threads.
 */
public final class ListingIndex implements AutoCloseable {
  /** A directory as origin sends larger pages than that, so they are cut into rows. */
  private static final int MAX_NAMES_IN_ROW = 1_000;

  private static final int CACHE_MEBIBYTES = 4;

  // No name sorts after a prefix followed by this but those that contain it themselves.
  static final String LAST_CHARACTER = Character.toString(Character.MAX_CODE_POINT);

  private final MVStore store;

  /**
   * The last name of each row, by its first. A listing skips directories without reading their
   * rows.
   */
  private final MVMap<String, String> lastNames;

  private final MVMap<String, byte[]> rows;

  private ListingIndex(MVStore store) {
    this.store = store;
    this.lastNames = store.openMap("last-names");
    this.rows = store.openMap("rows");
  }

  /**
   * Opens an index to read it.
   *
   * @throws IOException when the file is missing or damaged
   */
  public static ListingIndex open(Path file) throws IOException {
    try {
      return new ListingIndex(
          new MVStore.Builder()
              .fileName(file.toString())
              .readOnly()
              .cacheSize(CACHE_MEBIBYTES)
              .open());
    } catch (MVStoreException e) {
      throw new IOException("listing index " + file + " cannot be opened: " + e.getMessage(), e);
    }
  }

  /** Starts a new index. */
  static ListingIndex create(Path file) throws IOException {
    SecretFile.recreate(file);
    try {
      return new ListingIndex(
          new MVStore.Builder().fileName(file.toString()).cacheSize(CACHE_MEBIBYTES).open());
    } catch (MVStoreException e) {
      throw new IOException("listing index " + file + " cannot be written: " + e.getMessage(), e);
    }
  }

  /** Adds consecutive names in key order. No other call may add a name between them. */
  void add(List<ListPage.Entry> names) throws IOException {
    for (int from = 0; from < names.size(); from += MAX_NAMES_IN_ROW) {
      List<ListPage.Entry> row =
          names.subList(from, Math.min(names.size(), from + MAX_NAMES_IN_ROW));
      String key = key(row.getFirst().name());
      try {
        rows.put(key, encode(row));
        lastNames.put(key, row.getLast().name());
      } catch (MVStoreException e) {
        throw unwritable(e);
      }
    }
  }

  /**
   * Writes what is left, and closes.
   *
   * @throws IOException when the file lacks anything: the store writes behind, and a file without
   *     its end would open as one with fewer names
   */
  void finish() throws IOException {
    try {
      store.close();
    } catch (MVStoreException e) {
      throw unwritable(e);
    }
    MVStoreException behind = store.getPanicException();
    if (behind != null) {
      throw unwritable(behind);
    }
  }

  /** Names the cause, such as a full disk; the store's own message only says which write failed. */
  private IOException unwritable(MVStoreException e) {
    MVStoreException first = store.getPanicException();
    Throwable cause = first == null ? e : first;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return new IOException("the listing index cannot be written: " + cause.getMessage(), e);
  }

  /** The store compares strings by their UTF-16 characters: this makes each a byte of UTF-8. */
  private static String key(String name) {
    return new String(name.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }

  private static String name(String key) {
    return new String(key.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
  }

  private static byte[] encode(List<ListPage.Entry> row) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(128 * row.size());
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeInt(row.size());
    for (ListPage.Entry entry : row) {
      out.writeUTF(entry.name());
      out.writeLong(entry.size());
      out.writeUTF(entry.etag());
      out.writeLong(entry.lastModifiedEpochMillis());
      out.writeUTF(entry.storageClass());
    }
    // The identities follow the entries, and only if an ETag does not imply one of them.
    if (row.stream().anyMatch(entry -> !entry.identityText().isEmpty())) {
      for (ListPage.Entry entry : row) {
        out.writeUTF(entry.identityText());
      }
    }
    ByteBuffer plain = ByteBuffer.wrap(bytes.toByteArray());
    ByteBuffer packed = ByteBuffer.allocate(4 + Lz4.maxCompressedBytes(plain.remaining()));
    packed.putInt(plain.remaining());
    Lz4.compress(plain, packed);
    return Arrays.copyOf(packed.array(), packed.position());
  }

  private List<ListPage.Entry> row(String key) {
    byte[] packed = rows.get(key);
    if (packed == null) {
      throw new IllegalStateException("it has lost the names from '" + name(key) + "' on");
    }
    ByteBuffer source = ByteBuffer.wrap(packed);
    ByteBuffer plain = ByteBuffer.allocate(source.getInt());
    try {
      Lz4.decompress(source, plain);
      DataInputStream in = new DataInputStream(new ByteArrayInputStream(plain.array()));
      int count = in.readInt();
      List<ListPage.Entry> row = new ArrayList<>(count);
      for (int i = 0; i < count; i++) {
        row.add(
            new ListPage.Entry(
                in.readUTF(), false, in.readLong(), in.readUTF(), in.readLong(), in.readUTF()));
      }
      for (int i = 0; in.available() > 0; i++) {
        row.set(i, row.get(i).withIdentityText(in.readUTF()));
      }
      return row;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns one page of names; see {@link io.blockring.origin.Origin#list}.
   *
   * @throws IOException when the file is damaged or was closed meanwhile
   */
  public ListPage list(String prefix, String delimiter, String startAfter, int maxKeys)
      throws IOException {
    try {
      // An interrupt while a thread reads closes the file for all; nobody interrupts this thread.
      return CompletableFuture.supplyAsync(
              () -> page(prefix, delimiter, startAfter, maxKeys), Thread::startVirtualThread)
          .join();
    } catch (CompletionException e) {
      throw new IOException("the listing index cannot be read: " + e.getCause(), e);
    }
  }

  private ListPage page(String prefix, String delimiter, String startAfter, int maxKeys) {
    List<ListPage.Entry> page = new ArrayList<>();
    String last = startAfter;
    String from = KeyOrder.UTF_8.compare(prefix, startAfter) > 0 ? prefix : startAfter;
    for (String row = rowOf(from); row != null; row = nextRow(row, from)) {
      for (ListPage.Entry entry : folded(row, prefix, delimiter)) {
        if (KeyOrder.UTF_8.compare(entry.name(), from) < 0) {
          continue;
        }
        if (!entry.name().startsWith(prefix)) {
          return new ListPage(page, "");
        }
        if (KeyOrder.UTF_8.compare(entry.name(), last) > 0) {
          if (page.size() == maxKeys) {
            return new ListPage(page, last);
          }
          page.add(entry);
          last = entry.name();
        }
        if (entry.isPrefix()) {
          from = entry.name() + LAST_CHARACTER;
        }
      }
    }
    return new ListPage(page, "");
  }

  private @Nullable String rowOf(String name) {
    String row = lastNames.floorKey(key(name));
    return row == null ? lastNames.firstKey() : row;
  }

  /** Passes over rows that have nothing from this name on. */
  private @Nullable String nextRow(String row, String from) {
    String next = lastNames.higherKey(row);
    String last = next == null ? null : lastNames.get(next);
    boolean isBefore = last != null && KeyOrder.UTF_8.compare(last, from) < 0;
    return isBefore ? lastNames.floorKey(key(from)) : next;
  }

  /** Returns a row's names, each folded into its directory. A directory may appear many times. */
  private List<ListPage.Entry> folded(String row, String prefix, String delimiter) {
    if (delimiter.isEmpty()) {
      return row(row);
    }
    ListPage.Entry first = directory(name(row), prefix, delimiter);
    String last = lastNames.get(row);
    if (first != null && last != null && first.equals(directory(last, prefix, delimiter))) {
      return List.of(first);
    }
    List<ListPage.Entry> folded = new ArrayList<>();
    for (ListPage.Entry entry : row(row)) {
      ListPage.Entry directory = directory(entry.name(), prefix, delimiter);
      folded.add(directory == null ? entry : directory);
    }
    return folded;
  }

  private static ListPage.@Nullable Entry directory(String name, String prefix, String delimiter) {
    int end = name.indexOf(delimiter, prefix.length());
    return end < 0
        ? null
        : new ListPage.Entry(name.substring(0, end + delimiter.length()), true, 0, "", 0);
  }

  /** Returns all names in key order. */
  Iterator<ListPage.Entry> names() {
    return lastNames.keySet().stream().flatMap(row -> row(row).stream()).iterator();
  }

  /** Returns the first name of each row. These lie about equally far apart. */
  List<String> places() {
    return lastNames.keyList().stream().map(ListingIndex::name).toList();
  }

  /** Returns the approximate size of the file while it is written. */
  long fileBytes() {
    return store.getFileStore().size();
  }

  /** Closes the file. Reads that are under way end with an {@link IOException}. */
  @Override
  public void close() {
    store.close();
  }
}
