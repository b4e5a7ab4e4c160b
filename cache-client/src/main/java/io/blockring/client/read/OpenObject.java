package io.blockring.client.read;

import io.blockring.client.names.FolderOwner;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * One version of one object, as the metadata cache named it.
 *
 * @param version null when the origin gives no identity, or none yet: reads then go through to the
 *     origin, uncached
 * @param size bytes of the whole object
 * @param lastModifiedEpochMillis 0 when unknown
 * @param etag with quotes, empty when there is none
 * @param headers see {@link ObjectMetadata#headers}
 * @param versionId the bucket's own name of this version, empty when it has none
 */
public record OpenObject(
    VolumeInfo volume,
    ObjectName name,
    @Nullable Version version,
    long size,
    long lastModifiedEpochMillis,
    String etag,
    Map<String, String> headers,
    String versionId) {

  private static final Duration PAUSE = Duration.ofSeconds(1);

  /** The version that an origin described. */
  public static OpenObject of(VolumeInfo volume, ObjectName name, ObjectMetadata metadata) {
    Identity identity = metadata.identity();
    return new OpenObject(
        volume,
        name,
        identity == null ? null : new Version(name, identity, metadata.size(), volume.blockBytes()),
        metadata.size(),
        metadata.lastModifiedEpochMillis(),
        metadata.etag(),
        metadata.headers(),
        identity != null && identity.kind() == Identity.Kind.VERSION_ID ? identity.value() : "");
  }

  /** The content type; empty when unknown. */
  public String contentType() {
    return headers.getOrDefault("content-type", "");
  }

  /**
   * Pauses if this object has no identity but is young enough to get one soon. For callers that
   * cannot read through.
   *
   * @return whether to open the object again
   */
  public boolean pauseForIdentity(ReadScope scope) {
    long ageMillis = Math.abs(System.currentTimeMillis() - lastModifiedEpochMillis);
    // The limit is doubled, because the bucket's clock decides and ours may differ.
    if (version != null
        || ageMillis > 2 * Identity.SETTLED.toMillis()
        || scope.remainingMillis() < 2 * PAUSE.toMillis()) {
      return false;
    }
    LockSupport.parkNanos(PAUSE.toNanos());
    return !Thread.currentThread().isInterrupted();
  }

  public static @Nullable FolderOwner ownerIn(@Nullable OpenObject marker) {
    return marker == null ? null : FolderOwner.parse(marker.headers.get(FolderOwner.METADATA));
  }
}
