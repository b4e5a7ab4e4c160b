package io.blockring.mount.tree;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import org.jspecify.annotations.Nullable;

/**
 * What is known of a version before it is opened, the same from a listing and from a metadata
 * request: enough to distinguish two versions whenever the bucket gives ETags, and else as good as
 * size and seconds are. The exact version is bound at the first open, see {@link InodeTable#bind}.
 *
 * @param etag with quotes; empty when there is none
 * @param size in bytes
 * @param modifiedEpochSeconds 0 where the ETag says it all: listings and metadata requests give
 *     times of different precision
 * @param modifiedEpochMillis what is shown; not compared
 * @param identity the one that a listing gave, else that of a strong ETag
 */
public record Stamp(
    String etag,
    long size,
    long modifiedEpochSeconds,
    long modifiedEpochMillis,
    @Nullable Identity identity) {
  /** Creates a stamp that does not come from a listing. */
  public Stamp(String etag, long size, long modifiedEpochSeconds, long modifiedEpochMillis) {
    this(etag, size, modifiedEpochSeconds, modifiedEpochMillis, Identity.ofEtag(etag));
  }

  public static Stamp of(OpenObject object) {
    String etag = object.etag();
    return of(etag, object.size(), object.lastModifiedEpochMillis(), Identity.ofEtag(etag));
  }

  public static Stamp of(ListPage.Entry entry) {
    return of(entry.etag(), entry.size(), entry.lastModifiedEpochMillis(), entry.identity());
  }

  private static Stamp of(String etag, long size, long millis, @Nullable Identity identity) {
    long seconds = etag.isEmpty() || etag.startsWith("W/") ? millis / 1_000 : 0;
    return new Stamp(etag, size, seconds, millis, identity);
  }

  /** This version of a key, ready to be read. */
  public OpenObject object(VolumeInfo volume, String key, Identity bound) {
    return OpenObject.of(
        volume,
        new ObjectName(volume.id(), key),
        new ObjectMetadata(bound, size, modifiedEpochMillis, etag, ""));
  }

  /** Whether both may be the same version. */
  public boolean matches(Stamp other) {
    boolean isOtherIdentity =
        identity != null
            && other.identity != null
            && identity.kind() == other.identity.kind()
            && !identity.equals(other.identity);
    return !isOtherIdentity
        && etag.equals(other.etag)
        && size == other.size
        && modifiedEpochSeconds == other.modifiedEpochSeconds;
  }
}
