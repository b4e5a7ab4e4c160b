package io.blockring.mount.serve;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.wire.v1.MountReport;
import java.io.IOException;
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
  private static final int MAX_MESSAGE_CHARS = 500;

  /** A shorter gap between two requests is their way through the kernel, not a program's work. */
  private static final long KERNEL_MICROS = 250;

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

  private final LongSupplier microTime;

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
  private long countedUntilMicros;

  /** What no node has taken yet. */
  @GuardedBy("this")
  private final MountReport.Builder due = MountReport.newBuilder();

  @GuardedBy("this")
  private long lastErrorMicros;

  MountWaits(LongSupplier nanoTime) {
    this.microTime = () -> nanoTime.getAsLong() / 1_000;
    this.countedUntilMicros = microTime.getAsLong();
  }

  /** A program begins to wait for a request. Exactly one call of {@link #ended} must follow. */
  synchronized void began(FuseRequest request) {
    long now = microTime.getAsLong();
    if (waitingForNames + waitingForBytes + waitingForSaves > 0
        || now - countedUntilMicros >= KERNEL_MICROS) {
      countUntil(now);
    }
    addWaiting(request, 1);
  }

  synchronized void ended(FuseRequest request) {
    countUntil(microTime.getAsLong());
    addWaiting(request, -1);
  }

  /** A program gets an error. Ordinary answers, such as ENOENT, do not count. */
  synchronized void failed(FuseRequest request, ErrnoException error) {
    int errno = error.errno();
    boolean isCommit = request instanceof FuseRequest.Flush || request instanceof FuseRequest.Sync;
    if (!error.isTrouble() && !(isCommit && errno != Errno.ENOSYS)) {
      return;
    }
    if (request.isChange() || request instanceof FuseRequest.Release) {
      due.setWriteErrors(due.getWriteErrors() + 1);
      if (errno != Errno.EIO) {
        return; // One user's refused change says nothing about the cluster's health.
      }
    } else if (errno == Errno.EACCES) {
      due.setAccessErrors(due.getAccessErrors() + 1);
    } else {
      due.setIoErrors(due.getIoErrors() + 1);
    }
    String message = String.valueOf(error.getMessage());
    due.setLastError(message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS)));
    lastErrorMicros = microTime.getAsLong();
  }

  @GuardedBy("this")
  private void addWaiting(FuseRequest request, int count) {
    if (request instanceof FuseRequest.Read) {
      waitingForBytes += count;
    } else if (request.isChange()) {
      waitingForSaves += count;
    } else if (!(request instanceof FuseRequest.Release)) {
      waitingForNames += count;
    }
  }

  /** Divides the time since the last call among the requests that wait. */
  @GuardedBy("this")
  private void countUntil(long now) {
    long micros = now - countedUntilMicros;
    countedUntilMicros = now;
    due.setSpanMicros(due.getSpanMicros() + micros);
    due.setSavesMicros(due.getSavesMicros() + (waitingForSaves > 0 ? micros : 0));
    int waiting = waitingForNames + waitingForBytes;
    if (waiting > 0) {
      long forNames = (micros * waitingForNames + waiting / 2) / waiting;
      due.setNamesMicros(due.getNamesMicros() + forNames);
      due.setBytesMicros(due.getBytesMicros() + micros - forNames);
    }
  }

  /**
   * Sends what there is to say. What is not delivered stays, and the next report holds it too.
   *
   * @param path the mounted folder, with a slash at both ends
   * @param journal adds the failed commits to a report
   */
  public void report(Receiver cluster, String path, Consumer<MountReport.Builder> journal) {
    synchronized (reporting) {
      MountReport.Builder all = unreported().setPath(path);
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

  private synchronized MountReport.Builder unreported() {
    long now = microTime.getAsLong();
    countUntil(now); // A request that hangs must show before it ends.
    long age = due.getLastError().isEmpty() ? 0 : now - lastErrorMicros;
    return due.build().toBuilder().setLastErrorAgeMicros(age);
  }

  private synchronized void forget(MountReport delivered) {
    due.setSpanMicros(due.getSpanMicros() - delivered.getSpanMicros())
        .setNamesMicros(due.getNamesMicros() - delivered.getNamesMicros())
        .setBytesMicros(due.getBytesMicros() - delivered.getBytesMicros())
        .setSavesMicros(due.getSavesMicros() - delivered.getSavesMicros())
        .setIoErrors(due.getIoErrors() - delivered.getIoErrors())
        .setAccessErrors(due.getAccessErrors() - delivered.getAccessErrors())
        .setWriteErrors(due.getWriteErrors() - delivered.getWriteErrors());
    if (due.getIoErrors() + due.getAccessErrors() + due.getWriteErrors() == 0) {
      due.clearLastError();
    }
  }
}
