package io.blockring.mount.tree;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import org.jspecify.annotations.Nullable;

/**
 * What is known of a version before it is opened. A listing and a metadata request give the same
 * stamp. It tells two versions apart by their ETags, or by size and seconds where the bucket gives
 * no ETags. The exact version is bound at the first open, see {@link InodeTable#bind}.
 *
 * @param etag with quotes; empty when there is none
 * @param size in bytes
 * @param modifiedEpochMillis what is shown
 * @param identity the one that a listing gave, else that of a strong ETag
 */
public record Stamp(String etag, long size, long modifiedEpochMillis, @Nullable Identity identity) {

  /** Creates a stamp that does not come from a listing. */
  public Stamp(String etag, long size, long modifiedEpochMillis) {
    this(etag, size, modifiedEpochMillis, Identity.ofEtag(etag));
  }

  public static Stamp of(OpenObject object) {
    return new Stamp(object.etag(), object.size(), object.lastModifiedEpochMillis());
  }

  public static Stamp of(ListPage.Entry entry) {
    return new Stamp(entry.etag(), entry.size(), entry.lastModifiedEpochMillis(), entry.identity());
  }

  /** Returns 0 beside a strong ETag, because listings and headers differ in their precision. */
  public long modifiedEpochSeconds() {
    return etag.isEmpty() || etag.startsWith("W/") ? modifiedEpochMillis / 1_000 : 0;
  }

  /** Returns this version of a key, ready to be read. */
  public OpenObject object(VolumeInfo volume, String key, Identity bound) {
    return OpenObject.of(
        volume,
        new ObjectName(volume.id(), key),
        new ObjectMetadata(bound, size, modifiedEpochMillis, etag, ""));
  }

  /** Drops the milliseconds, which some stores give in listings but none in headers. */
  public Stamp inWholeSeconds() {
    return new Stamp(etag, size, modifiedEpochMillis / 1_000 * 1_000, identity);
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
        && modifiedEpochSeconds() == other.modifiedEpochSeconds();
  }
}
