package io.blockring.mount.serve;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.flow.Caches;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.tree.Inode;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives the folders of writable volumes their times, so that programs can rotate checkpoints by
 * time on any host. Safe for many threads.
 *
 * <p>The second is the bucket's: that of the folder's marker or of its newest direct file. The
 * fraction sorts the folders of one second by when mounts made them. The later of the two times
 * would not do: folders would tie wherever the bucket rounds up, or its clock is ahead.
 *
 * <p>A folder without a marker, as in a data set, is not listed for its time, and has a fixed one.
 */
final class BucketTimes {
  /** rclone shows the same date. A ZIP file cannot hold one before 1980. */
  private static final Instant UNMARKED = Instant.parse("2000-01-01T00:00:00Z");

  private static final int MAX_FOLDERS = 50_000;

  /** Only so many of a folder's first names count. */
  private static final int MAX_NAMES = 1_000;

  /** The order within a second holds while a mount's clock is this close to the bucket's. */
  private static final long MAX_SKEW_MILLIS = 100_000;

  /**
   * Each name adds the least time that a double shows, so that Python's imports notice it. That
   * keeps the order, because no program saves four files in a millisecond.
   */
  private static final long STEP_NANOS = 250;

  /** The kernel may need a folder's attributes for each path that leads through it. */
  private static final long VALID_NANOS = Duration.ofSeconds(1).toNanos();

  /**
   * The kernel may ask after each change. Beyond so many in a row, as in {@code rm -r}, the time
   * only counts up, and the folder is listed every 10 s.
   */
  private static final int BURST_NAMES = 10;

  private static final long MAX_BURST_LAG_NANOS = Duration.ofSeconds(10).toNanos();

  private static final Duration LONGEST_UNMARKED = Duration.ofMinutes(1);

  /**
   * What the bucket says about a folder.
   *
   * @param hasAllNames whether each new name moves the time
   */
  private record Stored(Instant time, boolean hasAllNames, long expiresNanos) {}

  /** What programs were last told. It is out of date when the mount's count of changes differs. */
  private record Known(Stored stored, Instant time, long changes, long expiresNanos) {}

  private final Lookups lookups;
  private final FolderTimes polled;
  private final LongSupplier nanoTime;
  private final AtomicLong changes = new AtomicLong();
  private final Cache<String, Known> known = Caches.bounded(MAX_FOLDERS);

  /** How many names this mount has changed in each folder, without a pause of a second. */
  private final Cache<String, Integer> bursts;

  BucketTimes(Lookups lookups, FolderTimes polled, LongSupplier nanoTime) {
    this.lookups = lookups;
    this.polled = polled;
    this.nanoTime = nanoTime;
    this.bursts = Caches.expiring(MAX_FOLDERS, Duration.ofNanos(VALID_NANOS), nanoTime);
  }

  /** Returns attributes without a request. If they are not valid, a {@code stat} asks again. */
  FolderTimes.Shown last(Inode.Directory directory) {
    return shown(directory, known.getIfPresent(directory.path()));
  }

  /**
   * Returns valid attributes. In an outage they are the last known ones, because reads need them
   * too. Without any, a writable mount fails rather than make up a time by which somebody deletes.
   */
  FolderTimes.Shown current(Inode.Directory directory, ReadScope scope) throws ErrnoException {
    VolumeInfo volume = lookups.volume(directory.volume());
    String prefix = directory.prefix();
    long changesBefore = changes.get();
    boolean isChanging =
        lookups.stagedBelow(volume, prefix).keySet().stream()
            .anyMatch(key -> key.indexOf('/', prefix.length()) < 0);
    Known last = known.getIfPresent(directory.path());
    Stored stored;
    int burst = Objects.requireNonNullElse(bursts.getIfPresent(directory.path()), 0);
    if (last != null
        && burst > BURST_NAMES
        && nanoTime.getAsLong() - last.stored.expiresNanos < MAX_BURST_LAG_NANOS) {
      Instant time = last.time.plusNanos(burst * STEP_NANOS);
      return shown(directory, new Known(last.stored, time, changesBefore, nanoTime.getAsLong()));
    } else if (last == null && lookups.isWritable()) {
      stored = ErrnoException.retrying(scope, () -> ask(volume, prefix, scope));
    } else if (last != null
        && last.changes == changesBefore
        && last.stored.expiresNanos - nanoTime.getAsLong() > 0) {
      stored = last.stored;
    } else {
      try {
        stored = ask(volume, prefix, last == null ? scope : FolderTimes.brief(scope));
      } catch (ReadException e) {
        stored = last == null ? new Stored(UNMARKED, false, nanoTime.getAsLong()) : last.stored;
        isChanging = false;
      }
    }
    // A program that has read the folder must notice the names that the time leaves out.
    long moved = stored.hasAllNames ? 0 : polled.movedMillis(directory, scope);
    Instant time = stored.time.plusNanos(moved == 0 ? 0 : (1 + moved % MAX_NAMES) * STEP_NANOS);
    Known now =
        new Known(
            stored, time, changesBefore, nanoTime.getAsLong() + (isChanging ? 0 : VALID_NANOS));
    known.put(directory.path(), now);
    return shown(directory, now);
  }

  /** Notes that this mount changes names. A rename also changes the folders below them. */
  void change(Inode.Directory directory) {
    bursts.asMap().merge(directory.path(), 1, Integer::sum);
    changes.incrementAndGet();
  }

  private Stored ask(VolumeInfo volume, String prefix, ReadScope scope) throws ReadException {
    OpenObject marker = lookups.marker(volume, prefix, scope);
    if (marker == null) {
      Duration valid = Collections.min(List.of(volume.freshness(), LONGEST_UNMARKED));
      return new Stored(UNMARKED, false, nanoTime.getAsLong() + valid.toNanos());
    }
    List<ListPage.Entry> names =
        Lookups.first(
            MAX_NAMES, after -> lookups.folders.listFolder(volume, prefix, after, scope).page());
    long second =
        names.stream()
                .mapToLong(ListPage.Entry::lastModifiedEpochMillis)
                .reduce(marker.lastModifiedEpochMillis(), Math::max)
            / 1_000;
    String made = marker.headers().getOrDefault(ObjectMetadata.MADE, "");
    long madeMillis =
        made.matches("[0-9]{1,18}") ? Long.parseLong(made) : marker.lastModifiedEpochMillis();
    // Each millisecond of the mount's clock becomes a microsecond of the fraction.
    long micros = Math.clamp(madeMillis - second * 1_000 + MAX_SKEW_MILLIS, 0, 2 * MAX_SKEW_MILLIS);
    Instant time = Instant.ofEpochSecond(second, micros * 1_000 + names.size() * STEP_NANOS);
    return new Stored(time, names.size() < MAX_NAMES, nanoTime.getAsLong());
  }

  private FolderTimes.Shown shown(Inode.Directory directory, @Nullable Known last) {
    if (last == null) {
      return new FolderTimes.Shown(directory.attributes(UNMARKED, UNMARKED), Duration.ZERO);
    }
    long validNanos = last.changes != changes.get() ? 0 : last.expiresNanos - nanoTime.getAsLong();
    return new FolderTimes.Shown(
        directory.attributes(last.time, last.stored.time),
        Duration.ofNanos(Math.max(0, validNanos)));
  }
}
