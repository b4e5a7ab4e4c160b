package io.blockring.mount;

import io.blockring.client.units.ByteSize;
import io.blockring.mount.filecache.CacheDirectory;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code cachectl mount} for its file cache. */
final class FileCacheOptions {
  @Option(
      names = "--file-cache-dir",
      paramLabel = "DIRECTORY",
      description =
          "Keep the files that programs read, whole, in this directory on a local SSD. Each mount needs its own.")
  @Nullable Path directory;

  @Option(
      names = "--file-cache-size",
      paramLabel = "SIZE",
      description = "How much the file cache may take. Required with --file-cache-dir.")
  private @Nullable ByteSize size;

  /** Takes the flag of version 0.2. A running supervisor also passes it to each new daemon. */
  @Option(names = "--local-dir", hidden = true)
  void setLocalDir(Path given) {
    directory = given;
  }

  @Option(names = "--local-size", hidden = true)
  void setLocalSize(ByteSize given) {
    size = given;
  }

  void check(Path target) throws MountFailure {
    if ((directory == null) != (size == null)) {
      throw new MountFailure(
          MountFailure.USAGE, "--file-cache-dir and --file-cache-size are only used together");
    }
    if (directory != null
        && (!directory.isAbsolute() || directory.normalize().startsWith(target.normalize()))) {
      throw new MountFailure(
          MountFailure.USAGE,
          "--file-cache-dir is " + directory + ", but must be an absolute path outside " + target);
    }
  }

  /** Locks the directory until the process ends; null when no file cache is wanted. */
  @Nullable CacheDirectory open() throws MountFailure, InterruptedException {
    try {
      return directory == null || size == null ? null : new CacheDirectory(directory, size.bytes());
    } catch (IOException e) {
      throw new MountFailure(
          MountFailure.CONFIG,
          "--file-cache-dir " + directory + " cannot be used: " + e.getMessage(),
          e);
    }
  }
}
