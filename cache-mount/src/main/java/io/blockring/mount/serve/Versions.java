package io.blockring.mount.serve;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.blockring.client.names.Identity;
import io.blockring.client.names.MountId;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.Page;
import io.blockring.mount.tree.Stamp;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the current version of a file: from the key's resolver, or from a listing that is as fresh
 * as the resolver's answer must be. Safe for many threads.
 */
final class Versions {
  private static final int MOST_REPLACED = 10_000;

  private final Namespace cluster;
  private final Listings listings;
  private final LongSupplier nanoTime;

  /** The last version that a resolver named in a mount. */
  private record Resolved(boolean isEtag, long nanos) {}

  private final Map<MountId, Resolved> lastResolved = new ConcurrentHashMap<>();

  /** The listing index may repeat an old entry, so only the resolver answers for these keys. */
  private final Cache<ObjectName, Boolean> replaced;

  Versions(Namespace cluster, Listings listings, LongSupplier nanoTime) {
    this.cluster = cluster;
    this.listings = listings;
    this.nanoTime = nanoTime;
    this.replaced =
        Caffeine.newBuilder()
            .maximumSize(MOST_REPLACED)
            .expireAfterWrite(Listings.LONGEST_LIFETIME)
            .ticker(nanoTime::getAsLong)
            .executor(Runnable::run)
            .build();
  }

  /** Asks the resolver, which may never have heard of a key that was opened from a listing. */
  OpenObject resolve(Namespace.Mount mount, String key, Namespace.Intent intent, ReadScope scope)
      throws ReadException {
    Page page = listings.before(mount, key);
    if (page != null) {
      OpenObject last = byEtag(mount, key, page.stampOf(key));
      if (last != null) {
        cluster.noteLastKnown(last, page.asOfNanos());
      }
    }
    OpenObject object = cluster.open(mount, key, intent, scope);
    Version version = object.version();
    boolean isEtag = version != null && version.identity().kind() == Identity.Kind.ETAG;
    lastResolved.put(mount.id(), new Resolved(isEtag, nanoTime.getAsLong()));
    return object;
  }

  /** The version that a listed file has. Null unless the mount's identities are ETags. */
  @Nullable OpenObject listed(Namespace.Mount mount, String key, Stamp stamp) {
    return isReadable(mount) ? byEtag(mount, key, stamp) : null;
  }

  /** A bucket may allow listing and deny reading, so one open per minute asks a resolver. */
  boolean isReadable(Namespace.Mount mount) {
    Resolved last = lastResolved.get(mount.id());
    return last != null
        && nanoTime.getAsLong() - last.nanos() < Listings.LONGEST_LIFETIME.toNanos();
  }

  /** Whether a page is fresh and has a file's stamp. */
  boolean isCurrent(Namespace.Mount mount, Inode.File file, Page page) {
    Stamp stamp = page.stampOf(file.key());
    return stamp != null
        && stamp.matches(file.stamp())
        && isFresh(mount, page.asOfNanos())
        && !isReplaced(mount, file.key());
  }

  /** Whether an open may rely on what was true at this time. */
  boolean isFresh(Namespace.Mount mount, long asOfNanos) {
    return nanoTime.getAsLong() - asOfNanos < freshnessNanos(mount);
  }

  long freshnessNanos(Namespace.Mount mount) {
    return Math.min(mount.freshness().toNanos(), listings.lifetime(mount).toNanos());
  }

  /** An open found that a key was overwritten or deleted. */
  void noteReplaced(Namespace.Mount mount, String key) {
    replaced.put(new ObjectName(mount.id(), key), true);
    Page page = listings.before(mount, key);
    if (page != null && page.reaches(key)) {
      listings.remove(page);
    }
  }

  boolean isReplaced(Namespace.Mount mount, String key) {
    return replaced.getIfPresent(new ObjectName(mount.id(), key)) != null;
  }

  private @Nullable OpenObject byEtag(Namespace.Mount mount, String key, @Nullable Stamp stamp) {
    Resolved last = lastResolved.get(mount.id());
    Identity identity =
        stamp == null || last == null || !last.isEtag() ? null : stamp.etagIdentity();
    return stamp == null || identity == null || isReplaced(mount, key)
        ? null
        : stamp.object(mount, key, identity);
  }
}
