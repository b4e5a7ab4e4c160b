package io.blockring.benchmarks.ring;

import io.blockring.ring.Ring;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/**
 * CPU time of this thread, the least of several runs: wall time on a shared machine measures the
 * neighbours.
 */
final class Stopwatch {
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
  private static final int LOOKUPS = 1 << 22;
  private static final int LOOKUP_RUNS = 12;
  private static final long RUNS_NANOS = 1_500_000_000L;

  /** Keeps results alive. */
  @SuppressWarnings("unused")
  private static volatile long sink;

  private Stopwatch() {}

  /** Runs the work three times, short work for 1.5 s of CPU; returns the least, in milliseconds. */
  static double leastMillis(Runnable work) {
    long least = Long.MAX_VALUE;
    long spent = 0;
    for (int run = 0; run < 3 || (spent < RUNS_NANOS && run < 200); run++) {
      long nanos = nanosOf(work);
      least = Math.min(least, nanos);
      spent += nanos;
    }
    return least / 1e6;
  }

  /** Look-ups whose hashes are known in advance, so that their loads overlap. */
  static double throughputNanos(Ring ring) {
    long[] hashes = new SplittableRandom(1).longs(1 << 16).toArray();
    return leastNanosPerLookup(() -> {
      long sum = 0;
      for (int lookup = 0; lookup < LOOKUPS; lookup++) {
        sum += ring.ownerIndex(ring.slotOf(hashes[lookup & (hashes.length - 1)]));
      }
      return sum;
    });
  }

  /** Each hash is mixed from the last result, which costs some 4 ns of its own, included. */
  static double dependentNanos(Ring ring) {
    return leastNanosPerLookup(() -> {
      long hash = 1;
      for (int lookup = 0; lookup < LOOKUPS; lookup++) {
        int owner = ring.ownerIndex(ring.slotOf(hash));
        hash = mix(hash + 0x9E3779B97F4A7C15L * (1 + owner));
      }
      return hash;
    });
  }

  /** SplitMix64's finalizer. */
  private static long mix(long z) {
    z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
    z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
    return z ^ (z >>> 31);
  }

  private static double leastNanosPerLookup(LongSupplier lookups) {
    long least = Long.MAX_VALUE;
    for (int run = 0; run < LOOKUP_RUNS; run++) {
      least = Math.min(least, nanosOf(() -> sink = lookups.getAsLong()));
    }
    return (double) least / LOOKUPS;
  }

  private static long nanosOf(Runnable work) {
    long start = THREADS.getCurrentThreadCpuTime();
    work.run();
    return THREADS.getCurrentThreadCpuTime() - start;
  }
}
