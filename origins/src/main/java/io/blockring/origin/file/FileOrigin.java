package io.blockring.origin.file;

import static com.google.common.util.concurrent.MoreExecutors.newDirectExecutorService;

import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.client.read.StoredBytes.Loaded;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.TreePage;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.FileSystemOrigin;
import io.blockring.origin.remote.Range;
import io.blockring.origin.remote.RangeCheck;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.NoSuchFileException;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * A directory tree as a volume's origin. A file's identity is its size and modification time in
 * nanoseconds; one that was written within the last few milliseconds is looked at again when a
 * further write would be sure to show.
 */
final class FileOrigin extends FileSystemOrigin<FileState> {
  // A file that is still being written after this many looks has no identity yet.
  private static final int MAX_LOOKS = 5;

  private final DirectoryRoot root;

  /** The directory need not exist yet. */
  FileOrigin(OriginSettings settings, OriginCounters counters) {
    // A second request to a silent disk would only hold a second thread.
    super(settings.withLimits(settings.limits().patient()), counters, DirectoryRoot::translate);
    this.root = new DirectoryRoot(FileProvider.path(url), settings.options().flag("upwardLinks"));
  }

  @Override
  public ListPage list(ListPage.Query query, long deadlineNanos) throws OriginException {
    Origin.requirePositive("maxKeys", query.maxKeys());
    return ask(
        "list", query.prefix(), deadlineNanos, () -> FileListing.list(root, new TreePage(query)));
  }

  @Override
  protected FileState find(String key) throws IOException, OriginException, InterruptedException {
    for (int looks = 1; ; looks++) {
      FileState file = FileState.of(root.resolve(key));
      if (!file.isRegular()) {
        throw new OriginException(Kind.NOT_FOUND, root.name(key) + " is not a regular file");
      }
      if (file.isSettled() || looks == MAX_LOOKS) {
        return file;
      }
      TimeUnit.NANOSECONDS.sleep(file.unsettledNanos());
    }
  }

  /** The state is taken before the file is opened and compared after each read. */
  @Override
  protected Download<RangeCheck.Expected> open(String key, FileState file, Range range)
      throws IOException {
    OpenFile open =
        new OpenFile(key, file, Math.clamp(file.size(), 0, Math.min(range.length(), CHUNK_BYTES)));
    return download(file, range, open, open);
  }

  /**
   * A chunk is given out only after the file has been found unchanged after its read, so that even
   * a reader who passes bytes on at once passes on one version. The monitor keeps the descriptor
   * and the buffer while a read uses them.
   */
  private final class OpenFile implements ChunkReader, Closeable {
    private final String key;
    private final FileState seen;
    private final AsynchronousFileChannel file;
    private final Loaded buffer;

    OpenFile(String key, FileState seen, int bufferBytes) throws IOException {
      this.key = key;
      this.seen = seen;
      // It reads on this origin's threads. Interrupting a FileChannel would wait for a hung read.
      this.file = AsynchronousFileChannel.open(seen.path(), Set.of(), newDirectExecutorService());
      this.buffer = borrowDirect(bufferBytes);
    }

    @Override
    public synchronized ByteBuffer read(long position, int count) throws Exception {
      try {
        ByteBuffer chunk = buffer.bytes().slice(0, count);
        while (chunk.hasRemaining()) {
          if (file.read(chunk, position + chunk.position()).get() < 0) {
            throw changed(key, "ends at byte " + file.size() + " now");
          }
        }
        FileState now = FileState.of(seen.path());
        if (!now.stamp().equals(seen.stamp()) || !seen.path().toRealPath().equals(seen.path())) {
          throw changed(key, "was " + seen.identity() + ", is " + now.identity());
        }
        return chunk.flip();
      } catch (ExecutionException e) {
        throw e.getCause() instanceof IOException failure ? failure : e;
      } catch (NoSuchFileException e) {
        throw changed(key, "was deleted while it was read");
      }
    }

    @Override
    public synchronized void close() throws IOException {
      if (file.isOpen()) {
        buffer.close();
        file.close();
      }
    }
  }
}
