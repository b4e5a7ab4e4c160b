package io.blockring.mount.tree;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * All inodes that the kernel knows, each with its number of look-ups. The table is a mapped file:
 * an inode costs about 120 bytes plus its path, and the next daemon finds the inode again. An id is
 * a serial number in the upper half and the record's address in the lower half. Safe for many
 * threads.
 */
public final class InodeTable {
  public static final long ROOT = 1;

  /** The address of the first record, which holds the last serial number. */
  private static final int COUNTER = 1;

  // Offsets in an inode's record. Other records have 0 at SERIAL.
  private static final int SERIAL = 0;
  private static final int NEXT_IN_CHAIN = 4;
  private static final int LOOKUPS = 8;
  private static final int MODIFIED_MILLIS = 16;
  private static final int IDENTITY = 24;
  private static final int VOLUME_ID = 28;
  private static final int NEXT_IN_FOLDER = 36;
  private static final int PREVIOUS_IN_FOLDER = 40;
  private static final int KEPT_UNTIL_NANOS = 44;
  private static final int IS_KEPT = 52;
  private static final int IS_RETIRED = 53;
  // The rest is the inode's name: size (-1 for a directory), seconds, "volume/key\0etag".
  private static final int SIZE = 54;
  private static final int SECONDS = 62;
  private static final int TEXT = 70;

  // Values at IDENTITY. Any other value is the address of a record with the identity's text.
  // A directory has no identity. After a rename, that record has its new text.
  private static final int UNBOUND = 0;
  private static final int BOUND_TO_ETAG = -1;

  /** The bits of LOOKUPS from this one on count the open handles in a writable mount. */
  private static final long HANDLE = 1L << 43;

  private static final Stamp OF_DIRECTORY = new Stamp("", -1, 0);

  private final Inode.Directory root;

  @GuardedBy("this")
  private final RecordFile records;

  @GuardedBy("this")
  private int[] chainsByName = new int[1024];

  /** These chains are linked both ways, because a folder can have millions of inodes. */
  @GuardedBy("this")
  private final int[] chainsByFolder = new int[1 << 16];

  @GuardedBy("this")
  private int size;

  /**
   * Opens a table, with a root that is never forgotten.
   *
   * @param file is loaded if it exists; null for a table that ends with this process
   * @throws java.io.UncheckedIOException when the file cannot be read or written
   */
  public InodeTable(String volume, String prefix, @Nullable Path file) {
    this.root = new Inode.Directory(ROOT, volume, prefix);
    this.records = new RecordFile(file);
    if (!records.isUsed(COUNTER)) {
      records.add(new byte[2 * Integer.BYTES]);
    }
    size = (int) inodesIn(records).count();
    rehash();
  }

  /** Returns null when the kernel never knew the inode or has forgotten it. */
  public synchronized @Nullable Inode get(long id) {
    ByteBuffer record = record(id);
    if (record == null) {
      return id == ROOT ? root : null;
    }
    return inode(id, record);
  }

  @GuardedBy("this")
  private Inode inode(long id, ByteBuffer record) {
    String text = name(record);
    int slash = text.indexOf('/');
    int end = text.indexOf('\0');
    Stamp stamp =
        new Stamp(text.substring(end + 1), record.getLong(SIZE), record.getLong(MODIFIED_MILLIS));

    return inode(id, text.substring(0, slash), text.substring(slash + 1, end), stamp);
  }

  /**
   * Returns the inode of a name in a directory, and counts one more look-up of it.
   *
   * @param keptUntilNanos until when the kernel may keep the name, by {@link System#nanoTime}
   */
  public synchronized Inode lookUp(
      Inode.Directory parent, Children.Child child, long keptUntilNanos) {
    expire(parent, child.name());
    Inode named = parent.child(child);
    Stamp stamp = Objects.requireNonNullElse(child.stamp(), OF_DIRECTORY);
    ByteBuffer wanted = newRecord(named.volume(), named.key(), stamp);
    int found = find(wanted);
    int address = found != 0 ? found : add(wanted);
    ByteBuffer record = records.get(address);
    record.putLong(LOOKUPS, record.getLong(LOOKUPS) + 1);
    // An inode keeps its first modification time: with another, tar and git would think that the
    // file changed. Only a later save of the same bytes moves it.
    if (stamp.modifiedEpochMillis() - record.getLong(MODIFIED_MILLIS) >= 1_000) {
      record.putLong(MODIFIED_MILLIS, stamp.modifiedEpochMillis());
    }
    record.putLong(KEPT_UNTIL_NANOS, keptUntilNanos).put(IS_KEPT, (byte) 1);
    Stamp first = new Stamp(stamp.etag(), stamp.size(), record.getLong(MODIFIED_MILLIS));
    return inode((long) record.getInt(SERIAL) << 32 | address, named.volume(), named.key(), first);
  }

  /** Notes that a name in the kernel no longer leads to any of the inodes that it has had. */
  public synchronized void expire(Inode.Directory parent, String name) {
    String path = parent.path() + name;
    for (int address = chainsByName[chain(path)]; address != 0; ) {
      ByteBuffer record = records.get(address);
      if (path(record).equals(path)) {
        record.put(IS_KEPT, (byte) 0);
      }
      address = record.getInt(NEXT_IN_CHAIN);
    }
  }

  /** Visits the names in a directory that the kernel may still keep, with the table locked. */
  public synchronized void forEachKept(
      Inode.Directory parent, long nowNanos, Consumer<Children.Child> visitor) {
    String folder = parent.path();
    for (int address = chainsByFolder[folderChain(folder)]; address != 0; ) {
      ByteBuffer record = records.get(address);
      if (record.get(IS_KEPT) != 0 && record.getLong(KEPT_UNTIL_NANOS) - nowNanos > 0) {
        String path = path(record);
        if (path.startsWith(folder) && path.indexOf('/', folder.length()) < 0) {
          Stamp stamp = inode(0, record) instanceof Inode.File file ? file.stamp() : null;
          boolean isLink = name(record).startsWith(ObjectName.LINK_SUFFIX, path.length());
          visitor.accept(new Children.Child(path.substring(folder.length()), stamp, isLink));
        }
      }
      address = record.getInt(NEXT_IN_FOLDER);
    }
  }

  /**
   * Notes that the kernel has dropped this number of look-ups.
   *
   * @return whether these were the inode's last look-ups
   */
  public synchronized boolean forget(long id, long lookups) {
    ByteBuffer record = record(id);
    if (record == null) {
      return false;
    }
    if (record.getLong(LOOKUPS) % HANDLE > lookups) {
      record.putLong(LOOKUPS, record.getLong(LOOKUPS) - lookups);
      return false;
    }
    unlink((int) id);
    unlinkFromFolder(record);
    records.remove((int) id);
    if (record.getInt(IDENTITY) > 0) {
      records.remove(record.getInt(IDENTITY));
    }
    size--;
    return true;
  }

  /**
   * Makes the next look-up of this file's name create a new inode, even if ETag, size and time are
   * the same.
   */
  public synchronized void retire(Inode.File file) {
    ByteBuffer record = record(file.id());
    if (record != null) {
      record.put(IS_RETIRED, (byte) 1);
    }
  }

  /**
   * Binds an inode to the version that an open found. The first open decides.
   *
   * @return false when the object is another version than the inode's
   */
  public synchronized boolean bind(Inode.File file, OpenObject object) {
    ByteBuffer record = record(file.id());
    Version version = object.version();
    if (record == null || version == null || !file.stamp().matches(Stamp.of(object))) {
      return false;
    }
    Identity identity = version.identity();
    if (record.getInt(IDENTITY) == UNBOUND) {
      record.putLong(VOLUME_ID, object.volume().id().digest().low());
      record.putInt(
          IDENTITY,
          identity.equals(Identity.ofEtag(file.stamp().etag()))
              ? BOUND_TO_ETAG
              : addText(identity.toString()));
    }
    return identity.equals(identity(file, object.volume()));
  }

  /** The version that an inode is bound to; null before the inode's first open. */
  public @Nullable OpenObject bound(Inode.File file, VolumeInfo volume) {
    Identity identity = identity(file, volume);
    return identity == null ? null : file.stamp().object(volume, file.key(), identity);
  }

  /** Lets a directory and those below it keep their ids under another prefix. */
  public synchronized void rename(String volume, String from, String to) {
    if (!hasDirectory(volume, from)) {
      return; // An earlier daemon has done it.
    }
    RecordFile all = records;
    for (int address : inodesIn(all).filter(at -> all.get(at).getLong(SIZE) < 0).toArray()) {
      ByteBuffer record = records.get(address);
      String name = name(record);
      if (name.startsWith(volume + "/" + to)) {
        record.put(IS_RETIRED, (byte) 1);
      } else if (name.startsWith(volume + "/" + from)) {
        unlink(address);
        unlinkFromFolder(record);
        int before = record.getInt(IDENTITY);
        record.putInt(
            IDENTITY,
            addText(volume + "/" + to + name.substring(volume.length() + 1 + from.length())));
        if (before > 0) {
          records.remove(before);
        }
        link(address);
      }
    }
  }

  @GuardedBy("this")
  private int addText(String text) {
    return records.add(("\0".repeat(Integer.BYTES) + text).getBytes(UTF_8));
  }

  private static boolean isRenamed(ByteBuffer record) {
    return record.getLong(SIZE) == OF_DIRECTORY.size() && record.getInt(IDENTITY) > 0;
  }

  @GuardedBy("this")
  private String name(ByteBuffer record) {
    return isRenamed(record)
        ? text(records.get(record.getInt(IDENTITY)), Integer.BYTES)
        : text(record, TEXT);
  }

  /**
   * Gives the next directory with this prefix a new inode: the kernel's is dead after a removal.
   */
  public synchronized void retireDirectory(String volume, String prefix) {
    int address = find(newRecord(volume, prefix, OF_DIRECTORY));
    if (address != 0) {
      records.get(address).put(IS_RETIRED, (byte) 1);
    }
  }

  /** Counts one more look-up of an inode, if this table has it. */
  public void addLookup(long id) {
    count(id, 1);
  }

  /** Counts handles that were opened, or with a negative number released. */
  public void addHandles(long id, int more) {
    count(id, more * HANDLE);
  }

  private synchronized void count(long id, long more) {
    ByteBuffer record = record(id);
    // Version 0.3 has not counted the handles that it has opened.
    if (record != null && record.getLong(LOOKUPS) + more > 0) {
      record.putLong(LOOKUPS, record.getLong(LOOKUPS) + more);
    }
  }

  public synchronized boolean isOpen(long id) {
    ByteBuffer record = record(id);
    return record != null && record.getLong(LOOKUPS) >= HANDLE;
  }

  /** Returns the inode of a version; null unless the kernel knows it. */
  public synchronized Inode.@Nullable File find(String volume, String key, Stamp stamp) {
    int address = find(newRecord(volume, key, stamp));
    long id = address == 0 ? 0 : (long) records.get(address).getInt(SERIAL) << 32 | address;
    return get(id) instanceof Inode.File file ? file : null;
  }

  /** Returns "/volume/key/" for files and directories alike; empty for an unknown id. */
  public String pathOf(long id) {
    Inode inode = get(id);
    if (inode instanceof Inode.File file) {
      return "/" + file.volume() + "/" + file.key() + "/";
    }
    return inode instanceof Inode.Directory directory ? "/" + directory.path() : "";
  }

  /** Whether the kernel knows a directory with this prefix. */
  public synchronized boolean hasDirectory(String volume, String prefix) {
    return find(newRecord(volume, prefix, OF_DIRECTORY)) != 0;
  }

  /** An identity means nothing after the volume's name was given to another origin. */
  private synchronized @Nullable Identity identity(Inode.File file, VolumeInfo volume) {
    ByteBuffer record = record(file.id());
    int identity =
        record == null || record.getLong(VOLUME_ID) != volume.id().digest().low()
            ? UNBOUND
            : record.getInt(IDENTITY);
    return switch (identity) {
      case UNBOUND -> null;
      case BOUND_TO_ETAG -> Identity.ofEtag(file.stamp().etag());
      default -> Identity.parse(text(records.get(identity), Integer.BYTES));
    };
  }

  private static ByteBuffer newRecord(String volume, String key, Stamp stamp) {
    byte[] text = (volume + "/" + key + "\0" + stamp.etag()).getBytes(UTF_8);
    return ByteBuffer.allocate(TEXT + text.length)
        .putLong(MODIFIED_MILLIS, stamp.modifiedEpochMillis())
        .putLong(SIZE, stamp.size())
        .putLong(SECONDS, stamp.modifiedEpochSeconds())
        .put(TEXT, text);
  }

  /** The address of the inode with this name, else 0. */
  @GuardedBy("this")
  private int find(ByteBuffer wanted) {
    for (int address = chainsByName[chain(path(wanted))]; address != 0; ) {
      ByteBuffer record = records.get(address);
      if (record.get(IS_RETIRED) == 0
          && (isRenamed(record)
              ? name(record).equals(name(wanted))
              : record.position(SIZE).equals(wanted.position(SIZE)))) {
        return address;
      }
      address = record.getInt(NEXT_IN_CHAIN);
    }
    return 0;
  }

  @GuardedBy("this")
  @SuppressWarnings("ByteBufferBackingArray") // The buffer covers its whole array.
  private int add(ByteBuffer wanted) {
    ByteBuffer counter = records.get(COUNTER);
    int serial = counter.getInt(Integer.BYTES) % Integer.MAX_VALUE + 1;
    counter.putInt(Integer.BYTES, serial);
    int address = records.add(wanted.putInt(SERIAL, serial).array());
    link(address);
    if (++size > chainsByName.length) {
      rehash();
    }
    return address;
  }

  @GuardedBy("this")
  private void rehash() {
    chainsByName = new int[Math.max(chainsByName.length, 4 * size) | 1];
    Arrays.fill(chainsByFolder, 0);
    for (var all = inodesIn(records).iterator(); all.hasNext(); ) {
      link(all.nextInt());
    }
  }

  @GuardedBy("this")
  private void link(int address) {
    ByteBuffer record = records.get(address);
    String path = path(record);
    record.putInt(NEXT_IN_CHAIN, chainsByName[chain(path)]);
    chainsByName[chain(path)] = address;
    int next = chainsByFolder[folderChain(path)];
    record.putInt(NEXT_IN_FOLDER, next).putInt(PREVIOUS_IN_FOLDER, 0);
    if (next != 0) {
      records.get(next).putInt(PREVIOUS_IN_FOLDER, address);
    }
    chainsByFolder[folderChain(path)] = address;
  }

  @GuardedBy("this")
  private void unlinkFromFolder(ByteBuffer record) {
    int next = record.getInt(NEXT_IN_FOLDER);
    int previous = record.getInt(PREVIOUS_IN_FOLDER);
    if (next != 0) {
      records.get(next).putInt(PREVIOUS_IN_FOLDER, previous);
    }
    if (previous != 0) {
      records.get(previous).putInt(NEXT_IN_FOLDER, next);
    } else {
      chainsByFolder[folderChain(path(record))] = next;
    }
  }

  @GuardedBy("this")
  private void unlink(int address) {
    int chain = chain(path(records.get(address)));
    int next = records.get(address).getInt(NEXT_IN_CHAIN);
    if (chainsByName[chain] == address) {
      chainsByName[chain] = next;
      return;
    }
    ByteBuffer before = records.get(chainsByName[chain]);
    while (before.getInt(NEXT_IN_CHAIN) != address) {
      before = records.get(before.getInt(NEXT_IN_CHAIN));
    }
    before.putInt(NEXT_IN_CHAIN, next);
  }

  @GuardedBy("this")
  private int chain(String path) {
    return Math.floorMod(Children.hash(path), chainsByName.length);
  }

  /** Returns the chain of the folder that ends at the path's last slash. */
  @GuardedBy("this")
  private int folderChain(String path) {
    String folder = path.substring(0, path.lastIndexOf('/') + 1);
    return Math.floorMod(Children.hash(folder), chainsByFolder.length);
  }

  /** Returns "volume/key". A directory's path has no slash at its end. */
  @GuardedBy("this")
  private String path(ByteBuffer record) {
    String text = name(record);
    int end = text.indexOf('\0');
    return text.charAt(end - 1) == '/'
        ? text.substring(0, end - 1)
        : Children.shown(text.substring(0, end));
  }

  @GuardedBy("this")
  private @Nullable ByteBuffer record(long id) {
    ByteBuffer record = id >> 32 > 0 && records.isUsed((int) id) ? records.get((int) id) : null;
    return record != null && record.getInt(SERIAL) == id >>> 32 ? record : null;
  }

  private static IntStream inodesIn(RecordFile records) {
    return records.slots().filter(at -> records.isUsed(at) && records.get(at).getInt(SERIAL) != 0);
  }

  private static Inode inode(long id, String volume, String key, Stamp stamp) {
    return stamp.size() == OF_DIRECTORY.size()
        ? new Inode.Directory(id, volume, key)
        : new Inode.File(id, volume, key, stamp);
  }

  private static String text(ByteBuffer record, int from) {
    byte[] bytes = new byte[record.limit() - from];
    record.get(from, bytes);
    return new String(bytes, UTF_8);
  }
}
