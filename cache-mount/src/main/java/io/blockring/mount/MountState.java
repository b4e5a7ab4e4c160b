package io.blockring.mount;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * What one daemon of a mount leaves to the next. The directory lives as long as the supervisor,
 * which reads the files {@code resumable}, {@code serving} and {@code device}. Nothing is synced:
 * written bytes survive a kill, and a reboot ends the mount too.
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
