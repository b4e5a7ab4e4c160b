package io.blockring.mount.staging;

import io.blockring.client.flow.Retry;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The files of the {@link Journal}, and the changes that they hold back. Many programs ignore the
 * error of {@code close}, and go on to delete their last good checkpoint. Each check waits up to
 * the mount's timeout for saves that are tried again, and then throws EIO. Safe for many threads.
 */
public final class FailedSaves {
  private final Set<StagedFile> files = ConcurrentHashMap.newKeySet();
  private final Supplier<ReadScope> scopes;

  FailedSaves(Supplier<ReadScope> scopes) {
    this.scopes = scopes;
  }

  void add(StagedFile file) {
    files.add(file);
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
    return files.stream()
        .filter(file -> file.holdsBack && file.volume.equals(volume) && file.key.equals(key))
        .toList();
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
      awaitNone(
          file ->
              file.user == user
                  && !file.equals(renamed)
                  && near(file.volume, file.key, isRemoval).equals(near));
    }
  }

  /** Returns the path of a key's top-level folder, or of its own folder. */
  static String near(String volume, String key, boolean isTopLevel) {
    return StagedFile.folder(volume, isTopLevel ? key.substring(0, key.indexOf('/') + 1) : key);
  }

  /** Refuses the rename of a folder that lacks a file, because its new name may say "complete". */
  public void checkBelow(String folder) throws ErrnoException {
    awaitNone(file -> file.folder().startsWith(folder));
  }

  private void awaitNone(Predicate<StagedFile> counts) throws ErrnoException {
    Retry retry = ErrnoException.pauses(scopes.get());
    while (true) {
      List<StagedFile> found = files.stream().filter(counts.and(file -> file.holdsBack)).toList();
      if (found.isEmpty()) {
        return;
      }
      boolean mayEnd =
          found.stream().allMatch(file -> file.state == State.PENDING || !file.state.isFailed());
      if (!mayEnd || !retry.pause(Duration.ZERO)) {
        throw new ErrnoException(
            Errno.EIO,
            "this change is held back, because "
                + found.getFirst()
                + " is not saved. Save that file again, or remove it");
      }
    }
  }
}
