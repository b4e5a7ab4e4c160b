package io.blockring.origin.cloud;

import io.blockring.origin.Copies;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginProvider;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.remote.BucketCopies;
import io.blockring.origin.remote.BucketOrigin;
import io.blockring.origin.remote.CopyMark;
import java.util.List;

/** The provider of a kind of bucket, which takes writes and holds copies. */
public abstract class CloudProvider implements OriginProvider {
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
    settings.requireUnset("credentials.roleArn", settings.credentials().text("roleArn").isEmpty());
    for (String key : List.of("encryption", "kmsKey", "storageClass")) {
      settings.requireUnset(key, settings.options().text(key).isEmpty());
    }
  }

  @Override
  public final boolean takesWrites() {
    return true;
  }

  @Override
  public final boolean holdsCopies() {
    return true;
  }
}
