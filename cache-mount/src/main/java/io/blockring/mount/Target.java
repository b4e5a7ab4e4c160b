package io.blockring.mount;

import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.MountPoint;
import io.blockring.mount.kernel.SystemCallException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The directory on which a mount is made. Turns what is found there into messages for the user. */
record Target(MountPoint point) {
  /**
   * Resolves links only in the parent directories, because the directory itself may be a dead
   * mount.
   */
  static Target of(Path written) throws MountFailure {
    Path absolute = written.toAbsolutePath().normalize();
    Path above = absolute.getParent();
    Path name = absolute.getFileName();
    if (above == null || name == null) {
      throw new MountFailure(MountFailure.USAGE, "nothing can be mounted on " + absolute);
    }
    try {
      Path real = above.toRealPath().resolve(name.toString());
      return new Target(new MountPoint(Files.isSymbolicLink(real) ? real.toRealPath() : real));
    } catch (IOException e) {
      throw new MountFailure(MountFailure.NOT_FOUND, absolute + ": no such directory", e);
    }
  }

  MountPoint.State probe() throws MountFailure, InterruptedException {
    try {
      return point.probe();
    } catch (IOException e) {
      throw new MountFailure(MountFailure.INTERNAL, "the table of mounts: " + e.getMessage(), e);
    }
  }

  /**
   * Makes sure that the directory is free for a mount, and removes a dead mount.
   *
   * @return whether there was a dead one
   */
  boolean clear() throws MountFailure, InterruptedException {
    boolean wasStale = false;
    MountPoint.State state = probe();
    while (state == MountPoint.State.STALE) {
      wasStale = true;
      detach();
      state = probe();
    }
    switch (state) {
      case ALIVE ->
          throw new MountFailure(
              MountFailure.CONFLICT,
              "%s is mounted at %s already; cachectl umount %s ends it"
                  .formatted(source(), this, this));
      case SILENT ->
          throw new MountFailure(
              MountFailure.CONFLICT,
              "%s is mounted at %s and does not answer; cachectl umount --lazy %s takes it away"
                  .formatted(source(), this, this));
      case FREE, STALE -> {
        if (!Files.isDirectory(point.target())) {
          throw new MountFailure(MountFailure.NOT_FOUND, this + ": no such directory");
        }
      }
    }
    return wasStale;
  }

  void detach() throws MountFailure {
    try {
      point.detach();
    } catch (SystemCallException e) {
      throw refused(e);
    }
  }

  static MountFailure refused(SystemCallException e) {
    boolean isForbidden =
        switch (e.errno()) {
          case Errno.EPERM, Errno.EACCES, Errno.ENODEV, Errno.ENOENT -> true;
          default -> false;
        };
    return isForbidden
        ? new MountFailure(
            MountFailure.NO_FUSE,
            "FUSE is not permitted here: "
                + e.getMessage()
                + "; it takes /dev/fuse and root (CAP_SYS_ADMIN)",
            e)
        : new MountFailure(MountFailure.INTERNAL, String.valueOf(e.getMessage()), e);
  }

  /** Names what is mounted there, for messages. */
  String source() {
    try {
      MountPoint.Mounted mounted = point.mounted();
      return mounted == null ? "nothing" : mounted.source();
    } catch (IOException e) {
      return "something";
    }
  }

  @Override
  public String toString() {
    return point.target().toString();
  }
}
