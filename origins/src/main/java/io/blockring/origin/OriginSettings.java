package io.blockring.origin;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * One volume's origin, as its settings give it. Wrong values are refused with a message that starts
 * with the setting's key. Holds no secrets and may be printed.
 *
 * @param assumeRoleArn a role to take with the credentials; empty for none
 * @param followsUpwardLinks whether a symbolic link in a directory may leave its own folder
 */
public record OriginSettings(
    OriginLocation location,
    Endpoint endpoint,
    IdentityMode identityMode,
    OriginCredentials credentials,
    String assumeRoleArn,
    OriginLimits limits,
    boolean followsUpwardLinks) {

  private static final Pattern ROLE = Pattern.compile("(arn:[^\\s]{1,2000})?");

  public OriginSettings {
    if (!ROLE.matcher(assumeRoleArn).matches()) {
      throw new IllegalArgumentException(
          "assumeRoleArn: '" + assumeRoleArn + "' does not look like arn:aws:iam::…:role/…");
    }
    if (location instanceof OriginLocation.Directory) {
      requireUnset("endpoint", endpoint.url().isEmpty(), location);
      requireUnset("region", endpoint.region().isEmpty(), location);
      requireUnset("assumeRoleArn", assumeRoleArn.isEmpty(), location);
      requireUnset(
          "identity",
          identityMode == IdentityMode.AUTO || identityMode == IdentityMode.NONE,
          location);
    }
  }

  /** This place with every default. */
  public static OriginSettings at(String location) {
    return new OriginSettings(
        OriginLocation.parse(location),
        new Endpoint("", "", false, false, false),
        IdentityMode.AUTO,
        new OriginCredentials.DefaultChain(),
        "",
        OriginLimits.DEFAULT,
        false);
  }

  public OriginSettings withEndpoint(String url, String region, boolean isPathStyle) {
    Endpoint other =
        new Endpoint(url, region, isPathStyle, endpoint.isRequesterPays(), endpoint.isUnordered());
    return new OriginSettings(
        location, other, identityMode, credentials, assumeRoleArn, limits, followsUpwardLinks);
  }

  public OriginSettings withIdentityMode(IdentityMode mode) {
    return new OriginSettings(
        location, endpoint, mode, credentials, assumeRoleArn, limits, followsUpwardLinks);
  }

  /**
   * @param newAssumeRoleArn empty for none
   */
  public OriginSettings withCredentials(OriginCredentials source, String newAssumeRoleArn) {
    return new OriginSettings(
        location, endpoint, identityMode, source, newAssumeRoleArn, limits, followsUpwardLinks);
  }

  public OriginSettings withLimits(OriginLimits newLimits) {
    return new OriginSettings(
        location,
        endpoint,
        identityMode,
        credentials,
        assumeRoleArn,
        newLimits,
        followsUpwardLinks);
  }

  private static void requireUnset(String key, boolean isUnset, OriginLocation directory) {
    if (!isUnset) {
      throw new IllegalArgumentException(key + ": has no meaning for " + directory);
    }
  }

  /**
   * How requests reach a bucket.
   *
   * @param url {@code http(s)://host[:port]}; empty for Amazon's own
   * @param region of the bucket and of signatures; empty: {@code us-east-1} with a URL, else what
   *     the environment, profile or instance says
   * @param isPathStyle the bucket is named in the path instead of the host
   * @param isRequesterPays every request agrees to be charged to the account that signs it
   * @param isUnordered the bucket is known not to list in key order
   */
  public record Endpoint(
      String url,
      String region,
      boolean isPathStyle,
      boolean isRequesterPays,
      boolean isUnordered) {
    public Endpoint {
      requireEndpoint(url);
      if (!region.matches("[A-Za-z0-9-]{0,64}")) {
        throw new IllegalArgumentException(
            "region: '" + region + "' is not a region (at most 64 letters, digits, dashes)");
      }
    }
  }

  private static void requireEndpoint(String endpoint) {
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
      // Not repeated in the message: it may be a secret.
      throw new IllegalArgumentException("endpoint: must not carry a user or password");
    }
    String scheme = String.valueOf(uri.getScheme()).toLowerCase(Locale.ROOT);
    boolean isHttp = scheme.equals("http") || scheme.equals("https");
    boolean isHostAlone =
        uri.getHost() != null
            && uri.getPath().matches("/?")
            && uri.getQuery() == null
            && uri.getFragment() == null;
    if (!isHttp || !isHostAlone) {
      throw new IllegalArgumentException(
          "endpoint: '" + endpoint + "' is not http(s)://host[:port]");
    }
  }
}
