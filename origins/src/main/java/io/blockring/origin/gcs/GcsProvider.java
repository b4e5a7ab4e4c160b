package io.blockring.origin.gcs;

import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLocation;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.cloud.CloudProvider;
import io.blockring.origin.remote.BucketOrigin;

/** Provides {@code gs://}. */
public final class GcsProvider extends CloudProvider {
  @Override
  public String urlForm() {
    return "gs://bucket/prefix";
  }

  @Override
  public OriginLocation locate(String url) {
    String[] parts = url.substring("gs://".length()).split("/", 2);
    if (!parts[0].matches("[a-z0-9][a-z0-9._-]{2,221}")) {
      throw new IllegalArgumentException(
          "url: '%s' is not a bucket's name (3 to 222 lower-case letters, digits, dots, dashes, underscores)"
              .formatted(parts[0]));
    }
    return OriginLocation.folder("gs://" + parts[0], parts[0], parts.length == 1 ? "" : parts[1]);
  }

  @Override
  public BucketOrigin open(OriginSettings settings, OriginCounters counters) {
    return new GcsOrigin(settings, counters);
  }

  @Override
  public String storeName() {
    return "Google Cloud Storage";
  }
}
