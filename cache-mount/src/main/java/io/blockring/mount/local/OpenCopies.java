package io.blockring.mount.local;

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
 * The versions that programs or workers use. A version that is held is not evicted, and the files
 * of its copy stay open. Safe for many threads. Lock order: a version's use, then the directory.
 */
final class OpenCopies {
  private static final Logger log = LoggerFactory.getLogger(OpenCopies.class);
  private static final long MIN_READ_BYTES = 256 * 1024;

  private static final class Use {
    /** Changed only inside the map's compute methods. */
    int holds;

    // Written under this object's lock.
    long bytesRead;
    boolean isDecided;
    volatile @Nullable Copy copy;
  }

  private final LocalDirectory directory;
  private final ToIntBiFunction<Version, Integer> ownerOf;
  private final Map<Digest, Use> uses = new ConcurrentHashMap<>();
  private final OncePerMinute warnings = new OncePerMinute(System::nanoTime);

  OpenCopies(LocalDirectory directory, ToIntBiFunction<Version, Integer> ownerOf) {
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
    Copy copy = use.copy;
    if (isLast && copy != null) {
      try {
        copy.file.close();
      } catch (IOException e) {
        warn(copy.version, e);
      }
    }
  }

  /**
   * Counts a read of a held version. A new copy begins when programs have read a thousandth of the
   * file and at least 256 KiB, so a look at the first bytes evicts nothing.
   *
   * @return null when the version has no copy
   */
  @Nullable Copy afterRead(OpenObject object, long bytes) {
    Version version = Objects.requireNonNull(object.version());
    Use use = Objects.requireNonNull(uses.get(version.digest()));
    synchronized (use) {
      boolean exists = use.bytesRead == 0 && directory.touch(version.digest());
      use.bytesRead += bytes;
      if (!use.isDecided
          && (exists || use.bytesRead >= Math.max(MIN_READ_BYTES, version.size() / 1024))) {
        use.isDecided = true;
        use.copy = open(object, version);
      }
    }
    return current(version.digest());
  }

  /** The open copy of a held version, or null. Never waits for the disk. */
  @Nullable Copy current(Digest digest) {
    Copy copy = Objects.requireNonNull(uses.get(digest)).copy;
    return copy == null || copy.isDiscarded() ? null : copy;
  }

  private @Nullable Copy open(OpenObject object, Version version) {
    try {
      BlockOrder order =
          new BlockOrder(
              version.blockCount(),
              block -> ownerOf.applyAsInt(version, block),
              new SplittableRandom());
      CopyFile file = directory.open(version, uses::containsKey);
      return new Copy(object, file, order, directory.complete(version) != null);
    } catch (IOException e) {
      warn(version, e);
      return null;
    }
  }

  /** Marks a copy that has all of its blocks complete; false when the disk failed. */
  boolean commit(Copy copy) {
    try {
      copy.file.force();
      directory.commit(copy.version.digest());
      return true;
    } catch (IOException e) {
      discard(copy, e);
      return false;
    }
  }

  /** Deletes a copy whose disk failed. The version gets no other copy while it is held. */
  void discard(Copy copy, IOException cause) {
    if (copy.discard()) {
      warn(copy.version, cause);
      try {
        directory.delete(copy.version.digest());
      } catch (IOException e) {
        log.warn("the local copy of {} cannot be deleted: {}", copy.version, e.toString());
      }
    }
  }

  private void warn(Version version, IOException cause) {
    if (warnings.isDue()) {
      log.warn("{} has no local copy and is read from the cluster: {}", version, cause.toString());
    }
  }
}
