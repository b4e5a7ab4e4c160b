package io.blockring.benchmarks.warmup;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.demo.Await;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.LocalNode;
import io.blockring.demo.Programs;
import io.blockring.demo.SampleFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.FutureTask;

/**
 * Small and large objects; a node is killed when half of the bytes are in, and an empty one takes
 * its place afterwards.
 */
final class Losses {
  private static final int LARGE = 20;
  private static final long LARGE_BYTES = 128 << 20;
  private static final long LINK = 64L << 20;

  /** Half more than a third of all: three of the four must be able to hold it. */
  private static final String STORE = "1536MiB";

  private Losses() {}

  /**
   * @param objects how many small ones
   */
  static void run(Path folder, int objects) throws Exception {
    List<SampleFile> files = new ArrayList<>(LargeFiles.files("set/large", LARGE, LARGE_BYTES));
    files.addAll(SmallObjects.files("set/small", objects));
    long unique = files.stream().mapToLong(SampleFile::size).sum();
    GeneratedBucket bucket = GeneratedBucket.start("bench", files);
    try (Fleet fleet =
        Fleet.open(folder, files, Fleet.nodes(4).withStoreBudget(STORE), bucket, 4)) {
      bucket.limitLink(LINK);
      FutureTask<Warmed> first = new FutureTask<>(() -> Warmed.up(fleet, "set"));
      Thread.ofPlatform().start(first);
      Await.until(
          "half of the bytes are in",
          Duration.ofMinutes(5),
          () -> {
            long sent = fleet.traffic().objectBytes();
            return sent >= unique / 2 || first.isDone() ? null : sent + " of " + unique;
          });
      LocalNode lost = fleet.node(4);
      double died = fleet.metric(lost, "blockring_store_bytes");
      lost.kill();
      report("one of four killed half-way", first.get(), fleet.traffic().objectBytes(), unique);
      long before = fleet.traffic().objectBytes();
      for (String kept : List.of("blocks", "state")) {
        Programs.run("rm", "-rf", lost.directory().resolve(kept).toString());
      }
      lost.start();
      fleet.awaitOneRing(4);
      Warmed second = Warmed.up(fleet, "set");
      long all = fleet.traffic().objectBytes();
      report("an empty one in its place", second, all - before, unique);
      Goal.atLeast(
          "losses: bytes verified at the end", (double) second.verifiedBytes() / second.bytes(), 1);
      System.out.printf(
          Locale.ROOT, "the killed node had %.4f of the unique bytes%n", died / unique);
      Goal.atMost(
          "losses: bytes fetched again beyond those that died / unique",
          (all - unique - died) / unique,
          0.02);
    }
  }

  private static void report(String what, Warmed warmed, long originBytes, long unique) {
    System.out.printf(
        Locale.ROOT,
        "%s: %s after %.1f s, %d of %d objects and %.3f %% of the bytes verified, bucket's bytes /"
            + " unique %.4f%n",
        what,
        warmed.state(),
        warmed.seconds(),
        warmed.verifiedObjects(),
        warmed.objects(),
        100.0 * warmed.verifiedBytes() / warmed.bytes(),
        (double) originBytes / unique);
  }
}
