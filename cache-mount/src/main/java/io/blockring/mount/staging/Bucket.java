package io.blockring.mount.staging;

import io.blockring.client.cluster.WriteClient;
import io.blockring.client.flow.Retry;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.WriteReply;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The bucket, as a mount reaches it through the nodes. A call is repeated until it has failed for
 * the mount's timeout, because a program cannot repeat a {@code close}. Safe for many threads.
 */
public final class Bucket {
  /** A node needs up to this long for the marks of a write. */
  private static final Duration NODE_TIME = Duration.ofSeconds(30);

  /** A call gets one more second for each of these many bytes that it moves or caches. */
  private static final long BYTES_PER_SECOND = 512 << 10;

  private static final Duration LONGEST_CALL = Duration.ofMinutes(25);

  /** Makes one attempt: see {@link WriteClient#send}. */
  @FunctionalInterface
  public interface Nodes {
    WriteReply send(Change change, WriteClient.Bytes bytes, Duration deadline)
        throws IOException, InterruptedException;
  }

  private final Nodes nodes;
  private final Duration timeout;

  public Bucket(Nodes nodes, Duration timeout) {
    this.nodes = nodes;
    this.timeout = timeout;
  }

  /**
   * Asks whether this mount may write a key.
   *
   * @throws ErrnoException EROFS, EACCES, or EIO when nobody can say
   */
  public void check(VolumeInfo volume, String key) throws ErrnoException {
    send(change(Change.Kind.CHECK, volume.id().toString(), key));
  }

  /** Like {@link #check} for a prefix. It also fails if the store ignores conditions. */
  public void checkStore(VolumeInfo volume, String prefix) throws ErrnoException {
    send(change(Change.Kind.CHECK_STORE, volume.id().toString(), prefix));
  }

  /** Writes the marker of a folder. Returns false when it was there already. */
  public boolean putMarker(VolumeInfo volume, String prefix) throws ErrnoException {
    Change.Builder put = change(Change.Kind.PUT, volume.id().toString(), prefix);
    return isDone(send(put.setWriteId(ReadScope.newTraceId())));
  }

  /** Writes the object of a symbolic link. Returns false when the key has an object already. */
  public boolean putLink(VolumeInfo volume, String key, ByteBuffer target) throws ErrnoException {
    Change.Builder put = change(Change.Kind.PUT, volume.id().toString(), key);
    put.setWriteId(ReadScope.newTraceId()).setLength(target.remaining());
    Source bytes = (offset, room) -> room.put(target.slice((int) offset, room.remaining()));
    return isDone(send(put, bytes, 0, () -> true));
  }

  /** Deletes an object. Returns false when the key has another object by now. */
  public boolean delete(VolumeInfo volume, String key, String etag) throws ErrnoException {
    return isDone(
        send(change(Change.Kind.DELETE, volume.id().toString(), key).setExpectedEtag(etag)));
  }

  /** Returns a key's ETag and write id. A deletion that expects no object deletes none. */
  WriteReply lookUp(String volumeId, String key) throws ErrnoException {
    return send(change(Change.Kind.DELETE, volumeId, key));
  }

  static Change.Builder change(Change.Kind kind, String volumeId, String key) {
    long made = kind == Change.Kind.PUT && key.endsWith("/") ? System.currentTimeMillis() : 0;
    return Change.newBuilder()
        .setKind(kind)
        .setVolumeId(volumeId)
        .setKey(key)
        .setMadeEpochMillis(made);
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
    Retry retry = null;
    while (true) {
      WriteReply reply = attempt(change.build(), (at, target) -> read(bytes, offset + at, target));
      int errno =
          switch (reply.getStatus()) {
            case DONE, CONFLICT, UPLOAD_LOST -> 0;
            case READ_ONLY -> Errno.EROFS;
            case DENIED -> Errno.EACCES;
            case REFUSED -> Errno.EINVAL;
            case TRY_AGAIN, UNRECOGNIZED -> Errno.EIO;
          };
      if (errno == 0) {
        return reply;
      }
      retry =
          retry != null ? retry : ErrnoException.pauses(ReadScope.forReader(timeout.toMillis()));
      if (errno != Errno.EIO || !mayRepeat.getAsBoolean() || !retry.pause(Duration.ZERO)) {
        throw new ErrnoException(errno, reply.getMessage());
      }
    }
  }

  private WriteReply attempt(Change change, WriteClient.Bytes bytes) throws ErrnoException {
    Duration deadline = timeout.plus(NODE_TIME).plusSeconds(change.getLength() / BYTES_PER_SECOND);
    try {
      return nodes.send(
          change, bytes, deadline.compareTo(LONGEST_CALL) < 0 ? deadline : LONGEST_CALL);
    } catch (IOException e) {
      throw e.getCause() instanceof ErrnoException ofBytes
          ? ofBytes
          : new ErrnoException(Errno.EIO, String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ErrnoException(Errno.EIO, change.getKey() + ": interrupted");
    }
  }

  private static void read(@Nullable Source bytes, long offset, ByteBuffer target)
      throws IOException {
    try {
      Objects.requireNonNull(bytes).read(offset, target);
    } catch (ErrnoException e) {
      throw new IOException(e.getMessage(), e);
    }
    if (target.hasRemaining()) {
      throw new IOException("the staged bytes end too early");
    }
  }
}
