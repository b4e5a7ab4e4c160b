package io.blockring.mount.kernel;

import io.blockring.client.host.Mounted;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A directory that has a Blockring mount, or may get one.
 *
 * @param target absolute, without symbolic links
 */
public record MountPoint(Path target) {
  private static final Duration PROBE = Duration.ofSeconds(5);

  /** What a probe finds. */
  public enum State {
    /** The directory has no Blockring mount. */
    FREE,
    /** It is mounted and answers. */
    ALIVE,
    /** It is mounted, but the process behind it is dead. */
    STALE,
    /** It is mounted and does not answer in time. */
    SILENT
  }

  /** Resolves links only above an absolute directory, because it may be a dead or hung mount. */
  public static MountPoint at(Path directory) throws IOException {
    return new MountPoint(
        directory.resolveSibling(".").toRealPath().resolve(directory.getFileName()));
  }

  /** Whether a symbolic link stands in the directory's place. Never waits for a mount. */
  public boolean isLink() throws IOException {
    return mounted() == null && Files.isSymbolicLink(target);
  }

  /** Checks whether the mount at this directory answers. Takes at most 5 s. */
  public State probe() throws IOException, InterruptedException {
    Mounted mounted = mounted();
    if (mounted == null || !mounted.isOurs()) {
      return State.FREE;
    }
    BlockingQueue<State> answer = new ArrayBlockingQueue<>(1);
    // A call to a hung file system cannot be broken off, so it has a thread of its own.
    Thread.ofPlatform().daemon().name("probe-mount").start(() -> answer.add(ask()));
    State state = answer.poll(PROBE.toMillis(), TimeUnit.MILLISECONDS);
    return state == null ? State.SILENT : state;
  }

  /** Asks a mount whether it lives, and waits as long as the mount hangs. */
  public State ask() {
    try {
      Libc.call("statfs", toString(), new int[Libc.STATFS_BYTES / Integer.BYTES]);
      return State.ALIVE;
    } catch (SystemCallException e) {
      boolean isDead = e.errno() == Errno.ENOTCONN || e.errno() == Errno.ECONNABORTED;
      return isDead ? State.STALE : State.ALIVE;
    }
  }

  /**
   * Shows a folder here, over what is mounted already, with the flags of the folder's mount.
   *
   * @return false if the kernel had dropped the mounted folder or one above it. Nothing can cover
   *     such a mount, so it was removed first
   * @throws IOException also when the folder's path leads through a symbolic link
   */
  public boolean bind(Path folder) throws IOException {
    // A descriptor keeps its folder, even if a writer swaps a part of the path for a link.
    int descriptor = Libc.call("open " + folder, folder.toString(), Libc.O_PATH | Libc.O_CLOEXEC);
    try {
      Path opened = Path.of("/proc/self/fd/" + descriptor);
      if (!Files.readSymbolicLink(opened).equals(folder)) {
        throw new IOException(folder + " has moved, or leads through a symbolic link");
      }
      // The descriptor also works if its daemon dies now, so the directory is never left bare.
      for (boolean isOnTop = true; ; isOnTop = false) {
        try {
          Libc.call("mount " + target, opened.toString(), target.toString(), "", Libc.MS_BIND, "");
          return isOnTop;
        } catch (SystemCallException e) {
          if (e.errno() != Errno.ENOENT || !detachOurs()) {
            throw e;
          }
        }
      }
    } finally {
      Libc.call("close", descriptor);
    }
  }

  /** Unmounts; refused with {@link Errno#EBUSY} while files are open. */
  public void unmount() throws SystemCallException {
    Libc.call("umount2 " + target, target.toString(), 0);
  }

  /** Unmounts lazily: the directory is free now, and the mount ends with its last open file. */
  public void detach() throws SystemCallException {
    Libc.call("umount2 " + target, target.toString(), Libc.MNT_DETACH);
  }

  /** Detaches the topmost mount; false when that is none of Blockring's. */
  public boolean detachOurs() throws IOException {
    Mounted top = mounted();
    boolean isOurs = top != null && top.isOurs();
    if (isOurs) {
      detach();
    }
    return isOurs;
  }

  /**
   * Sets how far the kernel reads ahead of readers of this mount.
   *
   * @throws IOException when it may not be set here
   */
  public void setReadAhead(int bytes) throws IOException {
    Files.writeString(Path.of("/sys/class/bdi", device(), "read_ahead_kb"), bytes / 1024 + "\n");
  }

  /** Returns the {@code major:minor} of the mount here; empty when there is none. */
  public String device() throws IOException {
    Mounted mounted = mounted();
    return mounted == null ? "" : mounted.device();
  }

  /** Names what is mounted here, for messages. */
  public String source() throws IOException {
    Mounted mounted = mounted();
    return mounted == null ? "nothing" : mounted.source();
  }

  @Override
  public String toString() {
    return target.toString();
  }

  /** Returns the topmost mount at exactly this directory, or null. */
  public @Nullable Mounted mounted() throws IOException {
    return table().get(target.toString());
  }

  /** Returns the topmost mount at each directory that has one. */
  public static Map<String, Mounted> table() throws IOException {
    Map<String, Mounted> table = new HashMap<>();
    Mounted.read(Mounted.TABLE).forEach(one -> table.put(one.target(), one));
    return table;
  }
}
