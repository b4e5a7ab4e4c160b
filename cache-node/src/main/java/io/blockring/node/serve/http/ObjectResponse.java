package io.blockring.node.serve.http;

import io.blockring.client.names.BlockRange;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.node.read.ResidentRead;
import io.blockring.node.read.ServedObjects;
import io.blockring.node.serve.http.BlockTransfer.Mode;
import io.blockring.store.BlockLease;
import io.netty.buffer.ByteBuf;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * Sends one version of an object over HTTP, for every port. {@link #of} decides the status and the
 * bytes. The port begins its reply with that status and its own headers, or words the error, and
 * then calls {@link #send}. The reader gets all bytes or a broken connection. See ADR 0051.
 *
 * <p>An event loop sends the blocks that are in the page cache, and a thread sends the rest.
 *
 * @param status 200 or 206; without bytes 304, 412 or 416
 */
public record ObjectResponse(OpenObject object, int status, long offset, long length) {
  /** The largest copy on the event loop. It takes no permit, so every connection may hold one. */
  private static final int MAX_LOOP_COPY_BYTES = 64 * 1024;

  /** A shorter block is packed with others, and the store never remembers it as verified. */
  private static final int SMALL_BLOCK_BYTES = 1024 * 1024;

  /** Carries a body to its reader. It sends the head with the first bytes. */
  public interface Transport extends ByteSink {
    /** Returns the scope of the next read, with a new deadline. */
    ReadScope newScope();

    /** The size of one read: large enough for read-ahead, small enough for one deadline. */
    long maxReadBytes();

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
    if (!Preconditions.areIn(request)) {
      return of(object, ByteRange.of(range, object.size()));
    }
    return switch (Preconditions.check(request, etag, modified)) {
      case FAILED -> new ObjectResponse(object, 412, 0, 0);
      case NOT_MODIFIED -> new ObjectResponse(object, 304, 0, 0);
      case MET -> {
        boolean isAllowed = Preconditions.isRangeAllowed(request, etag, modified);
        yield of(object, ByteRange.of(isAllowed ? range : null, object.size()));
      }
    };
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

  /**
   * Ends a reply that has begun with status 200 or 206, on the event loop or on its thread.
   *
   * @return false when the event loop would have to wait for the first byte. Nothing was sent then,
   *     and the caller answers on a thread
   */
  public boolean send(ServedObjects objects, HttpReply reply) throws ReadException, IOException {
    if (status == 206) {
      reply.header("Content-Range", contentRange());
    }
    reply.body(length);
    if (reply.isHead() || length == 0) {
      reply.end();
      return true;
    }
    reply.connection().trace().reads(object.name(), object.version(), offset, length);
    if (reply.isOnEventLoop()) {
      ResidentRead read = objects.readNonBlocking(object, offset, length, reply.newScope());
      return read != null && sendNextBlock(objects, read, reply);
    }
    stream(objects, reply);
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

  /** Runs on the event loop. Returns false when the block is missing or needs a thread. */
  private boolean sendNextBlock(Namespace namespace, ResidentRead read, HttpReply reply) {
    BlockRange range = read.range();
    BlockLease lease = read.lease();
    if (lease == null) {
      return false;
    }
    if (reply.isForSendfile(lease, range)) {
      transfer(namespace, read, reply, lease, Mode.SENDFILE_ONLY)
          .sendVerified(range.offset(), range.length());
      return true;
    }
    boolean isLast = reply.committed() + range.length() == length;
    if (reply.isBegun()
        && isLast
        && range.length() < SMALL_BLOCK_BYTES
        && lease.isInPageCache(range.offset(), range.length())) {
      transfer(namespace, read, reply, lease, Mode.VERIFIED).send(range.offset(), range.length());
      return true;
    }
    try (lease) {
      return range.length() == length && length <= MAX_LOOP_COPY_BYTES && copy(read, reply, lease);
    }
  }

  /** Sends the whole body as one verified copy. */
  private static boolean copy(ResidentRead read, HttpReply reply, BlockLease lease) {
    BlockRange range = read.range();
    ByteBuf copy = null;
    try {
      copy = BlockTransfer.copy(reply.connection(), lease, range.offset(), range.length(), true);
      if (copy == null) {
        return false;
      }
      TierName tier = read.begin();
      reply.header("x-cache", tier.label()).sent(range.length(), tier);
      read.sent(range.length(), tier);
      reply.endWith(copy.retain());
      return true;
    } catch (IOException e) {
      return false; // The store has dropped the block, so the next attempt is a miss.
    } finally {
      ReferenceCountUtil.release(copy);
    }
  }

  /** Returns the transfer of the next block, for the caller to start. It closes the lease. */
  private BlockTransfer transfer(
      Namespace namespace, ResidentRead read, HttpReply reply, BlockLease lease, Mode mode) {
    TierName tier;
    try {
      tier = read.begin();
      if (!reply.isBegun()) {
        reply.connection().writeHead(reply.header("x-cache", tier.label()).head());
      }
    } catch (RuntimeException | Error e) {
      lease.close();
      throw e;
    }
    long before = reply.committed();
    reply.runner.counters.active.increment();
    Consumer<Boolean> end =
        isWhole -> {
          lease.close();
          reply.runner.counters.active.decrement();
          read.sent((int) (reply.committed() - before), tier);
          if (isWhole && reply.committed() < length) {
            // The loop serves its other connections first.
            reply.connection().later(() -> reply.run(() -> goOn(namespace, read, reply)), 0);
          } else {
            leaveLoop(namespace, reply);
          }
        };
    int chunkBytes = mode == Mode.VERIFIED ? MAX_LOOP_COPY_BYTES : BlockTransfer.LARGE_CHUNK_BYTES;
    return reply.transferOf(lease, tier, mode, chunkBytes, end);
  }

  private void goOn(Namespace namespace, ResidentRead read, HttpReply reply) {
    if (!sendNextBlock(namespace, read, reply)) {
      leaveLoop(namespace, reply);
    }
  }

  /** Ends the reply, or lets a thread send what the event loop could not. */
  private void leaveLoop(Namespace namespace, HttpReply reply) {
    if (reply.committed() == length || !reply.connection().channel().isActive()) {
      reply.endOnLoop(reply.committed() == length);
    } else {
      reply.continueOnThread(() -> stream(namespace, reply));
    }
  }
}
