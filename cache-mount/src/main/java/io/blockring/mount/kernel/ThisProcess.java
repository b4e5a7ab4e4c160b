package io.blockring.mount.kernel;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** What Java's own classes do not offer about the running process. */
public final class ThisProcess {
  private static final Path SELF = Path.of("/proc/self");

  private ThisProcess() {}

  public static int userId() throws IOException {
    return (Integer) Files.getAttribute(SELF, "unix:uid");
  }

  public static int groupId() throws IOException {
    return (Integer) Files.getAttribute(SELF, "unix:gid");
  }

  /** Returns the host's name, without a question to DNS. */
  public static String host() throws IOException {
    return Files.readAllLines(Path.of("/proc/sys/kernel/hostname")).getFirst();
  }

  /** Copies a descriptor of another process. The copy outlasts {@link #replaceWith}. */
  public static int copyDescriptor(long process, int descriptor) throws SystemCallException {
    int handle = Libc.call("syscall pidfd_open", Libc.PIDFD_OPEN, process, 0);
    int copy = Libc.call("syscall pidfd_getfd", Libc.PIDFD_GETFD, handle, descriptor, 0);
    return Libc.call("dup", copy); // An exec closes that copy, but not its duplicate.
  }

  /** Runs another program under this process's id; returns only by throwing. */
  public static void replaceWith(List<String> command) throws SystemCallException {
    Libc.call("execv " + command.getFirst(), command.getFirst(), command);
  }

  /** Ends with status 0. While a child lives, the JVM's own exit waits 300 ms for its reaper. */
  public static void exitAtOnce() throws IOException {
    Libc.call("_exit", 0);
  }
}
