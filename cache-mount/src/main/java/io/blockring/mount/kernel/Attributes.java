package io.blockring.mount.kernel;

import java.time.Duration;

/**
 * What {@code stat} shows.
 *
 * @param inode the number that programs see; not the id that the kernel uses with us
 * @param size bytes; 0 for a directory
 * @param modifiedEpochMillis 0 when unknown
 * @param changedEpochMillis the change time, which is also shown as the access time
 */
public record Attributes(
    long inode, boolean isDirectory, long size, long modifiedEpochMillis, long changedEpochMillis) {
  /** Creates attributes whose times are all the same. */
  public Attributes(long inode, boolean isDirectory, long size, long epochMillis) {
    this(inode, isDirectory, size, epochMillis, epochMillis);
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
