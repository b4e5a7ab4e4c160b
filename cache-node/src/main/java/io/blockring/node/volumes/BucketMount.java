package io.blockring.node.volumes;

import io.blockring.node.config.MountSettings;
import io.blockring.origin.OriginLocation;
import io.blockring.origin.s3.S3Relay;
import org.jspecify.annotations.Nullable;

/**
 * A mount that shows a bucket, or a prefix of one.
 *
 * @param relay sends writes to the bucket; null unless the mount is writable
 */
public record BucketMount(
    MountTable.Bound bound,
    MountSettings settings,
    OriginLocation.Bucket location,
    @Nullable S3Relay relay) {

  public String name() {
    return bound.mount().name();
  }

  /** The bucket's name for a key of this mount. */
  public String inBucket(String key) {
    return location.prefix() + key;
  }

  /** Whether one store has both buckets, so that it can copy between them. */
  public boolean sharesStore(BucketMount other) {
    return settings.truth().canonicalEndpoint().equals(other.settings.truth().canonicalEndpoint());
  }

  public boolean sharesBucket(BucketMount other) {
    return location.bucket().equals(other.location.bucket()) && sharesStore(other);
  }
}
