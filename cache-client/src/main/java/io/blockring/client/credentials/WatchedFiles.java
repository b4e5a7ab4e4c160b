package io.blockring.client.credentials;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.PeriodicTask;
import java.io.IOException;
import java.lang.ScopedValue.CallableOp;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A value that is read from files, and read again when one of them changes, so an operator rotates
 * a secret by replacing its file. If the new files cannot be used, the old value stays, a warning
 * is logged, and they are read again every second. A virtual thread checks the files once a second,
 * and ends when this object is no longer referenced. So {@link #get} never waits for a disk. Safe
 * for many threads.
 */
public final class WatchedFiles<T> implements Supplier<T> {
  private static final Logger LOG = LoggerFactory.getLogger(WatchedFiles.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final List<Path> files;
  private final CallableOp<T, IOException> reader;
  private volatile T value;

  // The stamps of the files that are in use, or that were tried last.
  @GuardedBy("this")
  private List<Map<String, Object>> stamps;

  // Why those files are not in use, or null when they are.
  private volatile @Nullable String problem;

  /** Creates a value that changes only when {@link #look} is called. */
  WatchedFiles(List<Path> files, CallableOp<T, IOException> reader) throws IOException {
    this.files = List.copyOf(files);
    this.reader = reader;
    this.stamps = stamps();
    this.value = reader.call();
  }

  /**
   * Reads for the first time.
   *
   * @param reader reads the files. Its messages name them and never what is in them
   * @throws IOException when that fails: there is no earlier value yet
   */
  public static <T> WatchedFiles<T> open(List<Path> files, CallableOp<T, IOException> reader)
      throws IOException {
    WatchedFiles<T> watched = new WatchedFiles<>(files, reader);
    WeakReference<WatchedFiles<T>> weak = new WeakReference<>(watched);
    PeriodicTask.onVirtualThread("watch " + files, INTERVAL, () -> lookWhileUsed(weak)).startNow();
    return watched;
  }

  private static <T> void lookWhileUsed(WeakReference<WatchedFiles<T>> weak)
      throws InterruptedException {
    WatchedFiles<T> watched = weak.get();
    if (watched == null) {
      throw new InterruptedException("nobody uses the files any more");
    }
    watched.look();
  }

  @Override
  public T get() {
    return value;
  }

  /** Whether the files have changed and cannot be used, so that the old value stays. */
  public boolean isOutdated() {
    return problem != null;
  }

  synchronized void look() {
    // The stamps are taken first, so that a change during the reading causes another reading.
    List<Map<String, Object>> now = stamps();
    if (!now.equals(stamps) || problem != null) {
      stamps = now;
      read();
    }
  }

  @GuardedBy("this")
  private void read() {
    try {
      value = reader.call();
      problem = null;
      LOG.info("{} changed and is in use", files);
    } catch (IOException | RuntimeException e) {
      // Any exception but an IOException may reveal what is in the files.
      String found = e instanceof IOException ? "" + e.getMessage() : e.getClass().getName();
      if (!found.equals(problem)) {
        LOG.warn("{} changed and cannot be used, what it held stays: {}", files, found);
      }
      problem = found;
    }
  }

  private List<Map<String, Object>> stamps() {
    return files.stream().map(WatchedFiles::stamp).toList();
  }

  private static Map<String, Object> stamp(Path file) {
    try {
      // The time of the last change of the file's state: permissions count too.
      return Files.readAttributes(file, "unix:lastModifiedTime,ctime,size,fileKey");
    } catch (IOException e) {
      return Map.of();
    }
  }
}
