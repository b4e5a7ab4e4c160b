package io.blockring.mount.filecache;

import io.blockring.client.flow.OncePerMinute;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Version;
import io.blockring.client.read.OpenObject;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The versions that programs or workers use. A version that is held is not evicted, and its cached
 * file stays open. Safe for many threads. Lock order: a version's use, then the directory.
 */
final class HeldFiles {
  private static final Logger log = LoggerFactory.getLogger(HeldFiles.class);
  private static final long MIN_READ_BYTES = 256 * 1024;

  private static final class Use {
    /** Changed only inside the map's compute methods. */
    int holds;

    volatile boolean isOutOfRoom;

    // Written under this object's lock.
    long bytesRead;
    boolean hasTriedFreeRoom;
    boolean isDecided;
    volatile @Nullable CachedFile cached;
  }

  private final CacheDirectory directory;

  private final Map<Digest, Use> uses = new ConcurrentHashMap<>();
  private final OncePerMinute warnings = new OncePerMinute(System::nanoTime);

  HeldFiles(CacheDirectory directory) {
    this.directory = directory;
  }

  void hold(Digest digest) {
    uses.compute(
        digest,
        (_, known) -> {
          Use use = known == null ? new Use() : known;
          use.holds++;
          return use;
        });
  }

  boolean isHeld(Digest digest) {
    return uses.containsKey(digest);
  }

  void release(Digest digest) {
    Use use = Objects.requireNonNull(uses.get(digest));
    boolean isLast = uses.computeIfPresent(digest, (_, _) -> --use.holds == 0 ? null : use) == null;
    CachedFile cached = use.cached;
    if (isLast && cached != null) {
      try {
        cached.file.close();
      } catch (IOException e) {
        warn(cached.version, e);
      }
    }
  }

  /**
   * Counts a read of a held version that has no cached file yet. After 256 KiB the file may take
   * room that is free. It may evict other files only when the reads are more than a look.
   *
   * @return null when the version has no cached file
   */
  @Nullable CachedFile afterRead(OpenObject object, long bytes) {
    Version version = Objects.requireNonNull(object.version());
    Use use = Objects.requireNonNull(uses.get(version.digest()));
    synchronized (use) {
      boolean exists = use.bytesRead == 0 && directory.touch(version.digest());
      use.bytesRead += bytes;
      boolean mayEvict = !CachedFile.isLook(version, use.bytesRead);
      boolean isDue = !use.hasTriedFreeRoom && (exists || use.bytesRead >= MIN_READ_BYTES);
      if (!use.isDecided && (mayEvict || isDue)) {
        use.hasTriedFreeRoom = true;
        use.cached = open(object, use.bytesRead - bytes, mayEvict);
        use.isDecided = mayEvict || use.cached != null;
      }
    }
    return current(version.digest());
  }

  /** Returns the open cached file of a version, or null. Never waits for the disk. */
  @Nullable CachedFile current(Digest digest) {
    Use use = uses.get(digest);
    CachedFile cached = use == null ? null : use.cached;
    return cached == null || cached.isDiscarded() ? null : cached;
  }

  private @Nullable CachedFile open(OpenObject object, long bytesRead, boolean mayEvict) {
    Version version = Objects.requireNonNull(object.version());
    try {
      ChecksummedFile file = directory.open(version, mayEvict ? this::isHeld : _ -> true);
      return new CachedFile(object, file, directory.percent(version), bytesRead);
    } catch (IOException e) {
      if (mayEvict) {
        warn(version, e);
      }
      return null;
    }
  }

  /**
   * Whether a block may be written; see {@link CacheDirectory#reserve}. A file that finds nothing
   * to evict keeps its blocks, and gets no more while it is held.
   */
  boolean makeRoom(CachedFile cached, int bytes) {
    Use use = Objects.requireNonNull(uses.get(cached.version.digest()));
    if (use.isOutOfRoom) {
      return false;
    }
    boolean mayEvict = !cached.isLook();
    try {
      directory.reserve(bytes, mayEvict ? this::isHeld : _ -> true);
      return true;
    } catch (IOException e) {
      if (mayEvict) {
        use.isOutOfRoom = true;
        warn(cached.version, e);
      }
      return false;
    }
  }

  /** See {@link CacheDirectory#giveWay}. */
  void giveWay() {
    try {
      directory.giveWay(this::isHeld);
    } catch (IOException e) {
      log.debug("the file cache has made no room on its disk", e);
    }
  }

  /** Marks a file as complete once it has all of its blocks. Returns false when the disk failed. */
  boolean commit(CachedFile cached) {
    try {
      cached.file.force();
      directory.commit(cached.version.digest());
      return true;
    } catch (IOException e) {
      discard(cached, e);
      return false;
    }
  }

  /** Deletes a cached file whose disk failed. The version is not cached again while it is held. */
  void discard(CachedFile cached, IOException cause) {
    if (cached.discard()) {
      warn(cached.version, cause);
      try {
        directory.delete(cached.version.digest());
      } catch (IOException e) {
        log.warn("the cached file of {} cannot be deleted: {}", cached.version, e.toString());
      }
    }
  }

  void warn(Version version, IOException cause) {
    if (warnings.isDue()) {
      log.warn(
          "{} is not in the file cache and is read from the cluster: {}",
          version,
          cause.toString());
    }
  }
}
