package io.blockring.mount.staging;

import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Retry;
import io.blockring.client.read.OpenObject;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.staging.StagedFile.State;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.WriteReply;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * Writes the objects of staged files, and settles their races with other writers. Every request has
 * a condition, so one that arrives late changes nothing. The caller holds the file's lock.
 *
 * @param mountId tells the receipts of this daemon from those of others
 */
record ObjectWrites(StagedFiles files, Bucket bucket, String mountId) {
  /** So many rounds follow each other at once. Later ones pause, and end at the mount's timeout. */
  private static final int QUICK_ROUNDS = 4;

  ObjectWrites(StagedFiles files, Bucket bucket) {
    this(files, bucket, HexFormat.of().toHexDigits(new SecureRandom().nextInt()));
  }

  /**
   * Stores a file's bytes up to an offset under a key.
   *
   * @param mayReplace whether any other object gives way, and not only the expected one
   * @param failedAt in milliseconds since 1970. No later object of another writer gives way; or 0
   * @return a reply with the status DONE or CONFLICT
   */
  WriteReply store(
      StagedFile file, long end, String key, String expected, boolean mayReplace, long failedAt)
      throws ErrnoException {
    if (file.changes.isMerged() && file.state != State.SAVED) {
      throw new ErrnoException(Errno.ESTALE, "another host has appended to it meanwhile");
    }
    Retry retry = retry();
    for (int round = 1; ; round++) {
      var reply = send(file, end, file.newWrite(key).setFailedEpochMillis(failedAt), expected);
      if (reply.getStatus() != WriteReply.Status.UPLOAD_LOST) {
        // An earlier commit of this file may have succeeded, although its answer was lost.
        boolean isOwn = file.hasWritten(reply.getWriteId());
        boolean isLater = reply.getEtag().equals(expected); // Only its time can have saved it.
        if (Bucket.isDone(reply) || !(isOwn || (mayReplace && !isLater))) {
          return reply;
        }
        expected = reply.getEtag();
        failedAt = isOwn ? 0 : failedAt;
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
        String receipt = mountId + ":" + file.name + ":" + end;
        reply = send(file, end, file.newWrite(file.key).setReceipt(receipt), file.baseEtag);
        if (Bucket.isDone(reply)) {
          return reply;
        }
      } catch (ErrnoException e) {
        if (e.errno() != Errno.ESTALE) {
          throw e;
        }
        // The base has gone before it was read.
        reply = bucket.lookUp(file.actor, file.volumeId, file.key);
      }
      if (reply.getStatus() != WriteReply.Status.UPLOAD_LOST) {
        OpenObject current = files.current(file);
        if (reply.getEtag().equals(current == null ? "" : current.etag())) {
          skipReceived(file, end, reply.getReceipts());
          file.rebase(current, file.hasWritten(reply.getWriteId()));
          if (current != null && file.changes.savedEnd() == end) {
            return reply.toBuilder().setStatus(WriteReply.Status.DONE).build();
          }
        }
      }
      pause(retry, round, reply);
    }
  }

  /** An append whose answer was lost may lie below those of other hosts by now. */
  private static void skipReceived(StagedFile file, long end, String receipts) {
    Pattern.compile(":" + file.name + ":(\\d{1,18})")
        .matcher(receipts)
        .results()
        .mapToLong(receipt -> Long.parseLong(receipt.group(1)))
        .filter(received -> received > file.changes.savedEnd() && received <= end)
        .max()
        .ifPresent(file.changes::savedUpTo);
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

  private WriteReply send(StagedFile file, long end, Change.Builder write, String expected)
      throws ErrnoException {
    boolean isMerged = file.changes.isMerged();
    long size = file.changes.objectSize(end);
    // An earlier daemon may have deleted the base, in the rename that is resent now.
    boolean isCopy =
        file.state == State.SAVED && size > 0 && (isMerged || !(file.isInherited && file.hasBytes));
    long old = write.getReceipt().isEmpty() ? 0 : file.changes.objectSize(file.changes.savedEnd());
    long copiedEnd = isCopy ? size : old >= Upload.MIN_PART_BYTES ? old : 0;
    Source staged = isMerged ? merged(file) : file.data;
    Source bytes = isCopy ? (offset, target) -> files.readBase(file, offset, target) : staged;
    try {
      if (copiedEnd == 0 && size <= Upload.PART_BYTES) {
        file.abandonUpload();
        Change.Builder put = write.setExpectedEtag(expected).setLength(size);
        return bucket.send(put, bytes, 0, () -> true);
      }
      Upload upload = file.upload;
      if (upload == null || isMerged || !upload.canComplete(write.getKey())) {
        file.abandonUpload();
        upload = new Upload(bucket, file, write.build(), bytes, size, copiedEnd);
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
      file.data.read(
          savedEnd + Math.max(0, offset - baseSize), target.position(target.position() + ofBase));
    };
  }
}
