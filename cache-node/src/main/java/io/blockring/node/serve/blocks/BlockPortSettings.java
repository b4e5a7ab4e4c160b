package io.blockring.node.serve.blocks;

import io.blockring.client.peer.BlockWire;
import io.blockring.node.serve.http.HostNames;
import io.blockring.node.serve.http.HttpConnection;
import java.time.Duration;

/**
 * Limits of a {@link BlockPort}.
 *
 * @param eventLoops threads that serve all connections
 * @param maxConnections see {@link io.blockring.node.serve.http.ConnectionLimit}
 * @param idleTimeout a connection without a request is closed after this
 * @param headTimeout for a request's head from its first byte
 * @param stallTimeout a reader that takes no byte for this long is reset
 * @param permitTimeout a reader that takes less than 256 KiB in this time loses its {@link
 *     SendQueue} permit
 * @param drain how long {@link BlockPort#close} lets replies end
 * @param hostNames checked where readers show no credentials
 */
public record BlockPortSettings(
    int eventLoops,
    int maxConnections,
    Duration idleTimeout,
    Duration headTimeout,
    Duration stallTimeout,
    Duration permitTimeout,
    Duration drain,
    HostNames hostNames) {

  public static BlockPortSettings defaults() {
    return sizedFor(2, 4096, HostNames.PRIVATE_ONLY);
  }

  /** The default limits for this many event loops and connections. */
  public static BlockPortSettings sizedFor(int loops, int connections, HostNames hostNames) {
    return new BlockPortSettings(
        loops,
        connections,
        Duration.ofSeconds(60),
        Duration.ofSeconds(5),
        Duration.ofSeconds(30),
        Duration.ofMillis(250),
        Duration.ofSeconds(5),
        hostNames);
  }

  HttpConnection.Limits ofConnection() {
    return new HttpConnection.Limits(
        BlockWire.MAX_HEAD_BYTES, idleTimeout, headTimeout, stallTimeout);
  }
}
