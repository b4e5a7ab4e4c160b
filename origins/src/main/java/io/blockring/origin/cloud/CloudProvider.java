package io.blockring.origin.cloud;

import io.blockring.origin.Copies;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLocation;
import io.blockring.origin.OriginProvider;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.remote.BucketCopies;
import io.blockring.origin.remote.BucketOrigin;
import io.blockring.origin.remote.CopyMark;
import java.util.List;

/** The provider of a kind of bucket, which takes writes and holds copies. */
public abstract class CloudProvider implements OriginProvider {
  private final String storeName;
  private final String urlForm;
  private final String bucketRegex;
  private final String bucketRule;

  protected CloudProvider(String storeName, String urlForm, String bucketRegex, String bucketRule) {
    this.storeName = storeName;
    this.urlForm = urlForm;
    this.bucketRegex = bucketRegex;
    this.bucketRule = bucketRule;
  }

  @Override
  public final String storeName() {
    return storeName;
  }

  @Override
  public final String urlForm() {
    return urlForm;
  }

  /** A prefix is a folder: {@code s3://b/prod} does not hold {@code production/x}. */
  @Override
  public final OriginLocation locate(String url) {
    String folder = url.endsWith("/") ? url : url + "/";
    // The parts are the scheme, an empty one, those of the bucket, and the prefix.
    List<String> parts = List.of(folder.split("/", urlForm.split("/").length));
    String bucket = String.join("/", parts.subList(2, parts.size() - 1));
    if (!bucket.matches(bucketRegex)) {
      throw new IllegalArgumentException("url: '" + bucket + "' is not " + bucketRule);
    }
    return new OriginLocation(folder, bucket, parts.getLast());
  }

  @Override
  public abstract BucketOrigin open(OriginSettings settings, OriginCounters counters);

  @Override
  public final Copies openCopies(
      OriginSettings settings, OriginSettings source, OriginCounters counters) {
    return new BucketCopies(
        open(settings.withLimits(settings.limits().unhedged()), counters),
        settings,
        CopyMark.ofSource(source.location(), source.endpoint()));
  }

  /** Refuses the settings that only S3 has. */
  @Override
  public void check(OriginSettings settings) {
    if (settings.identityMode() == IdentityMode.VERSION_ID) {
      throw new IllegalArgumentException(
          "identity: version-id has no meaning for "
              + settings.location()
              + ", where each write has an ETag of its own");
    }
    for (String key : List.of("encryption", "storageClass")) {
      settings.requireUnset(key, settings.options().text(key).isEmpty());
    }
  }

  @Override
  public final boolean takesWrites() {
    return true;
  }
}
