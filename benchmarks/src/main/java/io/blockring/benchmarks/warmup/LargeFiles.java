package io.blockring.benchmarks.warmup;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.Phase;
import io.blockring.benchmarks.SteadyLoad;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.SampleFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/** Large files through a link of limited width. */
final class LargeFiles {
  private static final long LINK = 64L << 20;
  private static final int SIZE = 64 << 20;
  private static final Duration QUIET = Duration.ofSeconds(15);

  /** Warm-ups of either kind; before the last a node has compiled most of what they run. */
  private static final int ROUNDS = 4;

  private LargeFiles() {}

  static List<SampleFile> files(String folder, int count, long size) {
    return IntStream.range(0, count)
        .mapToObj(i -> SampleFile.ofBytes(folder + "/model-" + i + ".safetensors", size, i))
        .toList();
  }

  /**
   * How much of the link a warm-up uses, from its start to the end of its check. The first one, of
   * nodes that have compiled nothing yet, is shown and not judged.
   */
  static void link(Path folder) throws Exception {
    List<SampleFile> files = new ArrayList<>(files("first", 16, SIZE));
    files.addAll(files("second", 16, SIZE));
    GeneratedBucket bucket = GeneratedBucket.start("bench", files);
    try (Fleet fleet = Fleet.open(folder, files, Fleet.nodes(3), bucket, 3)) {
      bucket.limitLink(LINK);
      share(fleet, "first");
      Goal.atLeast("large: bytes/s / link", share(fleet, "second"), 0.9);
    }
  }

  private static double share(Fleet fleet, String folder) throws Exception {
    Warmed warmed = Warmed.up(fleet, folder);
    double rate = warmed.verifiedBytes() / warmed.seconds();
    System.out.printf(
        Locale.ROOT,
        "%s %d MiB through a link of %d MiB/s: %.1f s, %.1f MiB/s, %s%n",
        folder,
        warmed.bytes() >> 20,
        LINK >> 20,
        warmed.seconds(),
        rate / (1 << 20),
        warmed.state());
    return rate / LINK;
  }

  /** What readers of resident files notice of a warm-up of others. */
  static void hotReaders(Path folder) throws Exception {
    List<SampleFile> hot = files("hot", 32, 8 << 20);
    List<SampleFile> files = new ArrayList<>(hot);
    for (int round = 1; round <= ROUNDS; round++) {
      files.addAll(files("large-" + round, 16, SIZE));
      files.addAll(SmallObjects.files("small-" + round, 10_000));
    }
    GeneratedBucket bucket = GeneratedBucket.start("bench", files);
    // The collector is the one that docs/operate/limits.md advises for such nodes.
    ClusterPlan advised = Fleet.nodes(3).withJvmFlags("-XX:-UseSerialGC", "-XX:+UseZGC");
    try (Fleet fleet = Fleet.open(folder, files, advised, bucket, 3)) {
      Warmed.up(fleet, "hot");
      bucket.limitLink(LINK);
      try (SteadyLoad load = SteadyLoad.start(fleet, hot)) {
        Phase.printHead();
        // Nodes run for months: what their first warm-ups cost in compiling is shown, not judged.
        for (int round = 1; round < ROUNDS; round++) {
          meanwhile(fleet, load, "large-" + round);
          meanwhile(fleet, load, "small-" + round);
        }
        Phase before = load.during("hot: quiet", QUIET);
        Phase large = meanwhile(fleet, load, "large-" + ROUNDS);
        Phase between = load.during("hot: quiet", QUIET);
        Phase small = meanwhile(fleet, load, "small-" + ROUNDS);
        Phase after = load.during("hot: quiet", QUIET);
        Goal.atMost("hot: errors", Phase.allErrors(large, small), 0);
        Goal.atMost(
            "hot: p99 while large files are warmed / quiet",
            2 * large.p99Millis() / (before.p99Millis() + between.p99Millis()),
            1.5);
        Goal.atMost(
            "hot: p99 while small objects are warmed / quiet",
            2 * small.p99Millis() / (between.p99Millis() + after.p99Millis()),
            1.5);
      }
    }
  }

  private static Phase meanwhile(Fleet fleet, SteadyLoad load, String folder) throws Exception {
    load.beginPhase();
    Warmed warmed = Warmed.up(fleet, folder, 19);
    return load.endPhase("hot: warming " + folder + ", " + warmed.state());
  }
}
