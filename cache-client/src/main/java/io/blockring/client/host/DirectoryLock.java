package io.blockring.client.host;

import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Retry;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Gives a directory to one process. The kernel ends the lock when that process dies. */
public final class DirectoryLock {
  public static final String FILE = "lock";
  private static final Duration PAUSE = Duration.ofMillis(100);

  private DirectoryLock() {}

  /**
   * Returns the locked file, whose close ends the lock; null if it is still taken after the wait.
   */
  public static @Nullable FileChannel take(Path directory, Duration wait) throws IOException {
    Retry retry = new Retry(Backoff.exact(PAUSE, PAUSE)).until(System.nanoTime() + wait.toNanos());
    // A user who could open the file could lock it.
    FileChannel file =
        FileChannel.open(
            directory.resolve(FILE),
            Set.of(StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    boolean isLocked = false;
    try {
      do {
        isLocked = file.tryLock() != null;
      } while (!isLocked && retry.pause(Duration.ZERO));
      return isLocked ? file : null;
    } catch (OverlappingFileLockException e) {
      return null; // This very process has it.
    } finally {
      if (!isLocked) {
        file.close();
      }
    }
  }
}
