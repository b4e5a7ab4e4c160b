package io.blockring.origin.file;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.TreePage;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.FileThreads;
import io.blockring.origin.remote.OriginCalls;
import io.blockring.origin.remote.OriginCalls.Question;
import io.blockring.origin.remote.Range;
import io.blockring.origin.remote.RangeCheck;
import java.io.Closeable;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A directory tree as a volume's origin. A file's identity is its size and modification time in
 * nanoseconds; one that was written within the last few milliseconds is looked at again when a
 * further write would be sure to show.
 */
final class FileOrigin implements Origin {
  // A file that is still being written after this many looks has no identity yet.
  private static final int MAX_LOOKS = 5;
  private static final int CHUNK_BYTES = 256 * 1024;

  private final DirectoryRoot root;
  private final IdentityMode identityMode;
  private final FileThreads threads;
  private final OriginCalls calls;

  /** The directory need not exist yet. */
  FileOrigin(OriginSettings settings, OriginCounters counters) {
    Path directory = FileProvider.path(settings.location().url());
    this.root = new DirectoryRoot(directory, settings.options().flag("upwardLinks"));
    this.identityMode = settings.identityMode();
    this.threads = new FileThreads("file-origin-", settings.limits().maxConcurrentRequests());
    // A second request to a silent disk would only hold a second thread.
    OriginSettings patient = settings.withLimits(settings.limits().patient());
    this.calls = new OriginCalls(patient, counters, DirectoryRoot::translate);
  }

  @Override
  public ObjectMetadata head(String key, long deadlineNanos) throws OriginException {
    return ask(key, deadlineNanos, () -> look(key).metadata());
  }

  @Override
  public Body getFirst(String key, int maxBytes, long deadlineNanos) throws OriginException {
    Origin.requirePositive("maxBytes", maxBytes);
    Range range = new Range(root.path() + "/" + key, 0, maxBytes);
    return read(range, false, deadlineNanos, () -> look(key));
  }

  @Override
  public Body getRange(
      String key, Identity identity, long size, long offset, int length, long deadlineNanos)
      throws OriginException {
    Origin.requireRange(key, size, offset, length);

    Range range = new Range(root.path() + "/" + key, offset, length);
    return read(range, true, deadlineNanos, () -> lookFor(key, identity, size));
  }

  @Override
  public ListPage list(
      String prefix, String delimiter, @Nullable String startAfter, int maxKeys, long deadlineNanos)
      throws OriginException {
    Origin.requirePositive("maxKeys", maxKeys);
    Supplier<TreePage> page = () -> new TreePage(prefix, delimiter, startAfter, maxKeys);
    return ask(
        prefix, deadlineNanos, () -> new FileListing(root, page.get(), deadlineNanos).page());
  }

  @Override
  public void close() {
    threads.close();
  }

  /** A file as it was found. */
  private record Seen(Path path, FileState state, ObjectMetadata metadata) {}

  private Seen look(String key) throws IOException, OriginException, InterruptedException {
    for (int looks = 1; ; looks++) {
      Path path = root.resolve(key);
      FileState state = FileState.of(path);
      if (!state.isRegular()) {
        throw new OriginException(Kind.NOT_FOUND, root.name(key) + " is not a regular file");
      }
      long unsettledNanos =
          state.unsettledNanos(ChronoUnit.NANOS.between(Instant.EPOCH, Instant.now()));
      if (unsettledNanos == 0 || looks == MAX_LOOKS) {
        boolean hasIdentity = unsettledNanos == 0 && identityMode != IdentityMode.NONE;
        ObjectMetadata metadata =
            new ObjectMetadata(
                hasIdentity ? state.identity() : null,
                state.size(),
                state.modifiedMillis(),
                "",
                "");
        return new Seen(path, state, metadata);
      }
      TimeUnit.NANOSECONDS.sleep(unsettledNanos);
    }
  }

  private Seen lookFor(String key, Identity wanted, long size) throws Exception {
    Seen seen;
    try {
      seen = look(key);
    } catch (OriginException e) {
      throw e.kind() == Kind.NOT_FOUND
          ? new OriginException(Kind.CHANGED, String.valueOf(e.getMessage()), e)
          : e;
    }
    if (!wanted.equals(seen.state().identity())) {
      throw changed(root.name(key), "was " + wanted + ", is " + seen.state().identity());
    }
    if (size != seen.state().size()) {
      throw changed(root.name(key), "has " + seen.state().size() + " bytes, not " + size);
    }
    return seen;
  }

  private <T> T ask(String key, long deadlineNanos, Callable<T> task) throws OriginException {
    return calls.ask(new Question(root.name(key), false), deadlineNanos, () -> threads.run(task));
  }

  /** The state is taken before the file is opened and compared after each read. */
  private Body read(Range whole, boolean isPinned, long deadlineNanos, Callable<Seen> look)
      throws OriginException {
    return calls.getRange(
        whole, isPinned, deadlineNanos, range -> threads.run(() -> open(look.call(), range)));
  }

  private Download<RangeCheck.Expected> open(Seen seen, Range range) throws IOException {
    Path path = seen.path();
    try {
      OpenFile file = new OpenFile(range.object(), seen, new RandomAccessFile(path.toFile(), "r"));
      return threads.download(seen.metadata(), range, CHUNK_BYTES, file, file::read);
    } catch (FileNotFoundException e) {
      // Its type says "not found" whatever the reason was.
      if (Files.notExists(path)) {
        throw new NoSuchFileException(path.toString());
      }
      if (!Files.isReadable(path)) {
        throw new AccessDeniedException(path.toString());
      }
      throw e;
    }
  }

  private static OriginException changed(String name, String how) {
    return new OriginException(Kind.CHANGED, name + " " + how);
  }

  /**
   * A chunk is given out only after the file has been found unchanged after its read, so that even
   * a reader who passes bytes on at once passes on one version. The monitor keeps the descriptor
   * open while a read uses it.
   *
   * @param name what messages call it
   * @param seen what it must be before and after each read
   */
  private record OpenFile(String name, Seen seen, RandomAccessFile handle) implements Closeable {
    synchronized ByteBuffer read(long position, byte[] buffer, int count) throws OriginException {
      try {
        handle.seek(position);
        for (int done = 0; done < count; ) {
          int more = handle.read(buffer, done, count - done);
          if (more < 0) {
            throw changed(name, "ends at byte " + (position + done) + " now");
          }
          done += more;
        }
        FileState now = FileState.of(seen.path());
        if (!now.equals(seen.state()) || !seen.path().toRealPath().equals(seen.path())) {
          throw changed(name, "was " + seen.state().identity() + ", is " + now.identity());
        }
        return ByteBuffer.wrap(buffer, 0, count);
      } catch (NoSuchFileException e) {
        throw changed(name, "was deleted while it was read");
      } catch (IOException e) {
        throw DirectoryRoot.translate(new Question(name, true), e);
      }
    }

    @Override
    public synchronized void close() throws IOException {
      handle.close();
    }
  }
}
