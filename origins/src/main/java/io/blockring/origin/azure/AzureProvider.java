package io.blockring.origin.azure;

import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLocation;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.cloud.CloudProvider;
import io.blockring.origin.remote.BucketOrigin;

/** Provides {@code az://}. The bucket of its locations is {@code account/container}. */
public final class AzureProvider extends CloudProvider {
  public AzureProvider() {
    super(
        "Azure Blob Storage",
        "az://account/container/prefix",
        "[a-z0-9]{3,24}/[a-z0-9$][a-z0-9-]{2,62}",
        "ACCOUNT/CONTAINER, with an account of 3 to 24 and a container of 3 to 63 lower-case letters or digits");
  }

  /** The variables may have a key for only one account. */
  @Override
  public String credentialScope(OriginLocation location) {
    return "az://" + location.bucket().split("/")[0];
  }

  @Override
  public BucketOrigin open(OriginSettings settings, OriginCounters counters) {
    return new AzureOrigin(settings, counters);
  }
}
