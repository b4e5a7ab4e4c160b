package io.blockring.mount.serve;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Folders;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Attributes;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.tree.Inode;
import java.time.Duration;
import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * Gives the folders of writable volumes the time of their marker or of their newest direct file, so
 * that programs can rotate checkpoints by time on any host. A bucket has whole seconds. The
 * milliseconds count the folder's names, for programs that poll it. Safe for many threads.
 */
final class BucketTimes {
  private static final int MAX_FOLDERS = 50_000;

  /** Only so many of a folder's first names count. */
  private static final int MAX_NAMES = 10_000;

  /** The kernel may need a folder's attributes for each path that leads through it. */
  private static final Duration VALID = Duration.ofSeconds(1);

  private record Known(long epochMillis, long expiresNanos) {}

  private final Folders folders;
  private final Lookups lookups;
  private final LongSupplier nanoTime;
  private final Cache<String, Known> known =
      Caffeine.newBuilder().maximumSize(MAX_FOLDERS).executor(Runnable::run).build();

  BucketTimes(Folders folders, Lookups lookups, LongSupplier nanoTime) {
    this.folders = folders;
    this.lookups = lookups;
    this.nanoTime = nanoTime;
  }

  /** Returns attributes without a listing. If they are not valid, a {@code stat} asks again. */
  FolderTimes.Shown last(Inode.Directory directory) {
    return shown(
        directory,
        Objects.requireNonNullElse(
            known.getIfPresent(path(directory)), new Known(0, nanoTime.getAsLong())));
  }

  /** Returns valid attributes. It fails rather than make a time up, by which somebody deletes. */
  FolderTimes.Shown current(Inode.Directory directory, ReadScope scope) throws ErrnoException {
    VolumeInfo volume = lookups.volume(directory.volume());
    boolean isChanging = !lookups.stagedBelow(volume, directory.prefix()).isEmpty();
    long seconds = 0;
    int names = 0;
    String next = "";
    do {
      String after = next;
      ListPage page =
          ErrnoException.retrying(
                  scope, () -> folders.listFolder(volume, directory.prefix(), after, scope))
              .page();
      for (ListPage.Entry entry : page.entries()) {
        seconds = Math.max(seconds, entry.lastModifiedEpochMillis() / 1_000);
      }
      names += page.entries().size();
      next = page.nextStartAfter();
    } while (!next.isEmpty() && names < MAX_NAMES);
    Known time =
        new Known(
            seconds * 1_000 + names % 1_000,
            nanoTime.getAsLong() + (isChanging ? 0 : VALID.toNanos()));
    known.put(path(directory), time);
    return shown(directory, time);
  }

  /** Notes that this mount changes names. A rename also changes the folders below them. */
  void change() {
    known.invalidateAll();
  }

  private FolderTimes.Shown shown(Inode.Directory directory, Known time) {
    return new FolderTimes.Shown(
        new Attributes(directory.attributes().inode(), true, 0, time.epochMillis),
        Duration.ofNanos(Math.max(0, time.expiresNanos - nanoTime.getAsLong())));
  }

  private static String path(Inode.Directory directory) {
    return directory.volume() + "/" + directory.prefix();
  }
}
