package io.blockring.mount.filecache;

import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.flow.TokenBucket;
import io.blockring.client.names.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the complete files of a file cache with their checksums, and deletes those that differ.
 * With passthrough nothing else reads the checksums. Only one thread may use it.
 */
public final class FileScrub {
  private static final Logger log = LoggerFactory.getLogger(FileScrub.class);
  private static final int BYTES_PER_SECOND = 64 << 20;
  private static final int STEP_BYTES = 1 << 20;
  private static final Duration MIN_PAUSE = Duration.ofMinutes(1);

  /** The scrub uses the disk for a tenth of the time at most. */
  private static final int PAUSE_PER_WORK = 9;

  private final CacheDirectory directory;
  private final TokenBucket rate = new TokenBucket(BYTES_PER_SECOND, STEP_BYTES, System::nanoTime);
  private final ByteBuffer buffer =
      ByteBuffer.allocateDirect(2 * STEP_BYTES).alignedSlice(STEP_BYTES);
  private Duration pause = MIN_PAUSE;

  public FileScrub(CacheDirectory directory) {
    this.directory = directory;
  }

  /** Makes passes until the process ends. The first begins now, because a crash may lie behind. */
  public void start() {
    new PeriodicTask(Thread.ofPlatform().daemon().name("scrub").factory(), () -> pause, this::pass)
        .startNow();
  }

  /** Verifies each complete file once, the most recently used first. */
  public void pass() throws InterruptedException {
    long begunNanos = System.nanoTime();
    try {
      for (Digest version : directory.completeFiles()) {
        try {
          verify(version);
        } catch (ClosedByInterruptException e) {
          throw new InterruptedException();
        } catch (IOException e) {
          if (directory.deleteIfComplete(version)) { // Otherwise it was evicted meanwhile.
            log.warn("the cached file {} is damaged and was deleted: {}", version, e.toString());
          }
        }
      }
    } catch (IOException e) {
      log.warn("the scrub of the file cache broke off: {}", e.toString());
    }
    long nanos = PAUSE_PER_WORK * (System.nanoTime() - begunNanos);
    pause = Duration.ofNanos(Math.max(MIN_PAUSE.toNanos(), nanos));
  }

  private void verify(Digest version) throws IOException, InterruptedException {
    try (FileChannel data = openUncached(directory.path(version, "data"));
        FileChannel sums = FileChannel.open(directory.path(version, "sums"))) {
      for (long at = 0; at < data.size(); at += buffer.limit()) {
        rate.await(STEP_BYTES);
        if (data.read(buffer.clear().limit(STEP_BYTES), at) <= 0
            || !ChecksummedFile.matches(version, at, buffer.flip(), sums)) {
          throw new IOException("bytes from " + at + " on do not match their checksums");
        }
      }
    }
  }

  /** The page cache would hide what is on the disk, and would lose the pages that programs use. */
  private static FileChannel openUncached(Path file) throws IOException {
    try {
      if (STEP_BYTES % Files.getFileStore(file).getBlockSize() == 0) {
        // The compiler warns of this option's class, and nothing suppresses that warning.
        Object direct =
            Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
        return FileChannel.open(file, StandardOpenOption.READ, (OpenOption) direct);
      }
    } catch (IOException | UnsupportedOperationException | ReflectiveOperationException e) {
      log.debug("{} is scrubbed through the page cache", file, e);
    }
    return FileChannel.open(file);
  }
}
