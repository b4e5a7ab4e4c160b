package io.blockring.mount.tree;

import io.blockring.mount.kernel.Attributes;
import java.nio.charset.StandardCharsets;
import java.time.Instant;

/**
 * What the kernel knows by an id. A directory is a prefix. A file is one version of a key: another
 * version has another id, so that page caches and maps of two versions never mix.
 */
public sealed interface Inode {

  /** Unique while this file system is mounted, and never given twice. */
  long id();

  String volume();

  /** The key of a file, or the prefix of a directory. */
  String key();

  Attributes attributes();

  /**
   * A prefix of a volume.
   *
   * @param volume the volume's name; empty for the directory of all volumes
   * @param prefix empty, or ending with a slash
   */
  record Directory(long id, String volume, String prefix) implements Inode {

    @Override
    public String key() {
      return prefix;
    }

    public boolean isListOfVolumes() {
      return volume.isEmpty();
    }

    /** Returns what the paths of this directory's names begin with. */
    public String path() {
      return isListOfVolumes() ? "" : volume + "/" + prefix;
    }

    /** The times are 0, because a bucket has none for a prefix. */
    @Override
    public Attributes attributes() {
      return attributes(Instant.EPOCH, Instant.EPOCH);
    }

    public Attributes attributes(Instant modified, Instant changed) {
      long number = number(volume, prefix);
      return new Attributes(number, Attributes.Type.DIRECTORY, 0, modified, changed);
    }

    /** Returns what a name in this directory stands for. The id is 0 until a table gives one. */
    public Inode child(Children.Child child) {
      if (isListOfVolumes()) {
        return new Directory(0, child.name(), "");
      }
      Stamp stamp = child.stamp();
      String path = prefix + child.storedName();
      return stamp == null
          ? new Directory(0, volume, path + "/")
          : new File(0, volume, path, stamp);
    }
  }

  /** One version of one key, which may be that of a symbolic link. */
  record File(long id, String volume, String key, Stamp stamp) implements Inode {

    @Override
    public Attributes attributes() {
      long number =
          stamp.size() == 0
              ? numberOfEmptyFile(volume, key)
              : number(
                  volume, key, stamp.etag(), stamp.size() + "," + stamp.modifiedEpochSeconds());
      Attributes.Type type = Children.isLink(key) ? Attributes.Type.LINK : Attributes.Type.FILE;
      return new Attributes(number, type, stamp.size(), stamp.modifiedEpochMillis());
    }
  }

  /**
   * Returns the inode number that programs see. A version has the same number on every host and
   * after every remount. Another version has another number, as if a file had been replaced.
   */
  private static long number(String... names) {
    long hash = 0xcbf29ce484222325L;
    for (String name : names) {
      for (byte b : name.getBytes(StandardCharsets.UTF_8)) {
        hash = (hash ^ (b & 0xff)) * 0x100000001b3L;
      }
      hash = (hash ^ 0x100) * 0x100000001b3L;
    }
    // 0 is not a valid inode number, and 1 is often taken for the root.
    return (hash >>> 1) | 2;
  }

  /**
   * Returns a number that is known before the commit. tar finds its placeholder of a link by it.
   */
  static long numberOfEmptyFile(String volume, String key) {
    return number(volume, key);
  }
}
