package io.blockring.origin.remote;

import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Origin;
import io.blockring.origin.remote.RangeCheck.Expected;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The platform threads that call one file system. Such a call blocks in the kernel or in native
 * code, and would starve virtual threads. A task that hangs keeps its thread until it comes back,
 * but not its caller. Safe for many threads.
 */
public final class FileThreads implements AutoCloseable {
  /** Reads an open file on one of the threads. */
  public interface ChunkReader {
    /** Fills the start of the buffer, and returns that part if it may be given out. */
    ByteBuffer read(long position, byte[] buffer, int count) throws OriginException;
  }

  private final WorkerPool threads;

  public FileThreads(String name, int count) {
    // Permits bound the tasks. The queue has room for those that wait behind cancelled ones.
    this.threads =
        WorkerPool.onPlatformThreads(name, count, 2 * count)
            .endingIdleThreadsAfter(Duration.ofSeconds(30));
  }

  /**
   * Runs a task. An interrupt frees the caller at once, and a download that comes later is closed.
   */
  public <T> T run(Callable<T> task) throws Exception {
    CompletableFuture<T> result = new CompletableFuture<>();
    Future<?> running = start(() -> result.complete(task.call()));
    try {
      running.get();
      return result.resultNow();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception thrown ? thrown : e;
    } catch (InterruptedException e) {
      running.cancel(true);
      result.thenAccept(
          late -> {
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
      throw new IOException(isClosed() ? "the origin was closed" : "all its threads hang");
    }
  }

  public static void closeQuietly(Closeable reader) {
    try {
      reader.close();
    } catch (IOException e) {
      // Nothing was written, so nothing is lost.
    }
  }

  public boolean isClosed() {
    return threads.isShutdown();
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
  public Download<Expected> download(
      ObjectMetadata metadata, Range range, int chunkBytes, Closeable file, ChunkReader reader) {
    int length = Math.clamp(metadata.size() - range.offset(), 0, range.length());
    long end = range.offset() + length;
    byte[] buffer = new byte[Math.min(length, chunkBytes)];
    class Chunks implements Download.Source {
      private long position = range.offset();
      private ByteBuffer chunk = ByteBuffer.allocate(0);
      private @Nullable Future<ByteBuffer> reading;

      @Override
      public int read(ByteBuffer target, boolean isEager, long timeoutNanos) throws IOException {
        if (!chunk.hasRemaining() && position < end) {
          int count = (int) Math.min(buffer.length, end - position);
          try {
            reading = reading != null ? reading : start(() -> reader.read(position, buffer, count));
            chunk = reading.get(timeoutNanos, TimeUnit.NANOSECONDS);
          } catch (TimeoutException e) {
            return 0;
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(
                OriginException.ofCaller(
                    Kind.UNAVAILABLE, range + ": interrupted", Duration.ZERO, e));
          } catch (ExecutionException e) {
            throw new IOException(e.getCause());
          }
          reading = null;
          position += count;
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
    return new Download<>(new Expected(metadata, length), new Chunks());
  }
}
