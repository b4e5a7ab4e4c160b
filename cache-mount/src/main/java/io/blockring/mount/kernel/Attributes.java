package io.blockring.mount.kernel;

import java.time.Duration;
import java.time.Instant;

/**
 * What {@code stat} shows.
 *
 * @param inode the number that programs see; not the id that the kernel uses with us
 * @param size bytes; 0 for a directory
 * @param modified the epoch when unknown
 * @param changed the change time, which is also shown as the access time
 */
public record Attributes(long inode, Type type, long size, Instant modified, Instant changed) {
  /** The kinds of inodes. */
  public enum Type {
    DIRECTORY(4, 2),
    FILE(8, 1),
    /** A file that is open and has lost its name. */
    DELETED(8, 0),
    LINK(10, 1);

    /** The {@code d_type} of a listed name, which is also the top of {@code st_mode}. */
    final int code;

    final int links;

    Type(int code, int links) {
      this.code = code;
      this.links = links;
    }
  }

  /** Creates attributes whose times are all the same. */
  public Attributes(long inode, Type type, long size, long epochMillis) {
    this(inode, type, size, Instant.ofEpochMilli(epochMillis), Instant.ofEpochMilli(epochMillis));
  }

  /**
   * An inode for the kernel.
   *
   * @param id the kernel names the inode by this number from now on; 0 in an entry that is only
   *     shown
   * @param nameValid how long the kernel may cache the name
   * @param attributesValid how long it may cache the attributes
   */
  public record Entry(
      long id, Attributes attributes, Duration nameValid, Duration attributesValid) {}
}
