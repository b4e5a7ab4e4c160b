package io.blockring.mount.staging;

import com.github.benmanes.caffeine.cache.Cache;
import com.google.common.util.concurrent.Uninterruptibles;
import io.blockring.client.flow.Caches;
import io.blockring.client.flow.Retry;
import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.FolderOwner;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.WriteClient;
import io.blockring.client.peer.WriteClient.Nodes;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.Rename;
import io.blockring.wire.v1.User;
import io.blockring.wire.v1.WriteReply;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The bucket, as a mount reaches it through the nodes. A call is repeated while the mount has
 * {@link Patience}, because a program cannot repeat a {@code close}. Safe for many threads.
 */
public final class Bucket {
  /** The first check of a store takes many requests, and no program waits for it. */
  private static final Duration PROBE_TIME = Duration.ofSeconds(30);

  /** How long a store may still carry out a request that has failed. None promises a limit. */
  public static final Duration MAX_LATE = Duration.ofSeconds(5);

  private final Nodes nodes;
  private final User everyUser;
  private final Duration timeout;
  private final Duration maxLate;
  private final Patience patience;
  private final WorkerPool reports = WorkerPool.onVirtualThreads("refusals", 1, 1_000);

  /** The users and folders that have just passed a check. The nodes check each write again. */
  private final Cache<String, Boolean> allowed = Caches.expiring(1_000, Duration.ofSeconds(1));

  /** A failed commit or deletion, and the time until which the store may still carry it out. */
  private record Doubt(Change.Kind kind, String expectedEtag, long endNanos) {}

  private final Cache<String, Doubt> doubts;

  /**
   * @param everyUser what all users of this mount have in common, such as their host
   * @param maxLate {@link #MAX_LATE} outside of tests
   */
  public Bucket(Nodes nodes, User everyUser, Duration timeout, Duration maxLate) {
    this.maxLate = maxLate;
    this.doubts = Caches.expiring(10_000, maxLate);
    this.everyUser = everyUser;
    this.nodes = nodes;
    this.timeout = timeout;
    this.patience = new Patience(timeout, System::nanoTime);
  }

  /**
   * Asks whether a user of this mount may write a key.
   *
   * @throws ErrnoException EROFS, EACCES, or EIO when nobody can say
   */
  public void check(User user, VolumeInfo volume, String key) throws ErrnoException {
    check(user, volume, key, key, key);
  }

  /** Like the other check, for one of the two names of a rename. */
  public void check(User user, VolumeInfo volume, String key, String from, String to)
      throws ErrnoException {
    String folder = user.getUid() + StagedFile.folder(volume.name(), key);
    if (allowed.getIfPresent(folder) == null) {
      send(asRename(change(user, Change.Kind.CHECK, volume, key), from, to));
      allowed.put(folder, true);
    }
  }

  /** Has a node record a change that this mount has refused. It never waits. */
  public void reportRefusal(User user, VolumeInfo volume, String action, String key, String to) {
    Change.Builder report = asRename(change(user, Change.Kind.CHECK, volume, key), key, to);
    reports.tryExecute(() -> {
      try {
        send(report.setRefusedAction(action), null, 0, () -> false);
      } catch (ErrnoException e) {
        LoggerFactory.getLogger(Bucket.class).debug("the node refuses too, or is away", e);
      }
    });
  }

  /** Like {@link #check} for a prefix. It also fails if the store ignores conditions. */
  public void checkStore(VolumeInfo volume, String prefix) throws ErrnoException {
    new Bucket(nodes, everyUser, PROBE_TIME, maxLate)
        .send(change(User.getDefaultInstance(), Change.Kind.CHECK_STORE, volume, prefix));
  }

  /**
   * Writes the marker of a folder. Returns false when the key has not the expected ETag.
   *
   * @param renamed the old marker in a rename, whose time of making it keeps; empty for none
   */
  public boolean putMarker(
      User user,
      VolumeInfo volume,
      String prefix,
      @Nullable FolderOwner owner,
      String etag,
      String renamed)
      throws ErrnoException {
    Change.Builder put = change(user, Change.Kind.PUT, volume, prefix);
    put.setFolderOwner(Objects.toString(owner, "")).setPropertiesOf(renamed);
    asRename(put, renamed.isEmpty() ? prefix : renamed, prefix);
    return isDone(send(put.setExpectedEtag(etag).setWriteId(ReadScope.newTraceId())));
  }

  /** Writes a small object, such as a symbolic link. Returns false if the key has one already. */
  public boolean putSmall(User user, VolumeInfo volume, String key, ByteBuffer content)
      throws ErrnoException {
    Change.Builder put = change(user, Change.Kind.PUT, volume, key);
    put.setWriteId(ReadScope.newTraceId()).setLength(content.remaining());
    Source bytes = (offset, room) -> room.put(content.slice((int) offset, room.remaining()));
    return isDone(send(put, bytes, 0, () -> true));
  }

  /** Deletes an object. Returns false when the key has another object by now. */
  public boolean delete(User user, VolumeInfo volume, String key, ListPage.Entry object)
      throws ErrnoException {
    Change.Builder delete = change(user, Change.Kind.DELETE, volume, key);
    return isDone(send(delete.setExpectedEtag(object.etag()).setDeletedBytes(object.size())));
  }

  /** Deletes a marker in a rename. The new prefix is the same for one that is replaced. */
  public void deleteMarker(
      User user, VolumeInfo volume, String prefix, String etag, String newPrefix)
      throws ErrnoException {
    Change.Builder delete = change(user, Change.Kind.DELETE, volume, prefix);
    send(asRename(delete.setExpectedEtag(etag), prefix, newPrefix));
  }

  /** Returns a key's ETag and write id. A deletion that expects no object deletes none. */
  WriteReply lookUp(User user, String volumeId, String key) throws ErrnoException {
    Change lookUp = change(user, Change.Kind.DELETE, volumeId, key).mergeUser(everyUser).build();
    return repeat(lookUp, (_, _) -> {}, 0, () -> true);
  }

  private static Change.Builder change(User user, Change.Kind kind, VolumeInfo volume, String key) {
    return change(user, kind, volume.id().toString(), key);
  }

  static Change.Builder change(User user, Change.Kind kind, String volumeId, String key) {
    long made = kind == Change.Kind.PUT && key.endsWith("/") ? System.currentTimeMillis() : 0;
    return Change.newBuilder()
        .setUser(user)
        .setKind(kind)
        .setVolumeId(volumeId)
        .setKey(key)
        .setMadeEpochMillis(made);
  }

  /** Tells the record of changes that this is a step of a rename, if the keys differ. */
  static Change.Builder asRename(Change.Builder change, String from, String to) {
    return from.equals(to) ? change : change.setRename(Rename.newBuilder().setFrom(from).setTo(to));
  }

  private static boolean isCommit(Change.Kind kind) {
    return kind == Change.Kind.PUT || kind == Change.Kind.COMPLETE_UPLOAD;
  }

  static boolean isDone(WriteReply reply) {
    return reply.getStatus() == WriteReply.Status.DONE;
  }

  WriteReply send(Change.Builder change) throws ErrnoException {
    return send(change, null, 0, () -> true);
  }

  /**
   * Returns a reply with the status DONE, CONFLICT or UPLOAD_LOST.
   *
   * @param bytes has the change's bytes from this offset on; null for a change without bytes
   * @param mayRepeat is asked after each attempt that may or may not have happened
   * @throws ErrnoException EIO if a later attempt may succeed
   */
  WriteReply send(
      Change.Builder change, @Nullable Source bytes, long offset, BooleanSupplier mayRepeat)
      throws ErrnoException {
    Doubt doubt = doubts.getIfPresent(change.getVolumeId() + change.getKey());
    if (doubt != null
        && (isCommit(change.getKind()) || change.getKind() == Change.Kind.DELETE)
        && (doubt.kind != change.getKind()
            || !doubt.expectedEtag.equals(change.getExpectedEtag()))) {
      // This is no repetition, and it could make the condition of the late request hold again.
      Uninterruptibles.sleepUninterruptibly(Duration.ofNanos(doubt.endNanos - System.nanoTime()));
    }
    Source source = bytes != null ? bytes : (_, _) -> {};
    long length = WriteClient.bodyLength(change.build());
    change.mergeUser(everyUser).setCrc(source.crc(offset, length));

    WriteReply reply = repeat(change.build(), source, offset, mayRepeat);
    return reply.getStatus() == WriteReply.Status.NEEDS_MD5
        ? repeat(change.setMd5(source.md5(offset, length)).build(), source, offset, mayRepeat)
        : reply;
  }

  private WriteReply repeat(Change change, Source source, long offset, BooleanSupplier mayRepeat)
      throws ErrnoException {
    Retry retry = ErrnoException.pauses(ReadScope.forReader(timeout.toMillis()));
    try (Patience.Wait wait = patience.begin(change)) {
      for (boolean isFirst = true; ; isFirst = false) {
        // The node compares the CRC. A repetition finds out whether the staging disk is to blame.
        Body bytes =
            new Body(source, offset, !isFirst || change.getLength() <= WriteClient.PIECE_BYTES);
        WriteReply reply = outcome(change, attempt(change, bytes, wait), wait);
        String etag = change.getExpectedEtag();
        boolean hasFailed = !isFirst || reply.getStatus() == WriteReply.Status.TRY_AGAIN;
        boolean deletes = change.getKind() == Change.Kind.DELETE && !etag.isEmpty();
        if (hasFailed && (deletes || isCommit(change.getKind()))) {
          Doubt doubt = new Doubt(change.getKind(), etag, System.nanoTime() + maxLate.toNanos());
          doubts.put(change.getVolumeId() + change.getKey(), doubt);
        }
        if (isDone(reply)) {
          wait.succeeded();
        }
        int errno =
            switch (reply.getStatus()) {
              case DONE, CONFLICT, UPLOAD_LOST, NEEDS_MD5 -> 0;
              case READ_ONLY -> Errno.EROFS;
              case DENIED -> Errno.EACCES;
              case SHUT_OUT -> throw new ErrnoException.ShutOut(reply.getMessage());
              case REFUSED -> Errno.EINVAL;
              case TRY_AGAIN, UNRECOGNIZED -> Errno.EIO;
            };
        if (errno == 0) {
          return reply;
        }
        if (errno != Errno.EIO || (!mayRepeat.getAsBoolean() && wait.remainingNanos() > 0)) {
          throw new ErrnoException(errno, reply.getMessage());
        }
        if (!retry.until(wait.deadlineNanos()).pause(Duration.ZERO)) {
          throw wait.timedOut(reply.getMessage());
        }
        wait.repeat();
      }
    }
  }

  /** Looks up whether a commit without an answer has happened, as {@link #lookUp} does. */
  private WriteReply outcome(Change change, WriteReply reply, Patience.Wait wait)
      throws ErrnoException {
    // The look-up would delete a folder's marker, whose deletion has no condition.
    if (!reply.getIsWorking() || !isCommit(change.getKind()) || change.getKey().endsWith("/")) {
      return reply;
    }
    wait.repeat();
    Change lookUp =
        change(change.getUser(), Change.Kind.DELETE, change.getVolumeId(), change.getKey())
            .setWriteId(change.getWriteId())
            .build();
    WriteReply found = attempt(lookUp, (_, _) -> {}, wait);
    return found.getWriteId().equals(change.getWriteId())
        ? found.toBuilder().setStatus(WriteReply.Status.DONE).build()
        : reply;
  }

  /** Takes one of the places that requests share. It waits while their holders make progress. */
  void acquire(Semaphore places) throws ErrnoException, InterruptedException {
    while (!places.tryAcquire(patience.leftNanos(), TimeUnit.NANOSECONDS)) {
      // The next round throws if a holder has timed out.
    }
  }

  private WriteReply attempt(Change change, WriteClient.Bytes bytes, Patience.Wait wait)
      throws ErrnoException {
    try {
      return nodes.send(change, bytes, wait);
    } catch (IOException e) {
      throw ErrnoException.of(e);
    }
  }

  private record Body(Source source, long start, boolean isVerified) implements WriteClient.Bytes {
    @Override
    public void read(long offset, ByteBuffer target) throws IOException {
      try {
        (isVerified ? source : source.unverified()).readFully(start + offset, target);
      } catch (ErrnoException e) {
        throw new IOException(e.getMessage(), e);
      }
    }

    @Override
    public long transferTo(long offset, long count, WritableByteChannel socket) throws IOException {
      return isVerified ? 0 : source.transferTo(start + offset, count, socket);
    }
  }
}
