package io.blockring.mount.filecache;

import io.blockring.client.flow.OncePerMinute;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Version;
import io.blockring.client.read.OpenObject;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToIntBiFunction;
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

    // Written under this object's lock.
    long bytesRead;
    boolean isDecided;
    volatile @Nullable CachedFile cached;
  }

  private final CacheDirectory directory;
  private final ToIntBiFunction<Version, Integer> ownerOf;
  private final Map<Digest, Use> uses = new ConcurrentHashMap<>();
  private final OncePerMinute warnings = new OncePerMinute(System::nanoTime);

  HeldFiles(CacheDirectory directory, ToIntBiFunction<Version, Integer> ownerOf) {
    this.directory = directory;
    this.ownerOf = ownerOf;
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
   * Counts a read of a held version. Caching begins when programs have read a thousandth of the
   * file and at least 256 KiB, so a look at the first bytes evicts nothing.
   *
   * @return null when the version has no cached file
   */
  @Nullable CachedFile afterRead(OpenObject object, long bytes) {
    Version version = Objects.requireNonNull(object.version());
    Use use = Objects.requireNonNull(uses.get(version.digest()));
    synchronized (use) {
      boolean exists = use.bytesRead == 0 && directory.touch(version.digest());
      use.bytesRead += bytes;
      if (!use.isDecided
          && (exists || use.bytesRead >= Math.max(MIN_READ_BYTES, version.size() / 1024))) {
        use.isDecided = true;
        use.cached = open(object, version);
      }
    }
    return current(version.digest());
  }

  /** Returns the open cached file of a held version, or null. Never waits for the disk. */
  @Nullable CachedFile current(Digest digest) {
    CachedFile cached = Objects.requireNonNull(uses.get(digest)).cached;
    return cached == null || cached.isDiscarded() ? null : cached;
  }

  private @Nullable CachedFile open(OpenObject object, Version version) {
    try {
      BlockOrder order =
          new BlockOrder(
              version.blockCount(),
              block -> ownerOf.applyAsInt(version, block),
              new SplittableRandom());
      ChecksummedFile file = directory.open(version, uses::containsKey);
      return new CachedFile(object, file, order, directory.complete(version) != null);
    } catch (IOException e) {
      warn(version, e);
      return null;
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

  private void warn(Version version, IOException cause) {
    if (warnings.isDue()) {
      log.warn(
          "{} is not in the file cache and is read from the cluster: {}",
          version,
          cause.toString());
    }
  }
}
