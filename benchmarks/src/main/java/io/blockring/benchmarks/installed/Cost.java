package io.blockring.benchmarks.installed;

import io.blockring.benchmarks.Spread;
import io.blockring.demo.Programs;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The speed of one read or save, and the processor time of the programs that served it. */
record Cost(double gigabytesPerSecond, double cpuSecondsPerGigabyte) {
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
  static Cost of(List<Process> programs, long bytes, Read read)
      throws IOException, InterruptedException {
    awaitIdle(programs);
    Programs.run("sh", "-ec", "sync; echo 1 >/proc/sys/vm/drop_caches");
    touchFreeMemory(2 * bytes);
    double cpu = cpuSeconds(programs);
    long start = System.nanoTime();
    read.run();
    long nanos = System.nanoTime() - start;
    awaitIdle(programs);
    return new Cost((double) bytes / nanos, (cpuSeconds(programs) - cpu) * 1e9 / bytes);
  }

  /** A virtual machine gives freed memory back to its host, and pays for its next use. */
  private static void touchFreeMemory(long bytes) {
    try (Arena arena = Arena.ofConfined()) {
      arena.allocate(bytes).fill((byte) 1);
    }
  }

  private static void awaitIdle(List<Process> programs) throws InterruptedException {
    for (int look = 0; look < MAX_LOOKS; look++) {
      double before = cpuSeconds(programs);
      Thread.sleep(LOOK);
      if (cpuSeconds(programs) - before <= IDLE_SECONDS * programs.size()) {
        return;
      }
    }
  }

  private static double cpuSeconds(List<Process> programs) {
    return programs.stream()
        .flatMap(program -> Stream.concat(Stream.of(program.toHandle()), program.descendants()))
        .mapToDouble(one -> one.info().totalCpuDuration().orElse(Duration.ZERO).toMillis() / 1e3)
        .sum();
  }

  /** Prints the rounds of one side, and returns the medians of all but the first. */
  static Cost afterFirst(String name, List<Cost> rounds) {
    List<Cost> counted = rounds.subList(1, rounds.size());
    Spread speed = new Spread(counted.stream().map(Cost::gigabytesPerSecond).toList());
    Spread cpu = new Spread(counted.stream().map(Cost::cpuSecondsPerGigabyte).toList());
    System.out.printf(
        Locale.ROOT,
        "%-28s first GiB %.2f GB/s, %5.2f CPU-s/GB; then (least/median/most) %s GB/s, %s CPU-s/GB%n",
        name,
        rounds.getFirst().gigabytesPerSecond,
        rounds.getFirst().cpuSecondsPerGigabyte,
        speed.format("%.2f"),
        cpu.format("%.2f"));
    return new Cost(speed.median(), cpu.median());
  }
}
