package io.blockring.benchmarks.elastic;

import io.blockring.demo.Programs;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * An ext4 in a file, on a loop device of its own, that can be made slow for one process. Needs
 * root, and the block controller of cgroup v1.
 */
record SlowDisk(Path image, Path mountPoint) implements AutoCloseable {
  private static final Path CGROUP = Path.of("/sys/fs/cgroup/blkio/blockring-slow-disk");

  /** Makes a file system and mounts it; belongs to the caller. */
  static SlowDisk make(Path image, Path mountPoint, long bytes) throws IOException {
    Files.createDirectories(mountPoint);
    try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
      file.setLength(bytes);
    }
    Programs.run("mkfs.ext4", "-q", "-F", image.toString());
    Programs.run("mount", "-o", "loop", image.toString(), mountPoint.toString());
    return new SlowDisk(image, mountPoint);
  }

  /** Lets go of the page cache of the store's segments, so that reads reach the device. */
  void forgetPages() throws IOException {
    try (var files = Files.newDirectoryStream(mountPoint, "segment-*")) {
      for (Path file : files) {
        Programs.run("dd", "if=" + file, "iflag=nocache", "count=0", "status=none");
      }
    }
  }

  /** Limits the reads a second of a process. */
  void limitReads(long pid, int perSecond) throws IOException {
    Files.createDirectories(CGROUP);
    Files.writeString(CGROUP.resolve("cgroup.procs"), Long.toString(pid));
    limit(perSecond);
  }

  /** A limit of 0 removes the limit. */
  void limit(int readsPerSecond) throws IOException {
    String loop = Programs.run("losetup", "-n", "-O", "NAME", "-j", image.toString()).strip();
    String number = Files.readString(Path.of("/sys/block", loop.substring(5), "dev")).strip();
    Files.writeString(
        CGROUP.resolve("blkio.throttle.read_iops_device"), number + " " + readsPerSecond);
  }

  /** Only when the process has ended. */
  @Override
  public void close() throws IOException {
    Files.deleteIfExists(CGROUP);
    Programs.run("umount", "-l", mountPoint.toString());
  }
}
