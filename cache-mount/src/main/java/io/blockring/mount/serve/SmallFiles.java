package io.blockring.mount.serve;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Folders;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.InodeTable;
import io.blockring.mount.tree.Stamp;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Opens files of up to 128 KiB. The first open of an inode fetches all bytes, and later opens only
 * check the version. The next files of a directory that is read in order are fetched ahead. The
 * bytes stay here until the kernel has read them. Safe for many threads.
 */
final class SmallFiles {
  private static final int LARGEST_BYTES = 128 << 10;
  private static final int MAX_AHEAD = 32;
  private static final int MAX_FETCHES_AHEAD = 64;
  private static final long MAX_BYTES = 8 << 20;
  private static final int OVERHEAD_BYTES = 1 << 10;

  private record Content(OpenObject object, ByteBuffer bytes) {
    boolean isOf(OpenObject other) {
      return Objects.equals(object.version(), other.version());
    }
  }

  private record Fetch(Stamp stamp, Request<Content> request) {}

  private final Namespace cluster;
  private final Folders folders;
  private final InodeTable inodes;
  private final Runs readers;
  private final Semaphore fetchesAhead = new Semaphore(MAX_FETCHES_AHEAD);

  // The oldest fetch is first.
  @GuardedBy("this")
  private final SequencedMap<ObjectName, Fetch> fetches = new LinkedHashMap<>();

  @GuardedBy("this")
  private long bytes;

  SmallFiles(Namespace cluster, Folders folders, ListingsAhead listings, InodeTable inodes) {
    this.cluster = cluster;
    this.folders = folders;
    this.inodes = inodes;
    this.readers = new Runs(folders, listings, MAX_AHEAD);
  }

  static boolean isSmall(Inode.File file) {
    return file.stamp().size() <= LARGEST_BYTES;
  }

  /** Returns a small file's version, if it is current and needs no fetch. Does not block. */
  @Nullable OpenObject openCached(VolumeInfo volume, Inode.File file, ReadScope scope) {
    OpenObject bound = inodes.bound(file, volume);
    if (bound == null) {
      fetchAhead(volume, file.key(), scope);
    }
    OpenObject current = folders.openNonBlocking(volume, file.key());
    if (current == null || !isReadableAs(file.stamp(), current)) {
      return null;
    }
    if (bound != null) {
      return Objects.equals(bound.version(), current.version()) ? current : null;
    }
    Content content = content(current.name());
    return current.size() == 0 || (content != null && content.isOf(current)) ? current : null;
  }

  /**
   * Returns a small file's current version. It fetches the bytes at the inode's first open, when
   * the kernel can still hide ESTALE from the program.
   *
   * @throws ErrnoException ESTALE when that version is gone
   */
  OpenObject open(VolumeInfo volume, Inode.File file, ReadScope scope) throws ErrnoException {
    OpenObject current = ErrnoException.retrying(scope, () -> current(volume, file.key(), scope));
    if (!isReadableAs(file.stamp(), current)
        || current.size() == 0
        || inodes.bound(file, volume) != null) {
      return current;
    }
    Fetch own = new Fetch(file.stamp(), new Request<>(file.key()));
    Request<Content> earlier = join(current.name(), own);
    if (!earlier.equals(own.request())) {
      Content content = earlier.resultBy(scope.deadlineNanos());
      if (content != null && content.isOf(current)) {
        return current;
      }
      put(current.name(), own);
    }
    own.request().run(() -> ErrnoException.retrying(scope, () -> fetch(current, scope)));
    try {
      return own.request().await(scope.deadlineNanos()).object();
    } catch (ErrnoException e) {
      remove(current.name());
      throw e;
    }
  }

  /** Reads without blocking. Returns null when the bytes of this version are not here. */
  @Nullable ByteBuffer read(OpenObject object, long offset, int size) {
    Content content = object.size() > LARGEST_BYTES ? null : content(object.name());
    if (content == null || !content.isOf(object)) {
      return null;
    }
    int from = (int) Math.min(offset, object.size());
    int count = Math.min(size, content.bytes().limit() - from);
    if (from + count == object.size()) {
      remove(object.name());
    }
    return content.bytes().slice(from, count);
  }

  private OpenObject current(VolumeInfo volume, String key, ReadScope scope) throws ReadException {
    OpenObject known = folders.openNonBlocking(volume, key);
    return known != null && known.version() != null
        ? known
        : cluster.open(volume, key, Namespace.Intent.READ, scope);
  }

  private static boolean isReadableAs(Stamp stamp, OpenObject object) {
    return object.version() != null && stamp.matches(Stamp.of(object));
  }

  private void fetchAhead(VolumeInfo volume, String key, ReadScope reader) {
    for (ListPage.Entry entry : readers.visit(volume, key)) {
      boolean isSmallFile = !entry.isPrefix() && entry.size() > 0 && entry.size() <= LARGEST_BYTES;
      if (isSmallFile && fetchesAhead.tryAcquire()) {
        ReadScope scope =
            new ReadScope(reader.traceId(), TrafficClass.READ_AHEAD, reader.deadlineNanos());
        start(volume, entry.name(), Stamp.of(entry), scope);
      }
    }
  }

  /** Releases the caller's permit when the fetch has ended. */
  private void start(VolumeInfo volume, String key, Stamp stamp, ReadScope scope) {
    Request<Content> own = new Request<>(key);
    if (!join(new ObjectName(volume.id(), key), new Fetch(stamp, own)).equals(own)) {
      fetchesAhead.release();
      return;
    }
    own.start(
        () -> {
          try {
            OpenObject object = current(volume, key, scope);
            if (!isReadableAs(stamp, object)) {
              throw new ReadException(ReadException.Kind.CHANGED, key + " is not as it was listed");
            }
            return fetch(object, scope);
          } finally {
            fetchesAhead.release();
          }
        });
  }

  private Content fetch(OpenObject object, ReadScope scope) throws ReadException {
    ByteBuffer all = ByteBuffer.allocate((int) object.size());
    try {
      cluster.read(object, 0, object.size(), new ByteSink.IntoBuffer(all), scope);
    } catch (IOException e) {
      throw new IllegalStateException("a buffer refused bytes of " + object.name(), e);
    }
    return new Content(object, all.flip());
  }

  /** Returns the request of an earlier fetch of the same version, else adds this fetch. */
  private synchronized Request<Content> join(ObjectName name, Fetch fetch) {
    Fetch earlier = fetches.get(name);
    if (earlier != null && earlier.stamp().matches(fetch.stamp())) {
      return earlier.request();
    }
    put(name, fetch);
    return fetch.request();
  }

  private synchronized void put(ObjectName name, Fetch fetch) {
    remove(name);
    fetches.put(name, fetch);
    bytes += OVERHEAD_BYTES + fetch.stamp().size();
    while (bytes > MAX_BYTES) {
      remove(fetches.sequencedKeySet().getFirst());
    }
  }

  private synchronized @Nullable Content content(ObjectName name) {
    Fetch fetch = fetches.get(name);
    return fetch == null ? null : fetch.request().resultNow();
  }

  private synchronized void remove(ObjectName name) {
    Fetch fetch = fetches.remove(name);
    if (fetch != null) {
      bytes -= OVERHEAD_BYTES + fetch.stamp().size();
    }
  }
}
