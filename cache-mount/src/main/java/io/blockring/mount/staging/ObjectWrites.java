package io.blockring.mount.staging;

import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Retry;
import io.blockring.client.read.OpenObject;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.staging.StagedFile.State;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.WriteReply;
import java.time.Duration;

/**
 * Writes the objects of staged files, and settles their races with other writers. Every request has
 * a condition, so one that arrives late changes nothing. The caller holds the file's lock.
 */
record ObjectWrites(StagedFiles files, Bucket bucket) {
  /** So many rounds follow each other at once. Later ones pause, and end at the mount's timeout. */
  private static final int QUICK_ROUNDS = 4;

  /**
   * Stores a file's bytes up to an offset under a key.
   *
   * @param mayReplace whether any other object gives way, and not only the expected one
   * @return a reply with the status DONE or CONFLICT
   */
  WriteReply store(StagedFile file, long end, String key, String expectedEtag, boolean mayReplace)
      throws ErrnoException {
    if (file.changes.isMerged() && file.state != State.SAVED) {
      throw new ErrnoException(Errno.ESTALE, "another host has appended to it meanwhile");
    }
    Retry retry = retry();
    String expected = expectedEtag;
    for (int round = 1; ; round++) {
      WriteReply reply = send(file, end, key, expected);
      if (reply.getStatus() != WriteReply.Status.UPLOAD_LOST) {
        // An earlier commit of this file may have succeeded, although its answer was lost.
        if (Bucket.isDone(reply) || !(mayReplace || file.hasWritten(reply.getWriteId()))) {
          return reply;
        }
        expected = reply.getEtag();
      }
      pause(retry, round, reply);
    }
  }

  /** Adds a file's unsaved bytes up to an offset to the key's object, whoever has written that. */
  WriteReply append(StagedFile file, long end) throws ErrnoException {
    Retry retry = retry();
    for (int round = 1; ; round++) {
      WriteReply reply;
      try {
        reply = send(file, end, file.key, file.baseEtag);
        if (Bucket.isDone(reply)) {
          return reply;
        }
      } catch (ErrnoException e) {
        if (e.errno() != Errno.ESTALE) {
          throw e;
        }
        reply = bucket.lookUp(file.volumeId, file.key); // The base has gone before it was read.
      }
      if (reply.getStatus() != WriteReply.Status.UPLOAD_LOST) {
        OpenObject current = files.current(file);
        if (reply.getEtag().equals(current == null ? "" : current.etag())) {
          file.rebase(current, file.hasWritten(reply.getWriteId()));
        }
      }
      pause(retry, round, reply);
    }
  }

  private Retry retry() {
    return new Retry(Backoff.DEFAULT).until(files.scope().deadlineNanos());
  }

  private static void pause(Retry retry, int round, WriteReply last) throws ErrnoException {
    if (round >= QUICK_ROUNDS && !retry.pause(Duration.ZERO)) {
      throw new ErrnoException(
          Errno.EIO,
          round + " attempts have met another writer or a lost upload: " + last.getMessage());
    }
  }

  private WriteReply send(StagedFile file, long end, String key, String expected)
      throws ErrnoException {
    boolean isMerged = file.changes.isMerged();
    long size = file.changes.objectSize(end);
    // An earlier daemon may have deleted the base, in the rename that is resent now.
    boolean isCopy =
        file.state == State.SAVED && size > 0 && (isMerged || !(file.isInherited && file.hasBytes));
    Source bytes = isMerged ? merged(file) : file.data;
    try {
      if (!isCopy && size <= Upload.PART_BYTES) {
        file.abandonUpload();
        Change.Builder put = Bucket.change(Change.Kind.PUT, file.volumeId, key);
        put.setWriteId(file.newWriteId()).setExpectedEtag(expected).setLength(size);
        return bucket.send(put, bytes, 0, () -> true);
      }
      Upload upload = file.upload;
      if (upload == null || isMerged || !upload.canComplete(key)) {
        file.abandonUpload();
        upload = new Upload(bucket, file, key, isCopy ? null : bytes, size);
        file.upload = upload;
      }
      return upload.complete(expected, size);
    } finally {
      file.abandonUpload();
    }
  }

  /** Returns the base's bytes, and then the unsaved ones. */
  private Source merged(StagedFile file) {
    long savedEnd = file.changes.savedEnd();
    long baseSize = file.changes.objectSize(savedEnd);
    return (offset, target) -> {
      int ofBase = Math.clamp(baseSize - offset, 0, target.remaining());
      if (ofBase > 0) {
        files.readBase(file, offset, target.slice(target.position(), ofBase));
      }
      file.read(
          savedEnd + Math.max(0, offset - baseSize), target.position(target.position() + ofBase));
    };
  }
}
