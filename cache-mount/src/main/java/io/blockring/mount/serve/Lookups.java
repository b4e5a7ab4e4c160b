package io.blockring.mount.serve;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.InodeTable;
import io.blockring.mount.tree.Page;
import io.blockring.mount.tree.Stamp;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Finds a name in a directory: in a cached page of the listing, else in a new page, else by asking
 * for that one name. Safe for many threads.
 */
final class Lookups {
  /** How long a missing name stays missing: programs wait for files to appear. */
  private static final Duration ABSENCE = Duration.ofSeconds(1);

  /** A LIST costs about as much as this number of HEADs. */
  private static final int MISSES_PER_PAGE = 12;

  /**
   * @param child null when the name does not exist
   * @param valid how long the kernel may cache the result
   */
  record Found(Children.@Nullable Child child, Duration valid) {}

  private final Namespace cluster;
  private final Listings listings;
  private final Versions versions;
  private final InodeTable inodes;
  private final Timing timing;
  private final ConcurrentMap<String, Request<Found>> running = new ConcurrentHashMap<>();
  private final AtomicInteger misses = new AtomicInteger();

  /** While this request is overdue, look-ups go on to their next source without waiting. */
  private volatile @Nullable Request<?> overdue;

  Lookups(
      Namespace cluster, Listings listings, Versions versions, InodeTable inodes, Timing timing) {
    this.cluster = cluster;
    this.listings = listings;
    this.versions = versions;
    this.inodes = inodes;
    this.timing = timing;
  }

  /** Looks a name up without blocking. Returns null when the cluster must be asked. */
  @Nullable Found cached(Inode.Directory parent, @Nullable String name) throws ErrnoException {
    if (name != null && Children.isTooLong(name)) {
      throw new ErrnoException(Errno.ENAMETOOLONG, "a name has at most 255 bytes");
    }
    if (name == null || !Children.isPossible(name)) {
      return new Found(null, ABSENCE);
    }
    if (parent.isListOfVolumes()) {
      return cluster.volume(name) == null ? new Found(null, ABSENCE) : directory(name, ABSENCE);
    }
    VolumeInfo volume = volume(parent.volume());
    return onPage(
        volume,
        listings.before(volume, parent.prefix() + name),
        name,
        timing.nanoTime().getAsLong());
  }

  Found find(Inode.Directory parent, @Nullable String name, ReadScope scope) throws ErrnoException {
    long startNanos = timing.nanoTime().getAsLong();
    Found found = cached(parent, name);
    if (found != null || name == null) {
      return Objects.requireNonNull(found);
    }
    VolumeInfo volume = volume(parent.volume());
    Page old = listings.before(volume, parent.prefix() + name);
    found = onPage(volume, old, name, startNanos); // The page may have arrived just now.
    Page.Start start = found == null ? pageToList(volume, parent.prefix(), name, old) : null;
    if (start != null && !isOverdue()) {
      found =
          onPage(volume, soon(listings.renew(volume, start, old, scope), scope), name, startNanos);
    }
    return found != null ? found : findAlone(volume, parent, name, scope);
  }

  /** Returns the volume as it is now. A removed volume leaves stale directories behind. */
  VolumeInfo volume(String name) throws ErrnoException {
    VolumeInfo volume = cluster.volume(name);
    if (volume == null) {
      throw new ErrnoException(Errno.ESTALE, "/" + name + " is no volume any more");
    }
    return volume;
  }

  /**
   * Looks a name up on a page. A key hides the keys below it, as in {@link Children}. Returns null
   * when the page cannot tell.
   */
  private @Nullable Found onPage(
      VolumeInfo volume, @Nullable Page page, String name, long startNanos) {
    if (page == null) {
      return null;
    }
    String key = page.start().prefix() + name;
    Duration valid = listings.remaining(volume, page);
    if (valid.isZero()
        || versions.isReplaced(volume, key)
        || KeyOrder.UTF_8.compare(key, page.start().after()) <= 0) {
      return null;
    }
    Stamp stamp = page.stampOf(key);
    if (stamp != null || page.indexOf(key + "/") >= 0) {
      return new Found(new Children.Child(name, stamp), valid);
    }
    Duration absence = absence(volume).minusNanos(Math.max(0, startNanos - page.askedNanos()));
    return page.isFromBucket() && page.reaches(key + "/") && !absence.isNegative()
        ? new Found(null, absence)
        : null;
  }

  /**
   * Returns the page to request; null when a page would not help, or is not worth its request yet.
   */
  private Page.@Nullable Start pageToList(
      VolumeInfo volume, String prefix, String name, @Nullable Page old) {
    if (listings.lifetime(volume).isZero() || versions.isReplaced(volume, prefix + name)) {
      return null;
    }
    if (old == null) {
      return new Page.Start(volume.id(), prefix, "");
    }
    if (!old.reaches(prefix + name)) {
      return misses.incrementAndGet() % MISSES_PER_PAGE == 0 ? old.next() : null;
    }
    return old.isFromBucket() || listings.remaining(volume, old).isZero() ? old.start() : null;
  }

  private Found findAlone(VolumeInfo volume, Inode.Directory parent, String name, ReadScope scope)
      throws ErrnoException {
    String key = parent.prefix() + name;
    Page old = listings.before(volume, key);
    // A known directory stays one until the cluster says otherwise. Its files are checked anyway.
    boolean isKnownDirectory =
        inodes.hasDirectory(volume.name(), key + "/")
            || (old != null && old.indexOf(key) < 0 && old.indexOf(key + "/") >= 0);
    if (isKnownDirectory && isOverdue()) {
      return directory(name, ABSENCE);
    }
    String path = "/" + volume.name() + "/" + key;
    Request<Found> request =
        Request.joined(
            running,
            path,
            path,
            () ->
                isKnownDirectory
                    ? ask(volume, key, name, scope)
                    : ErrnoException.retrying(scope, () -> ask(volume, key, name, scope)));
    Found found = soon(request, scope);
    if (found != null || isKnownDirectory) {
      return found != null ? found : directory(name, ABSENCE);
    }
    if (!request.isDone()) {
      Thread.ofVirtual().name("look-up").start(() -> hedge(request, volume, key, name, scope));
    }
    return request.await(scope.deadlineNanos());
  }

  /**
   * Also asks for a listing when the request for a name is slow. When a bucket begins to hang, the
   * index answers 10 s earlier than an unknown key is refused.
   */
  private void hedge(
      Request<Found> slow, VolumeInfo volume, String key, String name, ReadScope scope) {
    try {
      ListPage below = anyBelow(volume, key, scope);
      if (!below.entries().isEmpty() && below.asOfEpochMillis() != 0) {
        slow.complete(directory(name, ABSENCE));
      }
    } catch (ReadException e) {
      // The slow request brings its own answer or error.
    }
  }

  private Found ask(VolumeInfo volume, String key, String name, ReadScope scope)
      throws ReadException {
    try {
      Stamp stamp = Stamp.of(versions.resolve(volume, key, Namespace.Intent.STAT, scope));
      return new Found(new Children.Child(name, stamp), listings.lifetime(volume));
    } catch (ReadException e) {
      boolean isMissing = e.kind() == ReadException.Kind.NOT_FOUND;
      // In an outage the listing index can show a directory, but not that a name is missing.
      boolean isOutage =
          e.kind() == ReadException.Kind.UNAVAILABLE || e.kind() == ReadException.Kind.THROTTLED;
      if ((isMissing || isOutage) && !anyBelow(volume, key, scope).entries().isEmpty()) {
        return directory(name, listings.lifetime(volume));
      }
      if (!isMissing) {
        throw e;
      }
      return new Found(null, absence(volume));
    }
  }

  private ListPage anyBelow(VolumeInfo volume, String key, ReadScope scope) throws ReadException {
    return cluster.list(volume, key + "/", ListPage.ANY_NAME, "", 1, scope);
  }

  /** Waits briefly for a request. Returns null when it fails or is late. */
  private <T> @Nullable T soon(Request<T> request, ReadScope scope) {
    T result =
        request.resultWithin(
            Duration.ofMillis(Math.min(timing.timeout().toMillis(), scope.remainingMillis() / 3)));
    if (!request.isDone()) {
      overdue = request;
    }
    return result;
  }

  private boolean isOverdue() {
    Request<?> request = overdue;
    return request != null && !request.isDone();
  }

  private Duration absence(VolumeInfo volume) {
    return Duration.ofNanos(Math.min(ABSENCE.toNanos(), versions.freshnessNanos(volume)));
  }

  private static Found directory(String name, Duration valid) {
    return new Found(new Children.Child(name, null), valid);
  }
}
