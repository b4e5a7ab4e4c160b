package io.blockring.node.config;

import static io.blockring.node.config.Settings.check;

import io.blockring.client.flow.HostShare;
import io.blockring.client.units.ByteSize;
import java.util.function.IntUnaryOperator;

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
    return Math.max(cpu > 0 ? 1 : pool.leastUnlimited, pool.threads(processors()));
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
    REQUESTS("requests and fills (carriers of virtual threads)", "as many", 1, cpus -> cpus),
    BACKGROUND("warm-ups (nice carriers of virtual threads)", "half", 1, cpus -> cpus / 2),
    BLOCK_LOOPS("event loops of the block port", "half", 2, cpus -> cpus / 2),
    S3_LOOPS("event loops of the S3 port", "half", 2, cpus -> cpus / 2),
    /** The server has this many threads, and all its clients share as many again. */
    CONTROL_LOOPS("event loops of the control port", "a quarter, at most 8", 1, atMost(8)),
    /** These threads mostly wait for the device. With two, one long read blocks no other. */
    DISK_READS("reads of each disk", "half, 2 to 16", 4, cpus -> Math.clamp(cpus / 2, 2, 16)),
    DISK_WRITES("writes of each disk", "a quarter, at most 4", 2, atMost(4)),
    /** This is the JVM's pool. The node's own code uses it only for timeouts. */
    COMMON("the JVM's common pool", "a quarter, at most 8", 1, atMost(8));

    private final String work;
    private final String rule;

    /** The minimum without limits.cpu: a stream of blocks must not hold up small reads. */
    private final int leastUnlimited;

    private final IntUnaryOperator share;

    Pool(String work, String rule, int leastUnlimited, IntUnaryOperator share) {
      this.work = work;
      this.rule = rule;
      this.leastUnlimited = leastUnlimited;
      this.share = share;
    }

    /** Returns what the threads do, as the reference page says it. */
    public String work() {
      return work;
    }

    /** Returns the rule for the pool's size, as the reference page says it. */
    String rule() {
      return rule;
    }

    /** Threads for this number of processors, at least 1. */
    int threads(int processors) {
      return Math.max(1, share.applyAsInt(processors));
    }

    private static IntUnaryOperator atMost(int most) {
      return cpus -> Math.min(most, cpus / 4);
    }
  }
}
