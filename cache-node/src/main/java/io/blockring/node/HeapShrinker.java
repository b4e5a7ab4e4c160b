package io.blockring.node;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.blockring.client.flow.PeriodicTask;
import java.lang.management.ManagementFactory;
import java.time.Duration;

/**
 * Gives the host back the heap that a burst of work, such as an import, has made grow. G1 shrinks
 * the heap only in a marking cycle. A large and nearly empty heap causes none, and G1's own
 * periodic cycle waits for an idle process. So this task asks for one while the heap is well above
 * its initial size.
 */
final class HeapShrinker {
  private static final Duration INTERVAL = Duration.ofSeconds(20);

  private HeapShrinker() {}

  /** Does nothing in a JVM whose explicit collections would stop all threads. */
  static void start() {
    PeriodicTask.onPlatformThread("heap-shrinker", INTERVAL, HeapShrinker::collectIfGrown).start();
  }

  private static void collectIfGrown() {
    var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    long initialBytes = Long.parseLong(jvm.getVMOption("InitialHeapSize").getValue());
    if (Runtime.getRuntime().totalMemory() > initialBytes + initialBytes / 4
        && Boolean.parseBoolean(jvm.getVMOption("UseG1GC").getValue())
        && Boolean.parseBoolean(jvm.getVMOption("ExplicitGCInvokesConcurrent").getValue())) {
      System.gc();
    }
  }
}
