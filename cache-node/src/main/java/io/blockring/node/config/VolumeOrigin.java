package io.blockring.node.config;

import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginLocation;
import io.blockring.origin.OriginSettings;
import java.time.Duration;

/**
 * One place that a volume reads from: a bucket, or a directory. A volume has two of these sections,
 * and a section without {@code url} is not there.
 */
public record VolumeOrigin(
    String url,
    String endpoint,
    String region,
    boolean pathStyle,
    boolean requesterPays,
    boolean unorderedListing,
    boolean upwardLinks,
    CredentialSettings credentials,
    int maxConcurrentRequests,
    Duration connectTimeout,
    Duration requestTimeout,
    Duration hedgeAfter) {

  public VolumeOrigin {
    if (url.isEmpty() && (pathStyle || !(endpoint + region).isEmpty())) {
      throw new IllegalArgumentException("url: is not set, but other keys of the place are");
    }
    try {
      // Refuses what could not be opened, before anybody writes it down.
      OriginSettings.at(url.isEmpty() ? "s3://any" : url)
          .withEndpoint(endpoint, region, false)
          .withLimits(limits(maxConcurrentRequests, connectTimeout, requestTimeout, hedgeAfter));
    } catch (IllegalArgumentException e) {
      String message = String.valueOf(e.getMessage());
      throw new IllegalArgumentException(
          message
              .replaceFirst("^location: ", "url: ")
              .replaceFirst("^firstByteTimeout: ", "requestTimeout: "),
          e);
    }
  }

  private static OriginLimits limits(
      int requests, Duration connect, Duration request, Duration hedgeAfter) {
    int attempts = OriginLimits.DEFAULT.maxAttempts();
    return new OriginLimits(requests, attempts, connect, request, request, hedgeAfter);
  }

  /** How requests reach the place. */
  public OriginSettings.Endpoint access() {
    return new OriginSettings.Endpoint(
        canonicalEndpoint(), region, pathStyle, requesterPays, unorderedListing);
  }

  /** Bounds of the requests to the place. */
  public OriginLimits limits() {
    return limits(maxConcurrentRequests, connectTimeout, requestTimeout, hedgeAfter);
  }

  /** Whether the volume has this place. */
  public boolean isGiven() {
    return !url.isEmpty();
  }

  /** Where the bytes are, in the one form in which places are compared. */
  public OriginLocation location() {
    return OriginLocation.parse(url);
  }

  /** The endpoint in the one form in which places are compared: without a slash at its end. */
  public String canonicalEndpoint() {
    return endpoint.replaceAll("/+$", "");
  }

  /**
   * Whether one of both may lie within the other: buckets of one name, whatever the endpoints, as
   * two endpoints may lead to one store.
   */
  boolean mayOverlap(VolumeOrigin other) {
    return isGiven()
        && other.isGiven()
        && location() instanceof OriginLocation.Bucket mine
        && other.location() instanceof OriginLocation.Bucket theirs
        && mine.bucket().equals(theirs.bucket())
        && (mine.prefix().startsWith(theirs.prefix()) || theirs.prefix().startsWith(mine.prefix()));
  }
}
