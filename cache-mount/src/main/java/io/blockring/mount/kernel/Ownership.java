package io.blockring.mount.kernel;

/**
 * The owner, group and permissions of everything in a mount. The kernel enforces them.
 *
 * @param fileMode permission bits of files, at most 0777
 * @param isCaller whether each program sees itself as the owner, and the kernel checks nothing.
 *     Only an owner may call chmod and utimes, and tar and cp need those
 */
public record Ownership(int userId, int groupId, int fileMode, boolean isCaller) {

  /** Creates the ownership of one user. */
  public Ownership(int userId, int groupId, int fileMode) {
    this(userId, groupId, fileMode, false);
  }

  /** {@code st_mode}. Anyone who may read the files may also enter the directories. */
  int mode(Attributes.Type type) {
    return (type.code << 12)
        | switch (type) {
          case DIRECTORY -> fileMode | (fileMode & 0444) >> 2;
          case FILE -> fileMode;
          case LINK -> 0777;
        };
  }
}
