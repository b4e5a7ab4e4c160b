package io.blockring.mount.kernel;

import io.blockring.client.names.FolderOwner;
import org.jspecify.annotations.Nullable;

/**
 * The owner, group and permissions that a mount's options give to everything. The kernel enforces
 * them.
 *
 * @param fileMode permission bits of files, at most 0777
 * @param isCaller whether each program sees itself as the owner of what has none, and the kernel
 *     checks nothing. Only an owner may call chmod and utimes, and tar and cp need those
 */
public record Ownership(int userId, int groupId, int fileMode, boolean isCaller, Owners folders) {
  /** What a mount does with the owners of top-level folders. */
  public enum Owners {
    SHOWN,
    /** They hold, but the kernel must see the options to enforce those too. */
    HIDDEN,
    /** The platform confines each user to a path. */
    IGNORED
  }

  /** Creates the ownership of one user. */
  public Ownership(int userId, int groupId, int fileMode) {
    this(userId, groupId, fileMode, false, Owners.SHOWN);
  }

  /**
   * {@code st_mode}. Without a folder's mode, anyone who may read the files may also enter the
   * directories.
   */
  int mode(Attributes.Type type, @Nullable FolderOwner folder) {
    return (type.code << 12)
        | switch (type) {
          case DIRECTORY -> folder != null ? folder.mode() : fileMode | (fileMode & 0444) >> 2;
          case FILE, DELETED -> folder != null ? folder.mode() & (fileMode | 0666) : fileMode;
          case LINK -> 0777;
        };
  }
}
