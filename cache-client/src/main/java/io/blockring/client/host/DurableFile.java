package io.blockring.client.host;

import io.blockring.client.credentials.SecretFile;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Replaces small files so that a crash leaves the old content or the new, never a part. It also
 * works on an interrupted thread, because a record must reach the disk even if its caller gives up.
 */
public final class DurableFile {
  private DurableFile() {}

  /** Writes next to the file, flushes, renames over it, flushes the directory. */
  public static void replace(Path file, byte[] content) throws IOException {
    Path next = SecretFile.recreate(file.resolveSibling(file.getFileName() + ".next"));
    // This uses a stream, because an interrupt would close a channel.
    try (FileOutputStream stream = new FileOutputStream(next.toFile())) {
      stream.write(content);
      stream.getFD().sync();
    }
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    boolean wasInterrupted = Thread.interrupted();
    try (FileChannel directory = FileChannel.open(file.toAbsolutePath().getParent())) {
      directory.force(true);
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
