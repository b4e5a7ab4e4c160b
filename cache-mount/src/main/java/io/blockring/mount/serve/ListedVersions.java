package io.blockring.mount.serve;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Folders;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.tree.Stamp;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the versions of small files. A file system needs none of an object's headers, so where a
 * volume's versions are named by their ETags alone, a fresh listing is enough to open a file. A
 * cold file then costs one request to its block's owner, and none to its name's owner.
 *
 * <p>The origin refuses a wrong guess, and the caller then asks for the {@link #described} version.
 * Safe for many threads. See ADR 0068.
 */
final class ListedVersions {
  /** A volume's listings are trusted after so many opens have all found plain ETags. */
  static final int MIN_OPENS = 8;

  /**
   * What the opens of a volume have found.
   *
   * @param newestEpochSeconds a later object is asked for, because versioning may be on since then
   */
  private record Opens(int count, long newestEpochSeconds, boolean areAllPlain) {
    static final Opens NONE = new Opens(0, 0, true);

    Opens and(Opens other) {
      return new Opens(
          Math.min(MIN_OPENS, count + other.count),
          Math.max(newestEpochSeconds, other.newestEpochSeconds),
          areAllPlain && other.areAllPlain);
    }
  }

  private final Namespace cluster;
  private final Folders folders;
  private final Map<VolumeId, Opens> opens = new ConcurrentHashMap<>();

  ListedVersions(Namespace cluster, Folders folders) {
    this.cluster = cluster;
    this.folders = folders;
  }

  /** Returns the current version if this process knows it; else null. Does not block. */
  @Nullable OpenObject known(VolumeInfo volume, String key) {
    OpenObject described = folders.openNonBlocking(volume, key);
    if (described != null) {
      return noted(described);
    }
    return isTrusted(volume) ? listed(volume, folders.findNonBlocking(volume, key)) : null;
  }

  OpenObject current(VolumeInfo volume, String key, ReadScope scope) throws ReadException {
    OpenObject known = known(volume, key);
    if (known == null && isTrusted(volume)) {
      Folders.Found found = folders.find(volume, key, scope);
      known = known(volume, key);
      // Without a new lease, the answer may be a fresh copy that stands in for silent nodes.
      known = known != null ? known : listed(volume, found);
    }
    return known != null && known.version() != null ? known : described(volume, key, scope);
  }

  /** Returns the version that the origin has described, never one from a listing. */
  OpenObject described(VolumeInfo volume, String key, ReadScope scope) throws ReadException {
    return noted(cluster.open(volume, key, Namespace.Intent.READ, scope));
  }

  /** Our own writes give their objects ids, which no listing shows. */
  boolean isTrusted(VolumeInfo volume) {
    Opens found = opens(volume);
    return found.count == MIN_OPENS
        && found.areAllPlain
        && volume.freshness().isPositive()
        && !folders.showsWrites(volume);
  }

  private Opens opens(VolumeInfo volume) {
    return opens.getOrDefault(volume.id(), Opens.NONE);
  }

  private OpenObject noted(OpenObject object) {
    Version version = object.version();
    boolean isPlain = version != null && version.identity().kind() == Identity.Kind.ETAG;
    Opens one = new Opens(1, object.lastModifiedEpochMillis() / 1_000, isPlain);
    Opens before = opens(object.volume());
    if (!before.and(one).equals(before)) { // Most opens change nothing, and take no lock.
      opens.merge(object.volume().id(), one, Opens::and);
    }
    return object;
  }

  private @Nullable OpenObject listed(VolumeInfo volume, Folders.@Nullable Found found) {
    ListPage.Entry entry = found == null ? null : found.entry();
    if (entry == null
        || entry.identity() == null
        || entry.lastModifiedEpochMillis() / 1_000 > opens(volume).newestEpochSeconds) {
      return null;
    }
    return Stamp.of(entry).object(volume, entry.name(), entry.identity());
  }
}
