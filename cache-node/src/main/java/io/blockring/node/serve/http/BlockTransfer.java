package io.blockring.node.serve.http;

import io.blockring.client.read.StoredBytes;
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
 * Sends a range of a resident block, for {@link ObjectResponse} and the block port. The event loop
 * serves its other connections between two chunks. A chunk leaves by sendfile if it is stored
 * plain, needs no TLS and is still verified. See ADR 0039.
 *
 * <p>Use it on the connection's event loop, and keep the lease open until the transfer has ended.
 *
 * @param chunkBytes is asked before each chunk; a copy is at most a small chunk
 * @param onChunk gets the size of each chunk that the kernel has taken
 * @param onEnd gets false when the connection died or a chunk could not be sent
 */
public record BlockTransfer(
    HttpConnection connection,
    StoredBytes block,
    IntSupplier chunkBytes,
    Mode mode,
    IntConsumer onChunk,
    Consumer<Boolean> onEnd) {
  private static final Logger LOG = LoggerFactory.getLogger(BlockTransfer.class);

  /**
   * A chunk of this size holds up the event loop's other connections for some tens of microseconds.
   */
  public static final int SMALL_CHUNK_BYTES = 256 * 1024;

  /** Large chunks cost less, as each chunk needs a system call and ends in a short packet. */
  public static final int LARGE_CHUNK_BYTES = 1024 * 1024;

  /** Which bytes may leave, and how. */
  public enum Mode {
    /** The client compares the checksums itself. A chunk that sendfile cannot send is copied. */
    UNVERIFIED,
    /** A chunk that sendfile cannot send is copied and verified. */
    VERIFIED,
    /** A chunk that sendfile cannot send ends the transfer. The caller sends the rest. */
    SENDFILE_ONLY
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
        chunk = new BlockRegion(block.channel(), block.position() + offset, bytes);
      } else {
        bytes = Math.min(wanted, SMALL_CHUNK_BYTES);
        chunk =
            mode == Mode.SENDFILE_ONLY
                ? null
                : copy(connection, block, offset, bytes, mode == Mode.VERIFIED);
      }
    } catch (IOException | RuntimeException e) {
      LOG.warn("{} cannot be sent: {}", block, e.toString());
      onEnd.accept(false);
      return;
    }
    if (chunk != null) {
      connection.write(chunk, true, isWritten -> written(isWritten, offset, length, bytes));
    } else if (isLoaded || mode == Mode.SENDFILE_ONLY) {
      onEnd.accept(false);
    } else {
      block
          .load(offset, length)
          .whenComplete((_, _) -> connection.onLoop(() -> send(offset, length, false, true)));
    }
  }

  private boolean isForSendfile(int offset, int bytes) {
    // The store is asked for every client: it must notice a missing page before sendfile reads it.
    return block.isPlain()
        && !connection.isEncrypted()
        && (block.isVerified(offset, bytes) || mode == Mode.UNVERIFIED);
  }

  /** Returns a copy for the caller to release, or null when the bytes left the page cache. */
  static @Nullable ByteBuf copy(
      HttpConnection connection, StoredBytes block, int offset, int bytes, boolean isVerified)
      throws IOException {
    ByteBuf copy = connection.buffer(bytes);
    try {
      boolean isRead = block.readNonBlocking(offset, copy.nioBuffer(0, bytes), isVerified);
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
      connection.nextTurn(() -> send(offset + bytes, length - bytes), onEnd);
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
