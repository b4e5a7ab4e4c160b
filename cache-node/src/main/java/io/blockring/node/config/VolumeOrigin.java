package io.blockring.node.config;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import io.blockring.client.flow.HostShare;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginLocation;
import io.blockring.origin.OriginSettings;
import java.time.Duration;
import java.util.Map;

/**
 * One origin that a volume reads from. A volume has two such sections, and one without a {@code
 * url} is absent.
 *
 * @param options the values of the keys that the providers of origins bring
 */
public record VolumeOrigin(
    String url,
    String endpoint,
    CredentialSettings credentials,
    Duration requestTimeout,
    Duration hedgeAfter,
    @JsonAnySetter Map<String, String> options) {

  public VolumeOrigin {
    boolean hasOption = options.values().stream().anyMatch(value -> !value.matches("|false"));
    if (url.isEmpty() && (hasOption || !endpoint.isEmpty())) {
      throw new IllegalArgumentException("url: is not set, but other keys of the place are");
    }
    // This refuses what could not be opened, before anybody writes it down.
    if (!url.isEmpty()) {
      var _ = OriginSettings.at(url, endpoint, options);
    }
    var _ = limits(1, requestTimeout, hedgeAfter);
  }

  private static OriginLimits limits(int requests, Duration request, Duration hedgeAfter) {
    OriginLimits.requireTimeout("requestTimeout", request);
    Duration connect = Duration.ofSeconds(Math.max(3, request.toSeconds() / 10));
    int attempts = OriginLimits.DEFAULT.maxAttempts();
    return new OriginLimits(requests, attempts, connect, request, request, hedgeAfter);
  }

  /**
   * Returns how a node reaches this origin for a volume.
   *
   * @throws IllegalArgumentException when the node lacks the credentials, or the provider refuses
   */
  public OriginSettings settings(NodeSettings node, VolumeSettings volume) {
    return OriginSettings.at(url, canonicalEndpoint(), options)
        .withCredentials(credentials.resolve(node).forProvider())
        .withIdentityMode(volume.identity())
        .withLimits(limits(requests(node), requestTimeout, hedgeAfter));
  }

  /** Returns how many requests a node sends to this origin at the same time. */
  public int requests(NodeSettings node) {
    // Each request to a directory takes a platform thread.
    return location().url().startsWith("file:")
        ? HostShare.scale(OriginLimits.DEFAULT.maxConcurrentRequests(), node.limits().processors())
        : HostShare.requests(MemoryPlan.of(node).inFlightBytes());
  }

  /** Returns whether the volume has this origin. */
  public boolean isGiven() {
    return !url.isEmpty();
  }

  /** Returns where the bytes are, in the form in which origins are compared. */
  public OriginLocation location() {
    return OriginLocation.parse(url);
  }

  /** Returns the endpoint in the form in which origins are compared: without a final slash. */
  public String canonicalEndpoint() {
    return endpoint.replaceAll("/+$", "");
  }
}
