package io.blockring.mount.serve;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.InodeTable;
import io.blockring.mount.tree.Page;
import io.blockring.mount.tree.Stamp;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Opens files of up to 128 KiB. The listing names the version, so the first open costs one request,
 * which brings all bytes, and later opens cost none. The next files of a directory that is read in
 * order are fetched ahead. The bytes stay here until the kernel has read them. Safe for many
 * threads.
 */
final class SmallFiles {
  private static final int LARGEST_BYTES = 128 << 10;
  private static final int MAX_AHEAD = 32;
  private static final int MAX_FETCHES_AHEAD = 64;
  private static final long MAX_BYTES = 8 << 20;
  private static final int OVERHEAD_BYTES = 1 << 10;

  private record Content(OpenObject object, ByteBuffer bytes, long listedNanos) {}

  private record Fetch(Stamp stamp, Request<Content> request) {}

  private final Namespace cluster;
  private final Listings listings;
  private final Versions versions;
  private final InodeTable inodes;
  private final Runs readers = new Runs(MAX_AHEAD);
  private final Semaphore fetchesAhead = new Semaphore(MAX_FETCHES_AHEAD);

  // The oldest fetch is first.
  @GuardedBy("this")
  private final SequencedMap<ObjectName, Fetch> fetches = new LinkedHashMap<>();

  @GuardedBy("this")
  private long bytes;

  SmallFiles(Namespace cluster, Listings listings, Versions versions, InodeTable inodes) {
    this.cluster = cluster;
    this.listings = listings;
    this.versions = versions;
    this.inodes = inodes;
  }

  /** Returns the current version, if it is known and needs no fetch. Does not block. */
  @Nullable OpenObject openCached(VolumeInfo volume, Inode.File file, ReadScope scope) {
    Page page = pageOf(volume, file);
    if (page == null) {
      return null;
    }
    OpenObject bound = inodes.bound(file, volume);
    if (bound != null) {
      // Size and time alone could hide an overwrite for ever.
      return file.stamp().identity() != null && versions.isReadable(volume) ? bound : null;
    }
    fetchAhead(volume, page, page.indexOf(file.key()), scope);
    if (file.stamp().size() == 0) {
      return versions.listed(volume, file.key(), file.stamp());
    }
    Content content = content(new ObjectName(volume.id(), file.key()));
    return content == null ? null : current(content, file);
  }

  /**
   * Fetches a file at its first open, when the kernel can still hide ESTALE from the program.
   *
   * @return null when the resolver must be asked
   * @throws ErrnoException ESTALE when the listed version is gone
   */
  @Nullable OpenObject open(VolumeInfo volume, Inode.File file, ReadScope scope)
      throws ErrnoException {
    Page page = pageOf(volume, file);
    if (page == null || file.stamp().size() == 0 || inodes.bound(file, volume) != null) {
      return null;
    }
    ObjectName name = new ObjectName(volume.id(), file.key());
    Request<Content> own = new Request<>(file.key());
    Request<Content> request = join(name, new Fetch(file.stamp(), own));
    if (request.equals(own)) {
      own.run(() -> fetch(volume, file.key(), file.stamp(), page, scope));
    }
    try {
      return current(request.await(scope.deadlineNanos()), file);
    } catch (ErrnoException e) {
      remove(name);
      if (e.errno() == Errno.ESTALE) {
        throw e;
      }
      return null;
    }
  }

  /** Reads without blocking. Returns null when the bytes of this version are not here. */
  @Nullable ByteBuffer read(OpenObject object, long offset, int size) {
    Content content = object.size() > LARGEST_BYTES ? null : content(object.name());
    if (content == null || !Objects.equals(content.object().version(), object.version())) {
      return null;
    }
    int from = (int) Math.min(offset, object.size());
    int count = Math.min(size, content.bytes().limit() - from);
    if (from + count == object.size()) {
      remove(object.name());
    }
    return content.bytes().slice(from, count);
  }

  /** Returns the fresh page that lists this version of a small file, else null. */
  private @Nullable Page pageOf(VolumeInfo volume, Inode.File file) {
    Page page = file.stamp().size() > LARGEST_BYTES ? null : listings.before(volume, file.key());
    return page != null && versions.isCurrent(volume, file, page) ? page : null;
  }

  private @Nullable OpenObject current(Content content, Inode.File file) {
    OpenObject object = content.object();
    return file.stamp().matches(Stamp.of(object))
            && versions.isFresh(object.volume(), content.listedNanos())
        ? object
        : null;
  }

  private void fetchAhead(VolumeInfo volume, Page page, int index, ReadScope reader) {
    List<ListPage.Entry> ahead = readers.visit(page, index);
    ReadScope scope =
        new ReadScope(reader.traceId(), TrafficClass.READ_AHEAD, reader.deadlineNanos());
    if (!ahead.isEmpty()) {
      listings.listAhead(volume, page.next(), scope);
    }
    for (ListPage.Entry entry : ahead) {
      if (entry.size() > 0 && entry.size() <= LARGEST_BYTES && fetchesAhead.tryAcquire()) {
        start(volume, entry.name(), Stamp.of(entry), page, scope);
      }
    }
  }

  /** Releases the caller's permit when the fetch has ended. */
  private void start(VolumeInfo volume, String key, Stamp stamp, Page page, ReadScope scope) {
    Request<Content> own = new Request<>(key);
    if (!join(new ObjectName(volume.id(), key), new Fetch(stamp, own)).equals(own)) {
      fetchesAhead.release();
      return;
    }
    own.start(
        () -> {
          try {
            return fetch(volume, key, stamp, page, scope);
          } finally {
            fetchesAhead.release();
          }
        });
  }

  private Content fetch(VolumeInfo volume, String key, Stamp stamp, Page page, ReadScope scope)
      throws ReadException, IOException {
    OpenObject object = versions.listed(volume, key, stamp);
    if (object == null) {
      object = versions.resolve(volume, key, Namespace.Intent.READ, scope);
    }
    if (!stamp.matches(Stamp.of(object))) {
      throw new ReadException(ReadException.Kind.CHANGED, key + " has changed since it was listed");
    }
    ByteBuffer all = ByteBuffer.allocate((int) object.size());
    cluster.read(object, 0, object.size(), new ByteSink.IntoBuffer(all), scope);
    return new Content(object, all.flip(), page.asOfNanos());
  }

  /** Returns the request of an earlier fetch of the same version, else adds this fetch. */
  private synchronized Request<Content> join(ObjectName name, Fetch fetch) {
    Fetch earlier = fetches.get(name);
    if (earlier != null && earlier.stamp().matches(fetch.stamp())) {
      return earlier.request();
    }
    remove(name);
    fetches.put(name, fetch);
    bytes += OVERHEAD_BYTES + fetch.stamp().size();
    while (bytes > MAX_BYTES) {
      remove(fetches.sequencedKeySet().getFirst());
    }
    return fetch.request();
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
