package io.blockring.node.config;

import static io.blockring.node.config.Settings.check;

import io.blockring.client.flow.HostShare;
import io.blockring.client.units.ByteSize;

/** Section {@code limits}: what this node may take from its host. */
public record LimitSettings(
    Amount memory, Amount bytesInFlight, int cpu, int connections, ByteSize metadata) {
  /** The limit of the S3 port with up to 8 processors. */
  public static final int BASE_S3_CONNECTIONS = 1024;

  /** The limit of the admin port. No setting changes it. */
  public static final int ADMIN_CONNECTIONS = 256;

  /** Beyond its limit, a port has this much room for connections that have not logged in yet. */
  public static final int PENDING_CONNECTIONS = 64;

  /** A port pauses accepting while this many displaced connections still hold a descriptor. */
  public static final int CLOSING_CONNECTIONS = 32;

  public LimitSettings {
    check(cpu >= 0, "cpu", cpu, "at least 0");
    check(connections >= 1, "connections", connections, "at least 1");
  }

  /** Returns how many file descriptors the four ports hold under a flood. */
  long portDescriptors() {
    long beyondLimit = PENDING_CONNECTIONS + CLOSING_CONNECTIONS;
    return 2L * connections + s3Connections() + ADMIN_CONNECTIONS + 4 * beyondLimit;
  }

  /** Returns the limit of the S3 port. It grows with the processors, up to {@code connections}. */
  public int s3Connections() {
    int scaled = HostShare.scale(BASE_S3_CONNECTIONS, processors());
    return Math.max(BASE_S3_CONNECTIONS, Math.min(scaled, connections));
  }

  /** How many threads a pool has. */
  public int threads(Pool pool) {
    int cpus = processors();
    int least = cpu > 0 ? 1 : 2; // A stream of blocks must not hold up small reads.
    return switch (pool) {
      case REQUESTS -> cpus;
      case BACKGROUND -> Math.max(1, cpus / 2);
      case BLOCK_LOOPS, S3_LOOPS -> Math.max(least, cpus / 2);
      case CONTROL_LOOPS, COMMON -> Math.clamp(cpus / 4, 1, 8);
      case DISK_READS -> Math.clamp(cpus / 2, 2 * least, 16);
      case DISK_WRITES -> Math.clamp(cpus / 4, least, 4);
    };
  }

  /** Processors to size pools for, at least 1. */
  public int processors() {
    return processors(HostShare.current());
  }

  /** A set {@code memory} bounds the threads as a container of that size would. */
  public int processors(HostShare host) {
    long bytes = memory.bytes(host.hostBytes(), host.hostBytes());
    return cpu > 0 ? cpu : new HostShare(host.hostProcessors(), bytes).processors();
  }

  /**
   * What a node divides its processors over. Every pool whose threads compute or move bytes is
   * here. {@link LimitSettings#threads} says how many threads a pool has.
   */
  public enum Pool {
    REQUESTS,
    BACKGROUND,
    BLOCK_LOOPS,
    S3_LOOPS,
    /** The server has this many threads, and all its clients share as many again. */
    CONTROL_LOOPS,
    /** These threads mostly wait for the device. With two, one long read blocks no other. */
    DISK_READS,
    DISK_WRITES,
    /** This is the JVM's pool. The node's own code uses it only for timeouts. */
    COMMON
  }
}
