package io.blockring.mount;

import java.time.Duration;

/**
 * Keeps the heap near the size of its live objects. The serial collector of Java 25 lets old
 * garbage, such as expired listings, grow up to {@code -Xmx}. A low {@code -Xmx} would instead end
 * a daemon with very many open files.
 */
final class SmallHeap {
  private static final long MIN_GARBAGE_BYTES = 24 << 20;
  private static final Duration INTERVAL = Duration.ofMillis(500);

  private SmallHeap() {}

  static void start() {
    Thread.ofPlatform().name("small-heap").daemon().start(SmallHeap::watch);
  }

  private static void watch() {
    long live = usedBytes();
    try {
      while (true) {
        Thread.sleep(INTERVAL);
        if (usedBytes() > live + Math.max(MIN_GARBAGE_BYTES, live / 2)) {
          System.gc();
          live = usedBytes();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static long usedBytes() {
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}
