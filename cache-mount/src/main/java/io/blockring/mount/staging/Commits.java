package io.blockring.mount.staging;

import io.blockring.client.flow.BoundedThreads;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.staging.StagedFile.State;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.WriteReply;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the bucket agree with staged files: commits, deletions and renames. Each returns only after
 * the bucket's answer. A commit that fails leaves its file in a state of the {@link Journal}, and
 * the later commits of that folder fail behind it. Safe for many threads.
 */
public final class Commits {
  private static final Logger log = LoggerFactory.getLogger(Commits.class);
  private static final int CONCURRENT_MOVES = 16;

  /** A lost upload and a lost answer each cost one more round. */
  private static final int MAX_ROUNDS = 4;

  /** A folder's rename moves larger files first, because a "done" marker is small. */
  private static final long SMALL_BYTES = 64 << 10;

  /**
   * One file of a rename.
   *
   * @param expectedEtag what the new key has now; empty when it has no object
   */
  public record Move(StagedFile file, String key, String expectedEtag) {}

  private final StagedFiles files;
  private final Bucket bucket;
  private final Set<StagedFile> failed = ConcurrentHashMap.newKeySet();

  /** The commits that no program waits for, because a memory map has outlived its descriptor. */
  private final Map<Closing, CompletableFuture<Boolean>> closing = new ConcurrentHashMap<>();

  private record Closing(StagedFile file, long handle) {}

  public Commits(StagedFiles files, Bucket bucket) {
    this.files = files;
    this.bucket = bucket;
    files.all().stream().filter(file -> file.state.isFailed()).forEach(failed::add);
  }

  /** Returns the files whose commits have failed, the oldest failure first. */
  List<StagedFile> failed() {
    return failed.stream().sorted(Comparator.comparingLong(file -> file.failedAt)).toList();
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
      if (!file.hasWriters()) {
        files.settle(file);
      }
      file.lock.release();
    }
  }

  /**
   * @param isRetry whether nobody has asked for this commit, so that only a pending file gets it
   */
  void commitLocked(StagedFile file, boolean isRetry) throws ErrnoException {
    if (file.isDeleted && file.writeErrno == Errno.ESTALE) {
      throw new ErrnoException(Errno.ESTALE, file + " was discarded by a command");
    }
    if (file.isDeleted || (file.state == State.SAVED && file.writeErrno == 0)) {
      return;
    }
    if (file.writeErrno != 0) {
      throw fail(file, State.LOST, new ErrnoException(file.writeErrno, "a write to it has failed"));
    }
    synchronized (failed) {
      if (isRetry && file.state != State.PENDING) {
        return;
      }
      StagedFile earlier = earlierFailure(file);
      if (earlier != null) {
        State state = earlier.state == State.PENDING ? State.PENDING : State.SET_ASIDE;
        throw fail(file, file.state == State.CONFLICT ? State.CONFLICT : state, behind(earlier));
      }
    }
    try {
      saved(file, file.key, store(file, file.key, file.baseEtag));
      file.saveIfPossible();
    } catch (ErrnoException e) {
      State state =
          switch (e.errno()) {
            case Errno.EIO, Errno.ENOSPC -> State.PENDING;
            case Errno.ESTALE -> State.CONFLICT;
            default -> State.SET_ASIDE;
          };
      throw fail(file, state, e);
    }
  }

  private @Nullable StagedFile earlierFailure(StagedFile file) {
    return failed.stream()
        .filter(
            other ->
                !other.equals(file)
                    && other.folder().equals(file.folder())
                    && !isLost(other, file.volume, file.key))
        .filter(other -> !file.state.isFailed() || other.failedAt < file.failedAt)
        // One that is set aside decides, because it does not go away by itself.
        .min(
            Comparator.comparing((StagedFile other) -> other.state == State.PENDING)
                .thenComparingLong(other -> other.failedAt))
        .orElse(null);
  }

  /** Whether an entry is that of a lost file of this key. A new file of the key ends the entry. */
  private static boolean isLost(StagedFile entry, String volume, String key) {
    return entry.state == State.LOST
        && entry.handles.isEmpty()
        && entry.volume.equals(volume)
        && entry.key.equals(key);
  }

  private static ErrnoException behind(StagedFile earlier) {
    return new ErrnoException(Errno.EIO, "it follows " + earlier + ", which is not saved");
  }

  /** Puts a file into the journal, and returns the error for its writer. */
  private ErrnoException fail(StagedFile file, State state, ErrnoException cause) {
    abandonUpload(file);
    if (!file.state.isFailed()) {
      file.moveToEndOfJournal();
    }
    if (state != file.state) {
      log.warn("{} is not saved, and is in the journal as {}: {}", file, state, cause.getMessage());
    }
    file.state = state;
    file.failure = String.valueOf(cause.getMessage());
    failed.add(file);
    try {
      if (file.hasBytes && !file.isSynced && state != State.LOST) {
        file.sync();
      }
      file.isSynced = true;
    } catch (ErrnoException e) {
      log.warn("{} may not survive a power loss: {}", file, e.getMessage());
    }
    file.saveIfPossible();
    return new ErrnoException(cause.errno(), file + " is not saved: " + cause.getMessage());
  }

  private void saved(StagedFile file, String key, String etag) {
    for (StagedFile lost : failed) {
      if (isLost(lost, file.volume, key) && lost.lock.tryAcquire()) {
        discard(lost);
        lost.lock.release();
      }
    }
    file.baseEtag = etag;
    file.base = null;
    file.state = State.SAVED;
    file.isSynced = false;
    failed.remove(file);
  }

  /**
   * Stores a file's content under a key, and returns the object's ETag.
   *
   * @throws ErrnoException ESTALE when the key does not have the expected object
   */
  private String store(StagedFile file, String key, String expectedEtag) throws ErrnoException {
    String expected = expectedEtag;
    for (int round = 1; ; round++) {
      WriteReply reply = send(file, key, expected);
      if (Bucket.isDone(reply)) {
        return reply.getEtag();
      }
      // An earlier commit of this file has succeeded, and its answer was lost.
      boolean isOwn = file.hasWritten(reply.getWriteId());
      if (reply.getStatus() == WriteReply.Status.CONFLICT && !isOwn) {
        throw new ErrnoException(Errno.ESTALE, reply.getMessage());
      }
      if (round == MAX_ROUNDS) {
        throw new ErrnoException(
            Errno.EIO, "the bucket has lost " + round + " uploads: " + reply.getMessage());
      }
      expected = isOwn ? reply.getEtag() : expected;
    }
  }

  private WriteReply send(StagedFile file, String key, String expected) throws ErrnoException {
    // An earlier daemon may have deleted the base, in the rename that is resent now.
    boolean isCopy =
        file.state == State.SAVED && file.size > 0 && !(file.isInherited && file.hasBytes);
    try {
      if (!isCopy && file.size <= Upload.PART_BYTES) {
        abandonUpload(file);
        Change.Builder put = Bucket.change(Change.Kind.PUT, file.volumeId, key);
        put.setWriteId(file.newWriteId()).setExpectedEtag(expected).setLength(file.size);
        return bucket.send(put, file, 0, () -> true);
      }
      Upload upload = file.upload;
      if (upload == null || !upload.canComplete(key)) {
        abandonUpload(file);
        upload = new Upload(bucket, file, key, isCopy);
        file.upload = upload;
      }
      return upload.complete(expected);
    } finally {
      abandonUpload(file);
    }
  }

  private static void abandonUpload(StagedFile file) {
    Upload upload = file.upload;
    file.upload = null;
    if (upload != null) {
      upload.abandon();
    }
  }

  /** Notes that a handle is about to be released. Does not block. */
  public void announceRelease(StagedFile file, long handle) {
    if (file.state == State.CHANGED) {
      closing.putIfAbsent(new Closing(file, handle), new CompletableFuture<>());
    }
  }

  /** Waits for the commits below a folder that no program waits for. */
  public void awaitClosing(String folder) {
    closing.forEach(
        (one, end) -> {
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
      file.handles.remove(handle);
      boolean hasNewGap = file.writeErrno != 0 && file.state != State.LOST && !file.isDeleted;
      if (!file.hasWriters() && (file.state == State.CHANGED || hasNewGap)) {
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

  /**
   * Gives a file's unsaved bytes up. Its open handles go on without a name. The pending files
   * behind it are set aside, because one of them may say that it was saved.
   */
  void discard(StagedFile file) {
    abandonUpload(file);
    synchronized (failed) {
      for (StagedFile later : file.state.isFailed() ? failed() : List.<StagedFile>of()) {
        if (later.state == State.PENDING
            && later.failedAt > file.failedAt
            && later.folder().equals(file.folder())) {
          later.failure = "it follows " + file + ", which was discarded";
          later.state = State.SET_ASIDE;
          later.saveIfPossible();
        }
      }
      failed.remove(file);
    }
    file.isDeleted = true;
    file.state = State.SAVED;
    files.settle(file);
  }

  /** Takes the name of a new file away if no program has got a handle of it. */
  public void undoCreation(StagedFile file) {
    file.lock.acquireUninterruptibly();
    try {
      if (file.state == State.CHANGED && file.handles.isEmpty() && file.baseEtag.isEmpty()) {
        discard(file);
      }
    } finally {
      file.lock.release();
    }
  }

  /** Deletes a staged file and its object. An object of another writer stays. */
  public void delete(StagedFile file) throws ErrnoException {
    file.lock.acquireUninterruptibly();
    try {
      requireCurrent(file);
      deleteObject(file);
      discard(file);
    } finally {
      file.lock.release();
    }
  }

  private static void requireCurrent(StagedFile file) throws ErrnoException {
    if (file.isDeleted || file.isDropped) {
      throw new ErrnoException(Errno.ESTALE, file + " was replaced or deleted");
    }
  }

  private void deleteObject(StagedFile file) throws ErrnoException {
    // After a failed commit, the bucket may have an object that this mount has not heard of.
    if (file.baseEtag.isEmpty() && !file.state.isFailed()) {
      return;
    }
    Change.Builder delete = Bucket.change(Change.Kind.DELETE, file.volumeId, file.key);
    WriteReply reply = bucket.send(delete.setExpectedEtag(file.baseEtag));
    if (file.hasWritten(reply.getWriteId())) {
      bucket.send(delete.setExpectedEtag(reply.getEtag()));
    }
  }

  /**
   * Renames files: stores all of them under their new keys, and then deletes the old ones. After a
   * failure every file still has its old key, its new one, or both.
   *
   * @param gate the rename fails while a folder that this accepts has a failed commit
   * @param replaced the staged file that has the new key now, if any
   */
  public void move(List<Move> moves, Predicate<String> gate, @Nullable StagedFile replaced)
      throws ErrnoException {
    moves.forEach(move -> awaitClosing(StagedFile.folder(move.file.volume, move.key)));
    List<StagedFile> locked =
        Stream.concat(moves.stream().map(Move::file), Stream.ofNullable(replaced))
            .sorted(Comparator.comparingLong(StagedFile::id))
            .toList();
    locked.forEach(file -> file.lock.acquireUninterruptibly());
    try {
      for (StagedFile file : locked) {
        requireCurrent(file);
      }
      Move first = moves.getFirst();
      requireNoFailure(
          gate,
          entry ->
              moves.size() == 1
                  && (locked.contains(entry) || isLost(entry, first.file.volume, first.key)));
      moveLocked(moves, replaced);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ErrnoException(Errno.EIO, "the rename was interrupted");
    } finally {
      locked.forEach(file -> file.lock.release());
    }
  }

  /** Refuses a change of names while one of the gate's folders has a failed commit. */
  public void requireNoFailure(Predicate<String> gate, Predicate<StagedFile> isExempt)
      throws ErrnoException {
    for (StagedFile file : failed()) {
      if (!isExempt.test(file) && gate.test(file.folder())) {
        throw behind(file);
      }
    }
  }

  private void moveLocked(List<Move> moves, @Nullable StagedFile replaced)
      throws ErrnoException, InterruptedException {
    Map<Move, String> etags = new ConcurrentHashMap<>();
    AtomicBoolean hasFailed = new AtomicBoolean();
    for (boolean isSmall : List.of(false, true)) {
      BoundedThreads.forEach(
          CONCURRENT_MOVES,
          moves.stream().filter(move -> isSmall == move.file.size <= SMALL_BYTES).toList(),
          move -> unlessFailed(hasFailed, () -> etags.put(move, storeMoved(move, replaced))));
    }
    if (replaced != null) {
      discard(replaced);
    }
    // A folder's marker goes last, because some stores keep the marker of a folder that has files.
    for (List<Move> wave : deletionOrder(moves)) {
      BoundedThreads.forEach(
          CONCURRENT_MOVES, wave, move -> unlessFailed(hasFailed, () -> deleteObject(move.file)));
    }
    for (Move move : moves) {
      saved(move.file, move.key, Objects.requireNonNull(etags.get(move)));
      files.rekey(move.file, move.key);
      files.settle(move.file);
    }
  }

  private static Collection<List<Move>> deletionOrder(List<Move> moves) {
    return moves.stream()
        .collect(
            Collectors.groupingBy(
                move -> move.key.endsWith("/") ? -move.key.length() : Integer.MIN_VALUE,
                TreeMap::new,
                Collectors.toList()))
        .values();
  }

  private String storeMoved(Move move, @Nullable StagedFile replaced) throws ErrnoException {
    if (move.file.writeErrno != 0) {
      throw new ErrnoException(
          move.file.writeErrno, move.file + " is not saved, because a write to it has failed");
    }
    return store(move.file, move.key, replaced == null ? move.expectedEtag : replaced.baseEtag);
  }

  private interface Step {
    void run() throws ErrnoException;
  }

  /** After one failure, the other files do not wait for the same one. */
  private static void unlessFailed(AtomicBoolean hasFailed, Step step) throws ErrnoException {
    try {
      if (!hasFailed.get()) {
        step.run();
      }
    } catch (ErrnoException e) {
      hasFailed.set(true);
      throw e;
    }
  }
}
