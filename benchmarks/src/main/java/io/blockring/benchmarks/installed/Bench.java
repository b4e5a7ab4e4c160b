package io.blockring.benchmarks.installed;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What all rows of a run share: a folder, a release, the bucket, and the way to measure. */
record Bench(Path work, String launcher, DistantBucket bucket, @Nullable Profiler profiler) {
  static final long MIB = 1 << 20;
  static final long GIB = 1 << 30;
  static final String MEMBERS = "10.0.0.11,10.0.0.12,10.0.0.13";

  /** Returns a size or a count, which is smaller in a trial run. */
  static long scaled(long full) {
    return System.getenv().getOrDefault("TRIAL", "").isEmpty() ? full : full / 16;
  }

  /** One machine, without TLS between its programs. */
  Installation lone(String disks) throws IOException {
    return Installation.init(launcher, work, bucket, disks);
  }

  /** Three servers with TLS. */
  Installation fleet() throws IOException {
    return Installation.init(launcher, work, bucket, Installation.DISK, MEMBERS.split(","));
  }

  CheckedReader reader() {
    return new CheckedReader(bucket);
  }

  /** Adds an object of 1 GiB for each round of {@link #measure}, and returns their keys. */
  List<String> objects(String prefix, int passing) {
    return bucket.put(prefix, rounds(passing), GIB);
  }

  /** How often {@link #measure} runs a side at most. */
  int rounds(int passing) {
    return passing + Rounds.COUNTED + (profiler == null ? 0 : 1);
  }

  /**
   * Lets the sides take turns, so that a change in the machine's speed meets them all. Prints and
   * returns their rounds.
   */
  List<Rounds> measure(int passing, List<Side> sides) throws IOException, InterruptedException {
    return measure(passing, sides, () -> {});
  }

  /** Also does some work that does not count, right before the rounds that do. */
  List<Rounds> measure(int passing, List<Side> sides, Cost.Read uncounted)
      throws IOException, InterruptedException {
    List<Rounds> all = sides.stream().map(side -> new Rounds(side, passing)).toList();
    for (int round = 0; round < passing + Rounds.COUNTED; round++) {
      if (round == passing) {
        uncounted.run();
      }
      for (Rounds rounds : all) {
        rounds.run(round, bucket, work.resolve("calls.perf"));
      }
    }
    all.forEach(Rounds::print);
    if (profiler != null) {
      for (Side side : sides) {
        profiler.print(side, passing + Rounds.COUNTED);
      }
    }
    return all;
  }
}
