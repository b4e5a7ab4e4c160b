package io.blockring.benchmarks.installed;

import io.blockring.demo.Programs;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The speed of one read or save, and what it took of the programs that served it. */
record Cost(
    double gigabytesPerSecond,
    double cpuSecondsPerGigabyte,
    Map<Counts.Kind, Double> countsPerByte) {
  private static final Duration LOOK = Duration.ofMillis(500);
  private static final int MAX_LOOKS = 30;

  /** A program that takes less processor time than this between two looks is idle. */
  private static final double IDLE_SECONDS = 0.03;

  /** A read of known length. */
  @FunctionalInterface
  interface Read {
    void run() throws IOException, InterruptedException;
  }

  /**
   * Drops the page cache and reads. The processor time includes the programs' compilers and
   * collectors, and all that the programs do after the read until they are idle.
   */
  static Cost of(Side side, Read read) throws IOException, InterruptedException {
    List<Process> programs = side.programs();
    long bytes = side.bytes();
    awaitIdle(programs);
    dropPageCache();
    touchFreeMemory(side.touchedBytes()); // This can take longer than the read.
    Counts before = new Counts(programs);
    double cpu = cpuSeconds(programs);
    long start = System.nanoTime();
    read.run();
    long nanos = System.nanoTime() - start;
    awaitIdle(programs);
    double used = cpuSeconds(programs) - cpu;
    return new Cost(
        (double) bytes / nanos, used * 1e9 / bytes, new Counts(programs).since(before, bytes));
  }

  static void dropPageCache() throws IOException {
    Programs.run("sh", "-ec", "sync; echo 1 >/proc/sys/vm/drop_caches");
  }

  /** A virtual machine gives freed memory back to its host, and pays for its next use. */
  static void touchFreeMemory(long bytes) {
    try (Arena arena = Arena.ofConfined()) {
      arena.allocate(bytes).fill((byte) 1);
    }
  }

  static void awaitIdle(List<Process> programs) throws InterruptedException {
    for (int look = 0; look < MAX_LOOKS; look++) {
      double before = cpuSeconds(programs);
      Thread.sleep(LOOK);
      if (cpuSeconds(programs) - before <= IDLE_SECONDS * programs.size()) {
        return;
      }
    }
  }

  private static double cpuSeconds(List<Process> programs) {
    return processes(programs).stream()
        .mapToDouble(one -> one.info().totalCpuDuration().orElse(Duration.ZERO).toMillis() / 1e3)
        .sum();
  }

  /** Returns the programs and all their children. */
  static List<ProcessHandle> processes(List<Process> programs) {
    return programs.stream()
        .flatMap(program -> Stream.concat(Stream.of(program.toHandle()), program.descendants()))
        .toList();
  }

  /** Returns NaN for the heap of a program without a JVM. */
  double perByte(Counts.Kind kind) {
    return countsPerByte.getOrDefault(kind, Double.NaN);
  }
}
