package io.blockring.mount.staging;

import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Retry;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Attributes;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.kernel.FuseRequest.Write.Way;
import io.blockring.mount.staging.StagedFile.State;
import io.blockring.mount.tree.Inode;
import io.blockring.wire.v1.User;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Properties;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The staged files of a mount, by id and by name, and the changes of their bytes. A file has its
 * name while a program may write it, or while its commit is pending. After that, a look-up finds
 * the bucket's object again. Safe for many threads.
 */
public final class StagedFiles {
  private static final Logger log = LoggerFactory.getLogger(StagedFiles.class);

  /** The kernel may open a file that it has just looked up, so an unused file stays this long. */
  static final Duration LINGER = Duration.ofSeconds(5);

  static final String WAS_OPEN =
      "its mount ended before its close returned, so it may be incomplete";

  private static final int MAX_FILES = 50_000;
  private static final int FILES_PER_ROOM_CHECK = 256;
  private static final int LOAD_BYTES = 1 << 20;

  /** The largest object of S3, and 10,000 parts of about 500 MiB. */
  private static final long MAX_SIZE = 5L << 40;

  /**
   * safetensors renames such a file before it closes it, so early parts would have the wrong key.
   */
  private static final Pattern TEMPORARY = Pattern.compile("(.*/)?\\.tmp[^/]*", Pattern.DOTALL);

  public final StagingDirectory directory;
  private final Namespace cluster;
  private final Bucket bucket;
  final Duration timeout;
  private final Map<Long, StagedFile> byId = new ConcurrentHashMap<>();
  private final Map<Long, StagedFile> bySharedInode = new ConcurrentHashMap<>();
  private final Map<Long, StagedFile> bySharedNumber = new ConcurrentHashMap<>();
  private final Map<String, StagedFile> byReadAs = new ConcurrentHashMap<>();
  private final ConcurrentNavigableMap<String, StagedFile> byPath =
      new ConcurrentSkipListMap<>(KeyOrder.UTF_8);

  /**
   * Loads what an earlier daemon has left.
   *
   * @param isTakeover whether that daemon served this very mount, so that its handles are still
   *     open
   */
  public StagedFiles(
      StagingDirectory directory,
      Namespace cluster,
      Bucket bucket,
      Duration timeout,
      boolean isTakeover)
      throws IOException {
    this.directory = directory;
    this.cluster = cluster;
    this.bucket = bucket;
    this.timeout = timeout;
    for (Map.Entry<String, Properties> saved : directory.load(isTakeover).entrySet()) {
      StagedFile file;
      try {
        file = new StagedFile(directory, saved.getKey(), saved.getValue());
      } catch (RuntimeException e) {
        throw new IOException(saved.getKey() + ".state is damaged; move it and its data away", e);
      }
      if (!isTakeover) {
        endHandles(file);
      }
      byId.put(file.id(), file);
      addInode(file);
      keepForReaders(file);
      if (file.isNamed) {
        byPath.put(file.toString(), file);
      }
    }
  }

  /** The mount has ended under these handles. Only a log is saved without its writer's decision. */
  private static void endHandles(StagedFile file) {
    boolean wasOpen = file.hasWriters();
    file.handles.clear();
    file.appenders.clear();
    file.sharedInode = 0;
    file.sharedNumber = 0;
    if (file.state == State.CHANGED || (file.state == State.PENDING && !file.isSynced)) {
      boolean isLog = file.changes.isLog();
      file.state = isLog ? State.PENDING : State.SET_ASIDE;
      file.failure = wasOpen ? WAS_OPEN : "its mount ended before its commit";
      file.holdsBack |= !wasOpen && !isLog;
      file.etagAtFailure = file.baseEtag;
      file.moveToEndOfJournal();
      log.warn("{} is in the journal, because {}", file, file.failure);
    }
    file.isNamed &= file.needsName();
    file.saveIfPossible();
  }

  /** Returns null when no staged file has this id any more. */
  public @Nullable StagedFile get(long id) {
    return (StagedFile.isStaged(id) ? byId : bySharedInode).get(id);
  }

  /** Lets {@link #get} find a file by the inode that it has taken over. */
  public void addInode(StagedFile file) {
    if (file.sharedInode != 0) {
      bySharedInode.put(file.sharedInode, file);
    }
    if (file.sharedNumber != 0) {
      bySharedNumber.put(file.sharedNumber, file);
    }
  }

  /**
   * Returns an object's attributes. All empty files of a key have one number. So this passes over a
   * number that an open file has taken with it, or a logger would miss the rotation of its log.
   */
  public Attributes attributes(Inode.File inode) {
    Attributes own = inode.attributes();
    long number = freeNumber(own.inode(), inode.key());
    return new Attributes(number, own.type(), own.size(), own.modified(), own.changed());
  }

  private long freeNumber(long first, String key) {
    for (long number = first; ; number++) {
      StagedFile user = bySharedNumber.get(number);
      if (user == null || user.handles.isEmpty() || (!user.isDeleted && user.key.equals(key))) {
        return number;
      }
    }
  }

  /**
   * Returns the saved file that is equal to this object, if programs still have it open. The next
   * writer must get that file, so that they see its changes.
   */
  public @Nullable StagedFile stillRead(String volume, String key, String etag, long size) {
    StagedFile file = byReadAs.isEmpty() ? null : byReadAs.get("/" + volume + "/" + key + etag);
    return file != null && isStillRead(file) && file.size == size && file.baseEtag.equals(etag)
        ? file
        : null;
  }

  private static boolean isStillRead(StagedFile file) {
    return file.state == State.SAVED
        && !file.isDeleted
        && !file.isSuperseded()
        && !file.handles.isEmpty()
        && !file.changes.isMerged();
  }

  /** Lets {@link #stillRead} find a file by its present key and base. */
  public void keepForReaders(StagedFile file) {
    byReadAs.remove(file.readAs, file);
    file.readAs = isStillRead(file) ? file + file.baseEtag : "";
    if (!file.readAs.isEmpty()) {
      byReadAs.put(file.readAs, file);
    }
  }

  /** Returns the staged file that a look-up of this key finds; null when there is none. */
  public @Nullable StagedFile named(String volume, String key) {
    return byPath.get("/" + volume + "/" + key);
  }

  /** Leaves a saved file to its open handles if another host has replaced or removed its object. */
  public void revalidate(StagedFile file) throws ErrnoException {
    String version = file + file.baseEtag;
    // The kernel repeats an open only once, so its second half must find the file of its first.
    boolean isOpening = !file.hasWriters() && System.nanoTime() - file.usedNanos < LINGER.toNanos();
    if (!file.isSaved() || isOpening) {
      return;
    }
    OpenObject current = current(file);
    boolean isLog = file.changes.isAppending() && !file.appenders.isEmpty();
    // An earlier daemon may have removed the key in a rename. The appenders of a log share a file.
    if (current == null
        ? !(file.isInherited && directory.hasRenames())
        : !current.etag().equals(file.baseEtag) && !isLog) {
      try (var _ = file.locked()) {
        if (file.isSaved() && version.equals(file + file.baseEtag)) {
          unname(file);
          file.saveIfPossible();
        }
      }
    }
  }

  /** Returns the named files at any depth below a prefix, by their keys and in their order. */
  public SequencedMap<String, StagedFile> below(String volume, String prefix) {
    String folder = "/" + volume + "/" + prefix;
    SequencedMap<String, StagedFile> files = new LinkedHashMap<>();
    // The digit 0 follows the slash.
    byPath
        .subMap(folder, folder.substring(0, folder.length() - 1) + "0")
        .forEach((path, file) -> files.put(path.substring(volume.length() + 2), file));
    return files;
  }

  /** Notes that a rename has passed its checks, so that the next daemon finishes it. */
  public void beginRename(long request) throws ErrnoException {
    directory.onDisk(() -> Files.writeString(directory.rename(request), ""));
  }

  /** Whether an earlier daemon has found that a rename may go ahead, and may have begun it. */
  public boolean isResumed(FuseRequest.Header asked) throws ErrnoException {
    return asked.isResent() && hasBegunRename(asked.id());
  }

  public boolean hasBegunRename(long request) throws ErrnoException {
    return directory.onDisk(() -> Files.exists(directory.rename(request)));
  }

  public void endRename(long request) {
    directory.delete(directory.rename(request));
  }

  Collection<StagedFile> all() {
    return byId.values();
  }

  /** What happens to a new staged file before a look-up can find it. */
  public interface Preparation {
    void apply(StagedFile file) throws ErrnoException;
  }

  /**
   * Gives a key a staged file that is prepared in this way, unless it has one.
   *
   * @param base the key's object; null to create the file
   */
  public StagedFile stage(
      VolumeInfo volume, String key, @Nullable OpenObject base, Preparation preparation)
      throws ErrnoException {
    Patience.requireAlive();
    StagedFile file =
        base == null ? unnamed(volume, key, "", 0) : unnamed(volume, key, base.etag(), base.size());
    try {
      if (base == null) {
        file.setLength(0);
        file.hasBytes = true;
        file.state = State.CHANGED;
      } else {
        file.base = base;
        file.modifiedMillis = base.lastModifiedEpochMillis();
      }
      file.isNamed = true;
      preparation.apply(file);
      file.save();
      StagedFile first = byPath.putIfAbsent(file.toString(), file);
      if (first != null) {
        first.usedNanos = System.nanoTime();
        drop(file);
      }
      return first == null ? file : first;
    } catch (ErrnoException e) {
      drop(file);
      throw e;
    }
  }

  /** Like {@link #stage} for a key without an object, with the flags of its open. */
  public StagedFile create(VolumeInfo volume, String key, boolean isExclusive, boolean isTruncating)
      throws ErrnoException {
    StagedFile file = stage(volume, key, null, _ -> {});
    if (file.baseEtag.isEmpty()) {
      file.changes.created(isExclusive, isTruncating);
      if (isExclusive) {
        file.sharedNumber = freeNumber(Inode.numberOfEmptyFile(volume.name(), key), key);
        addInode(file);
      }
    }
    return file;
  }

  /** Truncates a file. */
  public void empty(StagedFile file) throws ErrnoException {
    resize(file, 0, true);
  }

  /** Gives a file's name to an empty file. The caller holds the lock. */
  void replaceWithEmpty(StagedFile file) throws ErrnoException {
    VolumeInfo volume = cluster.volume(file.volume);
    if (volume == null) {
      throw new ErrnoException(Errno.ESTALE, "/" + file.volume + " is no volume any more");
    }
    Preparation takeName =
        fresh -> {
          if (file.state.isFailed()) { // Its retry must not win against the newer bytes.
            fresh.predecessors.addAll(file.predecessors);
            fresh.predecessors.add(file.name);
          }
          empty(fresh);
          unname(file);
          byReadAs.remove(file.readAs, file);
          file.saveIfPossible();
        };
    stage(volume, file.key, current(file), takeName);
  }

  /** Refuses so many further staged files if they do not fit into a user's {@link Shares share}. */
  public void requireShare(int user, int more) throws ErrnoException {
    int held = directory.shares.of(user).files();
    if (held + more > Shares.TIMES_FREE * (MAX_FILES - Math.max(held, byId.size()) - more)) {
      throw new ErrnoException(
          Errno.ENOSPC,
          "user %s has %d open or unsaved files, wants %d more, and must leave the rest of the mount's %d to others"
              .formatted(Integer.toUnsignedString(user), held, more, MAX_FILES));
    }
    if (held > 0 && held % FILES_PER_ROOM_CHECK == 0) { // Empty files take room too.
      directory.requireRoom(user, 0);
    }
  }

  /** Returns a file that stands for an object, and that no look-up finds. */
  public StagedFile unnamed(VolumeInfo volume, String key, String etag, long size)
      throws ErrnoException {
    if (byId.size() >= MAX_FILES) {
      throw new ErrnoException(
          Errno.ENOSPC, "the mount has " + MAX_FILES + " staged files, which is its limit");
    }
    StagedFile file = new StagedFile(directory, volume, key, etag, size);
    byId.put(file.id(), file);
    return file;
  }

  /**
   * Adds a handle.
   *
   * @throws ErrnoException ESTALE when the file no longer stands for its key, EINTR after a kill
   */
  public void open(StagedFile file, long handle, boolean mayWrite, User user)
      throws ErrnoException {
    try (var _ = file.locked()) {
      Patience.requireAlive();
      // A program can still reach a deleted file through /proc/self/fd.
      boolean isReopened =
          (file.isDeleted && !file.handles.isEmpty()) || (!mayWrite && !file.readAs.isEmpty());
      if (file.isDropped || (!file.isNamed && !isReopened && !reclaim(file, mayWrite))) {
        throw new ErrnoException(Errno.ESTALE, file + " was replaced or deleted");
      }
      if (mayWrite && !file.changes.isAppend()) { // The appends of all users arrive.
        file.requireMayChange(user.getUid());
      }
      if (mayWrite && file.state == State.SAVED) {
        file.changes.reopened(file.hasWriters());
      }
      file.handles.put(handle, mayWrite);
      if (mayWrite) {
        file.changeAs(user);
      }
      try {
        file.save();
      } catch (ErrnoException e) {
        file.handles.remove(handle);
        throw e;
      }
    }
  }

  /** Whether a file without a name may go on. A look-up may have come just before its release. */
  private boolean reclaim(StagedFile file, boolean mayWrite) {
    if (mayWrite && file.state == State.SAVED && !file.isDeleted) {
      file.isNamed = byPath.putIfAbsent(file.toString(), file) == null;
    }
    return file.isNamed || file.isSuperseded();
  }

  /**
   * Takes a file's name away if it needs none any more, and frees its bytes if nobody needs them.
   */
  void settle(StagedFile file) {
    file.usedNanos = System.nanoTime();
    if (file.isDeleted || file.isShutOut || (!file.hasWriters() && !file.needsName())) {
      if (file.isNamed) {
        keepForReaders(file);
      }
      unname(file);
    }
    boolean needsBytes = file.state != State.SAVED && file.state != State.LOST;
    if (file.handles.isEmpty() && !needsBytes && file.hasBytes) {
      file.releaseBytes();
      return;
    }
    if (file.handles.isEmpty()) {
      file.data.close();
    }
    file.saveIfPossible();
  }

  private void unname(StagedFile file) {
    file.isNamed = false;
    byPath.remove(file.toString(), file);
  }

  /** Moves a file to the key that it has got in the bucket. */
  void rekey(StagedFile file, String key) {
    String old = file.toString();
    file.key = key;
    file.base = null;
    if (file.isNamed) {
      byPath.put(file.toString(), file);
    }
    byPath.remove(old, file);
    keepForReaders(file);
    try {
      if (!file.hasBytes && !file.handles.isEmpty()) {
        base(file); // Its readers keep this version, also if it is replaced before their next read.
      }
    } catch (ErrnoException e) {
      log.debug("the next read of {} looks its object up", file, e);
    }
  }

  void drop(StagedFile file) {
    unname(file);
    byId.remove(file.id());
    bySharedInode.remove(file.sharedInode, file);
    bySharedNumber.remove(file.sharedNumber, file);
    byReadAs.remove(file.readAs, file);
    file.drop();
  }

  /** Returns the bytes of a range; null if that would block and the caller cannot wait. */
  public @Nullable ByteBuffer read(StagedFile file, FuseRequest.Read asked, boolean mayBlock)
      throws ErrnoException {
    try {
      return readOnce(file, asked, mayBlock);
    } catch (ErrnoException e) {
      if (!mayBlock || (e.errno() != Errno.ESTALE && e.errno() != Errno.ENOENT)) {
        throw e;
      }
      // A rename or a commit may have removed the base, and knows the next one when it ends.
      try (var _ = file.locked()) {
        return readOnce(file, asked, true);
      }
    }
  }

  private @Nullable ByteBuffer readOnce(StagedFile file, FuseRequest.Read asked, boolean mayBlock)
      throws ErrnoException {
    if (file.hasWriters()) {
      directory.onDisk(file.data.directWrites::begin);
    }
    boolean hasBytes = file.hasBytes;
    if (file.changes.lacksOldBytes()) {
      throw new ErrnoException(Errno.ESTALE, "the first lines of " + file + " are gone");
    }
    if (!hasBytes && !mayBlock) {
      return null;
    }
    ByteBuffer bytes = ByteBuffer.allocate(asked.size());
    if (hasBytes) { // A write may grow the file meanwhile, so only its bytes know their end.
      file.data.read(asked.offset(), bytes, !asked.isDirect());
    } else if (bytes
        .limit(Math.clamp(file.size - asked.offset(), 0, asked.size()))
        .hasRemaining()) {
      readBase(file, asked.offset(), bytes);
    }
    return bytes.flip();
  }

  /**
   * Writes bytes. Returns false if that would have to wait and the caller cannot.
   *
   * @param isAwaited is asked after all waits. The kernel's pages would lack the bytes of a write
   *     whose program has left, so those are dropped
   */
  public boolean write(
      StagedFile file, FuseRequest.Write asked, boolean mayBlock, BooleanSupplier isAwaited)
      throws ErrnoException {
    long offset = asked.offset();
    boolean isAppend = asked.isAppend();
    long end = requireSize(offset + asked.bytes().remaining());
    boolean isLocked = false;
    try {
      synchronized (file.growth) {
        if (file.isPublishing
            && offset == file.size) { // A job's output never waits for the bucket.
          put(file, asked, isAwaited);
          return true;
        }
        isLocked = (mayBlock || file.hasBytes) && file.lock.tryAcquire();
      }
      if (!isLocked && !mayBlock) {
        return false;
      }
      if (!isLocked) {
        file.lock.acquireUninterruptibly();
        isLocked = true;
      }
      if (isAppend && !file.hasBytes) {
        beginAppend(file);
      }
      beginChange(file, file.size, offset, end);
      put(file, asked, isAwaited);
      sendEarlyParts(file);
      return true;
    } catch (ErrnoException e) {
      // The writer of a memory map never hears of this error, so the file must not be saved.
      // An append or a job's output leaves no gap, and its earlier bytes may be in the bucket.
      boolean isOutput = file.wasPublished && file.changes.isLog() && offset == file.size;
      if (!isOutput && (!isAppend || !file.changes.isAppend())) {
        file.writeErrno = e.errno();
        file.saveIfPossible();
      }
      throw e;
    } finally {
      if (isLocked) {
        file.lock.release();
      }
    }
  }

  private static void put(StagedFile file, FuseRequest.Write asked, BooleanSupplier isAwaited)
      throws ErrnoException {
    if (!isAwaited.getAsBoolean()) {
      return;
    }
    long offset = asked.offset();
    ByteBuffer bytes = asked.bytes();
    boolean isNewAppender = asked.isAppend() && file.appenders.add(asked.handle());
    if (file.changes.write(offset, bytes, asked.isAppend(), file.size) || isNewAppender) {
      file.save();
    }
    file.write(offset, bytes, asked.way());
    long end = offset + bytes.remaining();
    file.size = Math.max(file.size, end);
    file.writtenEnd = offset <= file.writtenEnd ? Math.max(file.writtenEnd, end) : file.writtenEnd;
    file.modifiedMillis = System.currentTimeMillis();
  }

  /**
   * Another host may have appended since the open. Its object then begins with the base's bytes.
   */
  private void beginAppend(StagedFile file) throws ErrnoException {
    Retry retry = new Retry(Backoff.DEFAULT).until(scope().deadlineNanos());
    for (boolean isFirst = true; !file.hasBytes; isFirst = false) {
      try {
        beginChange(file, file.size, file.size, file.size);
      } catch (ErrnoException e) {
        boolean mayGoOn = e.errno() == Errno.ESTALE && (isFirst || retry.pause(Duration.ZERO));
        if (!mayGoOn) {
          throw e;
        }
        OpenObject current = current(file);
        // The log may have been rotated, and no open reader may see a mix of two versions.
        if (current == null || current.size() < file.size || file.handles.containsValue(false)) {
          file.loseOldBytes();
        }
        file.rebase(current, false);
      }
    }
  }

  /** Returns the object that has replaced the base of an open file, unless the two are rivals. */
  @Nullable OpenObject otherVersion(StagedFile file) throws ErrnoException {
    OpenObject current = file.isNamed && file.changes.isAppend() ? current(file) : null;
    return current == null || current.etag().equals(file.baseEtag) ? null : current;
  }

  /** Lets a saved log stand for that object. Another file would go on showing its old bytes. */
  void catchUp(StagedFile file) throws ErrnoException {
    OpenObject other = file.changes.isAppending() ? otherVersion(file) : null;
    if (other != null) {
      if (!file.hasBytes) {
        file.loseOldBytes();
      }
      file.rebase(other, false);
    }
  }

  /**
   * Sets a file's size, unless the program was killed while it waited for the file.
   *
   * @param mayShrink false to leave a larger file as it is
   */
  public void resize(StagedFile file, long size, boolean mayShrink) throws ErrnoException {
    requireSize(size);
    try (var _ = file.locked()) {
      Patience.requireAlive();
      if ((file.handles.isEmpty() || !file.isDeleted)
          && (file.isDropped || (!file.isNamed && !reclaim(file, true)))) {
        throw new ErrnoException(Errno.ESTALE, file + " was replaced or deleted");
      }
      if (size == 0 && mayShrink && file.writeErrno != 0 && !file.isDeleted) {
        beginChange(file, 0, 0, Long.MAX_VALUE);
        file.setLength(0);
        file.writeErrno = 0;
        file.etagAtFailure = file.baseEtag;
        file.state = file.state == State.LOST ? State.PENDING : file.state;
      }
      if (size > file.size || ((size < file.size || size == 0) && mayShrink)) {
        long kept = Math.min(size, file.size);
        beginChange(file, kept, kept, Long.MAX_VALUE);
        file.changes.resized(size);
        file.save();
        file.setLength(size);
        file.size = size;
        file.writtenEnd = Math.min(file.writtenEnd, size);
      }
    }
  }

  private static long requireSize(long size) throws ErrnoException {
    if (size < 0 || size > MAX_SIZE) {
      throw new ErrnoException(Errno.EFBIG, "a file has at most 5 TiB");
    }
    return size;
  }

  /**
   * Prepares a change of a range. The state says that the file has changed before it does.
   *
   * @param kept how many bytes of the base the change keeps
   */
  private void beginChange(StagedFile file, long kept, long from, long to) throws ErrnoException {
    boolean isFirst =
        (file.state == State.SAVED && !file.isDeleted) || file.isSynced || !file.hasBytes;
    if (!file.hasBytes) {
      load(file, kept);
    }
    if (isFirst) {
      if (file.isSuperseded()
          && (file.changes.isAppending() || file.changes.mayReplace(file.size))) {
        reclaim(file, true); // Its next commit wins, so further writers must share this file.
      }
      State before = file.state;
      file.state = before == State.SAVED && !file.isDeleted ? State.CHANGED : before;
      file.changedNanos = System.nanoTime();
      file.isSynced = false;
      file.hasBytes = true;
      file.save();
    }
    Upload upload = file.upload;
    if (upload != null) {
      upload.invalidate(from, to);
    }
    file.modifiedMillis = System.currentTimeMillis();
  }

  private void load(StagedFile file, long length) throws ErrnoException {
    file.setLength(0);
    directory.requireRoom(file.user, length);
    ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(LOAD_BYTES, length));
    for (long offset = 0; offset < length; offset += bytes.limit()) {
      readBase(file, offset, bytes.clear().limit((int) Math.min(LOAD_BYTES, length - offset)));
      file.write(offset, bytes.flip(), Way.CACHED);
    }
    file.writtenEnd = length;
  }

  private void sendEarlyParts(StagedFile file) {
    Upload upload = file.upload;
    if (upload == null) {
      if (file.writtenEnd <= Upload.PART_BYTES
          || file.isDeleted
          || file.changes.isAppend()
          || file.changes.isMerged()
          || TEMPORARY.matcher(file.key).matches()) {
        return;
      }
      upload = new Upload(bucket, file, file.newWrite(file.key).build(), file.data, file.size, 0);
      file.upload = upload;
    }
    upload.sendUpTo(file.writtenEnd);
  }

  void readBase(StagedFile file, long offset, ByteBuffer target) throws ErrnoException {
    OpenObject base = base(file);
    if (offset + target.remaining() > base.size()) {
      throw new ErrnoException(Errno.ESTALE, file + " was replaced by a shorter file");
    }
    ReadScope scope = scope();
    int start = target.position();
    ErrnoException.retrying(
        scope,
        () -> {
          ByteSink sink = new ByteSink.IntoBuffer(target.position(start));
          return cluster.read(base, offset, target.remaining(), sink, scope);
        });
  }

  private OpenObject base(StagedFile file) throws ErrnoException {
    OpenObject base = file.base;
    if (base == null) {
      base = current(file);
      if (base == null || !base.etag().equals(file.baseEtag)) {
        throw new ErrnoException(Errno.ESTALE, file + " was replaced or deleted");
      }
      file.base = base;
    }
    return base;
  }

  @Nullable OpenObject current(StagedFile file) throws ErrnoException {
    VolumeInfo volume = cluster.volume(file.volume);
    return volume == null ? null : current(volume, file.key);
  }

  /** Returns the object that a key has now; null when it has none. */
  public @Nullable OpenObject current(VolumeInfo volume, String key) throws ErrnoException {
    ReadScope scope = scope();
    try {
      return ErrnoException.retrying(
          scope, () -> cluster.open(volume, key, Namespace.Intent.STAT, scope));
    } catch (ErrnoException e) {
      if (e.errno() == Errno.ENOENT) {
        return null;
      }
      throw e;
    }
  }

  /** Returns a scope with the mount's timeout. */
  public ReadScope scope() {
    return ReadScope.forReader(timeout.toMillis());
  }
}
