package io.blockring.node.config;

import io.blockring.client.host.NetworkLink;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The bytes a second at which a node gives blocks away, by {@code handoff.rate}. The host's limit
 * is what its disks read or its network link carries, whichever is less. {@code auto} is half of
 * that limit, so that readers keep the other half.
 */
public final class HandoffRate {
  /** A disk does not say how fast it is. NVMe drives for servers read at least this much. */
  private static final long DISK_BYTES_PER_SECOND = 2L << 30;

  private static final long BYTES_PER_MEGABIT = 125_000;

  private HandoffRate() {}

  /** Returns the rate of the node with these settings on this host. */
  public static long of(NodeSettings settings) {
    return of(
        settings.handoff().rate(),
        settings.store().disksOr(settings.node()).size(),
        link(settings.advertisedHost()));
  }

  /**
   * @param link the folder in which Linux describes the network link, or null if it is unknown
   */
  static long of(Amount rate, int disks, @Nullable Path link) {
    long limit = disks * DISK_BYTES_PER_SECOND;
    long megabits = link == null ? 0 : new NetworkLink(link).megabits();
    if (megabits > 0) {
      limit = Math.min(limit, megabits * BYTES_PER_MEGABIT);
    }
    return rate.bytes(limit, limit / 2);
  }

  private static @Nullable Path link(String host) {
    try {
      NetworkInterface link = NetworkInterface.getByInetAddress(InetAddress.getByName(host));
      return link == null ? null : Path.of("/sys/class/net", link.getName());
    } catch (IOException e) {
      return null;
    }
  }
}
