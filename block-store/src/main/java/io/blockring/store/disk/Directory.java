package io.blockring.store.disk;

import io.blockring.client.credentials.SecretFile;
import io.blockring.client.host.DirectoryLock;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A directory that belongs to one process at a time, from {@link #take} to {@link #close}.
 *
 * @param identity the lock file as its file system knows it: device and inode
 */
public record Directory(Path path, FileChannel lockFile, @Nullable Object identity)
    implements AutoCloseable {

  /**
   * Makes the directory if need be and takes its lock, which the kernel releases when the process
   * dies.
   *
   * @throws DirectoryInUseException when another process, or another store of this process, has the
   *     lock
   * @throws IOException when it cannot be made or written, or lacks what safe reuse needs
   */
  public static Directory take(Path path) throws IOException {
    SecretFile.createDirectories(path);
    FileChannel lockFile = DirectoryLock.take(path, Duration.ZERO);
    if (lockFile == null) {
      throw new DirectoryInUseException(path);
    }
    try {
      requireReusableRanges(path);
      return new Directory(path, lockFile, identity(path));
    } catch (IOException e) {
      lockFile.close();
      throw e;
    }
  }

  /**
   * Whether the path still leads to the directory that was taken: not once it is unmounted, or
   * another is mounted over it.
   */
  public boolean isInPlace() throws IOException {
    try {
      return Objects.equals(identity, identity(path));
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  /** Whether the path's file system can be written to; touches nothing. */
  public boolean isWritable() {
    return Files.isWritable(path);
  }

  /** Gives a file its final name, replacing what has it; durable when this returns. */
  public void rename(String from, String to) throws IOException {
    Files.move(path.resolve(from), path.resolve(to), StandardCopyOption.ATOMIC_MOVE);
    sync();
  }

  /** Makes new and removed names durable. */
  public void sync() throws IOException {
    try (FileChannel directory = FileChannel.open(path)) {
      directory.force(true);
    }
  }

  /** Releases the lock. */
  @Override
  public void close() throws IOException {
    lockFile.close();
  }

  private static @Nullable Object identity(Path path) throws IOException {
    return Files.readAttributes(path.resolve(DirectoryLock.FILE), BasicFileAttributes.class)
        .fileKey();
  }

  /**
   * Refuses a file system that cannot punch holes, because extents could not be reused safely
   * there.
   */
  private static void requireReusableRanges(Path path) throws IOException {
    Path probe = path.resolve("probe");
    try (DiskFile file = DiskFile.open(probe)) {
      file.punch(0, 64 * 1024);
    } catch (KernelException e) {
      if (e.isUnsupported()) {
        throw new IOException(
            path
                + ": its file system ("
                + Files.getFileStore(path).type()
                + ") does not support fallocate PUNCH_HOLE; use ext4 or xfs",
            e);
      }
      // A full disk is no reason not to start: what is there can be served and reused.
      if (!KernelException.isOutOfSpace(e)) {
        throw e;
      }
    } finally {
      Files.deleteIfExists(probe);
    }
  }

  /** Two stores were pointed at one directory. */
  public static final class DirectoryInUseException extends IOException {
    private static final long serialVersionUID = 1L;

    DirectoryInUseException(Path path) {
      super(path + " is in use by another store (its file 'lock' is held): give each its own path");
    }
  }
}
