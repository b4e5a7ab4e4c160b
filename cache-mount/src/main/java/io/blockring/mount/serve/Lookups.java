package io.blockring.mount.serve;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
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

  /** Does not block. Null when the cluster must be asked. */
  @Nullable Found cached(Inode.Directory parent, @Nullable String name) throws ErrnoException {
    if (name != null && Children.isTooLong(name)) {
      throw new ErrnoException(Errno.ENAMETOOLONG, "a name has at most 255 bytes");
    }
    if (name == null || !Children.isPossible(name)) {
      return new Found(null, ABSENCE);
    }
    if (parent.isListOfMounts()) {
      return cluster.mount(name) == null ? new Found(null, ABSENCE) : directory(name, ABSENCE);
    }
    Namespace.Mount mount = mount(parent.mount());
    return onPage(
        mount, listings.before(mount, parent.prefix() + name), name, timing.nanoTime().getAsLong());
  }

  Found find(Inode.Directory parent, @Nullable String name, ReadScope scope) throws ErrnoException {
    long startNanos = timing.nanoTime().getAsLong();
    Found found = cached(parent, name);
    if (found != null || name == null) {
      return Objects.requireNonNull(found);
    }
    Namespace.Mount mount = mount(parent.mount());
    Page old = listings.before(mount, parent.prefix() + name);
    found = onPage(mount, old, name, startNanos); // The page may have arrived just now.
    Page.Start start = found == null ? pageToList(mount, parent.prefix(), name, old) : null;
    if (start != null && !isOverdue()) {
      found =
          onPage(mount, soon(listings.renew(mount, start, old, scope), scope), name, startNanos);
    }
    return found != null ? found : findAlone(mount, parent, name, scope);
  }

  /** The mount as it is now; a removed mount leaves stale directories behind. */
  Namespace.Mount mount(String name) throws ErrnoException {
    Namespace.Mount mount = cluster.mount(name);
    if (mount == null) {
      throw new ErrnoException(Errno.ESTALE, "/" + name + " is no mount any more");
    }
    return mount;
  }

  /** A key hides the keys below it, as in {@link Children}. Null when the page cannot tell. */
  private @Nullable Found onPage(
      Namespace.Mount mount, @Nullable Page page, String name, long startNanos) {
    if (page == null) {
      return null;
    }
    String key = page.start().prefix() + name;
    Duration valid = listings.remaining(mount, page);
    if (valid.isZero()
        || versions.isReplaced(mount, key)
        || KeyOrder.UTF_8.compare(key, page.start().after()) <= 0) {
      return null;
    }
    Stamp stamp = page.stampOf(key);
    if (stamp != null || page.indexOf(key + "/") >= 0) {
      return new Found(new Children.Child(name, stamp), valid);
    }
    Duration absence = absence(mount).minusNanos(Math.max(0, startNanos - page.askedNanos()));
    return page.isFromBucket() && page.reaches(key + "/") && !absence.isNegative()
        ? new Found(null, absence)
        : null;
  }

  /** Null when a page would not help, or is not worth its request yet. */
  private Page.@Nullable Start pageToList(
      Namespace.Mount mount, String prefix, String name, @Nullable Page old) {
    if (listings.lifetime(mount).isZero() || versions.isReplaced(mount, prefix + name)) {
      return null;
    }
    if (old == null) {
      return new Page.Start(mount.id(), prefix, "");
    }
    if (!old.reaches(prefix + name)) {
      return misses.incrementAndGet() % MISSES_PER_PAGE == 0 ? old.next() : null;
    }
    return old.isFromBucket() || listings.remaining(mount, old).isZero() ? old.start() : null;
  }

  private Found findAlone(
      Namespace.Mount mount, Inode.Directory parent, String name, ReadScope scope)
      throws ErrnoException {
    String key = parent.prefix() + name;
    Page old = listings.before(mount, key);
    // A known directory stays one until the cluster says otherwise. Its files are checked anyway.
    boolean isKnownDirectory =
        inodes.hasDirectory(mount.name(), key + "/")
            || (old != null && old.indexOf(key) < 0 && old.indexOf(key + "/") >= 0);
    if (isKnownDirectory && isOverdue()) {
      return directory(name, ABSENCE);
    }
    String path = "/" + mount.name() + "/" + key;
    Request<Found> request =
        Request.joined(
            running,
            path,
            path,
            () ->
                isKnownDirectory
                    ? ask(mount, key, name, scope)
                    : ErrnoException.retrying(scope, () -> ask(mount, key, name, scope)));
    Found found = soon(request, scope);
    if (found != null || isKnownDirectory) {
      return found != null ? found : directory(name, ABSENCE);
    }
    if (!request.isDone()) {
      Thread.ofVirtual().name("look-up").start(() -> hedge(request, mount, key, name, scope));
    }
    return request.await(scope.deadlineNanos());
  }

  /** When a bucket begins to hang, the index answers 10 s before an unknown key is refused. */
  private void hedge(
      Request<Found> slow, Namespace.Mount mount, String key, String name, ReadScope scope) {
    try {
      ListPage below = anyBelow(mount, key, scope);
      if (!below.entries().isEmpty() && below.asOfEpochMillis() != 0) {
        slow.complete(directory(name, ABSENCE));
      }
    } catch (ReadException e) {
      // The slow request brings its own answer or error.
    }
  }

  private Found ask(Namespace.Mount mount, String key, String name, ReadScope scope)
      throws ReadException {
    try {
      Stamp stamp = Stamp.of(versions.resolve(mount, key, Namespace.Intent.STAT, scope));
      return new Found(new Children.Child(name, stamp), listings.lifetime(mount));
    } catch (ReadException e) {
      boolean isMissing = e.kind() == ReadException.Kind.NOT_FOUND;
      // In an outage the listing index can show a directory, but not that a name is missing.
      boolean isOutage =
          e.kind() == ReadException.Kind.UNAVAILABLE || e.kind() == ReadException.Kind.THROTTLED;
      if ((isMissing || isOutage) && !anyBelow(mount, key, scope).entries().isEmpty()) {
        return directory(name, listings.lifetime(mount));
      }
      if (!isMissing) {
        throw e;
      }
      return new Found(null, absence(mount));
    }
  }

  private ListPage anyBelow(Namespace.Mount mount, String key, ReadScope scope)
      throws ReadException {
    return cluster.list(mount, key + "/", ListPage.ANY_NAME, "", 1, scope);
  }

  /** Null when the request fails or is late. */
  private <T> @Nullable T soon(Request<T> request, ReadScope scope) {
    T result =
        request.resultWithin(
            Duration.ofMillis(Math.min(timing.patience().toMillis(), scope.remainingMillis() / 3)));
    if (!request.isDone()) {
      overdue = request;
    }
    return result;
  }

  private boolean isOverdue() {
    Request<?> request = overdue;
    return request != null && !request.isDone();
  }

  private Duration absence(Namespace.Mount mount) {
    return Duration.ofNanos(Math.min(ABSENCE.toNanos(), versions.freshnessNanos(mount)));
  }

  private static Found directory(String name, Duration valid) {
    return new Found(new Children.Child(name, null), valid);
  }
}
