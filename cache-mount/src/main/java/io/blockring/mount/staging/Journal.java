package io.blockring.mount.staging;

import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.staging.StagedFile.State;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.MountReport;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks after what commits leave behind. It tries pending commits again, and publishes logs. It
 * carries out the commands for those that are set aside. It aborts the uploads that were given up,
 * and drops the files that nobody needs. Safe for many threads.
 */
public record Journal(StagedFiles files, Commits commits, Bucket bucket) {
  private static final Logger log = LoggerFactory.getLogger(Journal.class);

  /** The extended attribute of a directory that lists its entries, and takes commands. */
  public static final String ATTRIBUTE = "user.blockring.journal";

  /** This attribute also lists the files that have had no commit yet. */
  public static final String UNSAVED = "user.blockring.unsaved";

  private static final Duration PAUSE = Duration.ofSeconds(1);
  private static final int CONCURRENT = 8;
  private static final int REPORTED_PATHS = 4;
  private static final Duration BUSY_LOG_DELAY = Duration.ofSeconds(5);
  private static final Duration OPEN_LOG_DELAY = Duration.ofSeconds(30);

  /** The bucket may still begin an upload this long after the request has failed. */
  private static final Duration LATE_BEGIN = Duration.ofSeconds(10);

  /**
   * A failed commit.
   *
   * @param state {@code pending}, {@code set-aside}, {@code conflict} or {@code lost}
   * @param data the file that has its bytes; empty when they are lost
   */
  public record Entry(String id, String state, long size, String path, String data, String error) {
    /** Returns this entry as one line, without a line break. */
    public String line() {
      return Stream.of(id, state, Long.toString(size), path, data, error)
          .map(field -> URLEncoder.encode(field, StandardCharsets.UTF_8))
          .collect(Collectors.joining(" "));
    }

    /** Reads what {@link #line} wrote. */
    public static Entry parse(String line) {
      String[] fields =
          Stream.of(line.split(" ", -1))
              .map(field -> URLDecoder.decode(field, StandardCharsets.UTF_8))
              .toArray(String[]::new);
      return new Entry(
          fields[0], fields[1], Long.parseLong(fields[2]), fields[3], fields[4], fields[5]);
    }
  }

  /** Starts the work in the background. It ends with the process. */
  public void start() {
    PeriodicTask.onVirtualThread("journal", PAUSE, this::retryPending).start();
    PeriodicTask.onVirtualThread("open-uploads", PAUSE, () -> abortUploads(LATE_BEGIN)).start();
    PeriodicTask.onVirtualThread("logs", PAUSE, this::publishDueLogs).start();
    PeriodicTask.onVirtualThread("unused-files", PAUSE, this::dropUnused).start();
  }

  /**
   * Returns the entries at any depth below a folder, the oldest first. Those of this user come
   * before all others, because a long list is cut.
   */
  public List<Entry> entries(int user, String folder) {
    Comparator<StagedFile> ownFirst = Comparator.comparing(file -> !file.obeys(user));
    return below(folder, "").stream().sorted(ownFirst).map(Journal::entry).toList();
  }

  /** Returns the entries, and then the files that wait for a commit, with the state "changed". */
  public List<Entry> unsaved(String folder) {
    Stream<StagedFile> changed = files.all().stream().filter(file -> file.state == State.CHANGED);
    Stream<StagedFile> open = changed.filter(file -> file.folder().startsWith(folder));
    return Stream.concat(below(folder, "").stream(), open).map(Journal::entry).toList();
  }

  private static Entry entry(StagedFile file) {
    String state = file.state.name().toLowerCase(Locale.ROOT).replace('_', '-');
    String copy = file.hasBytes ? file.path().toString() : "";
    String waits = "it is saved when it is closed and the bucket answers";
    String error = file.state.isFailed() ? file.failure : waits;
    return new Entry(file.name, state, file.size, file.toString(), copy, error);
  }

  private List<StagedFile> below(String folder, String id) {
    return commits.failed().all().stream()
        .filter(file -> file.folder().startsWith(folder) && (id.isEmpty() || file.name.equals(id)))
        .toList();
  }

  /** Adds the present entries and the work of the staging disk to a report. */
  public void describe(MountReport.Builder report, Supplier<String> writeToken) {
    report.setJournalId(files.directory.id).setStagingMicros(files.directory.takeWorkedMicros());
    if (report.getStagingMicros() > 0) {
      long since = System.nanoTime() - PAUSE.toNanos();
      files.all().stream()
          .filter(file ->
              (file.state == State.CHANGED && !file.changes.isLog()) || file.usedNanos - since > 0)
          .limit(REPORTED_PATHS)
          .forEach(file -> report.addStagedPaths(file.toString()));
    }
    List<StagedFile> failed = commits.failed().all();
    List<StagedFile> pending = failed.stream().filter(file -> file.state == State.PENDING).toList();
    report.setPendingCommits(pending.size()).setSetAsideCommits(failed.size() - pending.size());
    pending.stream().limit(REPORTED_PATHS).forEach(file -> report.addPendingPaths(file.toString()));
    if (!failed.isEmpty()) {
      report.setWriteToken(writeToken.get());
      String oldest = failed.getFirst() + ": " + failed.getFirst().failure;
      report.setOldestFailedCommit(oldest.substring(0, Math.min(oldest.length(), 500)));
    }
  }

  void retryPending() throws InterruptedException {
    BoundedThreads.forEach(CONCURRENT, commits.failed().all(), this::retryIfPending);
  }

  /** Commits all logs now, because the mount ends. */
  public void publishLogs() throws InterruptedException {
    BoundedThreads.forEach(
        CONCURRENT,
        logs(_ -> true),
        file -> {
          while (!commits.publish(file)) { // A running commit may lack the last lines.
            file.locked().close();
          }
        });
  }

  void publishDueLogs() throws InterruptedException {
    BoundedThreads.forEach(CONCURRENT, logs(Journal::isDue), commits::publish);
  }

  private List<StagedFile> logs(Predicate<StagedFile> isDue) {
    return files.all().stream().filter(isDue.and(StagedFile::isUnsavedLog)).toList();
  }

  private static boolean isDue(StagedFile log) {
    Duration delay = log.journaledSize >= 0 || !log.hasWriters() ? BUSY_LOG_DELAY : OPEN_LOG_DELAY;
    // Only its first write tells whether a new file is a log.
    return (log.size > 0 || log.journaledSize >= 0)
        && System.nanoTime() - log.changedNanos >= delay.toNanos();
  }

  private void retryIfPending(StagedFile file) {
    if (file.isPendingLog()) {
      commits.publish(file);
    } else {
      // A file that a program is writing anew waits for that program's next commit.
      Predicate<StagedFile> isWhole =
          _ -> file.isSynced || !file.hasWriters() || file.changes.isLog();
      file.unlessLocked(isWhole.and(_ -> file.state == State.PENDING), this::retryLocked);
    }
  }

  private void retryLocked(StagedFile file) {
    try {
      commitAndSettle(file);
      log.info("{} is {} now", file, file.state);
    } catch (ErrnoException e) {
      log.debug("{}", e.getMessage());
    }
  }

  private void commitAndSettle(StagedFile file) throws ErrnoException {
    try {
      commits.commitLocked(file, true);
    } finally {
      if (file.state != State.PENDING) {
        files.settle(file);
      }
    }
  }

  /**
   * Commits a user's entries below a folder now, the newest version of each file first. None
   * replaces an object that is newer than its failure.
   *
   * @param id names one entry; empty for all. Only by its id does a file that may be incomplete
   *     replace an object
   * @throws ErrnoException a failure; ENOENT when no entry has the id; EACCES when all are of other
   *     users
   */
  public void retry(int user, String folder, String id) throws ErrnoException {
    Map<String, List<StagedFile>> versions =
        chosen(user, folder, id).stream()
            .collect(
                Collectors.groupingBy(
                    StagedFile::toString, LinkedHashMap::new, Collectors.toList()));
    ErrnoException failure = null;
    for (StagedFile file :
        versions.values().stream().flatMap(one -> one.reversed().stream()).toList()) {
      file.lock.acquireUninterruptibly();
      try {
        boolean needsId =
            file.state == State.SET_ASIDE
                && file.failure.equals(StagedFiles.WAS_OPEN)
                && !file.baseEtag.isEmpty();
        if (file.state.isFailed() && !(needsId && id.isEmpty())) {
          commitAndSettle(file);
        }
      } catch (ErrnoException e) {
        if (file.state == State.PENDING) {
          throw e; // Each further entry would wait for the same outage.
        }
        failure = e;
      } finally {
        file.lock.release();
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  /** Like {@link #retry}, but gives the bytes up. */
  public void discard(int user, String folder, String id) throws ErrnoException {
    for (StagedFile file : chosen(user, folder, id)) {
      try (var _ = file.locked()) {
        if (file.state.isFailed()) {
          log.warn("{} is discarded by user {}", file, user);
          file.writeErrno = Errno.ESTALE; // Its open handles must not think that it is saved.
          commits.discard(file);
          commits.failed().removeNameNear(file);
        }
      }
    }
  }

  private List<StagedFile> chosen(int user, String folder, String id) throws ErrnoException {
    List<StagedFile> chosen = below(folder, id);
    if (chosen.isEmpty() && !id.isEmpty()) {
      throw new ErrnoException(Errno.ENOENT, "no entry below " + folder + " has the id " + id);
    }
    List<StagedFile> own = chosen.stream().filter(file -> file.obeys(user)).toList();
    if (own.isEmpty() && !chosen.isEmpty()) {
      chosen.getFirst().requireMayChange(user);
    }
    return own;
  }

  /** Aborts the uploads that no commit will complete. Each gets one attempt. */
  public void abortUploads() throws InterruptedException {
    abortUploads(Duration.ZERO);
  }

  void abortUploads(Duration lateBegin) throws InterruptedException {
    Predicate<StagedFile> isSettled =
        file ->
            System.nanoTime() - file.beganNanos >= lateBegin.toNanos()
                || file.openUploads.stream().noneMatch(upload -> upload.id().isEmpty());
    Predicate<StagedFile> isDue = isSettled.and(Journal::hasOnlyAbandonedUploads);
    List<StagedFile> due = files.all().stream().filter(isDue).toList();
    BoundedThreads.forEach(CONCURRENT, due, file -> file.unlessLocked(isDue, this::abortUploads));
  }

  private static boolean hasOnlyAbandonedUploads(StagedFile file) {
    return !file.openUploads.isEmpty() && file.upload == null && file.runningParts.get() == 0;
  }

  private void abortUploads(StagedFile file) {
    for (StagedFile.OpenUpload upload : List.copyOf(file.openUploads)) {
      try {
        Change.Builder abort =
            Bucket.change(file.actor, Change.Kind.ABORT_UPLOAD, file.volumeId, upload.key());
        bucket.send(abort.setUploadId(upload.id()), null, 0, () -> false);
      } catch (ErrnoException e) {
        if (e.errno() == Errno.EIO) {
          continue;
        }
        log.warn("an upload of {} may stay open in the bucket: {}", upload.key(), e.getMessage());
      }
      file.openUploads.remove(upload);
      file.saveIfPossible();
    }
  }

  void dropUnused() {
    files.all().forEach(file -> file.unlessLocked(this::isUnused, files::drop));
  }

  private boolean isUnused(StagedFile file) {
    // A program may be killed between the two halves of its truncating open.
    boolean wasNeverOpened =
        file.state == State.CHANGED && file.size == 0 && !file.changes.isAppend();
    // The kernel lets the second half wait while another call changes the same folder.
    Duration linger = file.isNamed ? StagedFiles.LINGER.plus(files.timeout) : StagedFiles.LINGER;
    return (file.state == State.SAVED || wasNeverOpened)
        && file.handles.isEmpty()
        && file.openUploads.isEmpty()
        && file.runningParts.get() == 0
        && System.nanoTime() - file.usedNanos > linger.toNanos();
  }
}
