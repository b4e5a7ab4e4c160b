package io.blockring.node.config;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import io.blockring.client.flow.HostShare;
import io.blockring.client.units.ByteSize;
import java.lang.management.ManagementFactory;

/**
 * How the memory that a node may take is divided, in bytes. The plan is made before anything is
 * allocated, so that a node that cannot live within its limit says so at its start and is not
 * killed under load. Each part is taken only when it is used.
 *
 * @param limitBytes what all parts together may take
 * @param heapBytes the heap that the node counts on
 * @param jvmBytes code, classes, threads, and buffers of connections
 * @param keptBytes blocks that are kept in memory
 * @param inFlightBytes buffers of fills and replies
 */
public record MemoryPlan(
    long limitBytes, long heapBytes, long jvmBytes, long keptBytes, long inFlightBytes) {
  private static final long MIB = 1L << 20;
  private static final int BASE_JVM_MIB = 160;

  /** A limit does not cut the heap below this. */
  private static final long BASE_HEAP = 384 * MIB;

  /** The heap that a busy node needs besides its index. */
  private static final long WORKING_HEAP = 96 * MIB;

  /** Four of the largest blocks. */
  private static final long MIN_IN_FLIGHT = 16 * MIB;

  /** Divides the memory of this process. The plan may not fit: see {@link #requireFit}. */
  public static MemoryPlan of(NodeSettings settings) {
    VMOption maxHeap =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
            .getVMOption("MaxHeapSize");
    return divide(
        settings.limits(),
        settings.memory(),
        HostShare.current(),
        Runtime.getRuntime().maxMemory(),
        maxHeap.getOrigin() != VMOption.Origin.ERGONOMIC);
  }

  /**
   * @param isHeapGiven whether the operator chose the maximal heap. Otherwise it follows the host,
   *     and only a quarter of a set {@code limits.memory} counts for it
   */
  static MemoryPlan divide(
      LimitSettings limits,
      NodeSettings.Memory memory,
      HostShare host,
      long maxHeapBytes,
      boolean isHeapGiven) {
    // A quarter is left to the page cache, where a node's blocks are served from.
    long limit = limits.memory().bytes(host.hostBytes(), host.hostBytes() / 4 * 3);
    boolean isAuto = limits.memory().unit() == Amount.Unit.AUTO;
    long heap =
        isAuto || isHeapGiven
            ? maxHeapBytes
            : Math.min(maxHeapBytes, Math.max(BASE_HEAP, limit / 4));
    int processors = Math.min(host.processors(), limits.processors(host));
    long jvm = HostShare.scale(BASE_JVM_MIB, processors) * MIB;
    long share = host.bufferBytes();
    // Without a set limit, a percentage is of what the node would take by default.
    long whole = isAuto ? Math.min(limit, heap + jvm + 2 * share) : limit;
    long left = limit - heap - jvm;
    // Each gets half of what is left. If one is set, the other gets all that it leaves.
    long half = left - memory.size().bytes(whole, left / 2);
    long inFlight = limits.bytesInFlight().bytes(whole, Math.clamp(half, MIN_IN_FLIGHT, share));
    long kept = memory.size().bytes(whole, Math.clamp(left - inFlight, 0, share));
    return new MemoryPlan(limit, heap, jvm, kept, inFlight);
  }

  /**
   * Returns this plan if the node can live with it.
   *
   * @throws StartException when it does not fit; the message has the arithmetic
   */
  public MemoryPlan requireFit() throws StartException {
    if (inFlightBytes < MIN_IN_FLIGHT) {
      throw new StartException(
          "limits.bytesInFlight %s is below %s"
              .formatted(new ByteSize(inFlightBytes), new ByteSize(MIN_IN_FLIGHT)));
    }
    if (totalBytes() > limitBytes) {
      throw new StartException(
          ("limits.memory %s is too little: heap %s (-Xmx, in BLOCKRING_JAVA_OPTIONS) + %s for the"
                  + " rest of the JVM + memory.size %s + limits.bytesInFlight %s = %s")
              .formatted(
                  mib(limitBytes),
                  mib(heapBytes),
                  mib(jvmBytes),
                  mib(keptBytes),
                  mib(inFlightBytes),
                  mib(totalBytes())));
    }
    return this;
  }

  /** Returns what the block index may take: half of the heap, and less of a very small one. */
  public long indexBytes() {
    return Math.clamp(heapBytes - WORKING_HEAP, heapBytes / 8, heapBytes / 2);
  }

  /** Returns all that the node may take. */
  public long totalBytes() {
    return heapBytes + jvmBytes + keptBytes + inFlightBytes;
  }

  private static String mib(long bytes) {
    return new ByteSize(bytes / MIB * MIB).toString();
  }
}
