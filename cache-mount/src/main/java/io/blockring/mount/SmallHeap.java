package io.blockring.mount;

import io.blockring.client.flow.PeriodicTask;
import java.time.Duration;

/**
 * Keeps the heap near the size of its live objects. The serial collector of Java 25 lets old
 * garbage, such as expired listings, grow up to {@code -Xmx}. A low {@code -Xmx} would instead end
 * a daemon with very many open files.
 */
final class SmallHeap {

  private static final Duration INTERVAL = Duration.ofMillis(500);

  /** This is twice the young generation, as the launcher sizes it. */
  private final long minGarbageBytes = Runtime.getRuntime().totalMemory() / 4 * 3;

  private long liveBytes = usedBytes();

  private SmallHeap() {}

  static void start() {
    PeriodicTask.onPlatformThread("small-heap", INTERVAL, new SmallHeap()::collectIfDue).start();
  }

  private void collectIfDue() {
    if (usedBytes() > liveBytes + Math.max(minGarbageBytes, liveBytes / 2)) {
      System.gc();
      liveBytes = usedBytes();
    }
  }

  private static long usedBytes() {
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}
