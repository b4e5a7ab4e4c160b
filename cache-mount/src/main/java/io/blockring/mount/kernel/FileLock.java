package io.blockring.mount.kernel;

import java.util.ArrayList;
import java.util.List;

/**
 * A lock on the bytes from {@code first} to {@code last}.
 *
 * @param owner stands for a process, or for an open file
 * @param isFlock whether it is one of {@code flock}. Those never meet the locks of {@code fcntl}
 */
public record FileLock(
    long handle, long owner, long first, long last, Type type, int process, boolean isFlock) {
  /** A request for NONE ends a lock. */
  public enum Type {
    SHARED,
    EXCLUSIVE,
    NONE
  }

  public boolean overlaps(FileLock other) {
    return isFlock == other.isFlock && first <= other.last && other.first <= last;
  }

  public boolean excludes(FileLock other) {
    return overlaps(other)
        && owner != other.owner
        && other.type != Type.NONE
        && (type == Type.EXCLUSIVE || other.type == Type.EXCLUSIVE);
  }

  /** Returns what is left of this lock outside of one that overlaps it. */
  public List<FileLock> without(FileLock other) {
    List<FileLock> rest = new ArrayList<>();
    if (first < other.first) {
      rest.add(new FileLock(handle, owner, first, other.first - 1, type, process, isFlock));
    }
    if (last > other.last) {
      rest.add(new FileLock(handle, owner, other.last + 1, last, type, process, isFlock));
    }
    return rest;
  }
}
