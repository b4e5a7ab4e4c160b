package io.blockring.node.volumes;

import io.blockring.node.config.VolumeSettings;
import io.blockring.origin.OriginLocation;

/** A volume that shows a bucket, or a prefix of one. */
public record BucketVolume(
    VolumeTable.Bound bound, VolumeSettings settings, OriginLocation location) {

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
