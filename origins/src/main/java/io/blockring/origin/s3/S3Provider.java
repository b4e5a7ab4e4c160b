package io.blockring.origin.s3;

import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.cloud.CloudProvider;
import io.blockring.origin.remote.BucketOrigin;
import io.blockring.origin.remote.Http;

/** Provides {@code s3://}: Amazon S3 and the stores that speak its protocol. */
public final class S3Provider extends CloudProvider {
  public S3Provider() {
    // The rule is looser than Amazon's (lower case, 3 to 63), because other stores allow more.
    super(
        "Amazon S3",
        "s3://bucket/prefix",
        "[A-Za-z0-9][A-Za-z0-9._-]{1,254}",
        "a bucket's name (2 to 255 letters, digits, dots, dashes, underscores)");
  }

  @Override
  public BucketOrigin open(OriginSettings settings, OriginCounters counters) {
    return new S3Origin(settings, counters);
  }

  @Override
  public void check(OriginSettings settings) {
    Storage.of(settings.options());
    String region = settings.options().text("region");
    if (!region.matches("[A-Za-z0-9-]{0,64}")) {
      throw new IllegalArgumentException(
          "region: '" + region + "' is not a region (at most 64 letters, digits, dashes)");
    }
  }

  @Override
  public void startThreads(Runnable first) {
    Http.startLoops(first);
  }
}
