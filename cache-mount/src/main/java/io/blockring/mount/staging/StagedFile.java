package io.blockring.mount.staging;

import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import io.blockring.mount.kernel.Attributes;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest.Write.Way;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.User;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A file that programs may change. It began as its <i>base</i>, which is the key's object or its
 * absence. Its {@link Changes} say what its commit does if the key has another object by then. It
 * gets bytes on the local disk at its first change.
 *
 * <p>Whoever changes or commits the file holds its {@link #lock}, so a commit sees bytes that stand
 * still. Readers and uploads of early parts do without. The monitor guards only the saved state.
 */
public final class StagedFile {
  /** The top bit tells the id of a staged file from those of the inode table. */
  private static final long ID_BIT = Long.MIN_VALUE;

  private static final int NAME_DIGITS = 12;
  private static final int MAX_WRITERS = 64;
  private static final long YOUNG_NANOS = 1_000_000_000;

  /** This handle stands for all that had opened the inode before this file took it over. */
  private static final long EARLIER_READERS = -1;

  /** The user of a file that was open for writing under version 0.3. No process has this uid. */
  private static final int UNKNOWN_USER = -1;

  private static final User NOBODY = User.newBuilder().setUid(65_534).build();
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final AtomicLong LAST_FAILED_AT = new AtomicLong();

  /** How the file's bytes relate to the bucket. The last four states are those of the journal. */
  enum State {
    /** The base has these bytes, or the file is deleted. */
    SAVED,
    CHANGED,
    /** A commit has failed, and is tried again. */
    PENDING,
    /** A commit has failed, and waits for a command. */
    SET_ASIDE,
    /** Like SET_ASIDE, because another writer has won. */
    CONFLICT,
    /** A write has failed, so the file cannot be saved. */
    LOST;

    boolean isFailed() {
      return this != SAVED && this != CHANGED;
    }
  }

  /**
   * An upload that may be open in the bucket. Its id is empty when the bucket's answer was lost.
   */
  record OpenUpload(String key, String id) {}

  final String name;
  final String volume;
  final String volumeId;
  final Changes changes;
  final Semaphore lock = new Semaphore(1, true);

  /** A log may grow under this monitor, without the lock, while it {@link #isPublishing}. */
  final Object growth = new Object();

  /** Each open handle, and whether it may write. */
  final Map<Long, Boolean> handles = new ConcurrentHashMap<>();

  /** The open handles that were opened for appends, or have appended. */
  final Set<Long> appenders = ConcurrentHashMap.newKeySet();

  /** The processes that have opened this file for writing, or written it. 0 stands for any. */
  private final Set<Integer> writers = ConcurrentHashMap.newKeySet();

  final Set<OpenUpload> openUploads = ConcurrentHashMap.newKeySet();

  /** The parts that are on their way, also those of an upload that was given up. */
  final AtomicInteger runningParts = new AtomicInteger();

  /** The id and the number of the object's inode, if this file has taken it over; else 0. */
  volatile long sharedInode;

  volatile long sharedNumber;

  volatile String key;

  /** The ETag of the base; empty when the key had no object. */
  volatile String baseEtag;

  volatile long size;
  volatile long modifiedMillis = System.currentTimeMillis();
  volatile State state = State.SAVED;
  volatile boolean hasBytes;

  /** Whether a look-up of the key finds this file. */
  volatile boolean isNamed;

  volatile boolean isDeleted;

  /** The error of a write that has left a gap in the file; 0 when there was none. */
  volatile int writeErrno;

  /** When these bytes joined the journal, in nanoseconds since 1970. It orders the entries. */
  volatile long failedAt;

  volatile String failure = "";

  /** Whether the bytes of a failed commit are on the disk, and unchanged since. */
  volatile boolean isSynced;

  /** The uid that has opened this file for writing last. */
  volatile int user;

  /** In whose name the requests for this file go: its last writer, or who is renaming it. */
  volatile User actor = NOBODY;

  /** Whether this is a failed save that protects its neighbours: see {@link FailedSaves}. */
  volatile boolean holdsBack;

  /** Whether its writer has lost the right to the folder. Then it must be in nobody else's way. */
  volatile boolean isShutOut;

  /** The ETag that the key had when a program's commit failed, as far as this mount knows. */
  volatile String etagAtFailure = "";

  /** The {@link #name names} of the failed files that were left to their readers for this one. */
  final Set<String> predecessors = ConcurrentHashMap.newKeySet();

  // The other fields end with this daemon.
  volatile boolean isPublishing;
  volatile boolean wasPublished;

  /** Whether a program has asked for a lock on this file. */
  public volatile boolean isLockFile;

  /** The size at the last close of a busy log that has not waited for the bucket; else -1. */
  volatile long journaledSize = -1;

  /** When the oldest unsaved bytes were written, or last failed to be published. */
  volatile long changedNanos = System.nanoTime();

  volatile long usedNanos = System.nanoTime();

  /** When a request that begins an upload last ended, or else when this daemon met the file. */
  volatile long beganNanos = System.nanoTime();

  /** The path and ETag by which look-ups find this saved file while it has readers; else empty. */
  volatile String readAs = "";

  volatile boolean isDropped;
  volatile @Nullable OpenObject base;
  volatile @Nullable Upload upload;

  /** The bytes before this offset have no gap. */
  long writtenEnd;

  /**
   * What the user's share counts of the bytes; -1 while it lacks this file. The shares guard it.
   */
  private volatile long countedBytes = -1;

  /** Whether an earlier daemon has staged this file. */
  final boolean isInherited;

  private final long madeNanos = System.nanoTime();
  private final StagingDirectory directory;
  final StagedBytes data;

  /** Creates a file that is equal to its base. */
  StagedFile(StagingDirectory directory, VolumeInfo volume, String key, String etag, long size) {
    this.directory = directory;
    this.name = HexFormat.of().toHexDigits(RANDOM.nextLong(), NAME_DIGITS);
    this.data = new StagedBytes(directory, name);
    this.volume = volume.name();
    this.volumeId = volume.id().toString();
    this.key = key;
    this.baseEtag = etag;
    this.size = size;
    this.changes = new Changes(size);
    this.isInherited = false;
  }

  /** Creates the file that an earlier daemon has saved. */
  StagedFile(StagingDirectory directory, String name, Properties saved) {
    // A wrong key or offset would damage a good object. Version 0.3 has saved neither of these two.
    if ((saved.containsKey("check") || saved.containsKey("boot"))
        && !checkOf(saved).equals(saved.get("check"))) {
      throw new IllegalArgumentException("the fields do not match their sum");
    }
    this.directory = directory;
    this.name = name;
    this.data = new StagedBytes(directory, name);
    this.volume = saved.getProperty("volume");
    this.volumeId = saved.getProperty("volumeId");
    this.key = saved.getProperty("key");
    this.baseEtag = saved.getProperty("baseEtag");
    this.state = State.valueOf(saved.getProperty("state"));
    this.hasBytes = Boolean.parseBoolean(saved.getProperty("hasBytes"));
    this.size = hasBytes ? path().toFile().length() : Long.parseLong(saved.getProperty("size"));
    this.isNamed = Boolean.parseBoolean(saved.getProperty("isNamed"));
    this.isDeleted = Boolean.parseBoolean(saved.getProperty("isDeleted"));
    this.isSynced = Boolean.parseBoolean(saved.getProperty("isSynced"));
    this.writeErrno = Integer.parseInt(saved.getProperty("writeErrno"));
    this.failedAt = Long.parseLong(saved.getProperty("failedAt"));
    this.failure = saved.getProperty("failure", "");
    // Version 0.3 has not saved the next six.
    this.changes = new Changes(saved.getProperty("changes", size + " " + size));
    boolean isOpen =
        saved.entrySet().stream().anyMatch(field -> field.toString().matches("handle .*=true"));
    this.user = Integer.parseInt(saved.getProperty("user", isOpen ? "" + UNKNOWN_USER : "0"));
    this.holdsBack = Boolean.parseBoolean(saved.getProperty("holdsBack"));
    this.isShutOut = Boolean.parseBoolean(saved.getProperty("isShutOut"));
    this.etagAtFailure = saved.getProperty("etagAtFailure", baseEtag);
    List<Integer> ids =
        Stream.of(saved.getProperty("actor", "" + user).split(" ")).map(Integer::valueOf).toList();
    this.actor =
        User.newBuilder().setUid(ids.getFirst()).addAllGroups(ids.subList(1, ids.size())).build();
    this.isInherited = true;
    this.sharedInode = Long.parseLong(saved.getProperty("sharedInode", "0"));
    this.sharedNumber = Long.parseLong(saved.getProperty("sharedNumber", "0"));
    LAST_FAILED_AT.accumulateAndGet(failedAt, Math::max);
    // Version 0.3 has kept no sums. A power loss may part a growing log from its sums.
    String boot = saved.getProperty("boot");
    if (boot == null || (!boot.equals(directory.boot) && !isSynced && changes.isLog())) {
      directory.delete(directory.sums(name));
      // Even a new file may have an object that its state does not name yet.
      if (boot != null && state != State.SAVED && !(baseEtag.isEmpty() && changes.isAppend())) {
        distrustSavedBytes();
      }
    }
    // No sum shows that a file has lost its end. What is left of an append is still worth saving.
    long needed =
        changes.isAppend() ? changes.savedEnd() : Long.parseLong(saved.getProperty("size"));
    if (hasBytes
        && state != State.SAVED
        && (!Files.exists(path()) || (isSynced && size < needed))) {
      hasBytes = false;
      writeErrno = Errno.EIO;
    }
    count(user, _ -> hasBytes ? size : 0);
    for (String field : saved.stringPropertyNames()) {
      String[] words = field.split(" ", 3);
      String value = saved.getProperty(field);
      switch (words[0]) {
        case "handle" -> handles.put(Long.parseLong(words[1]), Boolean.parseBoolean(value));
        case "appender" -> appenders.add(Long.parseLong(words[1]));
        case "writer" -> writers.add(Integer.parseInt(words[1]));
        case "predecessor" -> predecessors.add(words[1]);
        case "upload" -> openUploads.add(new OpenUpload(words[2], value));
        default -> {}
      }
    }
  }

  /** Sums the fields that decide what is saved. Java specifies these hash codes. */
  private static String checkOf(Properties saved) {
    Map<Object, Object> fields = new HashMap<>(saved);
    fields.keySet().removeAll(List.of("check", "boot", "failure"));
    return Integer.toHexString(fields.hashCode());
  }

  /** A power loss may have taken the staged copy of lines that the bucket has. */
  private void distrustSavedBytes() {
    long baseSize = changes.objectSize(changes.savedEnd());
    if (!changes.isAppend()) {
      changes.resized(Long.MAX_VALUE); // It is no log any more, so it waits for a decision.
    } else if (size > changes.savedEnd()) {
      changes.mergeWith(baseSize);
      changes.loseOldBytes();
    } else {
      state = State.SAVED;
      hasBytes = false;
      size = baseSize;
    }
  }

  /** Saves the state for the next daemon. That of a failed commit also survives a power loss. */
  synchronized void save() throws ErrnoException {
    if (isDropped) {
      return;
    }
    Properties saved = new Properties();
    StringBuilder ids = new StringBuilder().append(actor.getUid());
    actor.getGroupsList().forEach(group -> ids.append(' ').append(group));
    Map.<String, Object>ofEntries(
            Map.entry("boot", directory.boot),
            Map.entry("volume", volume),
            Map.entry("volumeId", volumeId),
            Map.entry("key", key),
            Map.entry("sharedInode", sharedInode),
            Map.entry("sharedNumber", sharedNumber),
            Map.entry("baseEtag", baseEtag),
            Map.entry("state", state),
            Map.entry("hasBytes", hasBytes),
            Map.entry("size", size),
            Map.entry("isNamed", isNamed),
            Map.entry("isDeleted", isDeleted),
            Map.entry("isSynced", isSynced),
            Map.entry("writeErrno", writeErrno),
            Map.entry("failedAt", failedAt),
            Map.entry("failure", failure),
            Map.entry("changes", changes),
            Map.entry("user", user),
            Map.entry("actor", ids),
            Map.entry("holdsBack", holdsBack),
            Map.entry("isShutOut", isShutOut),
            Map.entry("etagAtFailure", etagAtFailure))
        .forEach((field, value) -> saved.setProperty(field, value.toString()));
    handles.forEach((handle, mayWrite) -> saved.setProperty("handle " + handle, "" + mayWrite));
    appenders.forEach(handle -> saved.setProperty("appender " + handle, ""));
    writers.forEach(process -> saved.setProperty("writer " + process, ""));
    predecessors.forEach(one -> saved.setProperty("predecessor " + one, ""));
    openUploads.forEach(one -> saved.setProperty("upload " + saved.size() + " " + one.key, one.id));
    saved.setProperty("check", checkOf(saved));
    // The handles of a busy log come and go with each record, and a power loss ends them anyway.
    boolean isBusyLog = journaledSize >= 0 && state == State.CHANGED && changes.isAppend();
    // A write in place may reach the disk long after later deletions. Of a young file, nothing is
    // there yet.
    boolean isYoung = !isInherited && System.nanoTime() - madeNanos < YOUNG_NANOS;
    directory.save(name, saved, failedAt != 0, (failedAt == 0 && isYoung) || isBusyLog);
  }

  /** Saves a state that the next daemon can do without: it would only repeat a step. */
  boolean saveIfPossible() {
    try {
      save();
      return true;
    } catch (ErrnoException e) {
      LoggerFactory.getLogger(StagedFile.class).warn("{}: {}", this, e.getMessage());
      return false;
    }
  }

  /** Ends a hold of the {@link #lock}. */
  interface Held extends AutoCloseable {
    @Override
    void close();
  }

  /** Waits for the lock. */
  Held locked() {
    lock.acquireUninterruptibly();
    return lock::release;
  }

  /** Does background work that is still due under the lock, unless somebody else has that. */
  void unlessLocked(Predicate<StagedFile> isDue, Consumer<StagedFile> work) {
    if (isDue.test(this) && lock.tryAcquire()) {
      try (Held _ = lock::release) {
        if (isDue.test(this)) {
          work.accept(this);
        }
      }
    }
  }

  /** Puts this file behind all entries that the journal has now. */
  void moveToEndOfJournal() {
    long now = System.currentTimeMillis() * 1_000_000;
    failedAt = LAST_FAILED_AT.updateAndGet(last -> Math.max(now, last + 1));
  }

  /**
   * Lets the unsaved bytes of an append follow another object.
   *
   * @param isOwn whether that is a commit of this file whose answer was lost
   */
  synchronized void rebase(@Nullable OpenObject object, boolean isOwn) throws ErrnoException {
    long objectSize = object == null ? 0 : object.size();
    if (isOwn) {
      changes.savedUpTo(objectSize - changes.objectSize(0));
    } else {
      changes.mergeWith(objectSize);
    }
    base = object;
    baseEtag = object == null ? "" : object.etag();
    save();
  }

  /** Notes the object that has the staged bytes up to an offset. */
  synchronized void committed(String etag, long end) {
    baseEtag = etag;
    base = null;
    if (end < size) {
      changes.savedUpTo(end);
      state = State.CHANGED;
    } else {
      changes.saved(end);
      state = State.SAVED;
    }
    isSynced = false;
    holdsBack = false;
    isShutOut = false;
    journaledSize = -1;
  }

  /**
   * Whether look-ups must find this file although nobody writes it. A failed save hides no good
   * object for long, but a new name stays, so that its user can remove it.
   */
  boolean needsName() {
    return !isShutOut
        && switch (state) {
          case CHANGED, PENDING -> true;
          case SET_ASIDE -> changes.isAppend() || (holdsBack && baseEtag.isEmpty());
          case LOST -> holdsBack && baseEtag.isEmpty();
          case SAVED, CONFLICT -> false;
        };
  }

  /** Whether this is a failed save that the journal does not retry by itself. */
  boolean isStuck() {
    return !isDeleted && (writeErrno != 0 || (state.isFailed() && state != State.PENDING));
  }

  /** Whether this file may reach the bucket while it is open. */
  boolean isUnsavedLog() {
    return state == State.CHANGED && writeErrno == 0 && changes.isLog();
  }

  /** Whether the journal retries this log while a program may go on writing it. */
  boolean isPendingLog() {
    return state == State.PENDING && writeErrno == 0 && changes.isLog() && hasWriters();
  }

  void abandonUpload() {
    Upload running = upload;
    upload = null;
    if (running != null) {
      running.abandon();
    }
  }

  /** Deletes all that the disk has of this file. */
  synchronized void drop() {
    isDropped = true;
    count(user, _ -> 0);
    data.close();
    directory.deleteAll(name);
  }

  /** Whether the kernel's id is that of a staged file, which may be gone by now. */
  public static boolean isStaged(long id) {
    return (id & ID_BIT) != 0;
  }

  /** Returns the id by which the kernel knows this file. */
  public long inode() {
    return sharedInode == 0 ? id() : sharedInode;
  }

  /** Gives this file the inode of its base. The kernel must not know the file yet. */
  public void showAs(long inode, Attributes attributes) {
    sharedInode = inode;
    sharedNumber = attributes.inode();
    showTime(attributes.modified().toEpochMilli());
  }

  public void showTime(long epochMillis) {
    modifiedMillis = epochMillis;
  }

  /** Notes whether the inode still has handles from the time before {@link #showAs}. */
  public synchronized void noteEarlierReaders(BooleanSupplier hasAny) {
    usedNanos = System.nanoTime();
    if (hasAny.getAsBoolean()
        ? handles.put(EARLIER_READERS, false) == null
        : handles.remove(EARLIER_READERS) != null) {
      saveIfPossible();
    }
  }

  public boolean hasHandle(long handle) {
    return handles.containsKey(handle);
  }

  public String volume() {
    return volume;
  }

  public String key() {
    return key;
  }

  public boolean hasBytes() {
    return hasBytes;
  }

  public boolean isNamed() {
    return isNamed;
  }

  public boolean isDeleted() {
    return isDeleted;
  }

  /** Returns an id that no inode of the table has. */
  public long id() {
    return ID_BIT | HexFormat.fromHexDigitsToLong(name);
  }

  public Attributes attributes() {
    long number = sharedNumber == 0 ? id() & ~ID_BIT : sharedNumber;
    Attributes.Type type = isDeleted ? Attributes.Type.DELETED : Attributes.Type.FILE;
    return new Attributes(number, type, size, modifiedMillis);
  }

  /** Describes a new write of this file under a key. The first digits of its id name this file. */
  Change.Builder newWrite(String target) {
    return Bucket.asRename(Bucket.change(actor, Change.Kind.PUT, volumeId, target), key, target)
        .setWriteId(name + HexFormat.of().toHexDigits((short) RANDOM.nextInt()))
        .setPropertiesOf(!baseEtag.isEmpty() && changes.continuesBase() ? key : "");
  }

  /** Notes who changes the bytes. A failed save stays with its writer. */
  void changeAs(User writer) {
    actor = writer;
    if (!holdsBack && !state.isFailed()) {
      count(writer.getUid(), bytes -> bytes);
    }
  }

  /** Gives a file of version 0.3 to the first user who works with one of its writable handles. */
  public void adopt(long handle, Supplier<User> writer) {
    if (user == UNKNOWN_USER && isWritableBy(handle)) {
      actor = writer.get();
      count(actor.getUid(), bytes -> bytes);
      saveIfPossible();
    }
  }

  /** Lets a file that nobody has written count for the user who renames it. */
  void countFor(User renamer) {
    if (countedBytes < 0) {
      changeAs(renamer);
    }
  }

  /** Gives this file to a user, and changes what it takes of that user's share. */
  private void count(int newUser, LongUnaryOperator bytes) {
    synchronized (directory.shares) {
      long old = countedBytes;
      if (old >= 0) {
        directory.shares.count(user, -1, old);
      }
      user = newUser;
      countedBytes = isDropped ? -1 : bytes.applyAsLong(Math.max(0, old));
      if (countedBytes >= 0) {
        directory.shares.count(user, 1, countedBytes);
      }
    }
  }

  /** Whether a user may decide what becomes of the unsaved bytes. */
  public boolean obeys(int uid) {
    return uid == user || uid == 0;
  }

  /** Keeps other users from saving, changing or deleting a failed save, which is an only copy. */
  public void requireMayChange(int uid) throws ErrnoException {
    if (state.isFailed() && !obeys(uid)) {
      throw new ErrnoException(
          Errno.EACCES,
          "%s is an unsaved file of user %s, so only that user and root may retry, change or discard it"
              .formatted(this, Integer.toUnsignedString(user)));
    }
  }

  /** Whether a write was of this file, or of an older version that gives way to it. */
  boolean hasWritten(String writeId) {
    return writeId.startsWith(name) || predecessors.stream().anyMatch(writeId::startsWith);
  }

  /** Whether a handle of this file was opened for writing. */
  public boolean isWritableBy(long handle) {
    return handles.getOrDefault(handle, false);
  }

  /**
   * @param process 0 when it is unknown
   */
  public void addWriter(int process) {
    if (writers.add(writers.size() < MAX_WRITERS ? process : 0)) {
      saveIfPossible();
    }
  }

  /** In doubt, a process counts as a writer. */
  public boolean isWrittenBy(int process) {
    return process == 0 || writers.isEmpty() || writers.contains(process) || writers.contains(0);
  }

  public void noteAppender(long handle) {
    appenders.add(handle);
    changes.openedForAppends();
  }

  /** Whether the bucket has all of this file, so that it has the last word about its key. */
  public boolean isSaved() {
    return state == State.SAVED && writeErrno == 0;
  }

  /** Whether this file is open for writing, and another host's change has taken its name. */
  boolean isSuperseded() {
    return !isNamed && !isDeleted && !state.isFailed() && hasWriters();
  }

  /** Whether its commit may be a checkpoint, unlike a moved object, a marker or a log. */
  boolean hasNewBytes() {
    return state != State.SAVED && size > 0 && !changes.isLog();
  }

  public boolean hasOneWriter() {
    return Collections.frequency(handles.values(), true) == 1;
  }

  public boolean hasWriters() {
    return handles.containsValue(true);
  }

  /** Returns the path of the key's folder, with its slash. */
  String folder() {
    return folder(volume, key);
  }

  static String folder(String volume, String key) {
    return "/" + volume + "/" + key.substring(0, key.lastIndexOf('/') + 1);
  }

  Path path() {
    return directory.data(name);
  }

  void write(long offset, ByteBuffer bytes, Way way) throws ErrnoException {
    int length = bytes.remaining();
    directory.requireRoom(user, length);
    data.write(offset, bytes, way);
    // Holes take no room, but a write into one takes whole blocks for its ends and its sums.
    count(
        user, old -> Math.min(Math.max(size, offset + length), old + length + Shares.SLACK_BYTES));
  }

  void setLength(long length) throws ErrnoException {
    data.setLength(length);
    count(user, old -> Math.min(old, length));
  }

  /** Goes on without the bytes of a base that is gone. */
  void loseOldBytes() throws ErrnoException {
    changes.loseOldBytes();
    setLength(size);
    hasBytes = true;
  }

  /** Gives the staged bytes up. The file is then equal to its base. */
  void releaseBytes() {
    hasBytes = false;
    size = state == State.LOST ? 0 : size;
    data.close();
    // The next daemon must not find a state whose bytes are gone. A lost file's bytes fill the
    // disk.
    if (saveIfPossible() || state == State.LOST) {
      directory.delete(path(), directory.sums(name), directory.directWrites(name));
      count(user, _ -> 0);
    }
  }

  @Override
  public String toString() {
    return "/" + volume + "/" + key;
  }
}
