package io.blockring.mount;

import io.blockring.client.units.ByteSize;
import io.blockring.mount.local.LocalDirectory;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code cachectl mount} for copies on this host's disk. */
final class LocalOptions {
  @Option(
      names = "--local-dir",
      paramLabel = "DIRECTORY",
      description =
          "Keep whole copies of the files that programs read in this directory, on a local SSD. Each mount needs its own.")
  private @Nullable Path directory;

  @Option(
      names = "--local-size",
      paramLabel = "SIZE",
      description = "How much the copies may take together. Required with --local-dir.")
  private @Nullable ByteSize size;

  void check(Path target) throws MountFailure {
    if ((directory == null) != (size == null)) {
      throw new MountFailure(
          MountFailure.USAGE, "--local-dir and --local-size are only used together");
    }
    if (directory != null
        && (!directory.isAbsolute() || directory.normalize().startsWith(target.normalize()))) {
      throw new MountFailure(
          MountFailure.USAGE,
          "--local-dir is " + directory + ", but must be an absolute path outside " + target);
    }
  }

  /** Locks the directory until the process ends; null when no copies are wanted. */
  @Nullable LocalDirectory open() throws MountFailure, InterruptedException {
    try {
      return directory == null || size == null ? null : new LocalDirectory(directory, size.bytes());
    } catch (IOException e) {
      throw new MountFailure(
          MountFailure.CONFIG,
          "--local-dir " + directory + " cannot be used: " + e.getMessage(),
          e);
    }
  }
}
