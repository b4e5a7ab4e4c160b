package io.blockring.origin;

/**
 * One kind of origin. A line in {@code META-INF/services} registers it. Its own settings and
 * credentials are the keys in the resources {@code settings.yaml} and {@code credentials.yaml} of
 * its package. Every node loads every provider, so only the methods that open something may touch
 * an SDK.
 *
 * <p>The checks throw an {@link IllegalArgumentException} whose message begins with the key.
 */
public interface OriginProvider {
  /** Returns an example such as {@code s3://bucket/prefix}. It names the provider's scheme. */
  String urlForm();

  /** Reads a URL that has this provider's scheme, without percent decoding. */
  OriginLocation locate(String url);

  /** Opens an origin without sending a request: each call finds out whether the origin exists. */
  Origin open(OriginSettings settings, OriginCounters counters);

  /** Opens an origin for a node's volume. Only a {@link Registry} needs the context. */
  default Origin open(OriginSettings settings, OriginCounters counters, OriginContext context) {
    return open(settings, counters);
  }

  /** Refuses settings that could not be opened. */
  default void check(OriginSettings settings) {}

  /**
   * Returns a text that two locations share only if equal settings find the same credentials for
   * both.
   */
  default String credentialScope(OriginLocation location) {
    return urlForm();
  }

  /** Refuses a location that this host lacks, before a declared volume is opened. */
  default void requirePresent(OriginLocation location) {}

  /** Returns whether a location leads out of an allowed URL although its text lies below it. */
  default boolean escapes(OriginLocation location, String allowedUrl) {
    return false;
  }

  /** Returns what messages call the store when no endpoint is set. */
  default String storeName() {
    return urlForm();
  }

  /** Returns whether its origins are a {@link Registry}. */
  default boolean isRegistry() {
    return false;
  }

  /** Returns whether a volume of this kind may be writable, and {@link #openCopies} works. */
  default boolean takesWrites() {
    return false;
  }

  /** Opens a location as the home of the source's copies, without sending a request. */
  default Copies openCopies(
      OriginSettings settings, OriginSettings source, OriginCounters counters) {
    throw new IllegalArgumentException("url: " + settings.location() + " cannot hold copies");
  }

  /** Starts the threads that this kind's origins share, and runs a task on each. */
  default void startThreads(Runnable first) {}
}
