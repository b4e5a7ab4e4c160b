package io.blockring.client.flow;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.OperatingSystemMXBean;
import com.sun.management.VMOption;
import java.lang.management.ManagementFactory;

/**
 * The part of its host that a node, a mount or a client takes by default: a quarter of the
 * processors, and 1/256 of the memory for blocks in flight. A small host gives more than that. All
 * limits that depend on the host's size derive from these two figures. The launcher sizes the heap.
 * See docs/operate/limits.md and ADR 0059.
 *
 * @param hostProcessors the processors of the host, or of the container
 * @param hostBytes the memory of the host, or of the container
 */
public record HostShare(int hostProcessors, long hostBytes) {
  /** Up to this many processors are all used. The base values of {@link #scale} fit this many. */
  public static final int BASE_PROCESSORS = 8;

  /** The bytes in flight on a host with up to 64 GiB. */
  public static final long BASE_BUFFER_BYTES = 256L << 20;

  /** 1,024 blocks of 4 MiB fill a link of 350 Gb/s from a bucket that is 50 ms away. */
  private static final long MAX_BUFFER_BYTES = 4L << 30;

  private static final long BLOCK_BYTES = 4L << 20;
  private static final HostShare CURRENT =
      new HostShare(Runtime.getRuntime().availableProcessors(), visibleBytes());

  /**
   * Returns the share of what this JVM saw at its start. The JVM follows a container's limits, and
   * the flags {@code -XX:ActiveProcessorCount} and {@code -XX:MaxRAM}.
   */
  public static HostShare current() {
    return CURRENT;
  }

  private static long visibleBytes() {
    try {
      VMOption told =
          ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class).getVMOption("MaxRAM");
      if (told.getOrigin() != VMOption.Origin.DEFAULT) {
        return Long.parseLong(told.getValue());
      }
    } catch (IllegalArgumentException e) {
      // An application's JVM need not have this flag.
    }
    return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
  }

  /**
   * Returns the processors to size pools for. Threads need memory, so beyond the first 8 there is
   * at most one for each GiB.
   */
  public int processors() {
    long share = Math.min(hostProcessors / 4, hostBytes >> 30);
    return (int) Math.min(hostProcessors, Math.max(BASE_PROCESSORS, share));
  }

  /** Returns the bytes for blocks in flight, from 256 MiB to 4 GiB, in whole blocks. */
  public long bufferBytes() {
    long share = hostBytes / 256 / BLOCK_BYTES * BLOCK_BYTES;
    return Math.clamp(share, BASE_BUFFER_BYTES, MAX_BUFFER_BYTES);
  }

  /** Grows a limit that fits 8 processors in proportion to the processors. It never shrinks. */
  public static int scale(int base, int processors) {
    return Math.clamp((long) base * processors / BASE_PROCESSORS, base, Integer.MAX_VALUE);
  }

  /** Returns how many requests keep this many bytes in flight, from 64 to 10,000. */
  public static int requests(long bufferBytes) {
    return Math.clamp(bufferBytes / BLOCK_BYTES, 64, 10_000);
  }
}
