package io.blockring.mount;

import static io.blockring.mount.MountFailure.wrong;

import com.google.common.collect.Comparators;
import io.blockring.client.flow.HostShare;
import io.blockring.client.names.Blocks;
import io.blockring.client.read.ReadAhead;
import io.blockring.client.units.ByteSize;
import io.blockring.mount.filecache.CacheDirectory;
import io.blockring.mount.kernel.Ownership;
import io.blockring.mount.kernel.ThisProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command line of {@code cachectl mount}. */
final class MountOptions {
  private static final long MAX_ID = 0xFFFF_FFFEL;
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
  private static final long MIN_MEMORY = 16L << 20;
  private static final long MAX_MEMORY = 32L << 30;

  @Parameters(
      index = "0",
      paramLabel = "PATH",
      description = "What to mount: /models, a directory below it as /models/sd, or / for all.")
  String path = "";

  @Parameters(
      index = "1",
      paramLabel = "DIRECTORY",
      description = "Where: a directory that exists.")
  Path target = Path.of("");

  @Mixin final ClusterOptions cluster = new ClusterOptions();

  @Option(
      names = "--file-cache-dir",
      paramLabel = "DIRECTORY",
      description =
          "Keep the files that programs read, whole, in this directory on a local SSD. Each mount needs its own.")
  private @Nullable Path cacheDirectory;

  @Option(
      names = "--file-cache-size",
      paramLabel = "SIZE",
      description = "How much the file cache may take. Required with --file-cache-dir.")
  private @Nullable ByteSize cacheSize;

  @Mixin final StagingOptions staging = new StagingOptions();

  @Option(
      names = "--allow-other",
      description = "Let in other users than the one who mounts, as far as --mode permits.")
  boolean allowsOthers;

  @Option(
      names = "--uid",
      paramLabel = "ID",
      description = "Owner of all files. Default: the user who mounts.")
  private @Nullable Long userId;

  @Option(
      names = "--gid",
      paramLabel = "ID",
      description = "Group of all files. Default: the group of the user who mounts.")
  private @Nullable Long groupId;

  @Option(
      names = "--mode",
      paramLabel = "OCTAL",
      description =
          "Permissions of files; directories get x with each r. Default: 0444, or 0644 with --writable.")
  private @Nullable String mode;

  @Option(
      names = "--confined",
      description =
          "Ignore the owners of top-level folders, because each user reaches only a path of their own, as a pod does.")
  boolean isConfined;

  @Option(
      names = "--no-restart",
      description = "Run as one process in the foreground; the mount dies with it.")
  boolean isUnsupervised;

  @Option(names = "--foreground", description = "Stay in the foreground and log to standard error.")
  boolean isForeground;

  @Option(
      names = "--handover-dir",
      paramLabel = "DIRECTORY",
      description =
          "With --foreground: keep the state of one mount here. A second command with this directory"
              + " holds the mount too, and serves its open files when the first one ends.")
  @Nullable Path handoverDirectory;

  @Option(
      names = "--log",
      paramLabel = "FILE",
      description =
          "Log of the background process. Default: blockring-mount-….log in /var/log or /tmp.")
  @Nullable Path log;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      description = {
        "Longest time a program's request may take; then it gets EIO.",
        "Default: 30s, or 5m with --writable."
      })
  private @Nullable Duration givenTimeout;

  @Option(
      names = "--freshness",
      paramLabel = "TIME",
      description = {
        "Shortens the time for which the kernel keeps names and sizes.",
        "Default: as long as they are fresh, but at most 1m."
      })
  @Nullable Duration freshness;

  @Option(
      names = "--memory",
      paramLabel = "SIZE",
      description = {
        "Buffers for reads, outside the page cache.",
        "Default: 1/512 of the host's memory, from 128MiB to 2GiB."
      })
  ByteSize memory = new ByteSize(HostShare.current().bufferBytes() / 2);

  @Option(
      names = "--read-ahead",
      paramLabel = "SIZE",
      description =
          "The most that is fetched ahead, for all readers together. Default: as much as --memory.")
  private @Nullable ByteSize readAhead;

  @Option(
      names = "--kernel-read-ahead",
      paramLabel = "SIZE",
      defaultValue = "4MiB",
      description = "How far the kernel reads ahead into its page cache. Default: 4MiB.")
  ByteSize kernelReadAhead = new ByteSize(0);

  /** Makes this process a supervisor's daemon; see {@link MountState}. */
  @Option(names = "--state", hidden = true)
  @Nullable Path state;

  /** Only tells the supervisor whether this version could take over. */
  @Option(names = "--check-takeover", hidden = true)
  boolean isCheckingTakeover;

  /** The command that mounts reads this daemon's standard output. */
  @Option(names = "--in-background", hidden = true)
  boolean isInBackground;

  /** An error ends a training run, and its ranks wait 10 minutes for each other by default. */
  Duration timeout() {
    return Objects.requireNonNullElse(
        givenTimeout, staging.isWritable ? Duration.ofMinutes(5) : READ_TIMEOUT);
  }

  /** Returns the time for a step that the mount can do without. */
  Duration briefTimeout() {
    return Comparators.min(timeout(), READ_TIMEOUT);
  }

  /** Returns the name of the volume to mount; empty for all volumes. */
  String volume() {
    int slash = path.indexOf('/', 1);
    return slash < 0 ? path.substring(1) : path.substring(1, slash);
  }

  /** Returns the directory within the volume: empty, or ending with a slash. */
  String prefix() {
    int slash = path.indexOf('/', 1);
    String below = slash < 0 ? "" : path.substring(slash + 1);
    return below.isEmpty() || below.endsWith("/") ? below : below + "/";
  }

  Ownership ownership() throws IOException {
    int bits =
        Integer.parseInt(Objects.requireNonNullElse(mode, staging.isWritable ? "0644" : "0444"), 8);
    int all = staging.isWritable ? 0666 : 0444;
    boolean isOpen = (bits & all) == all && userId == null;
    // The mount's top directory has no owner, so the kernel keeps all but the group out there.
    boolean isOfGroup = (bits & 0667) == 0660 && userId == null && prefix().isEmpty();
    Ownership.Owners owners =
        isOpen || isOfGroup || (!allowsOthers && userId == null)
            ? Ownership.Owners.SHOWN
            : Ownership.Owners.HIDDEN;
    return new Ownership(
        userId == null ? ThisProcess.userId() : userId.intValue(),
        groupId == null ? ThisProcess.groupId() : groupId.intValue(),
        bits,
        staging.isWritable && isOpen,
        isConfined ? Ownership.Owners.IGNORED : owners);
  }

  /**
   * Returns what all daemons of one mount must agree on, because the kernel or the open files
   * depend on it. Other versions compare this text.
   */
  String fixed() throws IOException {
    return "%s %s allow-other=%s permissions=%s kernel-read-ahead=%s file-cache=%s staging=%s"
        .formatted(
            path,
            target,
            allowsOthers,
            !ownership().isCaller(),
            kernelReadAhead.bytes(),
            cacheDirectory != null,
            staging.isWritable ? Objects.toString(staging.directory, "default") : "none");
  }

  void check() throws MountFailure {
    if (handoverDirectory != null && (!isForeground || isUnsupervised)) {
      throw wrong("--handover-dir needs --foreground, and does not work with --no-restart");
    }
    if ((cacheDirectory == null) != (cacheSize == null)) {
      throw wrong("--file-cache-dir and --file-cache-size are only used together");
    }
    if (!staging.isWritable && (staging.directory != null || staging.tokenFile != null)) {
      throw wrong("--staging-dir and --write-token-file need --writable");
    }
    checkOutside("--file-cache-dir", cacheDirectory);
    checkOutside("--staging-dir", staging.directory);
    if (!path.startsWith("/") || path.contains("//")) {
      throw wrong("what to mount is a path as /models or /models/sd, not '" + path + "'");
    }
    Duration timeout = timeout();
    if (timeout.toMillis() < 1000 || timeout.compareTo(Duration.ofMinutes(10)) > 0) {
      throw wrong("--timeout is " + timeout.toMillis() + " ms, but must be from 1s to 10m");
    }
    if (freshness != null && freshness.compareTo(Duration.ofMinutes(60)) > 0) {
      throw wrong("--freshness is " + freshness.toSeconds() + " s, but must be at most 60m");
    }
    if (memory.bytes() < MIN_MEMORY || memory.bytes() > MAX_MEMORY) {
      throw wrong("--memory is " + memory + ", but must be from 16MiB to 32GiB");
    }
    if (kernelReadAhead.bytes() < 4096 || kernelReadAhead.bytes() > 1L << 30) {
      throw wrong("--kernel-read-ahead is " + kernelReadAhead + ", but must be from 4KiB to 1GiB");
    }
    if (mode != null && !mode.matches("0?[0-7]{3}")) {
      throw wrong("--mode is " + mode + ", but must be octal, from 0000 to 0777");
    }
    checkId("--uid", userId);
    checkId("--gid", groupId);
    cluster.check();
  }

  private static void checkId(String option, @Nullable Long id) throws MountFailure {
    if (id != null && (id < 0 || id > MAX_ID)) {
      throw wrong(option + " is " + id + ", but must be from 0 to " + MAX_ID);
    }
  }

  private void checkOutside(String option, @Nullable Path path) throws MountFailure {
    if (path != null && (!path.isAbsolute() || path.normalize().startsWith(target.normalize()))) {
      throw wrong(option + " is " + path + ", but must be an absolute path outside " + target);
    }
  }

  /** Locks the directory until the process ends; null when no file cache is wanted. */
  @Nullable CacheDirectory openFileCache() throws MountFailure {
    try {
      return cacheDirectory == null || cacheSize == null
          ? null
          : new CacheDirectory(cacheDirectory, cacheSize.bytes());
    } catch (IOException e) {
      throw MountFailure.unusable("--file-cache-dir " + cacheDirectory, e);
    }
  }

  /** Creates the read-ahead that all readers of the mount share. */
  ReadAhead readAhead(ReadAhead.Owners owners) {
    long bytes = Objects.requireNonNullElse(readAhead, memory).bytes();
    return new ReadAhead(owners, Math.clamp(bytes / Blocks.DEFAULT_BLOCK_BYTES, 0, 1 << 20));
  }
}
