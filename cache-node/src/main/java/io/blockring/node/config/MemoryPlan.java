package io.blockring.node.config;

import io.blockring.client.units.ByteSize;

/**
 * How the memory that a node may take is divided: heap, kept blocks, bytes in flight, and the rest
 * of the JVM. The plan is made before anything is allocated, so that a node that cannot live within
 * its limit says so at its start and is not killed under load.
 *
 * @param keptBytes of blocks kept in memory
 * @param inFlightBytes of fills and replies
 */
public record MemoryPlan(long keptBytes, long inFlightBytes) {
  /** Code, classes, threads, and buffers of connections. */
  static final long JVM_BYTES = 160L << 20;

  private static final long MIB = 1L << 20;
  private static final long MAX_SHARE = 256 * MIB;

  /** Four of the largest blocks. */
  private static final long MIN_IN_FLIGHT = 16 * MIB;

  /**
   * Divides the memory.
   *
   * @param hostBytes what the host, or the container, has
   * @param heapBytes the JVM's maximum
   * @throws StartException when it does not fit; the message has the arithmetic
   */
  public static MemoryPlan divide(
      LimitSettings limits, NodeSettings.Memory memory, long hostBytes, long heapBytes)
      throws StartException {
    // A quarter is left to the page cache, where a node's blocks are served from.
    long most = Math.min(hostBytes / 4 * 3, heapBytes + JVM_BYTES + 2 * MAX_SHARE);
    long limit = limits.memory().bytes(hostBytes, most);
    long left = limit - heapBytes - JVM_BYTES;
    // Each gets half of what is left. If one is set, the other gets all that it leaves.
    long half = left - memory.size().bytes(limit, left / 2);
    long inFlight = limits.bytesInFlight().bytes(limit, Math.clamp(half, MIN_IN_FLIGHT, MAX_SHARE));
    long kept = memory.size().bytes(limit, Math.clamp(left - inFlight, 0, MAX_SHARE));
    if (inFlight < MIN_IN_FLIGHT) {
      throw new StartException(
          "limits.bytesInFlight %s is below %s"
              .formatted(new ByteSize(inFlight), new ByteSize(MIN_IN_FLIGHT)));
    }
    if (inFlight + kept > left) {
      throw new StartException(
          ("limits.memory %s is too little: heap %s (-Xmx, in BLOCKRING_JAVA_OPTIONS) + %s for the"
                  + " rest of the JVM + memory.size %s + limits.bytesInFlight %s = %s")
              .formatted(
                  mib(limit),
                  mib(heapBytes),
                  mib(JVM_BYTES),
                  mib(kept),
                  mib(inFlight),
                  mib(heapBytes + JVM_BYTES + kept + inFlight)));
    }
    return new MemoryPlan(kept, inFlight);
  }

  /** All that a node with this heap may take. */
  public long totalBytes(long heapBytes) {
    return heapBytes + JVM_BYTES + keptBytes + inFlightBytes;
  }

  private static String mib(long bytes) {
    return new ByteSize(bytes / MIB * MIB).toString();
  }
}
