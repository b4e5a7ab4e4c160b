package io.blockring.benchmarks.installed;

import io.blockring.benchmarks.Goal;
import io.blockring.demo.Await;
import io.blockring.demo.Programs;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * The row {@code busy}: a mount and a Java job read while other programs want every processor. The
 * nodes stand for other hosts, so they get a processor whenever they want one, and any blame is
 * wrong.
 */
record BusyRow(Bench bench, Duration length) {
  static final int FILE_BYTES = 256 << 20;

  private static final int FILES = 8;
  private static final int SPINNERS_PER_PROCESSOR = 8;

  void run() throws Exception {
    List<String> keys = bench.bucket().put("busy/", FILES, FILE_BYTES);
    try (Installation fleet = bench.fleet()) {
      Server server = fleet.first();
      List<Process> nodes = fleet.restart("");
      fleet.warm("busy");
      Server.Mount mount = server.mount("");
      Process job = startJob(server, keys);
      // Where a mount has a supervisor, the daemon that reads is its child.
      Blames ofMount = Blames.start(Jvm.of(List.of(mount.process())).getLast());
      Blames ofJob = Blames.start(new Jvm(job.toHandle()));
      List<Process> spinners = occupyProcessors(server, nodes);
      job.outputWriter().append('\n').flush();
      List<String> mountReads = read(mount, keys);
      spinners.forEach(Process::destroy);
      goals("busy, mount", ofMount.stop(fleet.folder()), mountReads);
      goals("busy, Java API", ofJob.stop(fleet.folder()), server.log("job").lines().toList());
    }
  }

  /** Returns when the job has connected. It begins to read when it gets a line. */
  private Process startJob(Server server, List<String> keys) throws Exception {
    Path release = Path.of(bench.launcher()).resolve("../..").normalize();
    Path classes =
        Path.of(BulkReader.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    Process job =
        server.start(
            "job",
            "%s --enable-native-access=ALL-UNNAMED -XX:MaxDirectMemorySize=8g -cp %s:%s %s %s %d /models/%s"
                .formatted(
                    Programs.ofJdk("java"),
                    release.resolve("cache-mount.jar"),
                    classes,
                    BulkReader.class.getName(),
                    Bench.MEMBERS,
                    bench.bucket().checksum(FILE_BYTES),
                    String.join(" /models/", keys)));
    Await.until(
        "the job has connected",
        Duration.ofMinutes(1),
        () ->
            server.log("job").lines().anyMatch(BulkReader.CONNECTED::equals)
                ? null
                : server.log("job"));
    return job;
  }

  private static List<Process> occupyProcessors(Server server, List<Process> nodes)
      throws IOException {
    for (Process node : nodes) {
      // A priority belongs to a thread, and some threads end before their turn.
      server.run(
          "cd /proc/%1$d/task; renice -n -20 -p * || renice -n -20 -p %1$d".formatted(node.pid()));
    }
    List<Process> spinners = new ArrayList<>();
    while (spinners.size() < SPINNERS_PER_PROCESSOR * Runtime.getRuntime().availableProcessors()) {
      spinners.add(server.start("spinner", "sh -c 'while kill -0 $PPID; do :; done'"));
    }
    return spinners;
  }

  /** Returns a line for each read, as the job prints them. */
  private List<String> read(Server.Mount mount, List<String> keys)
      throws IOException, InterruptedException {
    Queue<String> reads = new ConcurrentLinkedQueue<>();
    long end = System.nanoTime() + length.toNanos();
    Together.run(
        Thread.ofPlatform(),
        keys.size(),
        thread -> {
          Path file = mount.directory().resolve(keys.get(thread));
          while (System.nanoTime() - end < 0) {
            try {
              Programs.run("dd", "if=" + file, "iflag=nocache", "count=0");
              bench.reader().read(file, FILE_BYTES);
              reads.add(BulkReader.READ);
            } catch (IOException e) {
              reads.add(BulkReader.FAILED + e);
            }
          }
        });
    return List.copyOf(reads);
  }

  private void goals(String name, Map<String, Long> blames, List<String> reads) {
    List<String> failures =
        reads.stream().filter(line -> line.startsWith(BulkReader.FAILED)).toList();
    System.out.println(name + ": blames in " + length.toSeconds() + " s: " + blames);
    failures.stream().limit(1).forEach(line -> System.out.println("  the first read that " + line));
    Goal.atMost(
        name + ", times that a healthy node was blamed",
        blames.values().stream().mapToDouble(Long::doubleValue).sum(),
        0);
    Goal.atMost(name + ", failed reads", failures.size(), 0);
    Goal.atLeast(
        name + ", files of 256 MiB read", Collections.frequency(reads, BulkReader.READ), 1);
  }
}
