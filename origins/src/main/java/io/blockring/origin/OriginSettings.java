package io.blockring.origin;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The settings of one origin. A wrong value is refused with a message that begins with its key. The
 * settings may be printed, because they show no secret.
 *
 * @param endpoint {@code http(s)://host[:port]}; empty for the provider's usual one
 * @param options the values of the providers' own keys
 * @param credentials {@code anonymous}, and the values of the providers' own keys of credentials
 * @param clusterMark supplies the text by which a cluster knows its requests: see {@link
 *     OwnCluster}
 */
public record OriginSettings(
    OriginLocation location,
    String endpoint,
    OriginOptions options,
    OriginOptions credentials,
    IdentityMode identityMode,
    OriginLimits limits,
    Supplier<String> clusterMark) {
  /** The mark of an origin outside a cluster. */
  public static final Supplier<String> NO_MARK = () -> "";

  public OriginSettings {
    requireEndpoint(endpoint, location.provider().isRegistry());
  }

  public static OriginSettings at(String url, String endpoint, Map<String, String> options) {
    return new OriginSettings(
            OriginLocation.parse(url),
            endpoint,
            new OriginOptions(options),
            OriginOptions.NONE,
            IdentityMode.AUTO,
            OriginLimits.DEFAULT,
            NO_MARK)
        .checked();
  }

  public OriginSettings withCredentials(OriginOptions other) {
    return new OriginSettings(
        location, endpoint, options, other, identityMode, limits, clusterMark);
  }

  public OriginSettings withIdentityMode(IdentityMode mode) {
    return new OriginSettings(location, endpoint, options, credentials, mode, limits, clusterMark)
        .checked();
  }

  public OriginSettings withLimits(OriginLimits other) {
    return new OriginSettings(
        location, endpoint, options, credentials, identityMode, other, clusterMark);
  }

  public OriginSettings withClusterMark(Supplier<String> mark) {
    return new OriginSettings(location, endpoint, options, credentials, identityMode, limits, mark);
  }

  private OriginSettings checked() {
    location.provider().check(this);
    return this;
  }

  /** Refuses a key that is set although this kind of origin has no use for it. */
  public void requireUnset(String key, boolean isUnset) {
    if (!isUnset) {
      throw new IllegalArgumentException(key + ": has no meaning for " + location);
    }
  }

  private static void requireEndpoint(String endpoint, boolean mayHavePath) {
    if (endpoint.isEmpty()) {
      return;
    }
    URI uri;
    try {
      uri = new URI(endpoint);
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException("endpoint: not an address: " + e.getReason(), e);
    }
    if (uri.getUserInfo() != null) {
      // The message does not repeat the endpoint, which holds a secret.
      throw new IllegalArgumentException("endpoint: must not carry a user or password");
    }
    String scheme = String.valueOf(uri.getScheme()).toLowerCase(Locale.ROOT);
    boolean isHttp = scheme.equals("http") || scheme.equals("https");
    boolean isHostAlone =
        uri.getHost() != null
            && (mayHavePath || uri.getPath().matches("/?"))
            && uri.getQuery() == null
            && uri.getFragment() == null;
    if (!isHttp || !isHostAlone) {
      throw new IllegalArgumentException(
          "endpoint: '%s' is not http(s)://host[:port]%s"
              .formatted(endpoint, mayHavePath ? "[/path]" : ""));
    }
  }
}
