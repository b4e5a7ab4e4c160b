package io.blockring.node.serve.http;

import io.blockring.client.names.BlockRange;
import io.blockring.client.read.StoredBytes;
import io.blockring.client.read.StoredBytes.Loaded;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.DefaultFileRegion;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a range of a stored block, for the block port, the S3 port and the Hub's endpoint. Each
 * byte is read once. See ADR 0065.
 *
 * <ul>
 *   <li>A chunk in the page cache leaves by sendfile if it is stored plain, needs no TLS and is
 *       still verified.
 *   <li>Any other chunk in the page cache is read into a direct buffer on the event loop.
 *   <li>From the first chunk that the page cache lacks, a disk thread reads the rest into a direct
 *       buffer.
 * </ul>
 *
 * <p>The event loop serves its other connections between two chunks. Use a transfer once, on that
 * loop, and keep the lease open until it has ended.
 */
public final class BlockTransfer {
  private static final Logger LOG = LoggerFactory.getLogger(BlockTransfer.class);

  /**
   * A chunk of this size holds up the event loop's other connections for some tens of microseconds.
   */
  public static final int SMALL_CHUNK_BYTES = 256 * 1024;

  /** Large chunks cost less, as each chunk needs a system call and ends in a short packet. */
  public static final int LARGE_CHUNK_BYTES = 1024 * 1024;

  /** Up to this size, one write of a head and a copy is cheaper than a head and a sendfile. */
  public static final int COPY_BYTES = 64 * 1024;

  /** The same for a copy that must be verified. */
  private static final int VERIFIED_COPY_BYTES = 16 * 1024;

  /** The reply that a transfer is part of. It is called on the event loop. */
  public interface Listener {
    /** Starts to read from the disk, or returns null to end the transfer here. */
    @Nullable CompletableFuture<Loaded> load(int offset, int length);

    /**
     * The first chunk is at hand, so a head can be written now.
     *
     * @return false to end the transfer instead
     */
    boolean begins() throws IOException;

    /** Returns the most bytes of the next chunk. */
    default int nextChunkBytes() {
      return LARGE_CHUNK_BYTES;
    }

    /** The kernel has taken a chunk. */
    void sent(int bytes);

    /**
     * Neither the kernel nor the transfer uses the lease any more.
     *
     * @param isWhole false when the connection died, or the rest could not be read
     */
    void ended(boolean isWhole);
  }

  private final HttpConnection connection;
  private final StoredBytes block;
  private final boolean isVerifiedHere;
  private final Listener reply;
  private final int start;
  private final int end;
  private int position;
  private boolean hasLoaded;

  /** The bytes from {@link #position} on, if a disk thread has read them. */
  private @Nullable Loaded loaded;

  /**
   * @param isVerifiedHere false when the client compares the checksums itself
   */
  public BlockTransfer(
      HttpConnection connection,
      StoredBytes block,
      BlockRange range,
      boolean isVerifiedHere,
      Listener reply) {
    this.connection = connection;
    this.block = block;
    this.isVerifiedHere = isVerifiedHere;
    this.reply = reply;
    this.start = range.offset();
    this.end = start + range.length();
    this.position = start;
  }

  /**
   * Sends from the page cache. If more than {@link #COPY_BYTES} are not verified here, the caller
   * must have found them there, or sendfile would wait for the disk.
   */
  public void send() {
    Object chunk = null;
    boolean goesOn = false;
    try {
      chunk = nextChunk(Math.min(reply.nextChunkBytes(), end - position));
      goesOn = chunk == null || position > start || reply.begins();
    } catch (IOException | RuntimeException e) {
      LOG.warn("{} cannot be sent: {}", block, e.toString());
    }
    if (!goesOn) {
      ReferenceCountUtil.release(chunk);
      end(false);
    } else if (chunk == null) {
      sendFromDisk();
    } else {
      int bytes =
          chunk instanceof ByteBuf copy
              ? copy.readableBytes()
              : (int) ((BlockRegion) chunk).count();
      connection.write(chunk, true, isWritten -> written(isWritten, bytes));
    }
  }

  /** Returns a buffer or a file region, or null when the disk is needed. */
  private @Nullable Object nextChunk(int wanted) throws IOException {
    if (loaded != null) {
      return chunkOf(connection, loaded.bytes(), wanted);
    }
    if (isForSendfile(wanted)) {
      return new BlockRegion(block.channel(), block.position() + position, wanted);
    }
    int bytes = copiedBytes(wanted);
    ByteBuf copy = connection.buffer(bytes);
    try {
      boolean isRead = block.readNonBlocking(position, copy.nioBuffer(0, bytes), isVerifiedHere);
      return isRead ? copy.writerIndex(bytes).retain() : null;
    } finally {
      copy.release();
    }
  }

  /** Returns a view of the next chunk of a direct buffer. The buffer's position stays. */
  static ByteBuf chunkOf(HttpConnection connection, ByteBuffer source, int wanted) {
    // TLS keeps an encrypted copy of a chunk until the reader has taken it.
    int most =
        connection.isEncrypted() ? copiedBytes(Math.min(wanted, source.remaining())) : wanted;
    return Unpooled.wrappedBuffer(
        source.slice(source.position(), Math.min(most, source.remaining())));
  }

  /** A short rest joins the chunk before it, so that it does not wake the reader once more. */
  private static int copiedBytes(int wanted) {
    return wanted <= SMALL_CHUNK_BYTES * 3 / 2 ? wanted : SMALL_CHUNK_BYTES;
  }

  private boolean isForSendfile(int bytes) {
    // The store is asked for every client: it must notice a missing page before sendfile reads it.
    return end - start > (isVerifiedHere ? VERIFIED_COPY_BYTES : COPY_BYTES)
        && block.isPlain()
        && !connection.isEncrypted()
        && (block.isVerified(position, bytes) || !(isVerifiedHere || hasLoaded));
  }

  /**
   * Begins, or goes on, on a disk thread. That reads the whole rest before its first byte leaves.
   */
  public void sendFromDisk() {
    hasLoaded = true;
    CompletableFuture<Loaded> load = null;
    try {
      load = reply.load(position, end - position);
    } catch (RuntimeException e) {
      LOG.error("{} cannot be loaded", block, e);
    }
    if (load == null) {
      end(false);
    } else {
      load.whenComplete((bytes, _) -> connection.onLoop(() -> arrived(bytes)));
    }
  }

  private void arrived(@Nullable Loaded bytes) {
    loaded = bytes;
    if (bytes == null) {
      end(false);
    } else {
      send();
    }
  }

  private void written(boolean isWritten, int bytes) {
    if (isWritten) {
      position += bytes;
      reply.sent(bytes);
    }
    if (loaded != null
        && !loaded.bytes().position(loaded.bytes().position() + bytes).hasRemaining()) {
      releaseLoaded();
    }
    if (isWritten && position < end) {
      connection.nextTurn(this::send, this::end);
    } else {
      end(isWritten);
    }
  }

  private void end(boolean isWhole) {
    releaseLoaded();
    reply.ended(isWhole);
  }

  private void releaseLoaded() {
    if (loaded != null) {
      loaded.close();
      loaded = null;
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
