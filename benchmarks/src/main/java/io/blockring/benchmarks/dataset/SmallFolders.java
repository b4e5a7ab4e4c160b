package io.blockring.benchmarks.dataset;

import static io.blockring.benchmarks.dataset.Release.say;

import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.dataset.Release.Port;
import io.blockring.benchmarks.dataset.Release.Setup;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.OriginTraffic;
import java.nio.file.Path;

/** The row "small": one epoch over warm folders of four files, whose names have all expired. */
final class SmallFolders {
  private static final int PER_FOLDER = 4;
  private static final int MAX_PERIODS = 4;

  private SmallFolders() {}

  static void run(Path folder, Setup setup, int count) throws Exception {
    ImageNames files = new ImageNames(count, PER_FOLDER);
    try (Release release = new Release(folder, setup)) {
      GeneratedBucket bucket = release.addBucket("small", files, false);
      release.start();
      for (Port port : setup.ports()) {
        String row = "small, " + port;
        release.cachectl("warmup", "/" + bucket.name(), "--wait");
        Thread.sleep(setup.period().multipliedBy(2));
        OriginTraffic before = bucket.traffic();
        long start = System.nanoTime();
        Readers readers = Readers.start(row, files, release.readers(port, bucket.name()));
        try (readers) {
          readers.awaitPass(setup.period().multipliedBy(MAX_PERIODS));
        }
        OriginTraffic asked = bucket.traffic().since(before);
        say(
            "%s: %,d reads of %,d files in %.1f s, %s",
            row,
            readers.reads(),
            count,
            (System.nanoTime() - start) / 1e9,
            WarmSet.requests(asked));
        Goal.atMost(
            row + ": requests for each read", (double) asked.allRequests() / readers.reads(), 0.05);
      }
    }
  }
}
