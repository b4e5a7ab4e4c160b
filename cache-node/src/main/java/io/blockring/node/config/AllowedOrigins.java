package io.blockring.node.config;

import io.blockring.origin.OriginLocation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The places that an operator's key can make a node read, by a declared volume. Only the node's own
 * settings widen them.
 *
 * @param own the settings without declared volumes
 */
public record AllowedOrigins(NodeSettings own) {
  /** Returns why the node does not read this place, or null when it does. */
  public @Nullable String refusal(VolumeOrigin place) {
    List<String> origins = own.security().declaredOrigins();
    if (origins.stream().noneMatch(allowed -> isBelow(place.location(), allowed))) {
      return "%s is not below any of this node's security.declaredOrigins, which are %s"
          .formatted(place.location(), origins);
    }
    String endpoint = place.canonicalEndpoint();
    boolean isAllowed =
        endpoint.isEmpty()
            || origins.contains(endpoint)
            || origins.contains(endpoint + "/")
            || isUsedByOwnVolume(place);
    if (isAllowed) {
      return null;
    }
    try {
      place.credentials().resolve(own);
    } catch (IllegalArgumentException unknownEntry) {
      return unknownEntry.getMessage(); // A misspelt entry must not invite a wider setting.
    }
    return ("endpoint %s is not among this node's security.declaredOrigins, which are %s,"
            + " and no volume of its settings sends these credentials there")
        .formatted(endpoint, origins);
  }

  /** A volume of somebody's public store must not lead the node's session token there. */
  private boolean isUsedByOwnVolume(VolumeOrigin asked) {
    return own.volumes().values().stream()
        .flatMap(volume -> volume.places().stream())
        .filter(place -> place.canonicalEndpoint().equals(asked.canonicalEndpoint()))
        .anyMatch(place -> asked.credentials().anonymous() || sendSameCredentials(asked, place));
  }

  /** The same empty settings give a token of AWS to one origin, and Google's to another. */
  private static boolean sendSameCredentials(VolumeOrigin one, VolumeOrigin other) {
    return one.credentials().equals(other.credentials())
        && scope(one.location()).equals(scope(other.location()));
  }

  private static String scope(OriginLocation location) {
    return location.provider().credentialScope(location);
  }

  private static boolean isBelow(OriginLocation location, String allowed) {
    String place = location + "/";
    // Some stores resolve "..", which would lead into another bucket.
    return place.startsWith(allowed.endsWith("/") ? allowed : allowed + "/")
        && !place.contains("/../")
        && !location.provider().escapes(location, allowed);
  }
}
