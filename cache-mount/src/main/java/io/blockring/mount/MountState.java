package io.blockring.mount;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.blockring.mount.kernel.ThisProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What one daemon of a mount leaves to the next. The directory lives as long as a supervisor, which
 * reads the files {@code resumable}, {@code serving} and {@code device}, and writes {@code
 * holder.PID}. Nothing is synced: written bytes survive a kill, and a reboot ends the mount too.
 */
record MountState(Path directory) {
  /** Raise it when any file in the directory changes its layout, the inode table included. */
  private static final String FORMAT = "1";

  /** A request that this many daemons took over without answering is probably what kills them. */
  static final int MAX_RESENDS = 10;

  /**
   * What the first daemon has mounted.
   *
   * @param device {@code major:minor}
   * @param features the flags agreed with the kernel, which cannot be asked for again
   */
  record Mounted(Path target, String device, long features) {}

  /** A living supervisor. */
  record Holder(MountState state, long process) {}

  /**
   * @param fixedOptions see {@link MountOptions#fixed}
   */
  static MountState create(Path parent, String fixedOptions) throws IOException {
    Files.createDirectories(parent);
    MountState state = new MountState(Files.createTempDirectory(parent, "blockring-mount-"));
    state.write("options", fixedOptions);
    return state;
  }

  /** Finds a supervisor with a state in this directory; null when this process sees none. */
  static @Nullable Holder findHolder(Path parent) throws IOException {
    Files.createDirectories(parent);
    try (Stream<Path> files =
        Files.find(parent, 2, (file, _) -> file.toString().matches(".*/holder\\.\\d+"))) {
      for (Path file : files.toList()) {
        String process = file.toString().replaceFirst(".*\\.", "");
        Path lock = Path.of("/proc", process, "fd/4");
        // A killed supervisor leaves its file, and another program may have its id by now.
        if (Files.exists(lock)
            && Files.isSameFile(lock, file.resolveSibling("lock"))
            && Files.getAttribute(file, "unix:uid", LinkOption.NOFOLLOW_LINKS)
                .equals(ThisProcess.userId())) {
          return new Holder(
              new MountState(Objects.requireNonNull(file.getParent())), Long.parseLong(process));
        }
      }
      return null;
    }
  }

  void requireOptions(String fixedOptions) throws IOException, MountFailure {
    if (!read("options").equals(fixedOptions)) {
      throw new MountFailure(
          MountFailure.CONFLICT,
          "the running mount has '%s', which cannot become '%s' under open files: end that mount first"
              .formatted(read("options"), fixedOptions));
    }
  }

  /** Whether there is a mount that a new daemon can take over. */
  boolean isResumable() {
    return Files.exists(directory.resolve("resumable"));
  }

  void save(Mounted mounted) throws IOException {
    write("format", FORMAT);
    write("target", mounted.target().toString());
    write("device", mounted.device());
    write("features", Long.toString(mounted.features()));
    write("resumable", "");
  }

  Mounted load() throws IOException, MountFailure {
    if (!isResumable()) {
      throw new MountFailure(
          MountFailure.CONFLICT, "a takeover needs a running mount and Linux 6.9 or later");
    }
    if (!read("format").equals(FORMAT)) {
      throw new MountFailure(
          MountFailure.CONFLICT,
          "%s has format %s, but this version reads format %s: unmount, and mount again"
              .formatted(directory, read("format"), FORMAT));
    }
    return new Mounted(Path.of(read("target")), read("device"), Long.parseLong(read("features")));
  }

  /** Tells the supervisor that this daemon's start has succeeded. */
  void markServing() throws IOException {
    write("serving", "");
  }

  Path topologyFile() {
    return directory.resolve("topology");
  }

  /** Counts that the kernel has sent a request again; false when that happened too often. */
  synchronized boolean mayRetry(long requestId) throws IOException {
    String id = Long.toString(requestId);
    Path resent = Files.writeString(directory.resolve("resent"), id + "\n", CREATE, APPEND);
    return Files.readString(resent).lines().filter(id::equals).count() <= MAX_RESENDS;
  }

  private String read(String name) throws IOException {
    return Files.readString(directory.resolve(name));
  }

  private void write(String name, String text) throws IOException {
    Files.writeString(directory.resolve(name), text);
  }
}
