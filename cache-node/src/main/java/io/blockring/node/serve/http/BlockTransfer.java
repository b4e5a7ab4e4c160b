package io.blockring.node.serve.http;

import io.blockring.store.BlockLease;
import io.netty.buffer.ByteBuf;
import io.netty.channel.DefaultFileRegion;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a range of a resident block, for the S3 port and the block port. The event loop serves its
 * other connections between two chunks. A chunk leaves by sendfile if it is stored plain, needs no
 * TLS and need not be verified again. See ADR 0039.
 *
 * <p>Use it on the connection's event loop, and keep the lease open until the transfer has ended.
 *
 * @param chunkBytes is asked before each chunk; a copy is at most a small chunk
 * @param onChunk gets the size of each chunk that the kernel has taken
 * @param onEnd gets false when the connection died or a chunk could not be sent
 */
public record BlockTransfer(
    HttpConnection connection,
    BlockLease lease,
    IntSupplier chunkBytes,
    Mode mode,
    IntConsumer onChunk,
    Consumer<Boolean> onEnd) {
  private static final Logger LOG = LoggerFactory.getLogger(BlockTransfer.class);

  /** Holds up the event loop's other connections for some tens of microseconds. */
  public static final int SMALL_CHUNK_BYTES = 256 * 1024;

  /** Costs less: each chunk takes a question to the kernel and ends in a short packet. */
  public static final int LARGE_CHUNK_BYTES = 1024 * 1024;

  /** Which bytes may leave, and how. */
  public enum Mode {
    /** The client compares the checksums itself. A chunk that sendfile cannot send is copied. */
    UNVERIFIED,
    /** A chunk that sendfile cannot send is copied and verified. */
    VERIFIED,
    /** A chunk that sendfile cannot send ends the transfer. The caller sends the rest. */
    VERIFIED_FILE
  }

  /** Sends bytes of the block, and flushes what was written before. */
  public void send(int offset, int length) {
    send(offset, length, false, false);
  }

  /** The same for a caller that has just found these bytes fit for sendfile, on this event loop. */
  public void sendVerified(int offset, int length) {
    send(offset, length, true, false);
  }

  private void send(int offset, int length, boolean isVerified, boolean isLoaded) {
    int wanted = Math.min(chunkBytes.getAsInt(), length);
    int bytes;
    Object chunk;
    try {
      if (isVerified || isForSendfile(offset, wanted)) {
        bytes = wanted;
        chunk = new BlockRegion(lease.channel(), lease.position() + offset, bytes);
      } else {
        bytes = Math.min(wanted, SMALL_CHUNK_BYTES);
        chunk = copy(offset, bytes);
      }
    } catch (IOException | RuntimeException e) {
      LOG.warn("{} cannot be sent: {}", lease, e.toString());
      onEnd.accept(false);
      return;
    }
    if (chunk != null) {
      connection.write(chunk, true, isWritten -> written(isWritten, offset, length, bytes));
    } else if (isLoaded || mode == Mode.VERIFIED_FILE) {
      onEnd.accept(false);
    } else {
      lease
          .load(offset, length)
          .whenComplete((_, _) -> connection.onLoop(() -> send(offset, length, false, true)));
    }
  }

  private boolean isForSendfile(int offset, int bytes) {
    // Asked for every client: a missing page must mark the block as unverified before sendfile
    // reads the page.
    return lease.isPlain()
        && !connection.isEncrypted()
        && (lease.isVerified(offset, bytes) || mode == Mode.UNVERIFIED);
  }

  /** Returns null when the bytes have left the page cache, or must not be copied. */
  private @Nullable ByteBuf copy(int offset, int bytes) throws IOException {
    if (mode == Mode.VERIFIED_FILE) {
      return null;
    }
    ByteBuf copy = connection.channel().alloc().directBuffer(bytes);
    try {
      boolean isRead =
          lease.readNonBlocking(offset, copy.nioBuffer(0, bytes), mode == Mode.VERIFIED);
      return isRead ? copy.writerIndex(bytes).retain() : null;
    } finally {
      copy.release();
    }
  }

  private void written(boolean isWritten, int offset, int length, int bytes) {
    if (isWritten) {
      onChunk.accept(bytes);
    }
    if (isWritten && bytes < length) {
      connection.later(() -> send(offset + bytes, length - bytes), 0);
    } else {
      onEnd.accept(isWritten);
    }
  }

  /** A chunk of a store's file for sendfile. The file stays open: it belongs to the store. */
  private static final class BlockRegion extends DefaultFileRegion {
    BlockRegion(FileChannel file, long position, long bytes) {
      super(file, position, bytes);
    }

    @Override
    protected void deallocate() {
      // The parent would close the file.
    }
  }
}
