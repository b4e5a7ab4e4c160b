package io.blockring.node.volumes;

import io.blockring.node.config.VolumeSettings;
import io.blockring.origin.OriginLocation;
import io.blockring.origin.s3.S3Relay;
import org.jspecify.annotations.Nullable;

/**
 * A volume that shows a bucket, or a prefix of one.
 *
 * @param relay sends writes to the bucket; null unless the volume is writable
 */
public record BucketVolume(
    VolumeTable.Bound bound,
    VolumeSettings settings,
    OriginLocation.Bucket location,
    @Nullable S3Relay relay) {

  public String name() {
    return bound.volume().name();
  }

  /** The bucket's name for a key of this volume. */
  public String inBucket(String key) {
    return location.prefix() + key;
  }

  /** Whether one store has both buckets, so that it can copy between them. */
  public boolean sharesStore(BucketVolume other) {
    return settings
        .authoritativeOrigin()
        .canonicalEndpoint()
        .equals(other.settings.authoritativeOrigin().canonicalEndpoint());
  }

  public boolean sharesBucket(BucketVolume other) {
    return location.bucket().equals(other.location.bucket()) && sharesStore(other);
  }
}
