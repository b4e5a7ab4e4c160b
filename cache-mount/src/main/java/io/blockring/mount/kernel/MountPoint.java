package io.blockring.mount.kernel;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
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
  private static final String DELETED = "//deleted";

  /** The file system type of all Blockring mounts. */
  static final String TYPE = "fuse.blockring";

  /** In the table of mounts, this stands before the path of the cluster that is mounted. */
  public static final String SOURCE_PREFIX = "blockring:";

  /**
   * One mount.
   *
   * @param device {@code major:minor}
   * @param root the folder of the file system that a bind mount shows; otherwise {@code /}
   * @param source what was mounted, as {@code blockring:/models}
   * @param isWritable whether the file system takes writes, whatever the flags of a bind mount say
   */
  public record Mounted(
      String device, String root, String target, String type, String source, boolean isWritable) {
    public boolean isOurs() {
      return type.equals(TYPE);
    }

    /** The path of the cluster that a Blockring mount shows. */
    public Path path() {
      return Path.of("/", source.replaceFirst("^" + SOURCE_PREFIX, ""), root.replace(DELETED, ""));
    }

    public boolean shows(Path path) {
      return isOurs() && path().equals(path);
    }

    /** Whether the kernel has dropped the bound folder. Nothing can be mounted over it then. */
    public boolean isDeleted() {
      return root.endsWith(DELETED);
    }
  }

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
   * @throws IOException also when the folder's path leads through a symbolic link
   */
  public void bind(Path folder) throws IOException {
    // A descriptor keeps its folder, even if a writer swaps a part of the path for a link.
    int descriptor = Libc.call("open " + folder, folder.toString(), Libc.O_PATH | Libc.O_CLOEXEC);
    try {
      Path opened = Path.of("/proc/self/fd/" + descriptor);
      if (!Files.readSymbolicLink(opened).equals(folder)) {
        throw new IOException(folder + " has moved, or leads through a symbolic link");
      }
      Libc.call("mount " + target, opened.toString(), target.toString(), "", Libc.MS_BIND, "");
    } finally {
      Libc.call("close", descriptor);
    }
  }

  /** Unmounts; refused with {@link Errno#EBUSY} while files are open. */
  public void unmount() throws SystemCallException {
    Libc.call("umount2 " + target, target.toString(), 0);
  }

  /**
   * Unmounts lazily: the directory is free now, and the mount ends when the last open file is
   * closed.
   */
  public void detach() throws SystemCallException {
    Libc.call("umount2 " + target, target.toString(), Libc.MNT_DETACH);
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
    // Not readAllLines, which fails when anybody has mounted at a name that is not UTF-8.
    byte[] bytes = Files.readAllBytes(Path.of("/proc/self/mountinfo"));
    return table(List.of(new String(bytes, StandardCharsets.UTF_8).split("\n")));
  }

  static Map<String, Mounted> table(List<String> lines) {
    Map<String, Mounted> table = new HashMap<>();
    lines.stream().map(MountPoint::parse).forEach(one -> table.put(one.target(), one));
    return table;
  }

  /** See proc(5): the fields after the hyphen come after a varying number of optional ones. */
  private static Mounted parse(String line) {
    String[] fields = line.split(" ", -1);
    int hyphen = 6;
    while (!fields[hyphen].equals("-")) {
      hyphen++;
    }
    return new Mounted(
        fields[2],
        unescape(fields[3]),
        unescape(fields[4]),
        fields[hyphen + 1],
        unescape(fields[hyphen + 2]),
        fields[hyphen + 3].startsWith("rw"));
  }

  /** The kernel writes space, tab, newline and backslash in octal. */
  private static String unescape(String field) {
    return field
        .replace("\\040", " ")
        .replace("\\011", "\t")
        .replace("\\012", "\n")
        .replace("\\134", "\\");
  }
}
