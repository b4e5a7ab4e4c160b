package io.blockring.mount.tree;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.Identity;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * All inodes that the kernel knows, each with its number of look-ups. The table is a mapped file:
 * an inode costs about 100 bytes plus its path, and the next daemon finds the inode again. An id is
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
  private static final int IS_RETIRED = 36;
  // The rest is the inode's name: size (-1 for a directory), seconds, "volume/key\0etag".
  private static final int SIZE = 37;
  private static final int SECONDS = 45;
  private static final int TEXT = 53;

  // Values at IDENTITY. Any other value is the address of a record with the identity's text.
  private static final int UNBOUND = 0;
  private static final int BOUND_TO_ETAG = -1;

  private static final Stamp OF_DIRECTORY = new Stamp("", -1, 0, 0);

  private final Inode.Directory root;

  @GuardedBy("this")
  private final RecordFile records;

  @GuardedBy("this")
  private int[] chainsByName = new int[1024];

  @GuardedBy("this")
  private int size;

  /**
   * Opens a table, with a root that is never forgotten.
   *
   * @param file is loaded if it exists; null for a table that ends with this process
   * @throws java.io.UncheckedIOException when the file cannot be read or written
   */
  @SuppressWarnings("GuardedBy") // The lambda runs before the table is shared.
  public InodeTable(String volume, String prefix, @Nullable Path file) {
    this.root = new Inode.Directory(ROOT, volume, prefix);
    this.records = new RecordFile(file);
    if (!records.isUsed(COUNTER)) {
      records.add(new byte[2 * Integer.BYTES]);
    }
    records.forEachSlot(address -> size += isInode(address) ? 1 : 0);
    rehash();
  }

  /** Returns null when the kernel never knew the inode or has forgotten it. */
  public synchronized @Nullable Inode get(long id) {
    ByteBuffer record = record(id);
    if (record == null) {
      return id == ROOT ? root : null;
    }
    String text = text(record, TEXT);
    int slash = text.indexOf('/');
    int end = text.indexOf('\0');
    Stamp stamp =
        new Stamp(
            text.substring(end + 1),
            record.getLong(SIZE),
            record.getLong(SECONDS),
            record.getLong(MODIFIED_MILLIS));
    return inode(id, text.substring(0, slash), text.substring(slash + 1, end), stamp);
  }

  /** Returns the inode of a name in a directory, and counts one more look-up of it. */
  public Inode lookUp(Inode.Directory parent, Children.Child child) {
    return switch (parent.child(child)) {
      case Inode.Directory directory ->
          lookUp(directory.volume(), directory.prefix(), OF_DIRECTORY);
      case Inode.File file -> lookUp(file.volume(), file.key(), file.stamp());
    };
  }

  private synchronized Inode lookUp(String volume, String key, Stamp stamp) {
    ByteBuffer wanted = newRecord(volume, key, stamp);
    int found = find(wanted);
    int address = found != 0 ? found : add(wanted);
    ByteBuffer record = records.get(address);
    record.putLong(LOOKUPS, record.getLong(LOOKUPS) + 1);
    // An inode keeps its first modification time: with another, tar and git would think that the
    // file changed.
    long millis = record.getLong(MODIFIED_MILLIS);
    Stamp first = new Stamp(stamp.etag(), stamp.size(), stamp.modifiedEpochSeconds(), millis);
    return inode((long) record.getInt(SERIAL) << 32 | address, volume, key, first);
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
    record.putLong(LOOKUPS, record.getLong(LOOKUPS) - lookups);
    if (record.getLong(LOOKUPS) > 0) {
      return false;
    }
    unlink((int) id);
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
              : records.add(("\0".repeat(Integer.BYTES) + identity).getBytes(UTF_8)));
    }
    return identity.equals(identity(file, object.volume()));
  }

  /** The version that an inode is bound to; null before the inode's first open. */
  public @Nullable OpenObject bound(Inode.File file, VolumeInfo volume) {
    Identity identity = identity(file, volume);
    return identity == null ? null : file.stamp().object(volume, file.key(), identity);
  }

  /** Whether the kernel knows a directory with this prefix. */
  public synchronized boolean hasDirectory(String volume, String prefix) {
    return find(newRecord(volume, prefix, OF_DIRECTORY)) != 0;
  }

  /** The number of inodes, with the root. */
  public synchronized int size() {
    return size + 1;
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
    for (int address = chainsByName[chain(wanted)]; address != 0; ) {
      ByteBuffer record = records.get(address);
      if (record.get(IS_RETIRED) == 0 && record.position(SIZE).equals(wanted.position(SIZE))) {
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
    link(address, chain(wanted));
    if (++size > chainsByName.length) {
      rehash();
    }
    return address;
  }

  @GuardedBy("this")
  @SuppressWarnings("GuardedBy") // The lambda runs within this call.
  private void rehash() {
    chainsByName = new int[Math.max(chainsByName.length, 4 * size) | 1];
    records.forEachSlot(
        address -> {
          if (isInode(address)) {
            link(address, chain(records.get(address)));
          }
        });
  }

  @GuardedBy("this")
  private void link(int address, int chain) {
    records.get(address).putInt(NEXT_IN_CHAIN, chainsByName[chain]);
    chainsByName[chain] = address;
  }

  @GuardedBy("this")
  private void unlink(int address) {
    int chain = chain(records.get(address));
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
  private int chain(ByteBuffer record) {
    return Math.floorMod(record.position(TEXT).hashCode(), chainsByName.length);
  }

  @GuardedBy("this")
  private @Nullable ByteBuffer record(long id) {
    ByteBuffer record = id >>> 32 != 0 && records.isUsed((int) id) ? records.get((int) id) : null;
    return record != null && record.getInt(SERIAL) == id >>> 32 ? record : null;
  }

  @GuardedBy("this")
  private boolean isInode(int address) {
    return records.isUsed(address) && records.get(address).getInt(SERIAL) != 0;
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
