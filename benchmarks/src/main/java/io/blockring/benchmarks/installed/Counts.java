package io.blockring.benchmarks.installed;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What the kernel and the JVMs have counted for some programs, by process or by thread. A thread
 * that ends between two looks takes its heap and its context switches with it.
 */
final class Counts {
  /** What is counted. All but the switches are bytes. */
  enum Kind {
    DISK_READ,
    DISK_WRITTEN,
    HEAP,
    SWITCHES
  }

  private record Counter(Kind kind, String owner) {}

  private final Map<Counter, Long> values = new HashMap<>();

  /** Looks now. */
  Counts(List<Process> programs) throws IOException {
    for (Jvm jvm : Jvm.of(programs)) {
      jvm.allocatedBytes()
          .forEach((thread, bytes) -> values.put(new Counter(Kind.HEAP, thread), bytes));
    }
    for (ProcessHandle process : Cost.processes(programs)) {
      Path folder = Path.of("/proc/" + process.pid());
      add(Kind.DISK_READ, folder.resolve("io"), "read_bytes:");
      add(Kind.DISK_WRITTEN, folder.resolve("io"), "write_bytes:");
      try (Stream<Path> threads = Files.list(folder.resolve("task"))) {
        for (Path thread : threads.toList()) {
          add(
              Kind.SWITCHES,
              thread.resolve("status"),
              "voluntary_ctxt_switches:",
              "nonvoluntary_ctxt_switches:");
        }
      }
    }
  }

  private void add(Kind kind, Path file, String... labels) throws IOException {
    try {
      for (String line : Files.readAllLines(file)) {
        if (Stream.of(labels).anyMatch(line::startsWith)) {
          values.merge(
              new Counter(kind, "" + file),
              Long.parseLong(line.split(":", 2)[1].strip()),
              Long::sum);
        }
      }
    } catch (IOException e) {
      if (Files.exists(file.resolveSibling("status"))) { // Otherwise the thread has just ended.
        throw e;
      }
    }
  }

  /** Returns by how much the counts have grown, for each of so many bytes. */
  Map<Kind, Double> since(Counts before, long bytes) {
    Map<Kind, Double> grown = new EnumMap<>(Kind.class);
    values.forEach((counter, value) ->
        grown.merge(
            counter.kind,
            (double) (value - before.values.getOrDefault(counter, 0L)) / bytes,
            Double::sum));
    return grown;
  }
}
