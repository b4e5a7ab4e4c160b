package io.blockring.mount.serve;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.wire.v1.MountReport;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures how long programs wait for this mount, counts the errors that they get, and reports both
 * to the cluster. Safe for many threads.
 *
 * <p>Time counts once, however many requests wait in it. A request costs two looks at the clock.
 */
public final class MountWaits {
  private static final Logger log = LoggerFactory.getLogger(MountWaits.class);
  private static final Duration PAUSE = Duration.ofSeconds(1);
  private static final int MAX_MESSAGE_CHARS = 500;

  /** A shorter gap between two requests is their way through the kernel, not a program's work. */
  private static final long KERNEL_NANOS = 250_000;

  /** An empty journal is reported so often, because a node may learn late of its old entries. */
  static final int EMPTY_REPORTS = 10;

  /** Takes the reports. */
  @FunctionalInterface
  public interface Receiver {
    /**
     * @param spread any number; it chooses the node
     */
    void report(MountReport report, long spread) throws IOException;
  }

  private final LongSupplier nanoTime;

  /** Reports take turns. This lock comes before the monitor. */
  private final Object reporting = new Object();

  @GuardedBy("reporting")
  private int emptyReportsDue = EMPTY_REPORTS;

  @GuardedBy("reporting")
  private long spread = ThreadLocalRandom.current().nextLong();

  @GuardedBy("this")
  private int waitingForNames;

  @GuardedBy("this")
  private int waitingForBytes;

  @GuardedBy("this")
  private int waitingForSaves;

  @GuardedBy("this")
  private long countedUntilNanos;

  // The next fields hold what no node has taken yet.
  @GuardedBy("this")
  private long sinceNanos;

  @GuardedBy("this")
  private long namesNanos;

  @GuardedBy("this")
  private long bytesNanos;

  @GuardedBy("this")
  private long ioErrors;

  @GuardedBy("this")
  private long accessErrors;

  @GuardedBy("this")
  private long savesNanos;

  @GuardedBy("this")
  private long writeErrors;

  @GuardedBy("this")
  private String lastError = "";

  @GuardedBy("this")
  private long lastErrorNanos;

  MountWaits(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.sinceNanos = nanoTime.getAsLong();
    this.countedUntilNanos = sinceNanos;
  }

  /**
   * Reports once a second, until the returned task is closed.
   *
   * @param path the mounted folder, with a slash at both ends
   * @param journal adds the failed commits to a report
   */
  public PeriodicTask reportTo(
      Receiver cluster, String path, Consumer<MountReport.Builder> journal) {
    PeriodicTask task =
        PeriodicTask.onVirtualThread("reports", PAUSE, () -> report(cluster, path, journal));
    task.start();
    return task;
  }

  /** A program begins to wait for a request. Exactly one call of {@link #ended} must follow. */
  synchronized void began(FuseRequest request) {
    long now = nanoTime.getAsLong();
    if (waitingForNames + waitingForBytes + waitingForSaves > 0
        || now - countedUntilNanos >= KERNEL_NANOS) {
      countUntil(now);
    }
    addWaiting(request, 1);
  }

  synchronized void ended(FuseRequest request) {
    countUntil(nanoTime.getAsLong());
    addWaiting(request, -1);
  }

  /** A program gets an error. Ordinary answers, such as ENOENT, do not count. */
  synchronized void failed(FuseRequest request, ErrnoException error) {
    int errno = error.errno();
    boolean isCommit = request instanceof FuseRequest.Flush || request instanceof FuseRequest.Sync;
    if (!error.isTrouble() && !(isCommit && errno != Errno.ENOSYS)) {
      return;
    }
    if (isChange(request) || request instanceof FuseRequest.Release) {
      writeErrors++;
      if (errno != Errno.EIO) {
        return; // One user's refused change says nothing about the cluster's health.
      }
    } else if (errno == Errno.EACCES) {
      accessErrors++;
    } else {
      ioErrors++;
    }
    String message = String.valueOf(error.getMessage());
    lastError = message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS));
    lastErrorNanos = nanoTime.getAsLong();
  }

  @GuardedBy("this")
  private void addWaiting(FuseRequest request, int count) {
    if (request instanceof FuseRequest.Read) {
      waitingForBytes += count;
    } else if (isChange(request)) {
      waitingForSaves += count;
    } else if (!(request instanceof FuseRequest.Release)) {
      waitingForNames += count;
    }
  }

  private static boolean isChange(FuseRequest request) {
    return request instanceof FuseRequest.Change
        || (request instanceof FuseRequest.Open open && open.isForWriting());
  }

  /** Divides the time since the last call among the requests that wait. */
  @GuardedBy("this")
  private void countUntil(long now) {
    long nanos = now - countedUntilNanos;
    countedUntilNanos = now;
    savesNanos += waitingForSaves > 0 ? nanos : 0;
    int waiting = waitingForNames + waitingForBytes;
    if (waiting > 0) {
      long forNames = nanos / waiting * waitingForNames;
      namesNanos += forNames;
      bytesNanos += waitingForBytes == 0 ? 0 : nanos - forNames;
    }
  }

  /** Sends what there is to say. What is not delivered stays, and the next report holds it too. */
  public void report(Receiver cluster, String path, Consumer<MountReport.Builder> journal) {
    synchronized (reporting) {
      MountReport.Builder all = unreported(path).toBuilder();
      journal.accept(all);
      MountReport report = all.build();
      if (report.getPendingCommits() + report.getSetAsideCommits() > 0) {
        emptyReportsDue = 1 + EMPTY_REPORTS;
      }
      long micros =
          report.getNamesMicros()
              + report.getBytesMicros()
              + report.getSavesMicros()
              + report.getStagingMicros();
      long errors = report.getIoErrors() + report.getAccessErrors() + report.getWriteErrors();
      try {
        if (micros + errors > 0 || (emptyReportsDue > 0 && !report.getJournalId().isEmpty())) {
          cluster.report(report, spread);
          emptyReportsDue = Math.max(0, emptyReportsDue - 1);
        }
        forget(report);
      } catch (IOException e) {
        spread = ThreadLocalRandom.current().nextLong();
        log.debug("a report was not delivered: {}", e.getMessage());
      }
    }
  }

  private synchronized MountReport unreported(String path) {
    long now = nanoTime.getAsLong();
    countUntil(now); // A request that hangs must show before it ends.
    MountReport.Builder report =
        MountReport.newBuilder()
            .setPath(path)
            .setSpanMicros((now - sinceNanos) / 1_000)
            .setNamesMicros(namesNanos / 1_000)
            .setBytesMicros(bytesNanos / 1_000)
            .setSavesMicros(savesNanos / 1_000)
            .setWriteErrors(writeErrors)
            .setIoErrors(ioErrors)
            .setAccessErrors(accessErrors);
    if (!lastError.isEmpty()) {
      report.setLastError(lastError).setLastErrorAgeMicros((now - lastErrorNanos) / 1_000);
    }
    return report.build();
  }

  private synchronized void forget(MountReport delivered) {
    sinceNanos += delivered.getSpanMicros() * 1_000;
    namesNanos -= delivered.getNamesMicros() * 1_000;
    bytesNanos -= delivered.getBytesMicros() * 1_000;
    ioErrors -= delivered.getIoErrors();
    accessErrors -= delivered.getAccessErrors();
    savesNanos -= delivered.getSavesMicros() * 1_000;
    writeErrors -= delivered.getWriteErrors();
    if (ioErrors + accessErrors + writeErrors == 0) {
      lastError = "";
    }
  }
}
