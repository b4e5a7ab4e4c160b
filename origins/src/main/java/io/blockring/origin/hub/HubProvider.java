package io.blockring.origin.hub;

import io.blockring.origin.IdentityMode;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginContext;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLocation;
import io.blockring.origin.OriginProvider;
import io.blockring.origin.OriginSettings;

/** Provides {@code hf://}: the Hugging Face Hub, and the servers that speak its protocol. */
public final class HubProvider implements OriginProvider {
  private static final String URL = "hf://";

  @Override
  public boolean isRegistry() {
    return true;
  }

  @Override
  public String urlForm() {
    return URL;
  }

  @Override
  public OriginLocation locate(String url) {
    if (!url.equals(URL)) {
      throw new IllegalArgumentException(
          "url: '%s' is not hf:// alone; the key repositories chooses what may be read"
              .formatted(url));
    }
    return new OriginLocation(URL, "", "");
  }

  @Override
  public Origin open(OriginSettings settings, OriginCounters counters) {
    return open(settings, counters, OriginContext.ALONE);
  }

  @Override
  public Origin open(OriginSettings settings, OriginCounters counters, OriginContext context) {
    return new HubOrigin(settings, counters, context);
  }

  @Override
  public void check(OriginSettings settings) {
    var _ = AllowList.parse(settings.options().text("repositories"));
    settings.requireUnset("identity", settings.identityMode() == IdentityMode.AUTO);
  }

  @Override
  public String storeName() {
    return "the Hugging Face Hub";
  }
}
