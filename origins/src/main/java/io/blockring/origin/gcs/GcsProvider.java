package io.blockring.origin.gcs;

import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.cloud.CloudProvider;
import io.blockring.origin.remote.BucketOrigin;

/** Provides {@code gs://}. */
public final class GcsProvider extends CloudProvider {
  public GcsProvider() {
    super(
        "Google Cloud Storage",
        "gs://bucket/prefix",
        "[a-z0-9][a-z0-9._-]{2,221}",
        "a bucket's name (3 to 222 lower-case letters, digits, dots, dashes, underscores)");
  }

  @Override
  public BucketOrigin open(OriginSettings settings, OriginCounters counters) {
    return new GcsOrigin(settings, counters);
  }
}
