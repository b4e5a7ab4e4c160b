package io.blockring.mount.serve;

import com.github.benmanes.caffeine.cache.Cache;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.Caches;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Version;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.mount.filecache.CacheDirectory;
import io.blockring.mount.filecache.FileCache;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.Passthrough;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides for each open file whether the kernel reads it directly from the file cache
 * (passthrough).
 *
 * <p>The kernel fails an open with EIO unless all open handles of the inode have the same backing
 * id, or none. So the first open decides until the last close. The next daemon must know these
 * decisions: each handle is an empty file in the state directory, made before the open is answered.
 */
public final class BackingFiles implements AutoCloseable {
  /** The extended attribute with the percentage of a file that is on the local disk. */
  static final String ATTRIBUTE = "user.blockring.local";

  private static final Logger log = LoggerFactory.getLogger(BackingFiles.class);
  private static final int NO_BACKING = 0;

  /** How many of the newest ids a new daemon checks for leaks. */
  private static final int MAX_LEAKED_IDS = 64;

  private record OpenInode(Digest version, int backingId, Set<Long> handles) {}

  private final FileCache fileCache;
  private final Passthrough kernel;
  private final @Nullable Path saved;
  private final boolean hasPassthrough;

  @GuardedBy("this")
  private final Map<Long, OpenInode> inodes = new HashMap<>();

  /** Inodes that staged files have just taken over. An open may still be on its way here. */
  private final Set<Long> changing = Caches.latest(4096, Duration.ofDays(1));

  /** Inodes that were read through the page cache. */
  private final Cache<Digest, Long> cached = Caches.bounded(4096);

  /**
   * Takes over the handles of the previous daemon, and tries whether passthrough works.
   *
   * @param stateDirectory null when no other daemon will take over
   */
  public BackingFiles(
      Namespace cluster,
      FileCache.Options options,
      Passthrough kernel,
      @Nullable Path stateDirectory)
      throws IOException {
    this.kernel = kernel;
    this.saved =
        stateDirectory == null ? null : Files.createDirectories(stateDirectory.resolve("handles"));
    this.fileCache = new FileCache(cluster, options, this::dropPages);
    if (saved != null) {
      restore(saved);
    }
    this.hasPassthrough = probe(options.directory());
  }

  /** Tells the operator how complete files are read. */
  public String describe() {
    return hasPassthrough
        ? "the file cache is read by passthrough"
        : "the file cache is read through the page cache: passthrough needs Linux 6.9, and --file-cache-dir not on overlayfs";
  }

  FileCache fileCache() {
    return fileCache;
  }

  /**
   * Notes a handle, also one that is known already, and returns its backing id; 0 for none. Release
   * the handle after a failure too.
   *
   * @throws ErrnoException ESTALE when the inode's backing file was dropped: the open needs a new
   *     inode
   */
  int open(long inode, long handle, OpenObject object) throws ErrnoException {
    Version version = Objects.requireNonNull(object.version());

    if (version.size() < FileCache.MIN_FILE_BYTES) {
      return NO_BACKING;
    }
    fileCache.hold(version.digest());
    try {
      return register(inode, handle, version.digest(), fileCache.use(version));
    } catch (IOException e) {
      throw new ErrnoException(Errno.EIO, "the handle of " + version + " cannot be saved: " + e);
    } finally {
      fileCache.release(version.digest());
    }
  }

  private synchronized int register(
      long inode, long handle, Digest version, @Nullable Path complete)
      throws IOException, ErrnoException {
    OpenInode open =
        inodes.computeIfAbsent(
            inode, _ -> hold(version, changing.contains(inode) ? NO_BACKING : backingId(complete)));
    if (open.backingId() != NO_BACKING && complete == null) {
      throw new ErrnoException(
          Errno.ESTALE, "the cached file " + version + " is damaged, or its disk hangs");
    }
    open.handles().add(handle);
    if (open.backingId() == NO_BACKING) {
      cached.put(version, inode);
    }
    if (saved != null) {
      Files.write(saved.resolve(name(inode, handle, open)), new byte[0]);
    }
    return open.backingId();
  }

  /** Prepares an inode for a staged file. Returns false when the kernel reads it by passthrough. */
  synchronized boolean forbidPassthrough(long inode) {
    changing.add(inode);
    OpenInode open = inodes.get(inode);
    return open == null || open.backingId() == NO_BACKING;
  }

  /** Forgets a handle, if it is known. */
  synchronized void release(long inode, long handle) {
    OpenInode open = inodes.get(inode);
    if (open == null || !open.handles().remove(handle)) {
      return;
    }
    try {
      // In this order a kill leaks an id at worst; a saved id that was closed would fail opens.
      if (saved != null) {
        Files.deleteIfExists(saved.resolve(name(inode, handle, open)));
      }
      if (open.handles().isEmpty() && open.backingId() != NO_BACKING) {
        kernel.closeBacking(open.backingId());
      }
    } catch (IOException e) {
      log.warn(
          "the cached file {} takes space until the mount ends: {}", open.version(), e.toString());
    }
    if (open.handles().isEmpty()) {
      inodes.remove(inode);
      fileCache.release(open.version());
    }
  }

  private OpenInode hold(Digest version, int backingId) {
    fileCache.hold(version);
    return new OpenInode(version, backingId, new HashSet<>());
  }

  private int backingId(@Nullable Path complete) {
    try {
      return hasPassthrough && complete != null ? kernel.openBacking(complete) : NO_BACKING;
    } catch (IOException e) {
      log.warn("{} is read without passthrough: {}", complete, e.getMessage());
      return NO_BACKING;
    }
  }

  /**
   * A closed file's pages are useless once the file cache has all of it; the next open would wait
   * to free them.
   */
  private void dropPages(Version version) {
    Long inode = cached.asMap().remove(version.digest());
    synchronized (this) {
      if (inode == null || !hasPassthrough || inodes.containsKey(inode)) {
        return;
      }
    }
    try {
      kernel.dropPages(inode);
    } catch (IOException e) {
      log.debug("the pages of {} stay cached", version, e);
    }
  }

  private static String name(long inode, long handle, OpenInode open) {
    return inode + "_" + handle + "_" + open.version() + "_" + open.backingId();
  }

  @GuardedBy("this")
  private void restore(Path folder) throws IOException {
    try (var files = Files.newDirectoryStream(folder)) {
      for (Path file : files) {
        String[] parts = file.getFileName().toString().split("_", -1);
        inodes
            .computeIfAbsent(
                Long.parseLong(parts[0]),
                _ -> hold(Digest.parse(parts[2]), Integer.parseInt(parts[3])))
            .handles()
            .add(Long.parseLong(parts[1]));
      }
    }
  }

  /** Also closes the ids that a killed daemon had made but not saved. */
  @GuardedBy("this")
  private boolean probe(CacheDirectory directory) {
    try {
      int newest = kernel.openBacking(directory.probeFile());
      Set<Integer> used =
          inodes.values().stream().map(OpenInode::backingId).collect(Collectors.toSet());
      for (int id = newest; id > Math.max(0, newest - MAX_LEAKED_IDS); id--) {
        if (!used.contains(id)) {
          kernel.closeBacking(id);
        }
      }
      return true;
    } catch (IOException e) {
      log.info("no passthrough: {}", e.getMessage());
      return false;
    }
  }

  @Override
  public void close() {
    fileCache.close();
  }
}
