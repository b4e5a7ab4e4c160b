package io.blockring.benchmarks.dataset;

import static io.blockring.benchmarks.dataset.Release.say;

import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.dataset.Release.Port;
import io.blockring.benchmarks.dataset.Release.Setup;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginTraffic;
import io.blockring.demo.Programs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The row "many": an immutable volume has many imported names, of which few are resident and read.
 * Those few are spread evenly, so the readers touch every part of the names.
 *
 * <p>At first the bucket has only the resident files. They are warmed, all processes restart, and a
 * reading gives the RSS to compare with. Then the bucket gains the other names. The same reading
 * follows their import, and again a restart. All ports are read at once, because no speed is
 * measured. The requests of the first period count too: a restart must not cause any.
 */
final class ManyNames {

  private static final String VOLUME = "many";
  private static final int PER_FOLDER = 1000;
  private static final double MIB = 1 << 20;

  /** What one reading cost the bucket, and the RSS at its end. */
  private record Reading(long requests, List<Double> nodesMib, double mountMib) {}

  private final Setup setup;
  private final Release release;
  private final ImageNames all;
  private final ImageNames resident;
  private final GeneratedBucket bucket;

  private ManyNames(Setup setup, Release release, int names, int files) throws IOException {
    this.setup = setup;
    this.release = release;
    this.all = new ImageNames(names, PER_FOLDER);
    this.resident = all.thinnedTo(files);
    this.bucket = release.addBucket(VOLUME, resident, true);
  }

  static void run(Path folder, Setup setup, int names, int files)
      throws IOException, InterruptedException {
    try (Release release = new Release(folder, setup)) {
      new ManyNames(setup, release, names, files).measure();
    }
  }

  private void measure() throws IOException, InterruptedException {
    release.start();
    release.cachectl("warmup", "/" + VOLUME, "--wait", "--name=resident");
    // The nodes would otherwise check the warm-up against all the names that come later.
    release.cachectl("warmup", "remove", "resident");
    release.cachectl("import", "/" + VOLUME);
    release.restart();
    Reading few = read("many, only the resident names");
    importAll();
    compare("many, after the import", few);
    release.restart();
    compare("many, after a restart", few);
  }

  private void importAll() throws IOException {
    bucket.generate(all);
    OriginTraffic before = bucket.traffic();
    double seconds = release.cachectl("import", "/" + VOLUME);
    long bytes = 0;
    for (LocalNode node : release.nodes()) {
      String used = Programs.run("du", "-sB1", "" + node.directory().resolve("state"));
      bytes += Long.parseLong(used.substring(0, used.indexOf('\t')));
    }
    say(
        "many: %,d names were imported at %,.0f a second, with %s",
        all.count(), all.count() / seconds, WarmSet.requests(bucket.traffic().since(before)));
    say("many: all state folders together have %.1f bytes a name", (double) bytes / all.count());
  }

  private void compare(String row, Reading few) throws IOException, InterruptedException {
    Reading many = read(row);
    double nodeMib =
        IntStream.range(0, few.nodesMib().size())
            .mapToDouble(i -> many.nodesMib().get(i) - few.nodesMib().get(i))
            .max()
            .orElseThrow();
    Goal.atMost(row + ": requests of " + setup.ports(), (double) many.requests(), 0);
    Goal.atMost(row + ": most MiB of RSS that a node gained", nodeMib, 100);
    if (setup.ports().contains(Port.MOUNT)) {
      Goal.atMost(
          row + ": MiB of RSS that the mount gained", many.mountMib() - few.mountMib(), 100);
    }
  }

  private Reading read(String row) throws IOException, InterruptedException {
    OriginTraffic before = bucket.traffic();
    Map<Port, Readers> running = new LinkedHashMap<>();
    try {
      for (Port port : setup.ports()) {
        running.put(
            port, Readers.start(row + ", " + port, resident, release.readers(port, VOLUME)));
      }
      for (int period = 1; period <= 3; period++) {
        Thread.sleep(setup.period());
        List<String> reads = new ArrayList<>();
        running.forEach((port, readers) -> reads.add(port + " " + readers.reads()));
        say("%s, so far: reads %s, %s", row, reads, WarmSet.requests(askedSince(before)));
      }
      List<Double> nodesMib = new ArrayList<>();
      for (LocalNode node : release.nodes()) {
        nodesMib.add(Math.rint(node.rssBytes() / MIB));
      }
      double mountMib = running.containsKey(Port.MOUNT) ? release.mount().rssMib() : 0;
      say("%s: MiB of RSS: nodes %s, mount %.0f", row, nodesMib, mountMib);
      return new Reading(askedSince(before).allRequests(), nodesMib, mountMib);
    } finally {
      for (Readers readers : running.values()) {
        readers.close();
      }
    }
  }

  private OriginTraffic askedSince(OriginTraffic before) {
    return bucket.traffic().since(before);
  }
}
