package io.blockring.node.serve.s3;

import io.blockring.node.config.LimitSettings;
import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.serve.http.ConnectionLimit;
import io.blockring.node.serve.http.HostNames;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.node.serve.http.RequestRunner;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * How the S3 endpoint serves.
 *
 * @param keys who may read what, as it is now; without any, requests are not authenticated and the
 *     endpoint stays on loopback unless {@code isInsecure}
 * @param isInsecure whether to serve beyond loopback without keys
 * @param domain where {@code <volume>.<domain>} is a virtual host, without a port; empty for path
 *     style only
 * @param region what HeadBucket and GetBucketLocation say; signatures of any region are accepted
 * @param hostNames checked while there are no keys
 * @param isOwnMark knows the marks of this cluster's requests to its origins
 */
public record S3Settings(
    Supplier<ApiKeys> keys,
    boolean isInsecure,
    String domain,
    String region,
    HostNames hostNames,
    Predicate<String> isOwnMark,
    Limits limits) {

  /**
   * The limits of the endpoint. See also {@link RequestRunner.Limits}.
   *
   * @param maxConnections see {@link ConnectionLimit}
   * @param maxRequests reads that may run on threads concurrently; each holds at most 512 KiB of
   *     send buffers
   * @param maxHeaderBytes the limit for the request line and all headers together
   * @param eventLoops threads that move bytes between buffers and sockets
   * @param sendBufferBytes see {@link io.blockring.node.serve.http.HttpPort}
   */
  public record Limits(
      int maxConnections,
      int maxRequests,
      Duration queueTimeout,
      int maxHeaderBytes,
      Duration requestDeadline,
      Duration stallDeadline,
      int eventLoops,
      int sendBufferBytes)
      implements RequestRunner.Limits {

    private static final Duration HEAD_TIMEOUT = Duration.ofSeconds(30);

    /** Longer than the 60 s after which SDKs and load balancers drop an idle connection. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(75);

    /** Returns the limits of each connection. */
    public HttpConnection.Limits ofConnection() {
      return new HttpConnection.Limits(maxHeaderBytes, IDLE_TIMEOUT, HEAD_TIMEOUT, stallDeadline);
    }

    /** Returns the limits of a node with these settings. */
    public static Limits of(LimitSettings node) {
      return of(node.threads(LimitSettings.Pool.S3_LOOPS), node.s3Connections());
    }

    /** Returns the limits of a node with up to 8 processors. */
    public static Limits of(int eventLoops) {
      return of(eventLoops, LimitSettings.BASE_S3_CONNECTIONS);
    }

    private static Limits of(int eventLoops, int connections) {
      return new Limits(
          connections,
          connections / 4,
          Duration.ofSeconds(30),
          16 * 1024,
          Duration.ofSeconds(30),
          Duration.ofSeconds(30),
          eventLoops,
          256 * 1024);
    }
  }
}
