package io.blockring.mount.staging;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.Caches;
import io.blockring.client.flow.Retry;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.staging.StagedFile.State;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.User;
import io.blockring.wire.v1.WriteReply;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the bucket agree with staged files: commits, deletions and renames. Each returns only after
 * the bucket's answer. A commit that fails leaves its file in a state of the {@link Journal}. Safe
 * for many threads.
 */
public final class Commits {
  private static final Logger log = LoggerFactory.getLogger(Commits.class);
  private static final int CONCURRENT_MOVES = 64;

  /** The kernel reports the end of a handle after its close has returned. */
  private static final Duration LATE_RELEASE = Duration.ofMillis(400);

  /** A log is busy after so many appends of this mount in a row, with short times between them. */
  private static final int BUSY_APPENDS = 3;

  private static final Duration BUSY_WITHIN = Duration.ofSeconds(10);
  private static final int MAX_BUSY_LOGS = 10_000;

  /** A log's record is this small. So is a "done" marker, which a folder's rename moves last. */
  private static final long SMALL_BYTES = 64 << 10;

  /**
   * One file of a rename.
   *
   * @param expectedEtag what the new key has now; empty when it has no object
   * @param mayReplace whether an object that comes meanwhile gives way too
   */
  public record Move(StagedFile file, String key, String expectedEtag, boolean mayReplace) {}

  private final StagedFiles files;
  private final Bucket bucket;
  private final ObjectWrites objects;
  private final FailedSaves failed;

  /** How many appends in a row have led to each object, by its path and ETag. */
  private final Cache<String, Integer> appends = Caches.expiring(MAX_BUSY_LOGS, BUSY_WITHIN);

  /** The commits that no program waits for, because a memory map has outlived its descriptor. */
  private final Map<Closing, CompletableFuture<Boolean>> closing = new ConcurrentHashMap<>();

  private record Closing(StagedFile file, long handle) {}

  public Commits(StagedFiles files, Bucket bucket) {
    this.files = files;
    this.bucket = bucket;
    this.objects = new ObjectWrites(files, bucket);
    this.failed = new FailedSaves(files.timeout);
    files.all().stream().filter(file -> file.state.isFailed()).forEach(failed::add);
  }

  public FailedSaves failed() {
    return failed;
  }

  /** Does what {@link FailedSaves#check} does, when the commits that may still fail have ended. */
  public void admit(
      int user, String volume, String key, boolean isRemoval, @Nullable StagedFile renamed)
      throws ErrnoException {
    awaitClosing(FailedSaves.near(volume, key, isRemoval));
    failed.check(user, volume, key, isRemoval, renamed);
    StagedFile named = files.named(volume, key);
    if (named != null) {
      noteIfShutOut(user, named);
    }
  }

  /** Admits the rename of a folder: see {@link FailedSaves#checkBelow}. */
  public void admitFolder(int user, String folder) throws ErrnoException {
    awaitClosing(folder);
    for (StagedFile file : files.all()) {
      if (file.folder().startsWith(folder)) {
        noteIfShutOut(user, file);
      }
    }
    failed.checkBelow(user, folder);
  }

  /** Asks a node about the writer of another user's failed save, because no retry will. */
  private void noteIfShutOut(int user, StagedFile file) throws ErrnoException {
    if (file.user == user || file.isShutOut || !file.isStuck()) {
      return;
    }
    try {
      bucket.send(Bucket.change(file.actor, Change.Kind.CHECK, file.volumeId, file.key));
    } catch (ErrnoException.ShutOut e) {
      try (var _ = file.locked()) {
        file.isShutOut = file.isStuck();
        files.settle(file);
      }
    }
  }

  /**
   * Prepares a truncating open. A file that only readers have open stays theirs, and an empty file
   * takes its name. Writers that overlap share one file, as on a disk.
   *
   * @return whether the name has a new file
   */
  public boolean leaveToReaders(StagedFile file) throws ErrnoException {
    if (file.size == 0 || file.isDeleted || !file.handles.containsValue(false)) {
      return false;
    }
    Retry retry = ErrnoException.pauses(ReadScope.forReader(LATE_RELEASE.toMillis()));
    while (file.hasWriters()) {
      if (!retry.pause(Duration.ZERO)) {
        return false;
      }
    }
    try (var _ = file.locked()) {
      if (file.hasWriters() || file.isDeleted) {
        return false;
      }
      if (file.isNamed && !file.holdsBack) {
        commitLocked(file, false); // The lines of a busy log must not arrive in the new file.
      }
      files.replaceWithEmpty(file);
      return true;
    }
  }

  /** Like {@link #commit}, but the bytes of a busy log only have to reach the staging disk. */
  public void close(StagedFile file) throws ErrnoException {
    try (var _ = file.locked()) {
      if (file.size - Math.max(file.journaledSize, file.changes.savedEnd()) > SMALL_BYTES) {
        appends.invalidate(file + file.baseEtag); // A checkpoint may be written piece by piece.
      }
      if (file.isUnsavedLog() && file.changes.isAppend() && appendsBefore(file) >= BUSY_APPENDS) {
        file.data.syncWithoutSums();
        if (file.journaledSize < 0) {
          file.moveToEndOfJournal();
          file.save();
        }
        file.journaledSize = file.size;
        return;
      }
    }
    commit(file);
  }

  /** Sets a file's size. No close follows a truncation by name, so that one is saved at once. */
  public void truncate(User user, StagedFile file, long size) throws ErrnoException {
    file.requireMayChange(user.getUid());
    if (!file.hasWriters()) {
      file.changeAs(user);
    }
    files.resize(file, size, true);
    if (!file.hasWriters()) {
      commit(file);
    }
  }

  private int appendsBefore(StagedFile file) {
    return Objects.requireNonNullElse(appends.getIfPresent(file + file.baseEtag), 0);
  }

  /** Commits what a log has now, while its writers go on. Returns false if its lock is taken. */
  boolean publish(StagedFile file) {
    long end;
    synchronized (file.growth) {
      if (!file.lock.tryAcquire()) {
        return false;
      }
      file.isPublishing = file.isUnsavedLog() || file.isPendingLog();
      end = file.size;
    }
    try {
      if (file.isPublishing) {
        if (file.isSynced) {
          file.isSynced = false;
          file.save();
        }
        file.changedNanos = System.nanoTime();
        String etag = store(file, end, file.state.isFailed());
        synchronized (file.growth) {
          file.isPublishing = false;
          file.committed(etag, end);
          file.wasPublished = true;
        }
        failed.remove(file);
      }
    } catch (ErrnoException e) {
      synchronized (file.growth) {
        file.isPublishing = false;
      }
      if (file.journaledSize >= 0 || file.state.isFailed()) {
        file.holdsBack &= !isOutdone(file, stateAfter(e));
        enterJournal(file, stateAfter(e), e);
      } else {
        log.warn("the log {} is not published: {}", file, e.getMessage());
      }
    } finally {
      file.isPublishing = false;
      files.settle(file);
      file.lock.release();
    }
    return true;
  }

  /**
   * Saves a file's unsaved bytes.
   *
   * @throws ErrnoException ESTALE after a conflict, EIO when the commit is tried again later
   */
  public void commit(StagedFile file) throws ErrnoException {
    awaitClosing(file.folder());
    file.lock.acquireUninterruptibly();
    try {
      commitLocked(file, false);
    } finally {
      if (!file.hasWriters() || file.isShutOut) {
        files.settle(file);
      }
      file.lock.release();
    }
  }

  /**
   * @param isRetry whether the journal asks. It replaces no object that it does not know
   */
  void commitLocked(StagedFile file, boolean isRetry) throws ErrnoException {
    if (file.isDeleted && file.writeErrno == Errno.ESTALE) {
      throw new ErrnoException(Errno.ESTALE, file + " was discarded by a command");
    }
    if (file.isDeleted || file.isSaved()) {
      return;
    }
    boolean isAppend = file.changes.isAppend() && file.writeErrno == 0;
    try {
      if (file.writeErrno != 0) {
        throw new ErrnoException(file.writeErrno, "a write to it has failed");
      }
      saved(file, store(file, file.size, isRetry), isRetry);
      file.saveIfPossible();
    } catch (ErrnoException e) {
      State state = file.writeErrno != 0 ? State.LOST : stateAfter(e);
      file.holdsBack = !isOutdone(file, state) && (file.holdsBack || !(isRetry || isAppend));
      if (!isRetry && !isAppend && file.changes.noteFailure()) {
        file.moveToEndOfJournal();
      }
      enterJournal(file, state, e);
      throw new ErrnoException(e.errno(), file + " is not saved: " + e.getMessage());
    }
    boolean hasNewer =
        isRetry
            && failed.of(file.volume, file.key).stream()
                .anyMatch(other -> other.failedAt > file.failedAt);
    if (!isAppend && !hasNewer) {
      endFailures(file.user, file.volume, file.key);
    }
  }

  /** Whether the name has been saved, though by somebody else. */
  private static boolean isOutdone(StagedFile file, State state) {
    return state == State.CONFLICT
        && (file.changes.isExclusive() || file.changes.mayReplace(file.size));
  }

  private static State stateAfter(ErrnoException failure) {
    return switch (failure.errno()) {
      case Errno.EIO, Errno.ENOSPC -> State.PENDING;
      case Errno.ESTALE -> State.CONFLICT;
      default -> State.SET_ASIDE;
    };
  }

  private void enterJournal(StagedFile file, State state, ErrnoException cause) {
    file.abandonUpload();
    if (!file.state.isFailed()) {
      file.moveToEndOfJournal();
    }
    if (state != file.state) {
      log.warn("{} is not saved, and is in the journal as {}: {}", file, state, cause.getMessage());
    }
    file.state = state;
    file.isShutOut = cause instanceof ErrnoException.ShutOut && file.actor.getUid() == file.user;
    file.failure = String.valueOf(cause.getMessage());
    failed.add(file);
    try {
      if (file.hasBytes && !file.isSynced && state != State.LOST) {
        file.data.sync();
      }
      file.isSynced = true;
    } catch (ErrnoException e) {
      log.warn("{} may not survive a power loss: {}", file, e.getMessage());
    }
    file.saveIfPossible();
  }

  private void saved(StagedFile file, String etag, boolean isRetry) {
    if (file.hasNewBytes() && !isRetry) { // A retried file may be older than the failed name.
      failed.removeNameNear(file);
    }
    file.committed(etag, file.size);
    failed.remove(file);
  }

  /**
   * Ends the failed saves of a key that a user has saved or removed. Other users keep their bytes.
   */
  public void endFailures(int user, String volume, String key) {
    failed.removeName(user, volume, key);
    for (StagedFile old : failed.of(volume, key)) {
      old.holdsBack = false;
      old.saveIfPossible();
      old.unlessLocked(_ -> old.user == user && !old.hasWriters(), this::discard);
    }
  }

  /** Stores a file's bytes up to an offset under its key, and returns the object's ETag. */
  private String store(StagedFile file, long end, boolean isRetry) throws ErrnoException {
    if (file.changes.isAppend()) {
      file.etagAtFailure = file.baseEtag; // Its next change may be no append.
      int before = appendsBefore(file);
      String etag = objects.append(file, end).getEtag();
      appends.put(file + etag, Math.min(BUSY_APPENDS, before + 1));
      return etag;
    }
    if (isRetry) {
      return etagOf(retry(file, end));
    }
    WriteReply reply = file.changes.hasFailed() ? storeAgain(file, end) : storeFirst(file, end);
    // Python's filelock asks for O_EXCL, but would take another host's empty file just as well.
    boolean mayShare = !Bucket.isDone(reply) && end == 0 && file.isLockFile;
    OpenObject rival = mayShare ? files.current(file) : null;
    return rival != null && rival.size() == 0 ? rival.etag() : etagOf(reply);
  }

  private WriteReply storeFirst(StagedFile file, long end) throws ErrnoException {
    file.etagAtFailure = file.baseEtag;
    WriteReply reply =
        objects.store(file, end, file.key, file.baseEtag, file.changes.mayReplace(end), 0);
    file.etagAtFailure = reply.getEtag();
    return reply;
  }

  /** The bytes are as old as their failure, so that no idle close or added line makes them win. */
  private WriteReply storeAgain(StagedFile file, long end) throws ErrnoException {
    if (file.state == State.CONFLICT && files.current(file) == null) {
      throw new ErrnoException(Errno.ESTALE, "it has lost, and its name was removed since");
    }
    long at = file.failedAt / 1_000_000;
    return objects.store(file, end, file.key, file.baseEtag, file.changes.mayReplace(end), at);
  }

  private WriteReply retry(StagedFile file, long end) throws ErrnoException {
    // An earlier daemon may have ended long before this one noted the failure.
    boolean isUndated = file.isInherited && !file.changes.hasFailed();
    long at = isUndated ? file.path().toFile().lastModified() : file.failedAt / 1_000_000;
    WriteReply reply = objects.store(file, end, file.key, file.etagAtFailure, false, at);
    // A deletion has no time, and may be older than the failure. To undo it loses nothing.
    boolean isDeleted = !Bucket.isDone(reply) && reply.getEtag().isEmpty();
    return isDeleted && file.changes.mayReplace(end)
        ? objects.store(file, end, file.key, "", false, at)
        : reply;
  }

  private static String etagOf(WriteReply reply) throws ErrnoException {
    if (!Bucket.isDone(reply)) {
      throw new ErrnoException(Errno.ESTALE, reply.getMessage());
    }
    return reply.getEtag();
  }

  /** Notes that a handle is about to be released. Does not block. */
  public void announceRelease(StagedFile file, long handle) {
    if (file.state == State.CHANGED && !file.changes.isLog()) {
      closing.putIfAbsent(new Closing(file, handle), new CompletableFuture<>());
    }
  }

  /** Waits for the commits below a folder that no program waits for. */
  public void awaitClosing(String folder) {
    closing.forEach((one, end) -> {
      if (one.file.folder().startsWith(folder)) {
        end.join();
      }
    });
  }

  /**
   * Ends a handle. The last writer's handle commits what a memory map has written after its close.
   */
  public void release(StagedFile file, long handle) throws ErrnoException {
    file.lock.acquireUninterruptibly();
    try {
      file.appenders.remove(handle);
      // A program may have been killed between the two halves of its truncating open.
      boolean wasReader = Boolean.FALSE.equals(file.handles.remove(handle));
      boolean hasNewGap = file.writeErrno != 0 && file.state != State.LOST && !file.isDeleted;
      boolean isJournaled = file.changes.isAppend() && file.journaledSize == file.size;
      if (!file.hasWriters()
          && ((file.state == State.CHANGED && !isJournaled && !wasReader) || hasNewGap)) {
        file.saveIfPossible();
        commitLocked(file, false);
      }
    } finally {
      files.settle(file);
      file.lock.release();
      Optional.ofNullable(closing.remove(new Closing(file, handle)))
          .ifPresent(end -> end.complete(true));
    }
  }

  /** Gives a file's unsaved bytes up. Its open handles go on without a name. */
  void discard(StagedFile file) {
    file.abandonUpload();
    failed.remove(file);
    file.isDeleted = true;
    file.state = State.SAVED;
    files.settle(file);
  }

  /**
   * Moves the superseded files at a path and below it. Both paths end with a slash.
   *
   * @param to empty when the name is removed. Then their writers save nothing any more
   */
  public void moveSuperseded(String from, String to, boolean includesLogs) {
    for (StagedFile file : files.all()) {
      if (file.isSuperseded()
          && (includesLogs || !file.changes.isAppending())
          && (file + "/").startsWith(from)) {
        String path = to + (file + "/").substring(from.length());
        try (var _ = file.locked()) {
          if (to.isEmpty()) {
            discard(file);
          } else {
            files.rekey(file, path.substring(file.volume.length() + 2, path.length() - 1));
            files.settle(file);
          }
        }
      }
    }
  }

  /** Takes the name of a new file away if no program has got a handle of it. */
  public void undoCreation(StagedFile file) {
    try (var _ = file.locked()) {
      if (file.state == State.CHANGED && file.handles.isEmpty() && file.baseEtag.isEmpty()) {
        discard(file);
      }
    }
  }

  /** Deletes a staged file and its object. Another writer's rival version stays. */
  public void delete(User user, StagedFile file) throws ErrnoException {
    try (var _ = file.locked()) {
      requireCurrent(file);
      file.requireMayChange(user.getUid());
      OpenObject grown = file.state.isFailed() ? null : files.otherVersion(file);
      deleteObject(user, file, grown == null ? file.baseEtag : grown.etag(), file.key);
      discard(file);
    }
  }

  private static void requireCurrent(StagedFile file) throws ErrnoException {
    if (file.isDeleted || file.isDropped) {
      throw new ErrnoException(Errno.ESTALE, file + " was replaced or deleted");
    }
  }

  /**
   * @param newKey where a rename has stored the file; else its own key
   */
  private void deleteObject(User user, StagedFile file, String etag, String newKey)
      throws ErrnoException {
    // After a failed commit, the bucket may have an object that this mount has not heard of.
    // Some stores show no ETag for a marker.
    if (etag.isEmpty() && !file.state.isFailed() && !file.key.endsWith("/")) {
      return;
    }
    Change.Builder delete = Bucket.change(user, Change.Kind.DELETE, file.volumeId, file.key);
    Bucket.asRename(delete, file.key, newKey).setDeletedBytes(file.size);
    WriteReply reply = bucket.send(delete.setExpectedEtag(etag));
    if (file.hasWritten(reply.getWriteId())) {
      bucket.send(delete.setExpectedEtag(reply.getEtag()));
    }
  }

  /**
   * Renames files: stores all of them under their new keys, and then deletes the old ones. After a
   * failure every file still has its old key, its new one, or both.
   *
   * @param replaced the staged file that has the new key now, if any
   */
  public void move(User user, List<Move> moves, @Nullable StagedFile replaced)
      throws ErrnoException {
    List<StagedFile> locked =
        Stream.concat(moves.stream().map(Move::file), Stream.ofNullable(replaced))
            .sorted(Comparator.comparingLong(StagedFile::id))
            .toList();
    locked.forEach(file -> file.lock.acquireUninterruptibly());
    Map<StagedFile, User> writers = new HashMap<>();
    try {
      for (StagedFile file : locked) {
        requireCurrent(file);
        file.requireMayChange(user.getUid());
        file.countFor(user);
        writers.put(file, file.actor);
        file.actor = user;
      }

      moveLocked(moves, replaced, writers);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ErrnoException(Errno.EIO, "the rename was interrupted");
    } finally {
      writers.forEach((file, writer) -> file.actor = writer);
      locked.forEach(file -> file.lock.release());
    }
  }

  private void moveLocked(
      List<Move> moves, @Nullable StagedFile replaced, Map<StagedFile, User> writers)
      throws ErrnoException, InterruptedException {
    Map<Move, String> etags = new ConcurrentHashMap<>();
    for (List<Move> wave : storingOrder(moves)) {
      forEach(wave, move -> etags.put(move, storeMoved(move, replaced)));
    }
    if (replaced != null) {
      discard(replaced);
    }
    Set<Move> done = ConcurrentHashMap.newKeySet();
    try {
      // A folder's marker goes last, because some stores keep that of a folder that has files.
      for (List<Move> wave : deletionOrder(moves)) {
        forEach(
            wave,
            move -> {
              deleteObject(move.file.actor, move.file, move.file.baseEtag, move.key);
              done.add(move);
            });
      }
    } finally {
      // An open log without its old key would begin anew there, if it did not follow.
      for (Move move : moves.stream().filter(done::contains).toList()) {
        saved(move.file, Objects.requireNonNull(etags.get(move)), false);
        files.rekey(move.file, move.key);
        // The next daemon must not write in the name of the renamer.
        move.file.actor = Objects.requireNonNull(writers.get(move.file));
        files.settle(move.file);
      }
    }
  }

  /** One file goes alone. It decides a race of two hosts before the loser has stored anything. */
  private static List<List<Move>> storingOrder(List<Move> moves) {
    Predicate<Move> isLarge = move -> move.file.size > SMALL_BYTES;
    Comparator<Move> order = Comparator.comparing(isLarge::test);
    List<Move> first = moves.stream().max(order.thenComparing(Move::key)).stream().toList();
    var rest = moves.stream().filter(move -> !first.contains(move)).toList();
    return List.of(
        first,
        rest.stream().filter(isLarge).toList(),
        rest.stream().filter(isLarge.negate()).toList());
  }

  private static Collection<List<Move>> deletionOrder(List<Move> moves) {
    Function<Move, Integer> wave =
        move -> move.key.endsWith("/") ? -move.key.length() : Integer.MIN_VALUE;
    return moves.stream()
        .collect(Collectors.groupingBy(wave, TreeMap::new, Collectors.toList()))
        .values();
  }

  private String storeMoved(Move move, @Nullable StagedFile replaced) throws ErrnoException {
    if (move.file.writeErrno != 0) {
      throw new ErrnoException(
          move.file.writeErrno, move.file + " is not saved, because a write to it has failed");
    }
    boolean isResumed = move.file.isInherited && !move.mayReplace && !move.expectedEtag.isEmpty();
    if (isResumed && move.file.state == State.SAVED && files.current(move.file) == null) {
      return move.expectedEtag; // An earlier daemon has copied it, and deleted its old key.
    }
    if (move.file.changes.isAppend()
        && (!move.file.baseEtag.isEmpty() || files.otherVersion(move.file) != null)) {
      commitLocked(move.file, false); // The appends of other hosts move too.
      files.catchUp(move.file);
    }
    String expected = replaced == null ? move.expectedEtag : replaced.baseEtag;
    return etagOf(objects.store(move.file, move.file.size, move.key, expected, move.mayReplace, 0));
  }

  /** After one failure, the other files do not wait for the same one. */
  private static void forEach(List<Move> moves, BoundedThreads.Work<Move, ErrnoException> step)
      throws ErrnoException, InterruptedException {
    AtomicBoolean hasFailed = new AtomicBoolean();
    BoundedThreads.forEach(
        CONCURRENT_MOVES,
        moves,
        move -> {
          try {
            if (!hasFailed.get()) {
              step.on(move);
            }
          } catch (ErrnoException e) {
            hasFailed.set(true);
            throw e;
          }
        });
  }
}
