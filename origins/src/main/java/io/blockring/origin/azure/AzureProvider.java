package io.blockring.origin.azure;

import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLocation;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.cloud.CloudProvider;
import io.blockring.origin.remote.BucketOrigin;

/** Provides {@code az://}. The bucket of its locations is {@code account/container}. */
public final class AzureProvider extends CloudProvider {
  @Override
  public String urlForm() {
    return "az://account/container/prefix";
  }

  @Override
  public OriginLocation locate(String url) {
    String[] parts = url.substring("az://".length()).split("/", 3);
    if (parts.length < 2
        || !parts[0].matches("[a-z0-9]{3,24}")
        || !parts[1].matches("[a-z0-9$][a-z0-9-]{2,62}")) {
      throw new IllegalArgumentException(
          "url: '%s' is not az://ACCOUNT/CONTAINER[/PREFIX], with an account of 3 to 24 and a container of 3 to 63 lower-case letters or digits"
              .formatted(url));
    }
    String bucket = parts[0] + "/" + parts[1];
    return OriginLocation.folder("az://" + bucket, bucket, parts.length == 2 ? "" : parts[2]);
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

  @Override
  public String storeName() {
    return "Azure Blob Storage";
  }
}
