package io.blockring.mount.serve;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.mount.filecache.FileCache;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.serve.KernelSession.PendingRequest;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.Stamp;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Opens and reads files of up to 1 MiB, each with one request to the cluster. The first open of an
 * inode fetches all bytes, and so does the first read after the kernel has lost them. The next
 * files of a directory that is read in order are fetched ahead. The bytes stay in the direct buffer
 * in which they arrived until the kernel has read them. Safe for many threads.
 */
final class SmallFiles {
  static final int LARGEST_BYTES = 1 << 20;
  private static final int MAX_AHEAD = 32;
  private static final int MAX_FETCHES_AHEAD = 64;
  private static final long MIN_KEPT_BYTES = 8 << 20;
  private static final int OVERHEAD_BYTES = 1 << 10;
  private static final int MAX_TAKEN = 1024;

  /** In an outage these fetches may hang, so they leave half of the connections to a node. */
  private static final int MAX_FETCHES_AFTER = 16;

  // A file that the kernel takes earns this share of its bytes as credit.
  private static final double EARNED_BY_HIT = 1.5;
  private static final double EARNED_BY_MISS = 1.0 / 64;
  private static final int MIN_CREDIT_FILES = 4;

  /** The bytes of one file, on their way or here. The lock of the table guards its fields. */
  private static final class Fetch {
    final Stamp stamp;

    final CountDownLatch ended = new CountDownLatch(1);

    /** The version that came. */
    volatile @Nullable OpenObject object;

    @Nullable ByteBuf bytes;
    int takenBytes;
    double earns = EARNED_BY_MISS;

    Fetch(Stamp stamp) {
      this.stamp = stamp;
    }

    /** Waits for the end, and tells whether this version has come. */
    boolean brings(OpenObject wanted, ReadScope scope) {
      try {
        return ended.await(scope.remainingMillis(), TimeUnit.MILLISECONDS)
            && isSameVersion(object, wanted);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
    }
  }

  private final ListedVersions versions;
  private final Lookups lookups;
  private final Runs readers;
  private final @Nullable FileCache fileCache;
  private final long maxKeptBytes;
  private final AtomicInteger fetchesAhead = new AtomicInteger();

  // The oldest fetch is first.
  @GuardedBy("this")
  private final SequencedMap<ObjectName, Fetch> fetches = new LinkedHashMap<>();

  @GuardedBy("this")
  private long keptBytes;

  // The page cache probably has these files. The oldest is first.
  @GuardedBy("this")
  private final SequencedSet<ObjectName> taken = new LinkedHashSet<>();

  @GuardedBy("this")
  private long creditBytes;

  /**
   * @param fileCache comes before the cluster; null for a mount without one
   * @param memoryBytes the buffers of large files. A quarter of that is kept here
   */
  SmallFiles(Lookups lookups, @Nullable FileCache fileCache, long memoryBytes) {
    this.versions = new ListedVersions(lookups.cluster, lookups.folders);
    this.lookups = lookups;
    this.readers = new Runs(lookups, MAX_AHEAD);
    this.fileCache = fileCache;
    this.maxKeptBytes = Math.max(MIN_KEPT_BYTES, memoryBytes / 4);
  }

  boolean isSmall(long size) {
    return fileCache == null ? size <= LARGEST_BYTES : size < FileCache.MIN_FILE_BYTES;
  }

  /** Whether a read should fetch all of its file. A short read at a random place should not. */
  boolean isReadWhole(OpenObject file, FuseRequest.Read asked) {
    return isSmall(file.size()) && (asked.offset() == 0 || asked.size() >= file.size() / 8);
  }

  /** Returns a small file's version, if it is current and needs no fetch. Does not block. */
  @Nullable OpenObject openCached(VolumeInfo volume, Inode.File file, ReadScope scope) {
    OpenObject bound = lookups.inodes.bound(file, volume);
    if (bound == null) {
      for (ListPage.Entry entry : readers.visit(volume, file.key())) {
        fetchAhead(volume, entry, null, scope.ahead());
      }
    }
    OpenObject current = versions.known(volume, file.key());
    if (current == null || !isReadableAs(file.stamp(), current)) {
      return null;
    }
    if (bound != null) {
      return isSameVersion(bound, current) ? current : null;
    }
    return current.size() == 0 || arrived(current) != null ? current : null;
  }

  /**
   * Returns a small file's current version. It fetches the bytes at the inode's first open, when
   * the kernel can still hide ESTALE from the program.
   *
   * @throws ErrnoException ESTALE when that version is gone
   */
  OpenObject open(VolumeInfo volume, Inode.File file, ReadScope scope) throws ErrnoException {
    boolean mayGuess = versions.isTrusted(volume);
    try {
      return open(volume, file, scope, () -> versions.current(volume, file.key(), scope));
    } catch (ErrnoException e) {
      if (e.errno() != Errno.ESTALE || !mayGuess) {
        throw e;
      }
      // The kernel hides only one ESTALE, and a wrong guess must not use that up.
      return open(volume, file, scope, () -> versions.described(volume, file.key(), scope));
    }
  }

  private OpenObject open(
      VolumeInfo volume,
      Inode.File file,
      ReadScope scope,
      ErrnoException.Question<OpenObject> version)
      throws ErrnoException {
    OpenObject current = ErrnoException.retrying(scope, version);
    if (isReadableAs(file.stamp(), current)
        && current.size() > 0
        && lookups.inodes.bound(file, volume) == null) {
      bringIn(current, scope);
    }
    return current;
  }

  /** Waits until a version's bytes have come. Other files may push them out at once. */
  void bringIn(OpenObject object, ReadScope scope) throws ErrnoException {
    Fetch own = new Fetch(Stamp.of(object));
    Fetch earlier = join(object.name(), own);
    if (!earlier.equals(own)) {
      if (earlier.brings(object, scope)) {
        return;
      }
      put(object.name(), own);
    }
    try {
      ErrnoException.retrying(scope, () -> fetch(object, own, scope));
    } finally {
      own.ended.countDown();
    }
  }

  /** Answers a read without blocking. Returns false when the bytes of this version are not here. */
  boolean answer(OpenObject object, FuseRequest.Read asked, PendingRequest pending) {
    int from = (int) Math.min(asked.offset(), object.size());
    int count = (int) Math.min(asked.size(), object.size() - from);
    ByteBuf bytes = isSmall(object.size()) ? take(object, count) : null;
    if (bytes == null) {
      return false;
    }
    try {
      pending.answer(bytes.nioBuffer(from, count));
      return true;
    } finally {
      bytes.release();
    }
  }

  private static boolean isReadableAs(Stamp stamp, OpenObject object) {
    return object.version() != null && stamp.matches(Stamp.of(object));
  }

  private static boolean isSameVersion(@Nullable OpenObject one, OpenObject other) {
    return one != null && Objects.equals(one.version(), other.version());
  }

  /**
   * Fetches the files after one that the kernel has lost, if they were opened before. That costs
   * less at once than one by one, and it goes on while most of them are read. See ADR 0075.
   */
  synchronized void fetchAfter(OpenObject missed, ReadScope reader) {
    if (creditBytes < MIN_CREDIT_FILES * cost(missed.size())
        || fetches.containsKey(missed.name())) {
      return;
    }
    VolumeInfo volume = missed.volume();
    long floor = Math.max(0, creditBytes - Runs.MAX_AHEAD_BYTES);
    for (ListPage.Entry entry : lookups.folders.following(volume, missed.name().key(), MAX_AHEAD)) {
      if (creditBytes > floor && fetchesAhead.get() < MAX_FETCHES_AFTER) {
        Inode.File file = lookups.inodes.find(volume.name(), entry.name(), Stamp.of(entry));
        OpenObject bound = file == null ? null : lookups.inodes.bound(file, volume);
        boolean hasBegun = bound != null && fetchAhead(volume, entry, bound, reader.ahead());
        // A look costs something too, or a reader that gains nothing would look at each miss.
        creditBytes -= hasBegun ? cost(entry.size()) : cost(missed.size()) / 64;
      }
    }
  }

  private static long cost(long size) {
    return OVERHEAD_BYTES + size;
  }

  /** Returns whether a fetch has begun. It gets the current version, unless one is given. */
  private synchronized boolean fetchAhead(
      VolumeInfo volume, ListPage.Entry entry, @Nullable OpenObject given, ReadScope scope) {
    boolean hasRoom = fetchesAhead.get() < MAX_FETCHES_AHEAD;
    if (!hasRoom || entry.isPrefix() || entry.size() == 0 || !isSmall(entry.size())) {
      return false;
    }
    ObjectName name = new ObjectName(volume.id(), entry.name());
    Fetch own = new Fetch(Stamp.of(entry));
    if (taken.contains(name) || !join(name, own).equals(own)) {
      return false;
    }
    fetchesAhead.incrementAndGet();
    own.earns = EARNED_BY_HIT;
    Thread.startVirtualThread(() -> {
      try {
        OpenObject object = given != null ? given : versions.current(volume, name.key(), scope);
        if (isReadableAs(own.stamp, object)) {
          fetch(object, own, scope);
        }
      } catch (ReadException | IOException e) {
        // A program that opens the file asks again, and gets the error.
      } finally {
        own.ended.countDown();
        fetchesAhead.decrementAndGet();
      }
    });
    return true;
  }

  private OpenObject fetch(OpenObject object, Fetch fetch, ReadScope scope)
      throws ReadException, IOException {
    Version version = Objects.requireNonNull(object.version());
    if (fileCache != null
        && fileCache.readSmall(version, bytes -> keepCopy(object, fetch, bytes))) {
      return object;
    }
    try (WholeFile file = new WholeFile((int) object.size())) {
      lookups.cluster.read(object, 0, object.size(), file, scope);
      keep(object, fetch, file.bytes());
      if (fileCache != null) {
        fileCache.keepSmall(version, file.bytes().nioBuffer(), file.bytes().retain()::release);
      }
      return object;
    }
  }

  private void keepCopy(OpenObject object, Fetch fetch, ByteBuffer bytes) {
    try (WholeFile file = new WholeFile(bytes.remaining())) {
      keep(object, fetch, file.bytes().writeBytes(bytes));
    }
  }

  /** Returns an earlier fetch of the same version, else adds this one. */
  private synchronized Fetch join(ObjectName name, Fetch fetch) {
    Fetch earlier = fetches.get(name);
    if (earlier != null && earlier.stamp.matches(fetch.stamp)) {
      return earlier;
    }
    put(name, fetch);
    return fetch;
  }

  private synchronized void put(ObjectName name, Fetch fetch) {
    remove(name);
    fetches.put(name, fetch);
    grow(OVERHEAD_BYTES);
  }

  /** Keeps the bytes of a fetch, which becomes the newest. */
  private synchronized void keep(OpenObject object, Fetch fetch, ByteBuf bytes) {
    put(object.name(), fetch);
    fetch.object = object;
    fetch.bytes = bytes.retain();
    grow(bytes.capacity());
  }

  @GuardedBy("this")
  private void grow(int bytes) {
    keptBytes += bytes;
    while (keptBytes > maxKeptBytes) {
      remove(fetches.sequencedKeySet().getFirst());
    }
  }

  private synchronized @Nullable Fetch arrived(OpenObject object) {
    Fetch fetch = fetches.get(object.name());
    return fetch != null && isSameVersion(fetch.object, object) ? fetch : null;
  }

  /** Returns a version's bytes for the caller to release. The kernel's reads come in any order. */
  private synchronized @Nullable ByteBuf take(OpenObject object, int count) {
    Fetch fetch = arrived(object);
    if (fetch == null) {
      return null;
    }
    ByteBuf bytes = Objects.requireNonNull(fetch.bytes).retain();
    fetch.takenBytes += count;
    if (fetch.takenBytes >= object.size()) {
      remove(object.name());
      creditBytes =
          Math.min(maxKeptBytes, creditBytes + (long) (fetch.earns * cost(object.size())));
      if (!taken.add(object.name())) {
        taken.removeIf(other -> !other.equals(object.name())); // The kernel has not kept them.
      } else if (taken.size() > MAX_TAKEN) {
        taken.removeFirst();
      }
    }
    return bytes;
  }

  @GuardedBy("this")
  private void remove(ObjectName name) {
    Fetch fetch = fetches.remove(name);
    keptBytes -= fetch == null ? 0 : OVERHEAD_BYTES;
    if (fetch != null && fetch.bytes != null) {
      keptBytes -= fetch.bytes.capacity();
      fetch.bytes.release();
    }
  }

  /** Takes its buffer at the first byte, so that a fetch that waits holds no memory. */
  private static final class WholeFile implements ByteSink, AutoCloseable {
    private final int size;
    private @Nullable ByteBuf bytes;

    WholeFile(int size) {
      this.size = size;
    }

    ByteBuf bytes() {
      if (bytes == null) {
        bytes = ByteBufAllocator.DEFAULT.directBuffer(size, size);
      }
      return bytes;
    }

    @Override
    public ByteBuffer claim(int maxBytes) {
      return bytes().nioBuffer(bytes().writerIndex(), Math.min(maxBytes, bytes().writableBytes()));
    }

    @Override
    public void commit(int count, TierName tier) {
      bytes().writerIndex(bytes().writerIndex() + count);
    }

    @Override
    public void close() {
      if (bytes != null) {
        bytes.release();
      }
    }
  }
}
