package io.blockring.node.config;

import io.blockring.client.flow.PeriodicTask;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the state of one part of a node across restarts. It writes the state every few seconds
 * while it changes, and when the node stops.
 */
public final class PeriodicSave implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PeriodicSave.class);
  private static final Duration EVERY = Duration.ofSeconds(5);

  /** A larger file is written less often: 256 KiB a second at most. */
  private static final int BYTES_PER_SECOND = 256 << 10;

  /** Loads the state from a file. If it throws, it has loaded nothing. */
  @FunctionalInterface
  public interface Restoring {
    void restore(Path file) throws IOException;
  }

  /** Returns the bytes to write, or null when nothing has changed since the last time. */
  @FunctionalInterface
  public interface Snapshots {
    byte @Nullable [] take() throws IOException;
  }

  private final Snapshots snapshots;
  private final Path file;
  private final PeriodicTask task;
  private volatile int written;

  /**
   * @param loss the consequence that the warning names when the file cannot be used
   */
  public PeriodicSave(Path file, Restoring restoring, Snapshots snapshots, String loss) {
    this.snapshots = snapshots;
    this.file = file;
    try {
      restoring.restore(file);
    } catch (IOException e) {
      log.warn("{}; {}", e.getMessage(), loss);
    }
    this.task =
        new PeriodicTask(
            Thread.ofPlatform().name("keep-" + file.getFileName()).daemon().factory(),
            () -> EVERY.plusSeconds(written / BYTES_PER_SECOND),
            this::save);
    task.start();
  }

  private synchronized void save() {
    try {
      byte[] snapshot = snapshots.take();
      if (snapshot != null) {
        DurableFile.replace(file, snapshot);
        written = snapshot.length;
      }
    } catch (IOException e) {
      log.warn("{} could not be written: {}", file, e.getMessage());
    }
  }

  @Override
  public void close() {
    task.stop();
    save();
  }
}
