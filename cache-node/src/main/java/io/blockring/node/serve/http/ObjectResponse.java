package io.blockring.node.serve.http;

import io.blockring.client.names.BlockRange;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.read.ResidentRead;
import io.blockring.node.read.ServedObjects;
import io.blockring.store.BlockLease;
import java.io.IOException;

/**
 * Sends one version of an object over HTTP, for every port. {@link #of} decides the status and the
 * bytes. The port begins its reply with that status and its own headers, or words the error, and
 * then calls {@link #send} or {@link #sendOnLoop}. The reader gets all bytes or a broken
 * connection. See ADR 0051.
 *
 * <p>An event loop sends the blocks that are in the page cache, and small ranges that a disk thread
 * reads for it. A thread sends the rest.
 *
 * @param status 200 or 206; without bytes 304, 412 or 416
 */
public record ObjectResponse(OpenObject object, int status, long offset, long length) {

  /** The event loop copies the end of a body up to this size. More needs a permit, or sendfile. */
  private static final int MAX_LOOP_COPY_BYTES = 1024 * 1024;

  /** Carries a body to its reader. It sends the head with the first bytes. */
  public interface Transport extends ByteSink {
    /** Returns the scope of the next read, with a new deadline. */
    ReadScope newScope();

    /** The size of one read: large enough for read-ahead, small enough for one deadline. */
    default long maxReadBytes() {
      return 256L * 1024 * 1024;
    }

    /** The number of bytes of the body that the transport has taken. */
    long committed();

    /** Waits until the whole body has left. */
    void finish() throws IOException;
  }

  /**
   * Answers the conditions and the range of a request.
   *
   * @param etag the tag that the port shows for the object
   */
  public static ObjectResponse of(OpenObject object, String etag, HttpHead request) {
    long modified = object.lastModifiedEpochMillis();
    String range = request.joined("range");
    int status = Preconditions.check(request, etag, modified);
    boolean isAllowed = Preconditions.isRangeAllowed(request, etag, modified);
    return status == 200
        ? of(object, ByteRange.of(isAllowed ? range : null, object.size()))
        : new ObjectResponse(object, status, 0, 0);
  }

  /** Answers a range without conditions. */
  public static ObjectResponse of(OpenObject object, ByteRange range) {
    return switch (range) {
      case ByteRange.Whole _ -> new ObjectResponse(object, 200, 0, object.size());
      case ByteRange.Part part -> new ObjectResponse(object, 206, part.offset(), part.length());
      case ByteRange.Unsatisfiable _ -> new ObjectResponse(object, 416, 0, 0);
    };
  }

  /** Returns the {@code Content-Range} of a response with status 206. */
  public String contentRange() {
    return "bytes " + offset + "-" + (offset + length - 1) + "/" + object.size();
  }

  /** Ends a reply that has begun with status 200, 206 or 304, on its thread. */
  public void send(Namespace namespace, HttpReply reply) throws ReadException, IOException {
    if (announce(reply)) {
      stream(namespace, reply);
    }
  }

  /**
   * Like {@link #send}, on the event loop.
   *
   * @param anew answers from the start on a thread, if the loop cannot send the first byte
   */
  public void sendOnLoop(ServedObjects objects, HttpReply reply, HttpReply.Step anew)
      throws IOException {
    if (!announce(reply)) {
      return;
    }
    ResidentRead read = objects.readNonBlocking(object, offset, length, reply.newScope());
    if (read == null) {
      reply.continueOnThread(anew);
    } else {
      sendNextBlock(read, reply, () -> leaveLoop(objects, reply, anew));
    }
  }

  /** Returns whether bytes follow. If none do, the reply has ended. */
  private boolean announce(HttpReply reply) throws IOException {
    if (status == 206) {
      reply.header("Content-Range", contentRange());
    }
    if (status != 304) {
      reply.body(length);
    }
    if (reply.isHead() || length == 0) {
      reply.end();
      return false;
    }
    reply.connection().trace().reads(object.name(), object.version(), offset, length);
    return true;
  }

  /** Sends the bytes that the transport lacks, through the read path. Blocks until they left. */
  public void stream(Namespace namespace, Transport transport) throws ReadException, IOException {
    // Without an identity, a second read could bring the bytes of another version.
    boolean isResumable = object.version() != null;
    while (transport.committed() < length) {
      long before = transport.committed();
      long wanted = isResumable ? Math.min(transport.maxReadBytes(), length - before) : length;
      ReadScope scope = transport.newScope();
      try {
        namespace.read(object, offset + before, wanted, transport, scope);
        long got = transport.committed() - before;
        if (got != wanted) {
          throw new IllegalStateException("a read of " + wanted + " bytes ended well after " + got);
        }
      } catch (ReadException e) {
        if (!isResumable || !e.isResumable(scope, transport.committed() - before)) {
          throw e;
        }
      }
    }
    transport.finish();
  }

  /**
   * Runs on the event loop.
   *
   * @param leave runs after the last byte, or when a block is missing or needs a thread
   */
  private void sendNextBlock(ResidentRead read, HttpReply reply, Runnable leave) {
    BlockRange range = read.range();
    BlockLease lease = read.lease();
    if (lease == null) {
      leave.run();
      return;
    }
    long before = reply.committed();
    boolean isShortEnd = before + range.length() == length && range.length() <= MAX_LOOP_COPY_BYTES;
    if (!isShortEnd
        && (reply.connection().isEncrypted()
            || !lease.isVerified(range.offset(), range.length()))) {
      lease.close();
      leave.run();
      return;
    }
    // At a busy disk, readers wait in the port's pool, which has fair shares.
    boolean mayLoad = isShortEnd && range.length() <= BlockLease.PIECE_BYTES && !lease.isDiskBusy();
    reply.counters.active.increment();
    reply.transferOnLoop(
        lease,
        range,
        mayLoad,
        read::begin,
        isWhole -> {
          lease.close();
          reply.counters.active.decrement();
          read.sent((int) (reply.committed() - before));
          if (isWhole && reply.committed() < length) {
            // The loop serves its other connections first.
            reply.connection().later(() -> reply.run(() -> sendNextBlock(read, reply, leave)), 0);
          } else {
            leave.run();
          }
        });
  }

  /** Ends the reply, or lets a thread send what the event loop could not. */
  private void leaveLoop(Namespace namespace, HttpReply reply, HttpReply.Step anew) {
    if (reply.committed() == length || !reply.connection().channel().isActive()) {
      reply.endOnLoop(reply.committed() == length);
    } else {
      reply.continueOnThread(reply.isBegun() ? () -> stream(namespace, reply) : anew);
    }
  }
}
