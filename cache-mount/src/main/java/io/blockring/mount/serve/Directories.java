package io.blockring.mount.serve;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.blockring.client.Namespace;
import io.blockring.client.OpenObject;
import io.blockring.client.ReadException;
import io.blockring.client.origin.ListPage;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.Stamp;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Names: one by one, and by whole directories. A directory that was listed to its end answers for
 * its names for a short while. Safe for many threads.
 */
final class Directories {
  /** More names than these are not remembered of one directory. */
  static final int MOST_REMEMBERED = 10_000;

  private static final long REMEMBERED_NAMES = 300_000;

  private static final long REMEMBERED_DIRECTORIES = 100_000;

  /** How long the look-up of a known directory waits for a bucket that may hang. */
  private static final Duration DIRECTORY_WAIT = Duration.ofSeconds(2);

  /**
   * @param isFromBucket false for the listing index, which lacks names that came after its import
   */
  record Listing(Map<String, Children.Child> names, boolean isFromBucket) {}

  /** Paths that were directories when last seen. In an outage they still lead to their files. */
  private final Set<String> knownDirectories =
      Collections.newSetFromMap(
          Caffeine.newBuilder()
              .maximumSize(REMEMBERED_DIRECTORIES)
              .<String, Boolean>build()
              .asMap());

  /** While this check of a directory is overdue, other look-ups do not wait for the bucket. */
  private volatile @Nullable Future<?> overdue;

  private final Namespace cluster;
  private final Cache<Inode.Directory, Listing> listed;

  /**
   * @param remembered how long a listing answers for its names
   */
  Directories(Namespace cluster, Duration remembered) {
    this.cluster = cluster;
    this.listed =
        Caffeine.newBuilder()
            .expireAfterWrite(remembered)
            .maximumWeight(REMEMBERED_NAMES)
            .weigher((Inode.Directory d, Listing listing) -> 1 + listing.names().size())
            .executor(Runnable::run)
            .build();
  }

  /**
   * Finds a name.
   *
   * @return null when there is none
   */
  Children.@Nullable Child find(Inode.Directory parent, @Nullable String name, ReadScope scope)
      throws ErrnoException {
    if (name != null && Children.isTooLong(name)) {
      throw new ErrnoException(Errno.ENAMETOOLONG, "a name has at most 255 bytes");
    }
    if (name == null || !Children.isPossible(name)) {
      return null;
    }
    if (parent.isListOfMounts()) {
      return cluster.mount(name) == null ? null : new Children.Child(name, null);
    }
    Listing listing = listed.getIfPresent(parent);
    if (listing != null && (listing.isFromBucket() || listing.names().containsKey(name))) {
      return seen(parent, name, listing.names().get(name));
    }
    Namespace.Mount mount = mount(parent.mount());
    return knownDirectories.contains(path(parent, name))
        ? checkDirectory(mount, parent, name, scope)
        : ErrnoException.<Children.@Nullable Child>retrying(
            scope, () -> ask(mount, parent, name, scope));
  }

  /** Notes whether a name is a directory, and returns the child. */
  Children.@Nullable Child seen(
      Inode.Directory parent, String name, Children.@Nullable Child child) {
    if (child != null && child.isDirectory()) {
      knownDirectories.add(path(parent, name));
    } else {
      knownDirectories.remove(path(parent, name));
    }
    return child;
  }

  private static String path(Inode.Directory parent, String name) {
    return parent.mount() + "/" + parent.prefix() + name;
  }

  /**
   * A known directory stays one until the cluster says otherwise. Its files are checked on their
   * own.
   */
  private Children.@Nullable Child checkDirectory(
      Namespace.Mount mount, Inode.Directory parent, String name, ReadScope scope) {
    Future<?> earlier = overdue;
    if (earlier != null && !earlier.isDone()) {
      return new Children.Child(name, null);
    }
    FutureTask<Children.@Nullable Child> answer =
        new FutureTask<>(() -> ask(mount, parent, name, scope));
    Thread.ofVirtual().name("look-up").start(answer);
    try {
      return answer.get(DIRECTORY_WAIT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      overdue = answer;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return new Children.Child(name, null);
  }

  /** A stream of all names. */
  DirectoryStream stream(Inode.Directory directory) throws ErrnoException {
    if (directory.isListOfMounts()) {
      List<Children.Child> mounts =
          cluster.mounts().stream().map(mount -> new Children.Child(mount.name(), null)).toList();
      return new DirectoryStream(mounts);
    }
    Listing listing = listed.getIfPresent(directory);
    return listing != null
        ? new DirectoryStream(List.copyOf(listing.names().values()))
        : new DirectoryStream(this, directory);
  }

  /** One page of what is right below a directory. */
  ListPage page(Inode.Directory directory, String startAfter, ReadScope scope)
      throws ErrnoException {
    Namespace.Mount mount = mount(directory.mount());
    return ErrnoException.retrying(
        scope, () -> cluster.list(mount, directory.prefix(), "/", startAfter, 1_000, scope));
  }

  void remember(Inode.Directory directory, Listing listing) {
    listed.put(directory, listing);
  }

  /** Something in a listing proved to be old. */
  void forget(String mount, String key) {
    String prefix = key.substring(0, key.lastIndexOf('/') + 1);
    listed
        .asMap()
        .keySet()
        .removeIf(known -> known.mount().equals(mount) && known.prefix().equals(prefix));
  }

  /** The mount as it is now; one that was taken away leaves stale directories behind. */
  Namespace.Mount mount(String name) throws ErrnoException {
    Namespace.Mount mount = cluster.mount(name);
    if (mount == null) {
      throw new ErrnoException(Errno.ESTALE, "/" + name + " is no mount any more");
    }
    return mount;
  }

  /** A key first, then keys below it: the same rule as {@code Children} has for listings. */
  private Children.@Nullable Child ask(
      Namespace.Mount mount, Inode.Directory parent, String name, ReadScope scope)
      throws ReadException {
    String key = parent.prefix() + name;
    try {
      OpenObject found = cluster.open(mount, key, Namespace.Intent.STAT, scope);
      return seen(parent, name, new Children.Child(name, Stamp.of(found)));
    } catch (ReadException e) {
      boolean isMissing = e.kind() == ReadException.Kind.NOT_FOUND;
      // In an outage the listing index can show a directory, but not that a name is missing.
      boolean isOutage =
          e.kind() == ReadException.Kind.UNAVAILABLE || e.kind() == ReadException.Kind.THROTTLED;
      if ((isMissing || isOutage)
          && !cluster.list(mount, key + "/", ListPage.ANY_NAME, "", 1, scope).entries().isEmpty()) {
        return seen(parent, name, new Children.Child(name, null));
      }
      if (!isMissing) {
        throw e;
      }
      return seen(parent, name, null);
    }
  }
}
