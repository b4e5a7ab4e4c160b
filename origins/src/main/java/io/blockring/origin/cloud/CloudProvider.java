package io.blockring.origin.cloud;

import io.blockring.origin.Copies;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginProvider;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.remote.CopyMark;
import java.util.List;

/** The provider of a {@link CloudStore}. */
public abstract class CloudProvider implements OriginProvider {
  /** Opens connections without sending a request. */
  protected abstract CloudStore connect(OriginSettings settings);

  @Override
  public final Origin open(OriginSettings settings, OriginCounters counters) {
    return new CloudOrigin(this, settings, counters);
  }

  @Override
  public final Copies openCopies(
      OriginSettings settings, OriginSettings source, OriginCounters counters) {
    return new CloudCopies(
        new CloudOrigin(this, settings.withLimits(settings.limits().unhedged()), counters),
        CopyMark.ofSource(source.location(), source.endpoint()));
  }

  @Override
  public final void check(OriginSettings settings) {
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
