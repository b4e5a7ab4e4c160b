package io.blockring.node.serve.http;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.epoll.Epoll;
import java.time.Duration;

/**
 * The threads and the limits of an {@link HttpPort}.
 *
 * @param maxConnections see {@link ConnectionLimit}
 * @param maxRequests the size of the port's pool: reads on threads, or whole blocks under way
 * @param queueTimeout how long a request waits for that pool
 * @param requestDeadline how long an open may take, and a read without a byte from any tier
 * @param idleTimeout between two requests
 * @param headTimeout from a head's first byte to its last
 * @param stallDeadline without a byte of a reply taken, or a step of a body sent
 * @param sendBufferBytes see {@link HttpPort#boundUnsent}
 * @param hostNames checked where readers show no credentials
 */
public record PortSettings(
    int eventLoops,
    int maxConnections,
    int maxRequests,
    Duration queueTimeout,
    Duration requestDeadline,
    Duration idleTimeout,
    Duration headTimeout,
    Duration stallDeadline,
    int sendBufferBytes,
    HostNames hostNames,
    boolean isEpoll,
    ByteBufAllocator allocator) {
  private static final Duration SHORT = Duration.ofSeconds(5);
  private static final Duration LONG = Duration.ofSeconds(30);

  /** Longer than the 60 s after which SDKs and load balancers drop an idle connection. */
  private static final Duration IDLE = Duration.ofSeconds(75);

  public static PortSettings ofBlocks(int loops, int connections, HostNames hostNames) {
    return of(loops, connections, Math.max(16, 4 * loops), SHORT, hostNames);
  }

  /** Returns the settings of the S3 port and of the Hub's. */
  public static PortSettings ofObjects(int loops, int connections, HostNames hostNames) {
    return of(loops, connections, connections / 4, LONG, hostNames);
  }

  private static PortSettings of(
      int loops, int connections, int requests, Duration patience, HostNames hostNames) {
    return new PortSettings(
        loops,
        connections,
        requests,
        patience,
        LONG,
        IDLE,
        patience,
        LONG,
        256 * 1024,
        hostNames,
        Epoll.isAvailable(),
        PooledByteBufAllocator.DEFAULT);
  }
}
