package io.blockring.client.api;

import io.blockring.client.CacheClient;
import io.blockring.client.flow.Backoff;
import io.blockring.client.flow.Retry;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * One version of a file. When the file is overwritten, a read returns bytes of this version or
 * fails; it never mixes versions. Many threads may read at once, and nothing needs to be closed.
 */
public final class CachedFile {
  private static final int STREAM_BUFFER_BYTES = 8 << 20;

  private final CacheClient client;
  private final OpenObject object;
  private final Entry entry;

  CachedFile(CacheClient client, OpenObject object, Entry entry) {
    this.client = client;
    this.object = object;
    this.entry = entry;
  }

  /** Describes this version. */
  public Entry entry() {
    return entry;
  }

  /**
   * Fills the rest of a buffer with the bytes from a position on, or with fewer at the file's end.
   * A large read fetches its blocks concurrently, and a direct buffer saves a copy. Other threads
   * fill the buffer, so its arena must not be confined.
   *
   * @return the number of bytes; -1 when the position is at or beyond the end
   * @throws IOException when the bytes cannot be had. The buffer keeps its position, but the
   *     content after it is undefined
   * @throws IllegalArgumentException when the buffer is read-only
   */
  public int read(ByteBuffer target, long position) throws IOException {
    if (target.isReadOnly()) {
      throw new IllegalArgumentException("the buffer is read-only");
    }
    ReadScope scope = Blockring.scope();
    Retry retry = new Retry(Backoff.DEFAULT).until(scope.deadlineNanos());
    while (true) {
      try {
        return position >= entry.size() ? -1 : client.read(object, position, target, scope);
      } catch (ReadException e) {
        // The other threads of this process may have all connections to a node.
        if (e.kind() != ReadException.Kind.BUSY || !retry.pause(e.retryAfter())) {
          throw Blockring.failure(entry.path(), e);
        }
      }
    }
  }

  /** Returns a new stream of the whole file, for one thread. It buffers up to 8 MiB of heap. */
  public InputStream stream() {
    return new Bytes();
  }

  private final class Bytes extends InputStream {
    private final ByteBuffer buffer =
        ByteBuffer.allocate((int) Math.min(entry.size(), STREAM_BUFFER_BYTES)).limit(0);
    private long fetchedBytes;

    @Override
    public int read() throws IOException {
      return fill() ? Byte.toUnsignedInt(buffer.get()) : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      Objects.checkFromIndexSize(offset, length, target.length);
      if (length > 0 && length >= buffer.capacity() && !buffer.hasRemaining()) {
        // A large read arrives in the caller's own array.
        int count =
            CachedFile.this.read(ByteBuffer.wrap(target, offset, buffer.capacity()), fetchedBytes);
        fetchedBytes += Math.max(0, count);
        return count;
      }
      if (length > 0 && !fill()) {
        return -1;
      }
      int count = Math.min(length, buffer.remaining());
      buffer.get(target, offset, count);
      return count;
    }

    @Override
    public long skip(long bytes) {
      int buffered = Math.clamp(bytes, 0, buffer.remaining());
      long unfetched = Math.clamp(Math.max(0, bytes) - buffered, 0, entry.size() - fetchedBytes);
      buffer.position(buffer.position() + buffered);
      fetchedBytes += unfetched;
      return buffered + unfetched;
    }

    /** Returns false at the end. After a failure the buffer is still empty. */
    private boolean fill() throws IOException {
      if (!buffer.hasRemaining() && fetchedBytes < entry.size()) {
        int count = CachedFile.this.read(buffer.duplicate().clear(), fetchedBytes);
        buffer.clear().limit(count);
        fetchedBytes += count;
      }
      return buffer.hasRemaining();
    }
  }
}
