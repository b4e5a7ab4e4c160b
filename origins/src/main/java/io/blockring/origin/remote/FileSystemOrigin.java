package io.blockring.origin.remote;

import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.remote.OriginCalls.Question;
import io.blockring.origin.remote.RangeCheck.Expected;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * What the origins over file systems share. Their calls block in the kernel or in native code, and
 * would starve virtual threads, so they run on platform threads. A call that hangs keeps its thread
 * until it comes back, but not its caller. Safe for many threads.
 */
public abstract class FileSystemOrigin<F extends FileSystemOrigin.File> implements Origin {
  /** A file as it was found. */
  public interface File {
    Identity identity();

    long size();

    long modifiedMillis();

    /** Whether a further write is sure to change the identity. */
    default boolean isSettled() {
      return true;
    }
  }

  /** Reads an open file on one of the threads. */
  protected interface ChunkReader {
    /** Returns bytes that may be given out. They stay until the next read, or the file's close. */
    ByteBuffer read(long position, int count) throws Exception;
  }

  /** The most bytes of one read. A caller with less room gets its bytes sooner. */
  protected static final int CHUNK_BYTES = 1 << 20;

  /** Borrows a direct buffer from a pool. Close it exactly once. */
  protected static Loaded borrowDirect(int bytes) {
    ByteBuf buffer = ByteBufAllocator.DEFAULT.directBuffer(bytes);
    return new Loaded(buffer.nioBuffer(0, bytes), buffer::release);
  }

  /** The volume's address, with a slash at its end. */
  protected final String url;

  protected final boolean hasIdentities;
  private final OriginCalls calls;
  private final WorkerPool threads;

  protected FileSystemOrigin(
      OriginSettings settings, OriginCounters counters, OriginCalls.Errors errors) {
    this.url = settings.location().url().replaceFirst("/?\\z", "/");
    this.hasIdentities = settings.identityMode() != IdentityMode.NONE;
    this.calls = new OriginCalls(settings, counters, errors);
    String name = url.substring(0, url.indexOf(':')) + "-origin-";
    int count = settings.limits().maxConcurrentRequests();
    // Permits bound the tasks. The queue has room for those that wait behind cancelled ones.
    this.threads =
        WorkerPool.onPlatformThreads(name, count, 2 * count)
            .endingIdleThreadsAfter(Duration.ofSeconds(30));
  }

  /** Returns the file of a key, or throws NOT_FOUND. */
  protected abstract F find(String key) throws Exception;

  /** Opens a file, and returns its {@link #download}. */
  protected abstract Download<Expected> open(String key, F file, Range range) throws Exception;

  @Override
  public ObjectMetadata head(String key, long deadlineNanos) throws OriginException {
    return metadata(ask("stat", key, deadlineNanos, () -> find(key)));
  }

  @Override
  public Body getFirst(String key, int maxBytes, long deadlineNanos) throws OriginException {
    Origin.requirePositive("maxBytes", maxBytes);
    return read(key, 0, maxBytes, false, deadlineNanos, () -> find(key));
  }

  @Override
  public Body getRange(
      String key, Identity identity, long size, long offset, int length, long deadlineNanos)
      throws OriginException {
    Origin.requireRange(key, size, offset, length);
    return read(key, offset, length, true, deadlineNanos, () -> confirm(key, identity, size));
  }

  protected Body read(
      String key, long offset, int length, boolean isPinned, long deadlineNanos, Callable<F> find)
      throws OriginException {
    Range whole = new Range("read " + url + key, offset, length);
    return calls.getRange(
        whole, isPinned, deadlineNanos, range -> run(() -> open(key, find.call(), range)));
  }

  /** Returns the file of a key, which must still be this version. */
  protected F confirm(String key, Identity identity, long size) throws Exception {
    try {
      F file = find(key);
      if (!identity.equals(file.identity()) || size != file.size()) {
        throw changed(
            key, "was %s with %d bytes, is %s".formatted(identity, size, file.identity()));
      }
      return file;
    } catch (OriginException e) {
      throw e.kind() == Kind.NOT_FOUND ? changed(key, "is not a file any more") : e;
    }
  }

  protected OriginException changed(String key, String how) {
    return new OriginException(Kind.CHANGED, url + key + " " + how);
  }

  protected <T> T ask(String verb, String key, long deadlineNanos, Callable<T> task)
      throws OriginException {
    return calls.ask(new Question(verb + " " + url + key, false), deadlineNanos, () -> run(task));
  }

  private ObjectMetadata metadata(F file) {
    Identity identity = hasIdentities && file.isSettled() ? file.identity() : null;
    return new ObjectMetadata(identity, file.size(), file.modifiedMillis(), "", "");
  }

  /**
   * Runs a task. An interrupt frees the caller at once, and a download that comes later is closed.
   */
  <T> T run(Callable<T> task) throws Exception {
    CompletableFuture<T> result = new CompletableFuture<>();
    Future<?> running = start(() -> result.complete(task.call()));
    try {
      running.get();
      return result.resultNow();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception thrown ? thrown : e;
    } catch (InterruptedException e) {
      running.cancel(true);
      result.thenAccept(late -> {
        if (late instanceof Download<?> download) {
          download.close();
        }
      });
      throw e;
    }
  }

  private <T> Future<T> start(Callable<T> task) throws IOException {
    try {
      return threads.submit(task);
    } catch (RejectedExecutionException _) {
      throw new IOException(
          threads.isShutdown() ? "the origin was closed" : "all its threads hang");
    }
  }

  public static void closeQuietly(Closeable reader) {
    try {
      reader.close();
    } catch (IOException e) {
      // Nothing was written, so nothing is lost.
    }
  }

  @Override
  public void close() {
    threads.shutdownNow().forEach(queued -> ((Future<?>) queued).cancel(false));
  }

  /**
   * Returns a range of an open file, which the download closes. The threads read into a buffer of
   * the download, never into the caller's: a read that hangs beyond the deadline may still write
   * there, long after the caller has gone.
   */
  protected Download<Expected> download(F found, Range range, Closeable file, ChunkReader reader) {
    int length = Math.clamp(found.size() - range.offset(), 0, range.length());
    long end = range.offset() + length;
    class Chunks implements Download.Source {
      private long position = range.offset();
      private ByteBuffer chunk = ByteBuffer.allocate(0);
      private @Nullable Future<ByteBuffer> reading;

      @Override
      public int read(ByteBuffer target, boolean isEager, long timeoutNanos) throws IOException {
        if (!chunk.hasRemaining() && position < end) {
          int most = Math.clamp(target.remaining(), CHUNK_BYTES / 4, CHUNK_BYTES);
          int count = (int) Math.min(most, end - position);
          try {
            reading = reading != null ? reading : start(() -> reader.read(position, count));
            chunk = reading.get(timeoutNanos, TimeUnit.NANOSECONDS);
          } catch (TimeoutException e) {
            return 0;
          } catch (InterruptedException e) {
            throw new IOException(OriginException.interrupted(range.toString(), e));
          } catch (ExecutionException e) {
            Question question = new Question(range.object(), true);
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            throw new IOException(calls.errors.withRoute(calls.translate(question, cause)));
          }
          reading = null;
          position += chunk.remaining();
        }
        return Origin.Body.move(chunk, target);
      }

      @Override
      public void close() {
        if (reading != null) {
          reading.cancel(true);
        }
        // Closing waits for a lock that a cancelled read may still hold.
        Thread.startVirtualThread(() -> closeQuietly(file));
      }
    }
    return new Download<>(new Expected(metadata(found), length), new Chunks());
  }
}
