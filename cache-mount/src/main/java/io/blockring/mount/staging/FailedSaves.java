package io.blockring.mount.staging;

import com.github.benmanes.caffeine.cache.Cache;
import com.google.common.base.CharMatcher;
import io.blockring.client.flow.Caches;
import io.blockring.client.flow.Retry;
import io.blockring.client.names.FolderOwner;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.staging.StagedFile.State;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The files of the {@link Journal}, and the changes that they hold back. Many programs ignore the
 * error of {@code close}, and go on to delete their last good checkpoint. Each check waits up to
 * the mount's timeout for saves that are tried again, and then throws EIO. Safe for many threads.
 */
public final class FailedSaves {
  /** A name that was not made cannot be removed, so it holds deletions back only this long. */
  private final Duration afterName;

  /** What each user has last failed to find or make in each top-level folder. */
  private final Cache<String, FailedName> names;

  /** The later success of a path ends the hold only if no other path has failed. */
  private record FailedName(String path, boolean isAlone) {
    /** A look-up does not say whether it is about a file or a folder. */
    static FailedName of(String volume, String key) {
      return new FailedName("/" + volume + "/" + CharMatcher.is('/').trimTrailingFrom(key), true);
    }

    FailedName then(FailedName next) {
      return new FailedName(next.path, equals(next));
    }
  }

  /** The new prefix of each folder whose rename has broken off, by its volume and old prefix. */
  private final Cache<String, String> renames = Caches.expiring(10_000, Duration.ofHours(1));

  private final Set<StagedFile> files = ConcurrentHashMap.newKeySet();
  private final Duration timeout;

  FailedSaves(Duration timeout) {
    this.timeout = timeout;
    this.afterName = timeout.plusMinutes(1); // The deletion's look-up may wait for a timeout.
    this.names = Caches.expiring(10_000, afterName);
  }

  void add(StagedFile file) {
    files.add(file);
  }

  /** Notes a failed look-up, open or rename. A save fails there without entering the journal. */
  public void addName(int user, String volume, String key) {
    names
        .asMap()
        .merge(user + near(volume, key, true), FailedName.of(volume, key), FailedName::then);
  }

  /** Notes a rename that may have left a part of a folder under its new name. */
  public void addRename(String volume, String from, String to) {
    renames.put(volume + "/" + from, to);
  }

  /** Refuses to move a folder into that part. {@code mv} tries that next, and reports a success. */
  public void checkRename(int user, String volume, String from, String to) throws ErrnoException {
    String part = renames.getIfPresent(volume + "/" + from);
    if (part != null && to.startsWith(part) && !to.equals(part)) {
      addName(user, volume, part);
      throw new ErrnoException(
          Errno.EIO,
          "the rename of %s has broken off, so it cannot move into %s".formatted(from, part));
    }
  }

  /** Notes that a name was made or removed after all. */
  void removeName(int user, String volume, String key) {
    names.asMap().remove(user + near(volume, key, true), FailedName.of(volume, key));
  }

  void removeNameNear(StagedFile saved) {
    names.invalidate(saved.user + near(saved.volume, saved.key, true));
  }

  void remove(StagedFile file) {
    files.remove(file);
  }

  /** Returns the files, the oldest failure first. */
  List<StagedFile> all() {
    return files.stream().sorted(Comparator.comparingLong(file -> file.failedAt)).toList();
  }

  /** Returns the failed saves of a key that hold changes back. */
  List<StagedFile> of(String volume, String key) {
    return holding(file -> file.volume.equals(volume) && file.key.equals(key));
  }

  private List<StagedFile> holding(Predicate<StagedFile> counts) {
    return files.stream().filter(counts.and(file -> file.holdsBack)).toList();
  }

  /**
   * Refuses a user's change of a key while that user has a failed save near it. The failed name
   * itself may always be saved or removed.
   *
   * @param isRemoval whether the change deletes or renames over the key. Then all of its top-level
   *     folder counts, and else only its own folder
   * @param renamed the file that the change saves under the key, if any
   */
  void check(int user, String volume, String key, boolean isRemoval, @Nullable StagedFile renamed)
      throws ErrnoException {
    if (of(volume, key).stream().noneMatch(file -> file.user == user)) {
      String near = near(volume, key, isRemoval);
      Predicate<StagedFile> isNear = file -> near(file.volume, file.key, isRemoval).equals(near);
      // This goes first, because a name may fail during the wait.
      awaitNone(file -> file.user == user && !file.equals(renamed) && isNear.test(file));
      boolean isSave = renamed != null && renamed.hasNewBytes();
      FailedName name = isRemoval && !isSave ? names.getIfPresent(user + near) : null;
      if (name != null) {
        throw heldBack(
            "a call for %s has failed. Save a file in %s that is neither empty nor a log, or wait %d s"
                .formatted(name.path, near, afterName.toSeconds()));
      }
    }
  }

  /** Returns the path of a key's top-level folder, or of its own folder. */
  static String near(String volume, String key, boolean isTopLevel) {
    return StagedFile.folder(volume, isTopLevel ? FolderOwner.topOf(key) : key);
  }

  /** Refuses the rename of a folder that lacks a file, because its new name may say "complete". */
  void checkBelow(int user, String folder) throws ErrnoException {
    awaitNone(file -> file.folder().startsWith(folder) && (file.user == user || !file.isShutOut));
  }

  private static ErrnoException heldBack(String reason) {
    return new ErrnoException(Errno.EIO, "this change is held back, because " + reason);
  }

  private void awaitNone(Predicate<StagedFile> counts) throws ErrnoException {
    Retry retry = ErrnoException.pauses(ReadScope.forReader(timeout.toMillis()));
    while (true) {
      List<StagedFile> found = holding(counts);
      if (found.isEmpty()) {
        return;
      }
      boolean mayEnd =
          found.stream().allMatch(file -> file.state == State.PENDING || !file.state.isFailed());
      if (!mayEnd || !retry.pause(Duration.ZERO)) {
        throw heldBack(
            found.getFirst() + " is not saved. Save that file again, or see cachectl journal");
      }
    }
  }
}
