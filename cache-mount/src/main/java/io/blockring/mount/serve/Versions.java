package io.blockring.mount.serve;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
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
  private static final int MAX_REPLACED = 10_000;

  private final Namespace cluster;
  private final Listings listings;
  private final LongSupplier nanoTime;

  /** The last version that a resolver named in a volume. */
  private record Resolved(Identity.@Nullable Kind kind, long nanos) {}

  private final Map<VolumeId, Resolved> lastResolved = new ConcurrentHashMap<>();

  /** The listing index may repeat an old entry, so only the resolver answers for these keys. */
  private final Cache<ObjectName, Boolean> replaced;

  Versions(Namespace cluster, Listings listings, LongSupplier nanoTime) {
    this.cluster = cluster;
    this.listings = listings;
    this.nanoTime = nanoTime;
    this.replaced =
        Caffeine.newBuilder()
            .maximumSize(MAX_REPLACED)
            .expireAfterWrite(Listings.MAX_LIFETIME)
            .ticker(nanoTime::getAsLong)
            .executor(Runnable::run)
            .build();
  }

  /** Asks the resolver, which may never have heard of a key that was opened from a listing. */
  OpenObject resolve(VolumeInfo volume, String key, Namespace.Intent intent, ReadScope scope)
      throws ReadException {
    Page page = listings.before(volume, key);
    Stamp stamp = page == null ? null : page.stampOf(key);
    if (page != null && stamp != null) {
      OpenObject last = asListed(volume, key, stamp);
      if (last != null) {
        cluster.noteLastKnown(last, page.asOfNanos());
      }
    }
    OpenObject object = cluster.open(volume, key, intent, scope);
    Version version = object.version();
    Identity.Kind kind = version == null ? null : version.identity().kind();
    lastResolved.put(volume.id(), new Resolved(kind, nanoTime.getAsLong()));
    return object;
  }

  /** Returns a listed file's version, or null unless opens name its kind of identity. */
  @Nullable OpenObject listed(VolumeInfo volume, String key, Stamp stamp) {
    return isReadable(volume) ? asListed(volume, key, stamp) : null;
  }

  /** A bucket may allow listing and deny reading, so one open per minute asks a resolver. */
  boolean isReadable(VolumeInfo volume) {
    Resolved last = lastResolved.get(volume.id());
    return last != null && nanoTime.getAsLong() - last.nanos() < Listings.MAX_LIFETIME.toNanos();
  }

  /** Whether a page is fresh and has a file's stamp. */
  boolean isCurrent(VolumeInfo volume, Inode.File file, Page page) {
    Stamp stamp = page.stampOf(file.key());
    return stamp != null
        && stamp.matches(file.stamp())
        && isFresh(volume, page.asOfNanos())
        && !isReplaced(volume, file.key());
  }

  /** Whether an open may rely on what was true at this time. */
  boolean isFresh(VolumeInfo volume, long asOfNanos) {
    return nanoTime.getAsLong() - asOfNanos < freshnessNanos(volume);
  }

  long freshnessNanos(VolumeInfo volume) {
    return Math.min(volume.freshness().toNanos(), listings.lifetime(volume).toNanos());
  }

  /** Notes that an open found that a key was overwritten or deleted. */
  void noteReplaced(VolumeInfo volume, String key) {
    replaced.put(new ObjectName(volume.id(), key), true);
    Page page = listings.before(volume, key);
    if (page != null && page.reaches(key)) {
      listings.remove(page);
    }
  }

  boolean isReplaced(VolumeInfo volume, String key) {
    return replaced.getIfPresent(new ObjectName(volume.id(), key)) != null;
  }

  private @Nullable OpenObject asListed(VolumeInfo volume, String key, Stamp stamp) {
    Resolved last = lastResolved.get(volume.id());
    Identity identity = stamp.identity();
    if (identity == null || last == null || identity.kind() != last.kind()) {
      return null;
    }
    return isReplaced(volume, key) ? null : stamp.object(volume, key, identity);
  }
}
